// Checks whether packets arrive on many routes. In each batch, a node sends to at most one node and receives
// from at most one, so the receiver's UDP counter shows whether the packets arrived. The counter includes
// unrelated traffic, so inconclusive routes are retried with more packets.
import type { Station } from './station.ts'
import { pause } from '../../../../shared/util/pause.ts'

export interface Way {
  /** `from` and `to` are node ids. */
  readonly from: string
  readonly to: string
  readonly address: string
  readonly port: number
  readonly proto: 'tcp' | 'udp'
}

export interface Tried {
  /**
   * `closed`: reachable, but nothing is listening. `refused`: rejected by a firewall. `unable`: the sender has no
   * tool to send with. `unclear`: there was too much unrelated traffic.
   */
  readonly state: 'open' | 'closed' | 'lost' | 'refused' | 'unclear' | 'unable'
  readonly sent: number
  readonly arrived: number
  readonly latencyMs: number | null
}

export type Stations = ReadonlyMap<string, Station>

/** Time for packets to arrive and appear in the counter. */
const settleMs = 60
/** How long to measure background traffic before sending. */
const quietMs = 150
const mostPackets = 4000

/**
 * Throws only the signal's reason.
 * @param times number of packets to send on a route
 * @param isRetry skips finding out who refused a connection, which is already known
 */
export async function tryWays<Each extends Way>(
  stations: Stations,
  ways: readonly Each[],
  times: (way: Each) => number,
  signal: AbortSignal,
  isRepeated = false,
): Promise<Map<Each, Tried>> {
  const found = await tryConnections(
    stations,
    ways.filter(({ proto }) => proto === 'tcp'),
    isRepeated,
  )
  const packets = ways.filter(({ proto }) => proto === 'udp')
  if (packets.length === 0) return found
  const counts = async (ids: Iterable<string>): Promise<Map<string, Counted>> =>
    new Map(
      await Promise.all(
        [...new Set(ids)].map(async (id): Promise<[string, Counted]> => {
          const packetsSoFar = await stations
            .get(id)
            ?.count()
            .catch(() => null)
          return [id, { packets: packetsSoFar?.packets ?? Number.NaN, at: performance.now() }]
        }),
      ),
    )
  const receivers = packets.map(({ to }) => to)
  const first = await counts(receivers)
  await pause(quietMs, signal)
  const second = await counts(receivers)
  /** Unrelated packets per millisecond. */
  const noise = new Map(
    [...second].map(([id, { packets: now, at }]) => {
      const before = first.get(id) ?? { packets: now, at: 0 }
      return [id, (now - before.packets) / (at - before.at)]
    }),
  )
  let unclear = packets
  for (const round of ['first', 'again'] as const) {
    const amount = (way: Each): number => {
      const others = (noise.get(way.to) ?? 0) * (quietMs + settleMs)
      return round === 'first'
        ? times(way)
        : Math.min(mostPackets, Math.max(4 * times(way), Math.ceil(8 * others)))
    }
    for (const turn of turnsOf(unclear)) {
      signal.throwIfAborted()
      const before = await counts(turn.map(({ to }) => to))
      const able = await Promise.all(
        turn.map(
          async (way) =>
            (await stations
              .get(way.from)
              ?.send(way.address, way.port, amount(way))
              .catch(() => false)) === true,
        ),
      )
      await pause(settleMs, signal)
      const after = await counts(turn.map(({ to }) => to))
      for (const [index, way] of turn.entries()) {
        const [was, is] = [before.get(way.to), after.get(way.to)]
        if (was === undefined || is === undefined) continue
        const others = 2 * (noise.get(way.to) ?? 0) * (is.at - was.at)
        const counted = is.packets - was.packets
        const isKnown = (able[index] ?? false) && !Number.isNaN(counted)
        const state = isKnown ? judge(amount(way), counted, others) : 'unable'
        const sent = state === 'unable' ? 0 : amount(way)
        found.set(way, { state, sent, arrived: state === 'open' ? sent : 0, latencyMs: null })
      }
    }
    unclear = unclear.filter((way) => found.get(way)?.state === 'unclear')
  }
  return found
}

interface Counted {
  /** NaN if the node has stopped responding. */
  readonly packets: number
  readonly at: number
}

/** @param noisePackets upper estimate of the unrelated packets in `counted` */
export function judge(sent: number, counted: number, others: number): 'open' | 'lost' | 'unclear' {
  if (counted < sent / 2) return 'lost'
  return counted - others >= sent / 2 ? 'open' : 'unclear'
}

/** Groups routes into as few batches as needed, so that no node sends or receives twice in one batch. */
export function turnsOf<Each extends Way>(ways: readonly Each[]): Each[][] {
  const turns: { readonly ways: Each[]; readonly busy: Set<string> }[] = []
  for (const way of ways) {
    const own = [`from ${way.from}`, `to ${way.to}`]
    let turn = turns.find(({ busy }) => !own.some((each) => busy.has(each)))
    if (turn === undefined) turns.push((turn = { ways: [], busy: new Set() }))
    turn.ways.push(way)
    for (const each of own) turn.busy.add(each)
  }
  return turns.map((turn) => turn.ways)
}

/** Connects in parallel. Refused connections are repeated, because only the target's counter shows who refused. */
async function tryConnections<Each extends Way>(
  stations: Stations,
  ways: readonly Each[],
  isRepeated: boolean,
): Promise<Map<Each, Tried>> {
  const found = new Map<Each, Tried>()
  const tryAll = (all: readonly Each[], times = 1) =>
    Promise.all(
      [...Map.groupBy(all, ({ from, port }) => `${from} ${port}`).values()].map(async (group) => {
        const answered = await connect(
          stations,
          group.flatMap((way) => Array.from({ length: times }, () => way)),
        )
        for (const way of group) if (times === 1) found.set(way, triedOf(answered, way.address))
      }),
    )
  await tryAll(ways)
  if (isRepeated) return found
  /** Connects again and returns how many connections each target's kernel refused. */
  const refusedIn = async (all: readonly Each[]): Promise<ReadonlyMap<string, number>> => {
    const targets = [...new Set(all.map(({ to }) => to))]
    const count = () =>
      Promise.all(
        targets.map(async (id) => {
          const counts = await stations
            .get(id)
            ?.count()
            .catch(() => null)
          return counts?.refusals ?? 0
        }),
      )
    const before = await count()
    await tryAll(all, connections)
    const after = await count()
    return new Map(targets.map((id, index) => [id, (after[index] ?? 0) - (before[index] ?? 0)]))
  }
  const close = (way: Each): void => {
    const first = found.get(way)
    if (first !== undefined) found.set(way, { ...first, state: 'closed', arrived: 1 })
  }
  const refused = ways.filter((way) => found.get(way)?.state === 'refused')
  for (const own of Map.groupBy(refused, ({ port }) => port).values()) {
    const counted = await refusedIn(own)
    // Usually either all connections reach a node or none do. Allow for one unrelated connection.
    const mixed = [...Map.groupBy(own, ({ to }) => to)].flatMap(([to, into]) => {
      const count = counted.get(to) ?? 0
      if (count < connections * into.length - 1) return count > 1 ? into : []
      for (const way of into) close(way)
      return []
    })
    for (const turn of turnsOf(mixed)) {
      const alone = await refusedIn(turn)
      for (const way of turn) if ((alone.get(way.to) ?? 0) >= connections - 1) close(way)
    }
  }
  return found
}

/** Enough to distinguish the test from unrelated connections. */
const connections = 3

/** @param routes must share the source node and the port */
async function connect(stations: Stations, ways: readonly Way[]): ReturnType<Station['connect']> {
  const [first] = ways
  if (first === undefined) return null
  const addresses = ways.map(({ address }) => address)
  const asked = stations.get(first.from)?.connect(first.port, addresses)
  return (await asked?.catch(() => null)) ?? null
}

function triedOf(answered: Awaited<ReturnType<Station['connect']>>, address: string): Tried {
  if (answered === null) return { state: 'unable', sent: 0, arrived: 0, latencyMs: null }
  const { state = 'lost', latencyMs = null } = answered.get(address) ?? {}
  return { state, sent: 1, arrived: state === 'open' ? 1 : 0, latencyMs }
}
