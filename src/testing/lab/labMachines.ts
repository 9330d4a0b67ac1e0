// SSH endpoints and host keys for the nodes of the shared test swarm, and helpers that run e2e/lab/lab.sh.
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { endpoint, type EndpointInput, type SshEndpoint } from '#shared/model/connection.ts'
import { trustHostKey } from '#core/ssh/hostKeys.ts'
import type { TransportDeps } from '#core/dockerEndpoints/transportDeps.ts'
import { localDeps } from '../docker/hostFixture.ts'

export const lab = process.env['SWARMDECK_LAB'] ?? ''
export const labNet = process.env['SWARMDECK_LAB_NET'] ?? ''
export const hasLab = lab !== '' && labNet !== ''

export const addressOfNode = (node: number): string => `${labNet}.${10 + node}`

/** Runs lab.sh and returns its output, for example `labScript('cut', 'node3')`. */
export const labScript = (...args: string[]): string => labInput('', ...args)

/** Returns `labInput` for the lab in a folder. */
export const labInputFor =
  (folder: string) =>
  (input: string | Uint8Array, ...args: string[]): string =>
    execFileSync(join(import.meta.dirname, '../../../e2e/lab/lab.sh'), args, {
      env: { ...process.env, LAB: folder },
      encoding: 'utf8',
      input,
      stdio: ['pipe', 'pipe', 'ignore'],
    })

/** Like `labScript`, with data on stdin. */
export const labInput = labInputFor(lab)

/** Runs a command as root on a node. Returns an empty string if the command fails. */
export function tryOn(node: number, ...args: string[]): string {
  try {
    return labScript('exec', `node${node}`, ...args)
  } catch {
    return ''
  }
}

type SshOverrides = Partial<Extract<EndpointInput, { kind: 'ssh' }>>

/** Builds an SSH endpoint for a test node. By default, it logs in as root with the test swarm's SSH key. */
export function sshTo(node: number, overrides: SshOverrides = {}): SshEndpoint {
  const parsed = endpoint.parse({
    kind: 'ssh',
    host: addressOfNode(node),
    user: 'root',
    auth: { kind: 'key', path: join(lab, 'id_ed25519') },
    ...overrides,
  })
  if (parsed.kind !== 'ssh') throw new Error('Expected an SSH endpoint.')
  return parsed
}

/** Returns the public key as `ssh-ed25519 AAAA…`. */
export function hostKeyOfNode(node: number): string {
  const [type = '', base64 = ''] = readFileSync(join(lab, `node${node}`, 'host_key.pub'), 'utf8').split(' ')
  return `${type} ${base64}`
}

/** Creates connection dependencies with a new home folder, and trusts the host keys of the given nodes. */
export async function labDeps(trusted: readonly number[] = [1, 2, 3]): Promise<TransportDeps> {
  const deps = localDeps(mkdtempSync(join(tmpdir(), 'swarmdeck-lab-')))
  for (const node of trusted)
    for (const port of [22, 2222])
      await trustHostKey({ host: addressOfNode(node), port, key: hostKeyOfNode(node), remember: 'app' }, deps)
  return deps
}
