// Starts and stops a lab (a local test swarm) with e2e/lab/lab.sh. Each lab gets its own name prefix and IP
// range, so that several labs can run at the same time.
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import type { LabSystem } from '../../e2e/lab/freshLab.ts'
import { root } from '../nodeVersion.mjs'
import { type ProcessResult, run } from '../processes.ts'

const script = join(root, 'e2e', 'lab', 'lab.sh')
/** lab.sh exits with this code if the lab's folder, name prefix or IP addresses are already in use. */
const IN_USE_EXIT_CODE = 3

export interface RunningLab {
  readonly folder: string
  /** The first three octets of the hosts' IP addresses, such as 10.78.0. */
  readonly net: string
  /** The environment variables that tests need to find the lab. */
  readonly env: Readonly<Record<string, string>>
  /** Stops and removes the lab. This is synchronous, so that it works in an exit handler. */
  down(): void
}

export interface LabOptions {
  readonly hosts?: number
  /** The hosts take these systems in turn. */
  readonly systems?: readonly LabSystem[] | undefined
  /** The prefix for network names, up to five letters. */
  readonly name: string
  /**
   * The preferred third octet of the lab's IP addresses. If another run uses it, the next free value is
   * chosen.
   */
  readonly range: number
}

/** Returns the reason why a lab cannot run on this computer, or null if it can. */
export async function whyNoLab(): Promise<string | null> {
  if (process.platform !== 'linux') return `a lab needs Linux, this is ${process.platform}`
  const { code, output } = await run(script, ['check'], { timeout: 20_000 })
  return code === 0 ? null : output.trim().replace(/^lab: /, '')
}

/**
 * Starts the hosts and creates the swarm. On failure, rejects with the output of lab.sh.
 * The lab is removed automatically when this process exits.
 */
export async function startLab({
  hosts = 3,
  systems = ['sid'],
  name,
  range,
}: LabOptions): Promise<RunningLab> {
  await Promise.all(systems.map(makeBase))
  let output = ''
  for (const [slot, letter] of 'abcdefghijklmnop'.split('').entries()) {
    const folder = `/var/tmp/swarmdeck-${name}-${letter}`
    const net = `10.78.${range + slot}`
    const env = {
      ...process.env,
      LAB: folder,
      LAB_NAME: name + letter,
      LAB_NET: net,
      LAB_OWNER: String(process.pid),
      LAB_SYSTEM: systems.join(' '),
    }
    const lab = (...args: string[]): Promise<ProcessResult> => run(script, args, { env, timeout: 180_000 })
    const down = () => void spawnSync(script, ['down'], { env, stdio: 'ignore', timeout: 60_000 })
    const up = await lab('up', String(hosts))
    output = up.output
    if (up.code === IN_USE_EXIT_CODE) continue
    if (up.code !== 0) break
    const formed = await lab('swarm')
    if (formed.code === 0) {
      return { folder, net, down, env: { SWARMDECK_LAB: folder, SWARMDECK_LAB_NET: net } }
    }
    output = formed.output
    down()
    break
  }
  throw new Error(`The lab did not start:\n${output.trimEnd()}`)
}

/**
 * Builds the test hosts' operating system image if it is missing, which takes about a minute. On failure,
 * rejects with the output of lab.sh.
 */
export async function makeBase(system: string): Promise<void> {
  const { code, output } = await run(script, ['base', system], { timeout: 30 * 60_000 })
  if (code !== 0) throw new Error(output.trim())
}
