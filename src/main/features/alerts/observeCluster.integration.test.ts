import { afterEach, beforeEach, expect, it } from 'vitest'
import { AppError, type ErrorCode } from '#shared/errors.ts'
import {
  alertStates,
  alertStore,
  closeAlerts,
  cluster,
  failedLink,
  nodes,
  openAlerts,
  setClusters,
  setNodesDown,
  startWithChannel,
} from '#testing/alerts/alertsFixture.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { ConnectionFacts } from './observeCluster.ts'

beforeEach(openAlerts)
afterEach(closeAlerts)

const error = (code: ErrorCode) => ({ problem: new AppError(code, 'The reason.').toData() })
const connecting = { link: { state: 'connecting', since: '', step: '' }, synced: false } as const
const set = (state: Partial<ClusterState>, facts: Partial<ConnectionFacts> = {}) =>
  setClusters(cluster('a', 'prod', { nodes: nodes([]) }, state, facts))

it.each<[string, Partial<ClusterState>]>([
  ['prod is unreachable', { link: failedLink(), synced: false }],
  ['prod is unreachable', { link: failedLink('docker.notRunning') }],
  ['prod is locked', error('swarm.locked')],
  ['prod has a damaged Raft state', error('swarm.stateDamaged')],
  ['prod has lost its quorum', error('swarm.noQuorum')],
  ['prod cannot be monitored', error('engine.failed')],
  ['prod cannot be monitored', error('swarm.none')],
  ['prod cannot be monitored', connecting],
  ['prod cannot be monitored', { synced: false }],
])('sends “%s” once, also across a restart, and resolves after the recovery (%#)', async (title, state) => {
  const { wait, restart } = await startWithChannel()
  set(state)
  expect(await wait(3)).toEqual([`[prod] ${title}`])
  restart()
  set(connecting)
  expect(await wait(1.5)).toEqual([])
  set(state)
  expect(await wait(5)).toEqual([])
  set({})
  expect(await wait(2)).toEqual([`[prod] Resolved: ${title}`])
})

it.each<[string, Partial<ClusterState>, Partial<ConnectionFacts>]>([
  ['an engine that was never a manager', error('swarm.none'), { wasManager: false }],
  ['such an engine’s outage', { link: failedLink() }, { wasManager: false }],
  ['a stopped local Docker', { link: failedLink('docker.notRunning') }, { isDesktopEngine: true }],
  ['an engine that the user took out of its swarm', error('swarm.none'), { hasLeft: () => true }],
])('sends nothing about %s', async (_, state, facts) => {
  const { wait } = await startWithChannel()
  set(state, facts)
  expect(await wait(5)).toEqual([])
})

it('ends the alerts of a disconnected cluster without a message', async () => {
  const { wait } = await startWithChannel()
  setNodesDown('w1')
  await wait(2)
  set({ link: { state: 'idle' } }, { isDisconnected: true })
  expect(await wait(5)).toEqual([])
  expect(alertStates()).toEqual([['w1 is down', true]])
})

it('sends nothing about a leader election', async () => {
  const { wait } = await startWithChannel()
  set(error('swarm.noQuorum'))
  await wait(0.5)
  expect(alertStates()).toEqual([])
})

it('reports a lost quorum even if its own rule is off', async () => {
  const { wait } = await startWithChannel()
  alertStore.updateSettings((all) => ({ ...all, rules: all.rules.filter(({ id }) => id !== 'quorum') }))
  set(error('swarm.noQuorum'))
  expect(await wait(3)).toEqual(['[prod] prod has lost its quorum'])
})

it('does not add up short network gaps during a lost quorum', async () => {
  const { wait, channel } = await startWithChannel()
  for (let gap = 0; gap < 2; gap += 1) {
    set({ link: failedLink() })
    await wait(0.4)
    set(error('swarm.noQuorum'))
    await wait(3)
  }
  expect(channel.messages).toMatchObject([{ alerts: [{ ruleName: 'Quorum lost' }] }])
})
