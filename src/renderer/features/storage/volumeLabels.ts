// Status and labels for volumes.
import { isNearlyFull } from '#shared/model/data/networkShare.ts'
import {
  getVolumeOptions,
  type NodeVolume,
  type Volume,
  type VolumeInventory,
} from '#shared/model/data/volume.ts'
import { mountOption, shareAddress } from '#shared/storage/shareOptions.ts'
import { formatBytes, formatList } from '#ui/format.ts'
import type { LabeledStatus } from '#ui/status/status.ts'
import { capitalize } from '#shared/text/strings.ts'

/** `partial` means that the scan has ended, but a node could not be read. */
export type ScanState = 'loading' | 'partial' | 'complete'

export function getScanState(reading: VolumeInventory | null): ScanState {
  if (!reading?.ended) return 'loading'
  return reading.nodes.some(({ state }) => state === 'failed') ? 'partial' : 'complete'
}

export function volumeStatus(volume: Volume, scan: ScanState = 'complete'): LabeledStatus {
  const { failures, differs, drifted, on, services, space, shareProblem } = volume
  if (shareProblem !== undefined) return { status: 'bad', word: volume.isStale ? 'Stale' : 'No response' }
  if (failures.length > 0) return { status: 'bad', word: 'Mount failed' }
  if (space !== undefined && isNearlyFull(space)) return { status: 'warn', word: 'Low space' }
  if (differs.length > 0) return { status: 'warn', word: 'Differs' }
  if (drifted.length > 0) return { status: 'warn', word: 'Drifted' }
  if (on.some(({ users }) => users.some(({ running }) => running))) return { status: 'ok', word: 'In use' }
  if (scan === 'loading') return { status: 'busy', word: 'Checking' }
  if (scan === 'partial' && on.every(({ isOld }) => isOld)) return { status: 'idle', word: 'Unknown' }
  if (services.length > 0)
    return { status: 'idle', word: on.every(({ isOld }) => isOld) ? 'Not found' : 'Mounted' }
  return { status: 'idle', word: 'Unused' }
}

/** Returns the text for the second line of a volume's row, or null if the volume is healthy. */
export function describeVolumeProblem(volume: Volume): string | null {
  const { failures, differs, drifted, space, shareProblem } = volume
  if (volume.isStale) return 'The folder was replaced on the file server, so the volume must be remounted'
  if (shareProblem !== undefined) return `The share is not responding: ${shareProblem}`
  const [first] = failures
  if (first !== undefined) {
    const on = first.hostname === null ? '' : ` on ${first.hostname}`
    return `${first.service}${on}: ${first.plain}`
  }
  if (space !== undefined && isNearlyFull(space)) return `The share has ${formatFreeSpace(volume)}`
  if (differs.length > 0) return capitalize(`${formatDifferences(differs)} between nodes`)
  if (drifted.length > 0) {
    const other = drifted.every((key) => key === 'password') ? 'a different password' : 'different options'
    return `A service specifies ${other}, but the volume keeps its original settings`
  }
  return null
}

export const formatCopy = ({ hostname, isOld }: NodeVolume): string =>
  isOld === true ? `${hostname} (old copy)` : hostname

const kindLabels: Readonly<Record<string, string>> = {
  nfs: 'NFS',
  cifs: 'CIFS',
  local: 'Local',
  tmpfs: 'Memory',
  bind: 'Folder',
}
export const formatVolumeKind = (kind: string): string => kindLabels[kind] ?? kind

const optionLabels: Readonly<Record<string, string>> = {
  o: 'the mount options',
  device: 'the device',
  type: 'the type',
  driver: 'the driver',
  password: 'the password',
}
/** Names the settings that differ between nodes, as in `the mount options and the device differ`. */
export const formatDifferences = (differs: readonly string[]): string => {
  const isSingular = differs.length === 1 && differs[0] !== 'o'
  return `${formatList(differs.map((key) => optionLabels[key] ?? key))} ${isSingular ? 'differs' : 'differ'}`
}

/** Returns the address of the share, such as `10.0.0.5:/srv/data`, or null for a plain local volume. */
export function getVolumeSource(volume: Volume): string | null {
  const options = getVolumeOptions(volume)
  return shareAddress(options) ?? mountOption(options, 'addr')
}

/** Returns text such as `12 GiB of 2 TiB free`, or null if the volume is not a mounted network share. */
export const formatFreeSpace = ({ space }: Volume): string | null =>
  space === undefined
    ? null
    : `${formatBytes(space.freeBytes ?? 0)} of ${formatBytes(space.totalBytes ?? 0)} free`

/** Adds up the volume's size on all nodes. Returns null if no node reported a size. */
export function formatVolumeSize({ on }: Volume): string | null {
  const sizes = on.flatMap(({ sizeBytes }) => sizeBytes ?? [])
  if (sizes.length === 0) return null
  return formatBytes(sizes.reduce((sum, each) => sum + each, 0))
}
export const sizeBytes = ({ on }: Volume): number | null => {
  const sizes = on.flatMap(({ sizeBytes: size }) => size ?? [])
  return sizes.length === 0 ? null : sizes.reduce((sum, each) => sum + each, 0)
}

export const listStandaloneUsers = ({ on }: Volume): string[] => [
  ...new Set(
    on.flatMap(({ users }) => users.flatMap(({ service, name }) => (service === null ? [name] : []))),
  ),
]

/** Lists standalone containers first, so that a narrow column does not hide them. */
export const formatVolumeUsers = (volume: Volume): string =>
  [...listStandaloneUsers(volume), ...new Set(volume.services.map(({ name }) => name))].join(', ')
