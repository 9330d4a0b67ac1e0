import { execFileSync } from 'node:child_process'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { proxyDraft } from '#shared/network/proxyService.ts'
import { labInput } from '../lab/labMachines.ts'
import { obtainTraefik } from './traefikBinary.ts'

/** The ACME directory URLs of the test CAs that replace Let's Encrypt's staging and production servers. */
export interface Authorities {
  readonly staging: string
  readonly trusted: string
  /** The certificate that Traefik must trust to connect to the test CAs over HTTPS. */
  readonly certificate: string
}

/** Builds a Traefik image on node1. If `authorities` is null, Traefik's certificate requests always fail. */
export async function makeTraefikImage(authorities: Authorities | null, send = labInput): Promise<void> {
  const program = await obtainTraefik()
  const { image } = proxyDraft({ node: 'node1', email: '', staging: true, redirect: true, domain: '' })
  const folder = mkdtempSync(join(tmpdir(), 'traefik-'))
  copyFileSync(program, join(folder, 'traefik'))
  const nowhere = 'https://127.0.0.1:1/directory'
  const { staging, trusted, certificate } = authorities ?? {
    staging: nowhere,
    trusted: nowhere,
    certificate: '',
  }
  writeFileSync(join(folder, 'authorities.pem'), certificate)
  const resolver = '--certificatesResolvers.letsencrypt.acme'
  writeFileSync(
    join(folder, 'start'),
    `server=${trusted}
for arg; do
  shift
  case $arg in *caServer=*) server=${staging} ;; *) set -- "$@" "$arg" ;; esac
done
${authorities === null ? '' : `set -- "$@" ${resolver}.caCertificates=/authorities.pem`}
exec /traefik "$@" ${resolver}.caServer=$server
`,
  )
  writeFileSync(
    join(folder, 'Dockerfile'),
    'FROM registry.lab:5000/web:1.0\nCOPY root /\nCOPY traefik start authorities.pem /\nENTRYPOINT ["sh", "/start"]\n',
  )
  // The Traefik binary may be dynamically linked, so the dynamic loader is copied into the image too.
  const loader = '/lib64/ld-linux-x86-64.so.2'
  mkdirSync(join(folder, 'root', 'lib64'), { recursive: true })
  if (existsSync(loader)) writeFileSync(join(folder, 'root', loader), readFileSync(loader), { mode: 0o755 })
  const context = execFileSync('tar', ['-C', folder, '-c', '.'], { maxBuffer: 2 ** 30 })
  rmSync(folder, { recursive: true })
  send(context, 'exec', 'node1', 'docker', 'build', '-q', '-t', image, '-')
  // Block Docker Hub, so that Docker uses the image that was just built instead of the official image.
  const names = '127.0.0.1 registry-1.docker.io auth.docker.io index.docker.io'
  send(`${names}\n`, 'exec', 'node1', 'tee', '-a', '/etc/hosts')
}
