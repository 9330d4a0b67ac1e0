import { expect, it } from 'vitest'
import { meshResult, overlayTestWith } from '#testing/shared/meshSamples.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { cluster } from '#testing/alerts/alertsFixture.ts'
import { connected, sampleManager, sampleNode, sampleService, sampleState } from '#testing/state/samples.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { defaultAlertRules } from './defaultRules.ts'
import { evaluateRules } from './evaluateRules.ts'
import { observeRecovery, observeResumed } from './observeRecovery.ts'

const web = (changes: Partial<Service> = {}) => ({
  services: new Map([['web', sampleService({ name: 'web', desired: 2, running: 2, ...changes })]]),
})
const snapshot = (changes: Partial<ClusterState>) =>
  cluster('a', 'prod', { nodes: [sampleManager('m1'), sampleNode({ id: 'new', state: 'unknown' })] }, changes)
const share = {
  nodeId: 'm1',
  address: 'nas:/a',
  server: 'nas',
  volumes: [],
  readOnly: false,
  problem: null,
  totalBytes: null,
  freeBytes: null,
}

it.each<[string, string, Partial<ClusterState>]>([
  ['node m1 nodeDown', 'ok', {}],
  ['node new nodeDown', 'unknown', {}],
  ['node gone nodeDown', 'removed', {}],
  ['service web serviceDown', 'ok', web()],
  ['service web serviceDown', 'ok', web({ running: 1 })],
  ['service web serviceDown', 'unknown', web({ health: 'crashLooping' })],
  ['service web serviceDown', 'unknown', web({ running: 0, overdue: 0, health: 'starting' })],
  ['service web serviceDown', 'removed', web({ running: 0, desired: 0, health: 'stopped' })],
  ['service web serviceDown', 'removed', {}],
  ['service web serviceDown', 'removed', web({ health: 'complete', healthCheckMs: 120_000 })],
  ['service web serviceDown', 'ok', web({ health: 'complete' })],
  ['crash web crashLooping', 'unknown', web({ running: 0 })],
  ['replicas web serviceDegraded', 'unknown', web({ running: 0 })],
  ['replicas web serviceDegraded', 'ok', web()],
  ['data web dataLeft', 'removed', web()],
  ['data web dataLeft', 'ok', web({ data: { written: ['db'], localVolumes: ['db'], hostPaths: [] } })],
  ['memory web outOfMemory', 'ok', web()],
  [
    'memory web outOfMemory',
    'unknown',
    { ...web(), link: { ...connected, since: new Date().toISOString() } },
  ],
  ['memory m1 memoryFull', 'unknown', {}],
  ['disk m1', 'unknown', {}],
  ['disk gone', 'removed', {}],
  ['certificate m1 certificateEnds', 'unknown', {}],
  ['certificate m1 certificateEnds', 'ok', { pressures: [{ kind: 'inspected', id: 'm1' }] }],
  ['mesh cluster meshMissing', 'unknown', {}],
  ['mesh ingress meshMissing', 'unknown', {}],
  ['mesh ingress meshMissing', 'unknown', { overlayTest: overlayTestWith(meshResult('new', 'ingress')) }],
  ['mesh ingress meshMissing', 'ok', { overlayTest: overlayTestWith(meshResult('m1', 'works')) }],
  ['network new networkBroken', 'unknown', {}],
  ['shareHung nas shareHung', 'unknown', { shares: [share] }],
  ['shareHung nas shareHung', 'ok', { shares: [share], hasAllShares: true }],
  ['shareHung nas shareHung', 'removed', { hasAllShares: true }],
  ['shareFull nas shareFull', 'unknown', { shares: [{ ...share, problem: 'hangs' }], hasAllShares: true }],
  ['siteDown web siteDown', 'unknown', web()],
  ['siteDown web siteDown', 'removed', { ...web(), sites: [] }],
  ['cpu m1', 'removed', {}],
])('%s is %s (%#)', (key, expected, changes) => {
  expect(evaluateRules(defaultAlertRules, snapshot(changes), Date.now()).observe(key)).toBe(expected)
})

it('does not take high usage for a recovery while its finding waits to be confirmed', () => {
  const observe = (percent: number) =>
    observeRecovery('memoryFull', 'm1', snapshot({}).state, () => percent, 0)
  expect([observe(97), observe(50)]).toEqual(['unknown', 'ok'])
})

it('claims no recovery for a subject that a rule no longer covers', () => {
  const rules = defaultAlertRules.map((rule) => ({ ...rule, only: ['other'] }))
  expect(evaluateRules(rules, snapshot(web({ running: 0 })), 0).observe('service web serviceDown')).toBe(
    'removed',
  )
})

it('takes the result of unattended work from its feature', () => {
  const failures = () =>
    [
      { about: 'rule a', state: 'ok' },
      { about: 'rule b', state: 'unknown' },
    ] as const
  const { observe } = evaluateRules(defaultAlertRules, { ...snapshot({}), failures }, 0)
  expect(['a', 'b', 'c'].map((id) => observe(`automation rule ${id}`))).toEqual(['ok', 'unknown', 'removed'])
})

it('knows after a restart whether a service that was left stopped or paused has resumed', () => {
  const services = [sampleService(), sampleService({ name: 'off', health: 'stopped' })]
  const state = sampleState({ nodes: [sampleNode()], services })
  for (const about of ['stopped web', 'paused helper node1'])
    expect([observeResumed(about, state), observeResumed(about, null)]).toEqual(['ok', 'unknown'])
  for (const about of ['stopped off', 'stopped gone', 'paused helper gone', 'deploy web'])
    expect(observeResumed(about, state)).toBe('removed')
})

it.each(['networkBroken', 'diskFull'] as const)('%s ends once the node’s server has rejoined', (kind) => {
  const server = { hostname: 'node2', address: '10.0.0.2' }
  const old = sampleNode({ ...server, id: 'old', state: 'down', createdAt: '2026-01-01T00:00:00Z' })
  const rejoined = sampleNode({ ...server, id: 'new', createdAt: '2026-01-02T00:00:00Z' })
  expect(
    [[old], [old, rejoined]].map((nodes) =>
      observeRecovery(kind, 'old', sampleState({ nodes }), () => null, 0),
    ),
  ).toEqual(['unknown', 'removed'])
})
