// A machine as far as it matters for stopping its engine and working on its Raft state.
import { X509Certificate } from 'node:crypto'
import { AppError } from '../../../../shared/errors.ts'
import type { Shell } from '../../../core/hosts/host.ts'
import type { EngineService } from './engineService.ts'
import { lookScript } from './lookScript.ts'
import { savedAddresses, type SavedAddresses } from '../../../core/state/savedAddresses.ts'

export interface RaftMachine {
  /** DockerRootDir. */
  readonly rootDir: string
  /** Null where nothing known starts its engine. */
  readonly service: EngineService | null
  /** What is needed there and is not. */
  readonly missing: readonly string[]
  /** Of the file system that holds `rootDir`; null where df does not say. */
  readonly freeBytes: number | null
  /** Of the Raft state and the certificates; null where the machine is no manager. */
  readonly stateBytes: number | null
  /** Whether there is a folder of a swarm, a worker's too. */
  readonly member: boolean
  /** Whether the node's key is locked with the unlock key (autolock). */
  readonly locked: boolean
  /** Whether it is a manager whose certificate has expired: its engine does not take it into its swarm again. */
  readonly expired: boolean
  readonly saved: SavedAddresses | null
  /** Global ones, that of the default route first. */
  readonly addresses: readonly string[]
}

/** As root. @throws AppError `host.rootNeeded`, `host.commandFailed`, `link.lost` */
export async function lookAt(shell: Shell, rootDir: string, signal: AbortSignal): Promise<RaftMachine> {
  return readLook(rootDir, await shell.must(lookScript(rootDir), { signal, asRoot: true }))
}

/** @param said what the script printed */
export function readLook(rootDir: string, said: string): RaftMachine {
  const lines = said.split('\n').map((line) => {
    const at = line.indexOf(' ')
    return at < 0 ? { key: line, value: '' } : { key: line.slice(0, at), value: line.slice(at + 1) }
  })
  const all = (key: string): string[] => lines.filter((line) => line.key === key).map(({ value }) => value)
  const kilobytes = (key: string): number | null => {
    const [value] = all(key)
    return value !== undefined && /^\d+$/.test(value) ? Number(value) * 1024 : null
  }
  const [saved] = all('saved')
  const [certificate = ''] = all('certificate')
  return {
    rootDir,
    service: serviceOf(all('service')[0], all('unit')),
    missing: all('missing'),
    freeBytes: kilobytes('free'),
    stateBytes: kilobytes('state'),
    member: all('member').length > 0,
    locked: all('locked').length > 0,
    expired: isExpired(certificate.replaceAll('|', '\n'), Number(all('clock')[0])),
    saved: saved === undefined ? null : savedAddresses(saved),
    addresses: [...new Set(all('address'))],
  }
}

/** @param pem of a node; false where it is no manager's @param clock of its machine, by which its engine goes; Unix seconds */
export function isExpired(pem: string, clock: number): boolean {
  try {
    const { subject, validTo } = new X509Certificate(pem)
    return /^OU=swarm-manager$/m.test(subject) && Date.parse(validTo) < clock * 1000
  } catch {
    return false
  }
}

function serviceOf(kind: string | undefined, units: readonly string[]): EngineService | null {
  switch (kind) {
    case 'systemd':
      return { kind, units }
    case 'openrc':
    case 'sysv':
    case 'initd':
      return { kind }
    default:
      return null
  }
}

/** How the engine there is stopped. @throws AppError `engine.failed` where that, or a tool, is missing */
export function stoppable(machine: RaftMachine, name: string): EngineService {
  if (machine.service === null) {
    throw new AppError('engine.failed', `How the engine of ${name} is stopped and started is not known.`, {
      hint: 'Swarmdeck knows systemd, OpenRC and /etc/init.d/docker. Do it by hand with the commands shown.',
    })
  }
  if (machine.missing.length > 0) {
    throw new AppError('engine.failed', `On ${name} this is missing: ${machine.missing.join(', ')}.`, {
      hint: 'Install it there, then try again.',
    })
  }
  return machine.service
}

/** @throws AppError `engine.failed` where the disk has no room for so many bytes */
export function roomFor({ freeBytes, rootDir }: RaftMachine, bytes: number, name: string): void {
  if (freeBytes === null || freeBytes >= bytes) return
  const mebibytes = (of: number): string => `${Math.ceil(of / 1024 / 1024)} MiB`
  throw new AppError(
    'engine.failed',
    `The disk of ${rootDir} on ${name} has ${mebibytes(freeBytes)} free; ${mebibytes(bytes)} are needed for a while.`,
    { hint: 'Free some space there, with docker image prune for instance.' },
  )
}
