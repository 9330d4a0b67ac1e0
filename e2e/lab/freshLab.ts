// A lab of a test's own: fresh hosts in no swarm, some of other systems, gone when the test (or its process) ends.
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'

const execute = promisify(execFile)
const script = join(import.meta.dirname, 'lab.sh')
/** lab.sh's exit code for "somebody alive has this folder, these names or these addresses". */
const taken = 3
const letters = 'abcdefghijklmnopqrstuvwxyz'

/** The test scripts set one of these variables if this machine can run labs. */
export const canStartLab = 'SWARMDECK_OWN_LABS' in process.env || 'SWARMDECK_LAB' in process.env

export interface FreshLabOptions {
  /** Hosts of this machine's own system, from node1 on. */
  readonly hosts: number
  /** More hosts by name, each of another system: `bare` has no Docker, `sid` and `trixie` have newer Engines. */
  readonly more?: Readonly<Record<string, 'bare' | 'sid' | 'trixie'>>
  /** Forms a swarm with that many managers (node1 …); 0 or absent: none. */
  readonly managers?: number
}

export interface FreshLab {
  readonly folder: string
  /** The first three bytes of its addresses. */
  readonly net: string
  address(node: string): string
  /** `SHA256:…` of the host's key. */
  fingerprint(node: string): string
  /** The path of root's key; also accepted for `ops`. */
  readonly key: string
  /** An ssh endpoint to a host as root, its key pinned. */
  ssh(node: string): {
    kind: 'ssh'
    host: string
    port: number
    user: string
    auth: { kind: 'key'; path: string }
    hostKey: string
    jump: []
    socket: string
  }
  /** Runs a command on a host as root; rejects with its stderr. */
  exec(node: string, ...command: string[]): Promise<string>
  /** Any verb of lab.sh: kill, start, cut, heal, add, uplink, reset. */
  lab(verb: string, ...args: string[]): Promise<string>
  down(): Promise<void>
}

/** Why there are no hosts of such a system; null where there are. Bases are made by `lab.sh base SUITE`. */
export function noBase(...suites: readonly ('bare' | 'sid' | 'trixie')[]): string | null {
  const missing = suites.filter(
    (suite) => !existsSync(join(process.env['BASES'] ?? '/var/tmp', `lab-base-${suite}`, 'usr/sbin/sshd')),
  )
  return missing.length === 0
    ? null
    : `no base system ${missing.join(', ')}: e2e/lab/lab.sh base ${missing[0]}`
}

/** Brings the hosts up on free names and addresses; rejects with lab.sh's words. */
export async function freshLab({ hosts, more = {}, managers = 0 }: FreshLabOptions): Promise<FreshLab> {
  for (let slot = 0; slot < 40; slot += 1) {
    const folder = `/var/tmp/swarmdeck-fresh-${slot}`
    const net = `10.80.${slot}`
    const env = {
      ...process.env,
      LAB: folder,
      LAB_NAME: `fr${letters.charAt(Math.trunc(slot / 26))}${letters.charAt(slot % 26)}`,
      LAB_NET: net,
      LAB_OWNER: String(process.pid),
      MANAGERS: String(managers),
    }
    const lab = async (...args: string[]): Promise<string> => {
      const { stdout } = await execute(script, args, { env, timeout: 180_000, maxBuffer: 64 << 20 })
      return stdout
    }
    const down = async (): Promise<void> => void (await lab('down'))
    try {
      await lab('up', String(hosts))
    } catch (error) {
      if (error instanceof Error && 'code' in error && error.code === taken) continue
      throw error
    }
    try {
      for (const [node, suite] of Object.entries(more)) await lab('add', node, suite)
      if (managers > 0) await lab('swarm')
    } catch (error) {
      await down()
      throw error
    }
    const address = (node: string): string => `${net}.${10 + Number(node.slice(4))}`
    const fingerprint = (node: string): string => {
      const [, blob = ''] = readFileSync(join(folder, node, 'host_key.pub'), 'utf8').split(' ')
      const hash = createHash('sha256').update(Buffer.from(blob, 'base64')).digest('base64')
      return `SHA256:${hash.replace(/=+$/, '')}`
    }
    const key = join(folder, 'id_ed25519')
    return {
      folder,
      net,
      address,
      fingerprint,
      key,
      ssh: (node) => ({
        kind: 'ssh',
        host: address(node),
        port: 22,
        user: 'root',
        auth: { kind: 'key', path: key },
        hostKey: fingerprint(node),
        jump: [],
        socket: '/var/run/docker.sock',
      }),
      exec: (node, ...command) => lab('exec', node, ...command),
      lab: (verb, ...args) => lab(verb, ...args),
      down,
    }
  }
  throw new Error('no free name for a lab: too many are up')
}
