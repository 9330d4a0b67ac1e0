import { expect, it } from 'vitest'
import type { Station } from './station.ts'
import { tryWays, turnsOf, type Way } from './tryWays.ts'

const never = new AbortController().signal
const ids = ['n1', 'n2', 'n3', 'n4']
const ways = [1, 2, 3].flatMap((distance) =>
  ids.map((from, index): Way => {
    const to = ids[(index + distance) % ids.length] ?? ''
    return { from, to, address: to, port: 4789, proto: 'udp' }
  }),
)

/** @param noiseRate unrelated packets per second that arrive at n2 */
function stationsOf(isShut: (from: string, to: string) => boolean, others: number): Map<string, Station> {
  const counts = new Map<string, number>()
  const refused = new Map<string, number>()
  const began = performance.now()
  return new Map(
    ids.map((id) => [
      id,
      {
        count: async () => {
          const passing = id === 'n2' ? Math.floor(((performance.now() - began) * others) / 1000) : 0
          return { packets: (counts.get(id) ?? 0) + passing, refusals: refused.get(id) ?? 0 }
        },
        send: async (address, _port, times) => {
          if (!isShut(id, address)) counts.set(address, (counts.get(address) ?? 0) + times)
          return true
        },
        // Nothing is listening. Refusals by the kernel are counted, but those by a firewall are not.
        connect: async (_port, addresses) => {
          for (const address of addresses)
            if (!isShut(id, address)) refused.set(address, (refused.get(address) ?? 0) + 1)
          return new Map(addresses.map((address) => [address, { state: 'refused', latencyMs: 0.4 }]))
        },
      },
    ]),
  )
}

const lostOn = async (stations: Map<string, Station>): Promise<string[]> =>
  [...(await tryWays(stations, ways, () => 50, never))].flatMap(([{ from, to }, { state }]) =>
    state === 'open' ? [] : [`${from} ${to} ${state}`],
  )

it('all nodes send at the same time, each to a different node', () => {
  expect(turnsOf(ways).map((turn) => turn.length)).toEqual([4, 4, 4])
})

it('finds the direction that loses packets, even with heavy background traffic', async () => {
  const isShut = (from: string, to: string): boolean => from === 'n3' && to === 'n2'
  expect(await lostOn(stationsOf(isShut, 0))).toEqual(['n3 n2 lost'])
  expect(await lostOn(stationsOf(isShut, 2000))).toEqual(['n3 n2 lost'])
  expect(await lostOn(stationsOf(() => false, 2000))).toEqual([])
})

it('treats a refused connection as delivered if the target’s kernel refused it', async () => {
  const isShut = (from: string, to: string): boolean => from === 'n1' && to === 'n4'
  const asked = ways.map((way): Way => ({ ...way, proto: 'tcp', port: 2377 }))
  const tried = await tryWays(stationsOf(isShut, 0), asked, () => 1, never)
  expect(
    [...tried].flatMap(([{ from, to }, { state }]) => (state === 'closed' ? [] : [`${from} ${to} ${state}`])),
  ).toEqual(['n1 n4 refused'])
})
