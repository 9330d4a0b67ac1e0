// For lab tests: the lab's machines as endpoints, with their host keys trusted, and its script to cut and kill them.
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { endpoint, type EndpointInput, type SshEndpoint } from '../../shared/model/connection.ts'
import { trustHostKey } from '../../main/core/ssh/hostKeys.ts'
import type { LinkDeps } from '../../main/core/endpoints/linkDeps.ts'
import { localDeps } from '../docker/hostFixture.ts'

export const lab = process.env['SWARMDECK_LAB'] ?? ''
export const labNet = process.env['SWARMDECK_LAB_NET'] ?? ''
export const hasLab = lab !== '' && labNet !== ''

export const addressOfNode = (node: number): string => `${labNet}.${10 + node}`

/** Runs lab.sh, as in `labScript('cut', 'node3')`; gives what it prints. */
export const labScript = (...words: string[]): string => labInput('', ...words)

/** The same with something on its standard input. */
export const labInput = (input: string | Uint8Array, ...words: string[]): string =>
  execFileSync(join(import.meta.dirname, '../../../e2e/lab/lab.sh'), words, {
    env: { ...process.env, LAB: lab },
    encoding: 'utf8',
    input,
    stdio: ['pipe', 'pipe', 'ignore'],
  })

/** Runs a command on a node, as if root logged in there; whether it succeeded is not asked. */
export function tryOn(node: number, ...words: string[]): string {
  try {
    return labScript('exec', `node${node}`, ...words)
  } catch {
    return ''
  }
}

type SshPart = Partial<Extract<EndpointInput, { kind: 'ssh' }>>

/** root with the lab's key on a node, unless told otherwise. */
export function sshTo(node: number, more: SshPart = {}): SshEndpoint {
  const parsed = endpoint.parse({
    kind: 'ssh',
    host: addressOfNode(node),
    user: 'root',
    auth: { kind: 'key', path: join(lab, 'id_ed25519') },
    ...more,
  })
  if (parsed.kind !== 'ssh') throw new Error('an SSH endpoint was asked for')
  return parsed
}

/** `ssh-ed25519 AAAA…`. */
export function hostKeyOfNode(node: number): string {
  const [type = '', base64 = ''] = readFileSync(join(lab, `node${node}`, 'host_key.pub'), 'utf8').split(' ')
  return `${type} ${base64}`
}

/** A fresh home and data folder in which the keys of these nodes are trusted. */
export async function labDeps(trusted: readonly number[] = [1, 2, 3]): Promise<LinkDeps> {
  const deps = localDeps(mkdtempSync(join(tmpdir(), 'swarmdeck-lab-')))
  for (const node of trusted)
    for (const port of [22, 2222])
      await trustHostKey({ host: addressOfNode(node), port, key: hostKeyOfNode(node), remember: 'app' }, deps)
  return deps
}
