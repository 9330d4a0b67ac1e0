import { beforeAll, expect, test } from 'vitest'
import type { NetworkTest } from '../../../../shared/model/setup/networkTest.ts'
import { fakeHost } from '../../../../testing/docker/fakeHost.ts'
import { startFastClock } from '../../../../testing/fastClock.ts'
import type { Host, Shell } from '../../../core/hosts/host.ts'
import { runNetworkTest } from './runNetworkTest.ts'

beforeAll(startFastClock)

const never = new AbortController().signal

/** Tests two nodes whose packets to each other all have the same fate. */
async function runTest(
  packets: 'lost' | 'unable' | 'open',
  previous: NetworkTest | null,
): Promise<NetworkTest> {
  let received = 0
  const respond = (command: string): string => {
    if (command.startsWith('count')) return `Udp: InDatagrams NoPorts InErrors\nUdp: ${received} 0 0`
    if (command.startsWith('connect') && packets === 'open') return 'open 127.0.0.1 500'
    if (packets === 'open') received += 50
    return packets === 'unable' ? 'unable' : 'sent'
  }
  const plain = fakeHost({ run: () => ({}) })
  const shell: Shell = {
    ...(await plain.shell(never)),
    run: async (_, { input = '', onOutput }) => {
      if (typeof input !== 'string')
        for await (const command of input)
          onOutput?.(`${respond(Buffer.from(command).toString())}\ndone\n`, 'stdout')
      return { code: 0, stdout: '', stderr: '' }
    },
  }
  const host = async (): Promise<Host> => ({ ...plain, shell: async () => shell })
  const nodes = ['n1', 'n2'].map((id) => ({ id, name: id, address: '127.0.0.1', manager: true }))
  return runNetworkTest({ nodes, host, dataPathPort: 4789, isFull: false, previous, round: 0 }, never)
}

test('a broken route stays broken until a test shows that it works', async () => {
  const first = await runTest('lost', null)
  expect(first.broken.map(({ label }) => label)).toEqual(['4789/udp', '7946/tcp', '4789/udp', '7946/tcp'])
  const unclear = await runTest('unable', first)
  expect(unclear).toMatchObject({ ways: { data: '-??-' }, broken: first.broken })
  expect((await runTest('open', unclear)).broken).toEqual([])
})
