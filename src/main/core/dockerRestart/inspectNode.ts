// Collects the facts needed to stop Docker on a node and change its Raft state.
import { X509Certificate } from 'node:crypto'
import { AppError } from '#shared/errors.ts'
import type { Shell } from '../hosts/host.ts'
import type { EngineService } from './dockerServiceCommands.ts'
import { inspectScript } from './inspectScript.ts'
import { parseSavedAddresses, type SavedAddresses } from '../docker/membership/savedSwarmAddresses.ts'

export interface RaftNodeInfo {
  /** Docker's data directory (DockerRootDir). */
  readonly rootDir: string
  /** Null if the init system is not recognized. */
  readonly service: EngineService | null
  readonly missingTools: readonly string[]
  /** Free space on the file system of `rootDir`. Null if `df` fails. */
  readonly freeBytes: number | null
  /** The size of the Raft state and certificates. Null if the node is not a manager. */
  readonly stateBytes: number | null
  /** True if the node has swarm state on disk, as a manager or worker. */
  readonly member: boolean
  /** True if the node key is encrypted with the unlock key (autolock). */
  readonly locked: boolean
  /** True for a manager whose certificate has expired, which prevents it from rejoining. */
  readonly expired: boolean
  readonly saved: SavedAddresses | null
  /** The node's global-scope IP addresses. The address used by the default route comes first. */
  readonly addresses: readonly string[]
}

/** Runs the inspection script as root on the node. Throws AppError `host.rootNeeded`, `host.commandFailed` or `link.lost`. */
export async function inspectRaftNode(
  shell: Shell,
  rootDir: string,
  signal: AbortSignal,
): Promise<RaftNodeInfo> {
  return parseInspection(rootDir, await shell.runOrThrow(inspectScript(rootDir), { signal, asRoot: true }))
}

export function parseInspection(rootDir: string, output: string): RaftNodeInfo {
  const lines = output.split('\n').map((line) => {
    const separatorIndex = line.indexOf(' ')
    return separatorIndex < 0
      ? { key: line, value: '' }
      : { key: line.slice(0, separatorIndex), value: line.slice(separatorIndex + 1) }
  })
  const valuesOf = (key: string): string[] =>
    lines.filter((line) => line.key === key).map(({ value }) => value)
  const readSizeBytes = (key: string): number | null => {
    const [value] = valuesOf(key)
    return value !== undefined && /^\d+$/.test(value) ? Number(value) * 1024 : null
  }
  const [saved] = valuesOf('saved')
  const [certificate = ''] = valuesOf('certificate')
  return {
    rootDir,
    service: serviceOf(valuesOf('service')[0], valuesOf('unit')),
    missingTools: valuesOf('missing'),
    freeBytes: readSizeBytes('free'),
    stateBytes: readSizeBytes('state'),
    member: valuesOf('member').length > 0,
    locked: valuesOf('locked').length > 0,
    expired: isExpired(certificate.replaceAll('|', '\n'), Number(valuesOf('clock')[0])),
    saved: saved === undefined ? null : parseSavedAddresses(saved),
    addresses: [...new Set(valuesOf('address'))],
  }
}

/**
 * Whether a manager's certificate has expired. Returns false for a worker's certificate.
 * @param clock the node's time in Unix seconds, because Docker checks expiry against that clock
 */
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

/** Throws AppError `engine.failed` if the init system is unknown or a required tool is missing. */
export function requireDockerService(machine: RaftNodeInfo, name: string): EngineService {
  if (machine.service === null) {
    throw new AppError(
      'engine.failed',
      `Swarmdeck cannot determine how to stop and start Docker on ${name}.`,
      {
        hint: 'Only systemd, OpenRC and /etc/init.d/docker are supported. Run the listed commands on the node yourself.',
      },
    )
  }
  if (machine.missingTools.length > 0) {
    throw new AppError(
      'engine.failed',
      `Required tools are missing on ${name}: ${machine.missingTools.join(', ')}.`,
      {
        hint: machine.missingTools.includes('docker')
          ? 'Without the Docker CLI, standalone containers would stay stopped. Install it (on Debian 13: apt-get install docker-cli), then try again.'
          : 'Install the missing tools on the node, then try again.',
      },
    )
  }
  return machine.service
}

/**
 * Throws AppError `engine.failed` if the node has less than `bytes` free. Does nothing if the
 * free space is unknown.
 */
export function assertFreeSpace({ freeBytes, rootDir }: RaftNodeInfo, bytes: number, name: string): void {
  if (freeBytes === null || freeBytes >= bytes) return
  const formatMebibytes = (size: number): string => `${Math.ceil(size / 1024 / 1024)} MiB`
  throw new AppError(
    'engine.failed',
    `${rootDir} on ${name} has ${formatMebibytes(freeBytes)} free, but ${formatMebibytes(bytes)} is needed temporarily.`,
    { hint: 'Free up disk space, for example with docker image prune.' },
  )
}
