// Starts a dedicated lab for one test. The lab is removed when the test finishes or its process exits.
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'

const execute = promisify(execFile)
const script = join(import.meta.dirname, 'lab.sh')
/** lab.sh exits with this code if the lab's folder, name prefix or IP addresses are already in use. */
const IN_USE_EXIT_CODE = 3
/** The first `databases` command builds the images, which takes minutes on a busy computer. */
const COMMAND_TIMEOUT_MS = 10 * 60_000
const letters = 'abcdefghijklmnopqrstuvwxyz'

/**
 * True if this machine can run labs (real test swarms). The test scripts signal this with an environment
 * variable.
 */
export const canStartLab = 'SWARMDECK_OWN_LABS' in process.env || 'SWARMDECK_LAB' in process.env

/** The header of lab.sh describes these systems. */
export type LabSystem = 'sid' | 'sid-overlay2' | 'trixie' | 'local' | 'server' | 'server-rust' | 'bare'

export interface FreshLabOptions {
  /** The number of hosts (node1, node2, …) that run `system`. */
  readonly hosts: number
  /** Defaults to `sid`. */
  readonly system?: LabSystem
  /** Additional hosts, by hostname. */
  readonly more?: Readonly<Record<string, LabSystem>>
  /** Creates a swarm with this many managers, starting at node1. The default, 0, creates no swarm. */
  readonly managers?: number
}

export interface FreshLab {
  readonly folder: string
  /** The first three octets of the hosts' IP addresses. */
  readonly net: string
  address(node: string): string
  /** Returns the fingerprint of the node's SSH host key, as `SHA256:…`. */
  fingerprint(node: string): string
  /** The path of the private SSH key for the `root`, `admin` and `ops` accounts. */
  readonly key: string
  /** Returns the settings for an SSH connection (as root by default), including the expected host key. */
  ssh(
    node: string,
    user?: 'root' | 'admin' | 'ops',
  ): {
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
  /** Runs a lab.sh command, such as kill, start, cut, heal, readdress, add, uplink or reset. */
  lab(command: string, ...args: string[]): Promise<string>
  down(): Promise<void>
}

/** Starts the hosts with unused names and addresses. On failure, rejects with the output of lab.sh. */
export async function freshLab({
  hosts,
  system = 'sid',
  more = {},
  managers = 0,
}: FreshLabOptions): Promise<FreshLab> {
  for (let slot = 0; slot < 40; slot += 1) {
    const folder = `/var/tmp/swarmdeck-fresh-${slot}`
    const net = `10.80.${slot}`
    const env = {
      ...process.env,
      LAB: folder,
      LAB_NAME: `fr${letters.charAt(Math.trunc(slot / 26))}${letters.charAt(slot % 26)}`,
      LAB_NET: net,
      LAB_OWNER: String(process.pid),
      LAB_SYSTEM: system,
      MANAGERS: String(managers),
    }
    const lab = async (...args: string[]): Promise<string> => {
      const { stdout } = await execute(script, args, {
        env,
        timeout: COMMAND_TIMEOUT_MS,
        maxBuffer: 64 << 20,
      })
      return stdout
    }
    const down = async (): Promise<void> => void (await lab('down'))
    try {
      await lab('up', String(hosts))
    } catch (error) {
      if (error instanceof Error && 'code' in error && error.code === IN_USE_EXIT_CODE) continue
      throw error
    }
    try {
      for (const host of Object.entries(more)) await lab('add', ...host)
      if (managers > 0) await lab('swarm')
    } catch (error) {
      await down()
      throw error
    }
    const address = (node: string): string => {
      const changed = join(folder, node, 'address')
      return existsSync(changed)
        ? readFileSync(changed, 'utf8').trim()
        : `${net}.${10 + Number(node.slice(4))}`
    }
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
      ssh: (node, user = 'root') => ({
        kind: 'ssh',
        host: address(node),
        port: 22,
        user,
        auth: { kind: 'key', path: key },
        hostKey: fingerprint(node),
        jump: [],
        socket: '/var/run/docker.sock',
      }),
      exec: (node, ...command) => lab('exec', node, ...command),
      lab: (command, ...args) => lab(command, ...args),
      down,
    }
  }
  throw new Error('Cannot start a lab, because too many labs are running.')
}
