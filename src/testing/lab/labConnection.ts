// Connects to the first manager of the test swarm. Tests can also run the Docker CLI on that node to verify
// their results.
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdtempSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { EngineConnection } from '#core/docker/connection/connection.ts'
import { lab, labNet } from './labMachines.ts'

export const registry = 'registry.lab:5000'
const run = promisify(execFile)

/** Runs the Docker CLI on node1 and returns its output. */
export async function dockerCli(...args: string[]): Promise<string> {
  return labShell(['docker', ...args].map((arg) => `'${arg.replaceAll("'", `'\\''`)}'`).join(' '))
}

/** Runs a shell command on node1 and returns its output. */
export async function labShell(line: string): Promise<string> {
  const options = ['StrictHostKeyChecking=no', 'UserKnownHostsFile=/dev/null', 'LogLevel=ERROR']
  const { stdout } = await run(
    'ssh',
    ['-i', join(lab, 'id_ed25519'), ...options.flatMap((o) => ['-o', o]), `root@${labNet}.11`, line],
    { maxBuffer: 64 * 1024 * 1024 },
  )
  return stdout.trim()
}

/** Opens a new connection to node1. The caller must close it. */
export function labConnection(): EngineConnection {
  const blob = readFileSync(join(lab, 'node1', 'host_key.pub'), 'utf8').split(' ')[1] ?? ''
  const hash = createHash('sha256').update(Buffer.from(blob, 'base64')).digest('base64').replace(/=+$/, '')
  return new EngineConnection({
    endpoint: {
      kind: 'ssh',
      host: `${labNet}.11`,
      port: 22,
      user: 'root',
      auth: { kind: 'key', path: join(lab, 'id_ed25519') },
      hostKey: `SHA256:${hash}`,
      jump: [],
      socket: '/var/run/docker.sock',
    },
    secrets: { hops: [null] },
    deps: {
      homeDir: tmpdir(),
      env: {},
      platform: process.platform,
      dataDir: mkdtempSync(join(tmpdir(), 'swarmdeck-lab-')),
      log: () => {},
      startDemo: () => Promise.reject(new Error('no demo in lab tests')),
    },
  })
}
