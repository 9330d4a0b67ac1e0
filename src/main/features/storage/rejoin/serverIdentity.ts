// Decides whether a node is the server of an older entry, and still has that entry's data.
import { posix } from 'node:path'
import { z } from 'zod'
import { shellLine } from '#shared/text/shellQuote.ts'
import { inspectNetworkById } from '#core/docker/api/networks.ts'
import { readInfo } from '#core/docker/api/system.ts'
import { inspectRawVolume } from '#core/docker/api/volumes.ts'
import { labelMap, parseRecord, text } from '#core/docker/fieldSchemas.ts'
import { orNull } from '#core/docker/notFound.ts'
import type { Host } from '#core/hosts/host.ts'
import { inspectHostPaths } from '#core/hosts/inspectHostPaths.ts'
import { runAsRootIfPossible } from '#core/hosts/runAsRootIfPossible.ts'
import type { NodeRecord } from './nodeHistory.ts'

const infoRecord = z.object({
  ID: text,
  ServerVersion: text,
  SystemTime: text,
  Swarm: z.object({ NodeID: text }),
})
const networkRecord = z.object({ Id: z.string(), Created: text })
const volumeRecord = z.object({ Driver: text, CreatedAt: text, Mountpoint: text, Options: labelMap })

/** Docker reports a volume's creation in whole seconds, and the clocks are compared over the network. */
const CLOCK_MARGIN_MS = 3000

type Installation = NonNullable<Awaited<ReturnType<typeof readInstallation>>>

/**
 * Identifies Docker's data directory, which `docker swarm leave` keeps. The network `none` is created with it. So
 * is the Engine ID from version 23 on. Earlier, that ID came from /etc/docker/key.json, and outlasted the volumes.
 * Returns null if the host is no longer this node.
 */
export async function readInstallation(host: Host, nodeId: string, signal: AbortSignal) {
  const engine = await host.engine(signal)
  const network = parseRecord(networkRecord, await inspectNetworkById(engine, 'none', signal), 'a network')
  const info = parseRecord(infoRecord, await readInfo(engine, signal), 'system information')
  if (info.Swarm.NodeID !== nodeId) return null
  const isLegacy = Number.parseInt(info.ServerVersion, 10) < 23
  return {
    ids: isLegacy ? [network.Id] : [network.Id, info.ID],
    createdAt: Date.parse(network.Created),
    clockAheadMs: Date.parse(info.SystemTime) - Date.now(),
    isLegacy,
  }
}

interface OldNode extends NodeRecord {
  readonly data: ReadonlyArray<{ readonly source: string; readonly path: string | null }>
}

interface Candidate {
  readonly host: Host
  readonly address: string
  readonly installation: Installation
  /** When the server first joined again, on the manager's clock. */
  readonly joinedAt: string
  readonly managerClockAheadMs: number
}

/** Returns null if that cannot be decided yet. */
export async function isSameServer(
  old: OldNode,
  candidate: Candidate,
  signal: AbortSignal,
): Promise<boolean | null> {
  const { host, address, installation, joinedAt, managerClockAheadMs } = candidate
  const toServerTime = (time: string): number =>
    Date.parse(time) - managerClockAheadMs + installation.clockAheadMs
  const isSameInstallation =
    old.installationIds?.some((id) => installation.ids.includes(id)) ??
    // Swarmdeck never reached the old node. A reinstalled server's data directory is newer than that entry.
    installation.createdAt < toServerTime(old.createdAt) + CLOCK_MARGIN_MS
  if (!isSameInstallation) return false
  if (old.installationIds === undefined && address !== old.address) return null
  // Swarm replaces a deleted volume with an empty one as soon as a task starts.
  for (const { source, path } of old.data) {
    if (path !== null) continue
    const createdAt = await readVolumeCreation(source, candidate, signal)
    if (createdAt === null) return null
    if (createdAt > toServerTime(joinedAt) - CLOCK_MARGIN_MS) return false
  }
  const paths = old.data.flatMap(({ path }) => path ?? [])
  const folders = [...(await inspectHostPaths(host, paths, signal)).values()]
  if (folders.some(({ kind, unmounted }) => kind === 'unknown' || unmounted !== undefined)) return null
  return folders.every(({ kind }) => kind !== 'missing')
}

/** Returns Infinity if the volume is missing, 0 if its files are stored elsewhere, and null if unknown. */
async function readVolumeCreation(
  name: string,
  { host, installation }: Candidate,
  signal: AbortSignal,
): Promise<number | null> {
  const raw = await orNull(inspectRawVolume(await host.engine(signal), name, signal))
  if (raw === null) return Infinity
  const { Driver, Options, CreatedAt, Mountpoint } = parseRecord(volumeRecord, raw, 'a volume')
  if (Driver !== 'local' || 'device' in Options) return 0
  if (!installation.isLegacy) return Date.parse(CreatedAt) || null
  // Engine 20.10 reports when the volume's top folder last changed. Later versions read its parent, as here.
  const script = shellLine(['stat', '-c', '%Z', '--', posix.dirname(Mountpoint)])
  return Number((await runAsRootIfPossible(host, script, signal))?.stdout) * 1000 || null
}
