import { beforeAll, expect, it } from 'vitest'
import { startFastClock } from '#testing/fastClock.ts'
import type { Prober } from './prober.ts'
import { probeRoutes, toBatches, type NetworkRoute } from './probeRoutes.ts'

beforeAll(startFastClock)

const never = new AbortController().signal
const ids = ['n1', 'n2', 'n3', 'n4']
const routes = [1, 2, 3].flatMap((distance) =>
  ids.map((from, index): NetworkRoute => {
    const to = ids[(index + distance) % ids.length] ?? ''
    return { from, to, address: to, port: 4789, proto: 'udp' }
  }),
)

/** @param noiseRate unrelated packets per second that arrive at n2 */
function fakeProbers(
  isBlocked: (from: string, to: string) => boolean,
  noiseRate: number,
): Map<string, Prober> {
  const counts = new Map<string, number>()
  const refused = new Map<string, number>()
  const startedAt = performance.now()
  return new Map(
    ids.map((id) => [
      id,
      {
        count: async () => {
          const noise = id === 'n2' ? Math.floor(((performance.now() - startedAt) * noiseRate) / 1000) : 0
          return { packets: (counts.get(id) ?? 0) + noise, refusals: refused.get(id) ?? 0 }
        },
        send: async (address, _port, times) => {
          if (!isBlocked(id, address)) counts.set(address, (counts.get(address) ?? 0) + times)
          return true
        },
        // Simulates a port on which nothing is listening. The target's kernel refuses the connection and
        // counts the refusal. A connection that a firewall rejects is not counted.
        connect: async (_port, addresses) => {
          for (const address of addresses)
            if (!isBlocked(id, address)) refused.set(address, (refused.get(address) ?? 0) + 1)
          return new Map(addresses.map((address) => [address, { state: 'refused', latencyMs: 0.4 }]))
        },
      },
    ]),
  )
}

const findLostRoutes = async (probers: Map<string, Prober>): Promise<string[]> =>
  [...(await probeRoutes(probers, routes, () => 50, never))].flatMap(([{ from, to }, { state }]) =>
    state === 'open' ? [] : [`${from} ${to} ${state}`],
  )

it('all nodes send at the same time, each to a different node', () => {
  expect(toBatches(routes).map((batch) => batch.length)).toEqual([4, 4, 4])
})

it('finds the direction that loses packets, even with heavy background traffic', async () => {
  const isBlocked = (from: string, to: string): boolean => from === 'n3' && to === 'n2'
  expect(await findLostRoutes(fakeProbers(isBlocked, 0))).toEqual(['n3 n2 lost'])
  expect(await findLostRoutes(fakeProbers(isBlocked, 2000))).toEqual(['n3 n2 lost'])
  expect(await findLostRoutes(fakeProbers(() => false, 2000))).toEqual([])
})

it('treats a refused connection as delivered if the target’s kernel refused it', async () => {
  const isBlocked = (from: string, to: string): boolean => from === 'n1' && to === 'n4'
  const tcpRoutes = routes.map((route): NetworkRoute => ({ ...route, proto: 'tcp', port: 2377 }))
  const results = await probeRoutes(fakeProbers(isBlocked, 0), tcpRoutes, () => 1, never)
  expect(
    [...results].flatMap(([{ from, to }, { state }]) =>
      state === 'closed' ? [] : [`${from} ${to} ${state}`],
    ),
  ).toEqual(['n1 n4 refused'])
})
