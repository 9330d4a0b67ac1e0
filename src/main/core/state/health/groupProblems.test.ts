import { expect, test } from 'vitest'
import type { Service } from '#shared/model/swarm/service.ts'
import { UNTIL_RESOLVED } from '#shared/state/alert.ts'
import type { Problem } from '#shared/state/problem.ts'
import { sampleManager, sampleNode, sampleService, sampleState } from '#testing/state/samples.ts'
import { clusterHealth } from './health.ts'
import { groupProblems } from './groupProblems.ts'

const healthyNodes = [
  sampleManager('m1'),
  sampleManager('m2'),
  sampleNode({ id: 'drained', availability: 'drain' }),
]
const withLostNode = [...healthyNodes, { ...sampleManager('lost', false), state: 'down' as const }]
const down = (name: string, unavailableNodes: string[] = [], overrides: Partial<Service> = {}) =>
  sampleService({
    name,
    stack: 'shop',
    running: 0,
    reason: { plain: '', engine: null, unavailableNodes },
    ...overrides,
  })
const failedDeploy: Problem = {
  key: 'deploy shop',
  kind: 'failure',
  severity: 'degraded',
  text: 'Deploying shop failed',
  because: 'api: exited with code 1',
  remedy: null,
  link: null,
  startedAt: '2040-01-01T00:00:00Z',
  mutedUntil: null,
}

function describeRows(
  services: Service[],
  { nodes = healthyNodes, reported = [] as Problem[], muted = [] as string[] } = {},
) {
  const state = sampleState({ nodes, services })
  const mutes = new Map(muted.map((key) => [key, UNTIL_RESOLVED]))
  return groupProblems(state, clusterHealth(state), { reported, mutes, alerts: [] }).map(
    ({ row: { severity, mutedUntil, problems, affected } }) =>
      `${mutedUntil === null ? severity : 'muted'}: ${[problems.map(({ key }) => key).join(' + '), ...affected.map(({ name }) => name)].join(' > ')}`,
  )
}

test('a lost node is one row with the services that it affects', () => {
  expect(describeRows([down('db', ['lost']), down('web')], { nodes: withLostNode })).toEqual([
    'critical: lost nodeDown + cluster quorumTight > db',
    'critical: web serviceDown',
  ])
})

test('a later change to a lost node does not shorten its outage', () => {
  const state = sampleState({
    nodes: [sampleNode({ id: 'lost', state: 'down', updatedAt: '2040-01-02T00:00:00Z' })],
  })
  const findStart = (...starts: string[]) => {
    const alerts = starts.map((since) => ({ id: 1, key: 'lost nodeDown', since }))
    return groupProblems(state, clusterHealth(state), { reported: [], mutes: new Map(), alerts }).flatMap(
      ({ members }) => members.flatMap(({ downSince }) => downSince ?? []),
    )
  }
  expect(findStart()).toEqual(['2040-01-02T00:00:00Z'])
  expect(findStart('2040-01-01T00:00:00Z')).toEqual(['2040-01-01T00:00:00Z'])
  expect(findStart('2040-01-03T00:00:00Z')).toEqual(['2040-01-02T00:00:00Z'])
})

test('a service that waits for the old entry of a rejoined server keeps its own row', () => {
  const old = sampleNode({ id: 'old', hostname: 'node3', state: 'down' })
  const rejoined = sampleNode({
    hostname: 'node3',
    formerEntries: [{ id: 'old', labels: {}, hasData: true }],
  })
  const nodes = [...healthyNodes, old, rejoined]
  expect(describeRows([down('db', ['old'])], { nodes })).toEqual(['critical: db serviceDown'])
})

test('a drain is a problem only if a service cannot run elsewhere', () => {
  expect(describeRows([])).toEqual([])
  expect(describeRows([down('db', ['drained'])])).toEqual(['critical: drained nodeDraining > db'])
})

test('a finding and its alert are one row', () => {
  const reported: Problem[] = [{ ...failedDeploy, kind: 'alert', key: 'db serviceDown' }]
  expect(describeRows([down('db')], { reported })).toEqual(['critical: db serviceDown'])
})

test('a failed deploy includes the services that it names or changed, but no others', () => {
  const services = [down('api'), down('web', [], { updatedAt: '2040-01-01T00:00:01Z' }), down('old')]
  expect(describeRows(services, { reported: [failedDeploy] })).toEqual([
    'critical: old serviceDown',
    'critical: deploy shop + api serviceDown + web serviceDown',
  ])
})

test('a failed job comes before the failure of its run, which would repeat it in the summary', () => {
  const run: Problem = { ...failedDeploy, key: 'rule 1', concerns: [{ kind: 'service', id: 'api' }] }
  const job = down('api', [], { reason: { plain: '', engine: null, final: true } })
  expect(describeRows([job], { reported: [run] })).toEqual(['degraded: api serviceDegraded + rule 1'])
  expect(describeRows([job], { reported: [failedDeploy] })).toEqual([
    'degraded: deploy shop + api serviceDegraded',
  ])
  expect(describeRows([down('api')], { reported: [run] })).toEqual(['critical: rule 1 + api serviceDown'])
})

test('a deploy that failed because of a node joins the row of the node', () => {
  expect(describeRows([down('api', ['drained'])], { reported: [failedDeploy] })).toEqual([
    'critical: drained nodeDraining + deploy shop > api',
  ])
})

test('a muted row counts again if it affects another service', () => {
  const muted = ['drained nodeDraining', 'db serviceDown']
  expect(describeRows([down('db', ['drained'])], { muted })[0]).toMatch(/^muted/)
  expect(describeRows([down('db', ['drained']), down('api', ['drained'])], { muted })[0]).toMatch(/^critical/)
})
