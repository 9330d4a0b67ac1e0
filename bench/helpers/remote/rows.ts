// The rows of the report of `bench -- remote`.
import type { Usage } from './remoteLab.ts'

export interface Row {
  readonly name: string
  readonly swarmdeck: string
  readonly peer?: string
}

export function formatBytes(bytes: number): string {
  if (bytes < 1e6) return `${(bytes / 1e3).toFixed(0)} kB`
  return `${(bytes / 1e6).toFixed(bytes < 1e8 ? 1 : 0)} MB`
}
export const formatSeconds = (seconds: number): string => `${seconds.toFixed(1)} s`
export const formatShare = (part: number, whole: number): string => `${((100 * part) / whole).toFixed(2)}%`
export const formatTraffic = ({ down, up }: Usage): string => `${formatBytes(down)} / ${formatBytes(up)}`

export const trafficRow = (task: string, dataBytes: number, app: Usage, peer: Usage): Row => ({
  name: `${task}: on the link`,
  swarmdeck: `${formatTraffic(app)} (${formatShare(app.down + app.up, dataBytes)})`,
  peer: formatTraffic(peer),
})

export const timeRow = (task: string, seconds: number, peerName: string, peerSeconds: number): Row => ({
  name: `${task}: time`,
  swarmdeck: `${formatSeconds(seconds)} (${(seconds / peerSeconds).toFixed(1)} ×)`,
  peer: `${peerName}: ${formatSeconds(peerSeconds)}`,
})

/** `tenthPeak` is the peak with a tenth of the data. */
export const memoryRow = (task: string, peak: number, tenthPeak: number): Row => ({
  name: `${task}: peak memory`,
  swarmdeck: `${formatBytes(peak)} (${(peak / tenthPeak).toFixed(2)} ×)`,
  peer: `a tenth of the data: ${formatBytes(tenthPeak)}`,
})
