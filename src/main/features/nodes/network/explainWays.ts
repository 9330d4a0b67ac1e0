// Probes routes between nodes, then retries the failed ones while watching which firewall rule drops packets.
import { explainLosses, type Cause, type End, type LostWay } from './explainLoss.ts'
import { readRules } from './firewall/readRules.ts'
import type { Opened } from './openStations.ts'
import { tryWays, type Tried, type Way } from './tryWays.ts'

/** Receivers are read first, because a node that receives nothing is most likely blocking the traffic itself. */
const mostRead = 12

export interface Explained<Each> {
  readonly tried: ReadonlyMap<Each, Tried>
  /** Contains only broken routes. */
  readonly causes: ReadonlyMap<Each, Cause>
}

/** Throws only the signal's reason. */
export async function explainWays<Each extends Way>(
  { stations, hosts }: Opened,
  ways: readonly Each[],
  wish: {
    readonly ends: readonly End[]
    readonly times: (way: Each) => number
    readonly isBroken: (tried: Tried) => boolean
  },
  signal: AbortSignal,
): Promise<Explained<Each>> {
  const tried = await tryWays(stations, ways, wish.times, signal)
  const isBroken = (way: Each): boolean => {
    const found = tried.get(way)
    return found !== undefined && wish.isBroken(found)
  }
  const lost = ways.filter(isBroken)
  if (lost.length === 0) return { tried, causes: new Map() }
  const ends = new Map(wish.ends.map((end) => [end.id, end]))
  const suspects = [...new Set([...lost.map(({ to }) => to), ...lost.map(({ from }) => from)])].slice(
    0,
    mostRead,
  )
  const read = () =>
    Promise.all(
      suspects.map(async (id) => {
        const host = hosts.get(id)
        return host === undefined ? null : readRules(host, ends.get(id)?.address ?? '', signal)
      }),
    )
  const before = await read()
  for (const [way, found] of await tryWays(stations, lost, wish.times, signal, true)) tried.set(way, found)
  const after = await read()
  const rules = new Map(
    suspects.map((id, index) => {
      const [was, is] = [before[index] ?? null, after[index] ?? null]
      return [id, was === null || is === null ? null : { before: was, after: is }]
    }),
  )
  const keyOf = (from: string, to: string, { port, proto }: Way): string => `${from} ${to} ${port}/${proto}`
  const open = new Set(
    [...tried].flatMap(([way, { state }]) => (state === 'open' ? [keyOf(way.from, way.to, way)] : [])),
  )
  const still = lost.filter(isBroken).flatMap((way): (LostWay & { readonly way: Each })[] => {
    const [from, to] = [ends.get(way.from), ends.get(way.to)]
    const found = tried.get(way)
    if (from === undefined || to === undefined || found === undefined) return []
    const { proto, port } = way
    const worksBack = open.has(keyOf(way.to, way.from, way))
    return [{ way, from, to, proto, port, sent: found.sent, isRefused: found.state !== 'lost', worksBack }]
  })
  const causes = explainLosses(still, rules)
  return {
    tried,
    causes: new Map(still.flatMap(({ way }, index) => (causes[index] ? [[way, causes[index]]] : []))),
  }
}
