import { expect, test } from 'vitest'
import type { ClusterHealth } from '../../../shared/state/cluster.ts'
import { health, reason, service } from '../../../testing/renderer/apiFixtures.ts'
import { causeClause, healthSentence } from './healthSentence.ts'

const read = (given: ClusterHealth, services = [service(), service()]) =>
  healthSentence(given, services)
    .map((part) => part.text)
    .join('')

test('a healthy cluster gets only the service count', () => {
  expect(read(health())).toBe('Both services running.')
})

test('a single degraded service is shown with its replica count and cause', () => {
  const degraded = reason({ text: 'web runs 1 of 2 replicas', because: 'no node fits the second' })
  expect(read(health({ overall: 'degraded', reasons: [degraded] }))).toBe(
    '1 service degraded: web runs 1 of 2 replicas because no node fits the second.',
  )
})

test('intentional changes are mentioned even if the cluster is healthy', () => {
  const draining = reason({
    kind: 'nodeDraining',
    text: 'node7 drains',
    link: { kind: 'node', id: 'n7', name: 'node7' },
  })
  const updating = reason({ kind: 'serviceUpdating', text: 'web updates' })
  expect(read(health({ ongoing: [draining, updating] }))).toBe(
    'Both services running; node7 drains, and 1 more change is in progress.',
  )
})

test('links the name of the affected object, colors it by severity, and leaves the rest as plain text', () => {
  const segments = healthSentence(health({ overall: 'degraded', reasons: [reason()] }), [])
  expect(segments[2]).toMatchObject({ kind: 'link', text: 'web', tone: 'warn', target: { id: 's1' } })
  expect(segments[3]).toEqual({ kind: 'text', text: ' runs 1 of 2 replicas' })
})

test('lists one problem of each kind first, and shows a count of the remaining problems', () => {
  const link = { kind: 'node', id: 'n3', name: 'node3' } as const
  const down = reason({ kind: 'nodeDown', text: 'node3 is down', link })
  const degraded = ['a', 'b', 'c', 'd'].map((name) =>
    reason({ text: `${name} runs 1 of 2 replicas`, link: { kind: 'service', id: name, name } }),
  )
  const full = reason({ kind: 'diskFull', text: 'node3 has 1 GiB left', link })
  const sentenceFor = (...reasons: readonly (typeof down)[]) =>
    read(health({ overall: 'degraded', reasons: [...reasons] }))
  expect(sentenceFor(...degraded.slice(0, 2))).toBe('2 services degraded: a and b.')
  expect(sentenceFor(...degraded, down)).toBe('4 services degraded, 1 node down: a, node3, b and 2 more.')
  expect(sentenceFor(...degraded, down, full)).toBe('6 problems: a, node3, b and 2 more.')
})

test('the headline starts with "No quorum" if the quorum is lost', () => {
  const lost = reason({
    kind: 'quorumLost',
    severity: 'critical',
    text: '1 of 3 managers is reachable',
    link: null,
  })
  expect(read(health({ overall: 'critical', reasons: [lost] }))).toBe(
    'No quorum: 1 of 3 managers is reachable.',
  )
})

test.each([
  ['No node fits: 3 do not meet its constraints (node.labels.disk==ssd)', 'no node fits'],
  ['Exits with code 137 (killed)', 'it exits with code 137'],
  ['The update is paused: its health check fails', 'its health check fails'],
  ['The update is paused', ''],
  ['Image shop/api:9 was not found', 'image shop/api:9 was not found'],
])('the cause %j is shortened to %j', (because, clause) => {
  expect(causeClause(because)).toBe(clause)
})

test("Docker's message about a node is put in parentheses", () => {
  const down = reason({
    kind: 'nodeDown',
    text: 'node3 is down',
    because: 'heartbeat failure',
    link: { kind: 'node', id: 'n3', name: 'node3' },
  })
  expect(read(health({ overall: 'degraded', reasons: [down] }))).toBe(
    '1 node down: node3 is down (heartbeat failure).',
  )
})

test('a crash loop shows its exit code but not its restart count', () => {
  const loop = reason({
    kind: 'crashLooping',
    text: 'web is crash looping',
    because: '12 restarts in 22 min, exit 137 (killed)',
  })
  expect(read(health({ overall: 'degraded', reasons: [loop] }))).toBe(
    '1 service crash looping: web is crash looping (exit 137).',
  )
})

test('starting and stopped services do not count as running', () => {
  expect(read(health(), [service(), service({ health: 'stopped' })])).toBe('1 service running.')
  expect(read(health(), [service(), service({ health: 'starting' })])).toBe('No problems.')
})

test('a failure during an update is not presented as the cause of the update', () => {
  const updating = reason({
    kind: 'serviceUpdating',
    text: 'web is updating',
    because: 'Its health check fails',
  })
  expect(read(health({ ongoing: [updating] }))).toBe(
    'Both services running; web is updating (its health check fails).',
  )
})

test.each([
  ['quorumTight', '2 of 3 managers are reachable', 'Quorum at risk'],
  ['certificateEnds', 'the certificate of node3 expires in 5 days', '1 problem'],
] as const)('only a quorum problem is reported as a risk to quorum: %s', (kind, text, lead) => {
  const reasons = [reason({ kind, text, link: null })]
  expect(read(health({ overall: 'degraded', reasons }))).toBe(`${lead}: ${text}.`)
})
