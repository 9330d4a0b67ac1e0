import type { MeshResult, OverlayTest } from '#shared/model/setup/networkTest.ts'
import { formatList } from '#ui/format.ts'

interface OverlaySummary {
  readonly status: 'ok' | 'idle' | 'warn' | 'bad'
  readonly text: string
}

/** @param names the current nodes. The results of other nodes are ignored. */
export function summarizeOverlayTest(
  { ways, broken, mesh = [] }: OverlayTest,
  names: ReadonlyMap<string, string>,
): OverlaySummary {
  if (broken.length > 0)
    return { status: 'bad', text: `Overlay fails in ${broken.length} of ${ways} directions.` }
  const results = new Map(mesh.map((result) => [result.nodeId, result]))
  const listNames = (matches: (result: MeshResult | undefined) => boolean): string[] =>
    [...names].flatMap(([id, name]) => (matches(results.get(id)) ? [name] : []))
  const failed = listNames((result) => Boolean(result?.cause))
  if (failed.length > 0)
    return { status: 'warn', text: `The routing mesh fails on ${formatList(failed, 3)}.` }
  const untested = listNames((result) => result?.publishedPort !== 'works')
  if (untested.length === 0) return { status: 'ok', text: 'Overlay, virtual IPs and the routing mesh work.' }
  const where = untested.length === names.size ? '' : ` on ${formatList(untested, 3)}`
  const reasons = [...new Set(mesh.flatMap(({ skipReason }) => skipReason || []))]
  const why = reasons.length === 0 ? '' : ` because ${formatList(reasons)}`
  return { status: 'idle', text: `Overlay works. The routing mesh was not tested${where}${why}.` }
}
