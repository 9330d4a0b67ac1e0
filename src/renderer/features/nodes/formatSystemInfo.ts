// Formats a node's system information and flags values that need attention.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { NodeMachine } from '#shared/model/nodeConnection.ts'
import { formatBytes, formatExact, formatPlural, formatSeconds } from '#ui/format.ts'
import { certificateRows, formatTimeLeft } from './certificateExpiry.ts'

export interface MachineFact {
  readonly label: string
  readonly value: string
  readonly isWarning: boolean
}

/** Warn if less than this fraction of the disk is free. Docker fails unpredictably on a full disk. */
const LOW_DISK_RATIO = 0.1
/** Warn if a node's clock is off by this much, because clock skew can break certificates and Raft. */
const MAX_CLOCK_SKEW_MS = 2000

/** @param now milliseconds since the epoch */
export function formatSystemInfo(machine: NodeMachine, now: number): readonly MachineFact[] {
  const { disk, containers, uptimeSeconds, storageDriver, imageStore } = machine
  const imageDir = imageStore?.dir ?? machine.dockerRootDir
  return [
    certificateFact(machine, now),
    fact('Kernel', machine.kernel),
    fact(
      'Storage driver',
      storageDriver === null ? null : `${storageDriver}${imageDir === null ? '' : `, in ${imageDir}`}`,
    ),
    diskFact('Disk', disk),
    ...(imageStore?.disk ? [diskFact('Image disk', imageStore.disk)] : []),
    fact('Uptime', uptimeSeconds === null ? null : formatSeconds(uptimeSeconds)),
    clockFact(machine.clockOffsetMs),
    fact(
      'Containers',
      containers === null
        ? null
        : `${containers.running} of ${formatPlural(containers.total, 'container')} running`,
    ),
  ]
}

const diskFact = (label: string, disk: NodeMachine['disk']): MachineFact =>
  fact(
    label,
    disk === null ? null : `${formatBytes(disk.freeBytes)} free of ${formatBytes(disk.totalBytes)}`,
    disk !== null && disk.totalBytes > 0 && disk.freeBytes / disk.totalBytes < LOW_DISK_RATIO,
  )

function certificateFact({ certificate }: NodeMachine, now: number): MachineFact {
  if (certificate === null) return fact('Certificate', null)
  const [row] = certificateRows(
    [{ nodeId: '', hostname: '', currentRoot: true, error: null, ...certificate }],
    now,
  )
  const secondsLeft = row?.secondsLeft ?? 0
  const until = formatExact(certificate.until)
  return fact(
    'Certificate',
    secondsLeft <= 0 ? `Expired on ${until}` : `${formatTimeLeft(secondsLeft)} left, until ${until}`,
    secondsLeft <= 0 || (row?.isLate ?? false),
  )
}

function clockFact(offsetMs: number | null): MachineFact {
  if (offsetMs === null) return fact('Clock', null)
  const skewMs = Math.abs(offsetMs)
  if (skewMs < 500) return fact('Clock', 'In sync')
  const amount = skewMs < 10_000 ? `${Math.round(skewMs / 100) / 10} s` : formatSeconds(skewMs / 1000)
  return fact(
    'Clock',
    `${amount} ${offsetMs > 0 ? 'ahead of' : 'behind'} this computer`,
    skewMs >= MAX_CLOCK_SKEW_MS,
  )
}

const pluginKinds: Readonly<Record<string, string>> = {
  Volume: 'Volumes',
  Network: 'Networks',
  Log: 'Logs',
  Authorization: 'Access',
}

/** One row per plugin type, including both built-in and installed plugins. */
export function pluginFacts(
  plugins: SwarmNode['plugins'],
): ReadonlyArray<{ readonly label: string; readonly value: string }> {
  const kinds = [...new Set([...Object.keys(pluginKinds), ...plugins.map(({ type }) => type)])]
  return kinds.flatMap((kind) => {
    const names = [...new Set(plugins.filter(({ type }) => type === kind).map(({ name }) => name))].sort()
    return names.length === 0 ? [] : [{ label: pluginKinds[kind] ?? kind, value: names.join(', ') }]
  })
}

const fact = (label: string, value: string | null, isWarning = false): MachineFact => ({
  label,
  value: value ?? 'Unknown',
  isWarning,
})
