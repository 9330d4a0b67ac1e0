import { beforeAll, expect, onTestFinished, test } from 'vitest'
import type { NetworkTest } from '#shared/model/setup/networkTest.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { bodiesByPath, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { startFastClock } from '#testing/fastClock.ts'
import type { Host, Shell } from '#core/hosts/host.ts'
import { runNetworkTest } from './runNetworkTest.ts'

beforeAll(startFastClock)

const never = new AbortController().signal

/** Tests two nodes whose packets to each other all have the same fate. */
async function runTest(
  packets: 'lost' | 'unable' | 'open' | 'closed',
  previous: NetworkTest | null,
  n2: { advertised?: string; addresses?: string[]; isReachable?: boolean } = {},
): Promise<NetworkTest> {
  let received = 0
  let refusals = 0
  const respond = (command: string): string => {
    if (command.startsWith('count'))
      return `Udp: InDatagrams NoPorts InErrors\nUdp: ${received} 0 0\nTcp: OutRsts\nTcp: ${refusals}`
    if (command.startsWith('connect') && packets === 'closed') {
      refusals += 3
      return `refused ${/\d+(\.\d+){3}/.exec(command)?.[0]} 500`
    }
    if (command.startsWith('connect') && packets === 'open')
      return `open ${/\d+(\.\d+){3}/.exec(command)?.[0]} 500`
    if (packets === 'open' || packets === 'closed') received += 50
    return packets === 'unable' ? 'unable' : 'sent'
  }
  const fake = await fakeEngine(bodiesByPath({ '/info': { Swarm: { NodeAddr: n2.advertised } } }))
  onTestFinished(() => fake.close())
  const stdout = n2.addresses?.map((each) => `addr 2: eth0 inet ${each}/24 scope global\n`).join('') ?? ''
  const plain = fakeHost({ run: () => ({}) })
  const shell: Shell = {
    ...(await plain.shell(never)),
    run: async (_, { input = '', onOutput }) => {
      if (typeof input !== 'string')
        for await (const command of input)
          onOutput?.(`${respond(Buffer.from(command).toString())}\ndone\n`, 'stdout')
      return { code: 0, stdout, stderr: '' }
    },
  }
  const host = async (id: string): Promise<Host> => {
    if (id === 'n2' && n2.isReachable === false) throw new Error('unknown host key')
    return { ...plain, shell: async () => shell, ...(id === 'n2' && { engine: async () => fake.engine }) }
  }
  const nodes = [
    { id: 'n1', name: 'n1', address: '10.0.0.1', manager: true },
    { id: 'n2', name: 'n2', address: n2.addresses?.[0] ?? '10.0.0.2', manager: true },
  ]
  return runNetworkTest({ nodes, host, dataPathPort: 4789, isFull: false, previous, round: 0 }, never)
}

test('a broken route stays broken until a test shows that it works', async () => {
  const first = await runTest('lost', null)
  expect(first.broken.map(({ label }) => label)).toEqual(['4789/udp', '7946/tcp', '4789/udp', '7946/tcp'])
  const unclear = await runTest('unable', first)
  expect(unclear).toMatchObject({ ways: { data: '-??-' }, broken: first.broken })
  expect((await runTest('open', unclear)).broken).toEqual([])
})

test.each([
  ['has a new address', 'lost', '10.0.0.2', ['10.0.0.52'], true],
  ['is reached at a floating address', 'open', '10.0.0.2', ['10.0.0.52'], undefined],
  ['has a blocked second interface', 'lost', '10.0.0.2', ['10.0.0.52', '10.0.0.2'], undefined],
  ['has a blocked public address behind NAT', 'lost', '203.0.113.9', ['10.0.0.52'], undefined],
] as const)(
  'tests the advertised address of a node that %s',
  async (_, packets, advertised, has, isMoved) => {
    const { nodes, addresses, broken } = await runTest(packets, null, { advertised, addresses: [...has] })
    expect(nodes[1]?.address).toBe(advertised)
    expect(addresses?.[0]?.move?.isConfirmed).toBe(isMoved)
    expect(broken.some(({ reason }) => reason.includes('old address'))).toBe(isMoved === true)
  },
)

test('suspects a node that has moved if it cannot be asked, until it advertises its new address', async () => {
  const before = await runTest('open', null, { advertised: '10.0.0.2' })
  const moved = await runTest('open', before, { addresses: ['10.0.0.52'], isReachable: false })
  expect(moved.addresses?.[0]?.move).toEqual({ to: '10.0.0.52', isConfirmed: false })
  const asked = await runTest('open', moved, { addresses: ['10.0.0.52'], advertised: '10.0.0.52' })
  expect(asked.addresses?.[0]?.move).toBeUndefined()
})

test('a closed port is confirmed only after Docker has had time to restart', async () => {
  const countTests = ({ broken }: NetworkTest) => broken.find(({ port }) => port === 'gossipTcp')?.tests
  const first = await runTest('closed', null)
  expect(countTests(await runTest('closed', first))).toBe(1)
  expect(countTests(await runTest('lost', first))).toBe(2)
  const since = new Date(Date.now() - 3 * 60_000).toISOString()
  const broken = first.broken.map((each) => ({ ...each, since }))
  expect(countTests(await runTest('closed', { ...first, broken }))).toBe(2)
})
