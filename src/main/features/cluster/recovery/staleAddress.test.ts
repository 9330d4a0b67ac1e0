import { afterEach, expect, it } from 'vitest'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { bodiesByPath, fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { findStaleAddress, assertAddressCurrent } from './staleAddress.ts'

let fake: FakeEngine | undefined
afterEach(() => fake?.close())
const never = new AbortController().signal

/** @param isPortOpen whether the advertised address responds */
async function check(
  hostAddress: string,
  isPortOpen = false,
  { autolock = false, others = [] as object[] } = {},
) {
  const swarm = {
    NodeID: 'n1',
    NodeAddr: '10.0.0.11',
    LocalNodeState: 'active',
    ControlAvailable: true,
    RemoteManagers: [{ NodeID: 'n1', Addr: '10.0.0.11:2377' }, ...others],
  }
  const settings = {
    ID: 's1',
    Version: { Index: 1 },
    Spec: { EncryptionConfig: { AutoLockManagers: autolock } },
  }
  fake = await fakeEngine(bodiesByPath({ '/info': { Name: 'node1', Swarm: swarm }, '/swarm': settings }))
  const host = fakeHost({
    run: (script) =>
      script.includes('/dev/tcp')
        ? { code: isPortOpen ? 0 : 1 }
        : {
            stdout: `addr 2: eth0    inet ${hostAddress}/24 brd 10.0.0.255 scope global eth0\\       valid_lft forever\n`,
          },
  })
  return findStaleAddress(fake.engine, host, never)
}

it('reports a stale address with commands to fix it, and withholds the join command', async () => {
  const stale = await check('10.0.0.61')
  expect(stale).toEqual({
    name: 'node1',
    old: '10.0.0.11',
    now: '10.0.0.61',
    commands: ['# on node1', 'docker swarm init --force-new-cluster --advertise-addr 10.0.0.61'],
  })
  expect(() => assertAddressCurrent(stale)).toThrow('node1 still advertises its previous address, 10.0.0.11')
})

it.each([
  ['turn autolock off', { autolock: true }],
  ['steps on the Cluster page', { others: [{ NodeID: 'n2', Addr: '10.0.0.12:2377' }] }],
])('quotes no command that could destroy a manager’s state: %s', async (advice, more) => {
  const stale = await check('10.0.0.61', false, more)
  expect(stale?.commands.join()).not.toContain('--force-new-cluster')
  expect(() => assertAddressCurrent(stale)).toThrow(
    expect.objectContaining({ hint: expect.stringContaining(advice) }),
  )
})

it.each([
  ['has the address', '10.0.0.11', false],
  ['is reached at it through a NAT', '192.168.1.5', true],
])('reports nothing if the host %s', async (_, hostAddress, isPortOpen) => {
  expect(await check(hostAddress, isPortOpen)).toBeNull()
})
