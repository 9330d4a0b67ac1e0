// Checks whether packets get from one node to another. UDP has no replies, so the test watches the UDP packet
// counter in the receiver's kernel. Only one node sends to each receiver at a time, so the test knows whose
// packets were counted. Unrelated traffic also increases the counter, so unclear results are retested with
// more packets.
import type { Traffic } from '../../firewall/index.ts'
import type { Prober } from './prober.ts'
import { pause } from '#shared/util/pause.ts'

export interface NetworkRoute extends Traffic {
  /** `from` and `to` are node IDs. */
  readonly from: string
  readonly to: string
  readonly address: string
}

export interface ProbeResult {
  /**
   * - `closed`: the port is reachable, but nothing is listening.
   * - `refused`: a firewall rejected the connection.
   * - `unable`: the test could not run, for example because the sender has neither bash nor Python.
   * - `unclear`: there was too much unrelated traffic to tell.
   */
  readonly state: 'open' | 'closed' | 'lost' | 'refused' | 'unclear' | 'unable'
  readonly sent: number
  readonly arrived: number
  readonly latencyMs: number | null
}

export type Probers = ReadonlyMap<string, Prober>

/** How long to wait after sending packets before reading the receiver's packet counter. */
const DELIVERY_DELAY_MS = 60
/** How long to measure background traffic before sending. */
const NOISE_SAMPLE_MS = 150
const MAX_PACKETS = 4000

/**
 * Throws only if `signal` aborts.
 * @param getInitialPacketCount returns the number of packets to send on a route
 * @param isRetry if true, skips the extra check that distinguishes a closed TCP port from a firewall
 * rejection
 */
export async function probeRoutes<R extends NetworkRoute>(
  probers: Probers,
  routes: readonly R[],
  getInitialPacketCount: (route: R) => number,
  signal: AbortSignal,
  isRetry = false,
): Promise<Map<R, ProbeResult>> {
  const results = await probeTcpRoutes(
    probers,
    routes.filter(({ proto }) => proto === 'tcp'),
    isRetry,
  )
  const packetRoutes = routes.filter(({ proto }) => proto !== 'tcp')
  if (packetRoutes.length === 0) return results
  const counts = async (ids: Iterable<string>): Promise<Map<string, CounterSample>> =>
    new Map(
      await Promise.all(
        [...new Set(ids)].map(async (id): Promise<[string, CounterSample]> => {
          const packetsSoFar = await probers
            .get(id)
            ?.count()
            .catch(() => null)
          return [id, { packets: packetsSoFar?.packets ?? Number.NaN, at: performance.now() }]
        }),
      ),
    )
  const receivers = packetRoutes.map(({ to }) => to)
  const first = await counts(receivers)
  await pause(NOISE_SAMPLE_MS, signal)
  const second = await counts(receivers)
  /** The background traffic of each receiving node, in packets per millisecond. */
  const noise = new Map(
    [...second].map(([id, { packets: now, at }]) => {
      const before = first.get(id) ?? { packets: now, at: 0 }
      return [id, (now - before.packets) / (at - before.at)]
    }),
  )
  let inconclusiveRoutes = packetRoutes
  for (const round of ['first', 'again'] as const) {
    const getPacketCount = (route: R): number => {
      const noisePackets = (noise.get(route.to) ?? 0) * (NOISE_SAMPLE_MS + DELIVERY_DELAY_MS)
      return round === 'first'
        ? getInitialPacketCount(route)
        : Math.min(MAX_PACKETS, Math.max(4 * getInitialPacketCount(route), Math.ceil(8 * noisePackets)))
    }
    for (const batch of toBatches(inconclusiveRoutes)) {
      signal.throwIfAborted()
      const before = await counts(batch.map(({ to }) => to))
      const wasSent = await Promise.all(
        batch.map(
          async (route) =>
            (await probers
              .get(route.from)
              ?.send(route.address, route.port, getPacketCount(route))
              .catch(() => false)) === true,
        ),
      )
      await pause(DELIVERY_DELAY_MS, signal)
      const after = await counts(batch.map(({ to }) => to))
      for (const [index, route] of batch.entries()) {
        const [start, end] = [before.get(route.to), after.get(route.to)]
        if (start === undefined || end === undefined) continue
        const noisePackets = 2 * (noise.get(route.to) ?? 0) * (end.at - start.at)
        const counted = end.packets - start.packets
        const isKnown = (wasSent[index] ?? false) && !Number.isNaN(counted)
        const state = isKnown ? classifyDelivery(getPacketCount(route), counted, noisePackets) : 'unable'
        const sent = state === 'unable' ? 0 : getPacketCount(route)
        results.set(route, { state, sent, arrived: state === 'open' ? sent : 0, latencyMs: null })
      }
    }
    inconclusiveRoutes = inconclusiveRoutes.filter((route) => results.get(route)?.state === 'unclear')
  }
  return results
}

interface CounterSample {
  /** NaN if the node has stopped responding. */
  readonly packets: number
  readonly at: number
}

/** @param noisePackets a generous estimate of how many of the `counted` packets were unrelated traffic */
export function classifyDelivery(
  sent: number,
  counted: number,
  noisePackets: number,
): 'open' | 'lost' | 'unclear' {
  if (counted < sent / 2) return 'lost'
  return counted - noisePackets >= sent / 2 ? 'open' : 'unclear'
}

/**
 * Groups routes into batches that can be tested in parallel. No node sends twice or receives twice in a
 * batch.
 */
export function toBatches<R extends NetworkRoute>(routes: readonly R[]): R[][] {
  const batches: { readonly routes: R[]; readonly busy: Set<string> }[] = []
  for (const route of routes) {
    const entries = [`from ${route.from}`, `to ${route.to}`]
    let batch = batches.find(({ busy }) => !entries.some((each) => busy.has(each)))
    if (batch === undefined) batches.push((batch = { routes: [], busy: new Set() }))
    batch.routes.push(route)
    for (const each of entries) batch.busy.add(each)
  }
  return batches.map((batch) => batch.routes)
}

/**
 * Tests TCP routes in parallel. A refused connection can mean that the port is closed or that a firewall
 * rejected the connection. To tell these apart, this function connects again and checks whether the target
 * kernel's count of refused connections goes up.
 */
async function probeTcpRoutes<R extends NetworkRoute>(
  probers: Probers,
  routes: readonly R[],
  isRetry: boolean,
): Promise<Map<R, ProbeResult>> {
  const results = new Map<R, ProbeResult>()
  const connectAll = (all: readonly R[], times = 1) =>
    Promise.all(
      [...Map.groupBy(all, ({ from, port }) => `${from} ${port}`).values()].map(async (group) => {
        const responses = await connect(
          probers,
          group.flatMap((route) => Array.from({ length: times }, () => route)),
        )
        for (const route of group)
          if (times === 1) results.set(route, toProbeResult(responses, route.address))
      }),
    )
  await connectAll(routes)
  if (isRetry) return results
  /**
   * Probes the routes again. Returns how many connections each target's kernel refused because the port was
   * closed.
   */
  const countKernelRefusals = async (all: readonly R[]): Promise<ReadonlyMap<string, number>> => {
    const targets = [...new Set(all.map(({ to }) => to))]
    const count = () =>
      Promise.all(
        targets.map(async (id) => {
          const counts = await probers
            .get(id)
            ?.count()
            .catch(() => null)
          return counts?.refusals ?? 0
        }),
      )
    const before = await count()
    await connectAll(all, CONNECTIONS_PER_ROUTE)
    const after = await count()
    return new Map(targets.map((id, index) => [id, (after[index] ?? 0) - (before[index] ?? 0)]))
  }
  const markClosed = (route: R): void => {
    const first = results.get(route)
    if (first !== undefined) results.set(route, { ...first, state: 'closed', arrived: 1 })
  }
  const refused = routes.filter((route) => results.get(route)?.state === 'refused')
  for (const entries of Map.groupBy(refused, ({ port }) => port).values()) {
    const counted = await countKernelRefusals(entries)
    // The target's kernel counts connections to a closed port, but not connections that a firewall rejects.
    // If nearly all connections were counted, the port is closed. If almost none were, a firewall rejected
    // them. A count in between does not show which senders were rejected, so each is retested alone.
    const ambiguousRoutes = [...Map.groupBy(entries, ({ to }) => to)].flatMap(([to, inbound]) => {
      const count = counted.get(to) ?? 0
      if (count < CONNECTIONS_PER_ROUTE * inbound.length - 1) return count > 1 ? inbound : []
      for (const route of inbound) markClosed(route)
      return []
    })
    for (const batch of toBatches(ambiguousRoutes)) {
      const batchCounts = await countKernelRefusals(batch)
      for (const route of batch)
        if ((batchCounts.get(route.to) ?? 0) >= CONNECTIONS_PER_ROUTE - 1) markClosed(route)
    }
  }
  return results
}

/**
 * Several connections are opened per route, so that they stand out from unrelated traffic in the kernel's
 * counter.
 */
const CONNECTIONS_PER_ROUTE = 3

/** All `routes` must have the same source node and the same port. */
async function connect(probers: Probers, routes: readonly NetworkRoute[]): ReturnType<Prober['connect']> {
  const [first] = routes
  if (first === undefined) return null
  const addresses = routes.map(({ address }) => address)
  const pending = probers.get(first.from)?.connect(first.port, addresses)
  return (await pending?.catch(() => null)) ?? null
}

function toProbeResult(responses: Awaited<ReturnType<Prober['connect']>>, address: string): ProbeResult {
  if (responses === null) return { state: 'unable', sent: 0, arrived: 0, latencyMs: null }
  const { state = 'lost', latencyMs = null } = responses.get(address) ?? {}
  return { state, sent: 1, arrived: state === 'open' ? 1 : 0, latencyMs }
}
