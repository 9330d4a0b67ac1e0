import { describe, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { clusterHealth } from './health.ts'
import { normalizeService } from '../records/serviceRecord.ts'
import { sampleManager, sampleNode, sampleService, sampleState, sampleTask } from '#testing/state/samples.ts'

const kinds = (list: readonly { kind: string }[]): string[] => list.map((each) => each.kind)
const updating = {
  state: 'updating',
  message: 'update in progress',
  startedAt: null,
  completedAt: null,
} as const

describe('the health of a cluster', () => {
  it('is healthy if all services are in their desired state, including stopped services and completed jobs', () => {
    const health = clusterHealth(
      sampleState({
        nodes: [sampleManager('m1', true, true), sampleNode({ id: 'w1' })],
        services: [
          sampleService(),
          sampleService({ name: 'off', running: 0, desired: 0, mode: { kind: 'replicated', replicas: 0 } }),
          sampleService({
            name: 'job',
            running: 0,
            desired: 0,
            completed: 3,
            mode: { kind: 'replicated-job', total: 3, concurrent: 1 },
          }),
        ],
      }),
    )
    expect(health).toMatchObject({
      overall: 'healthy',
      reasons: [],
      ongoing: [],
      quorum: { managers: 1, reachable: 1, needed: 1 },
    })
  })

  it('is critical if less than a majority of the managers is reachable', () => {
    const managers = [sampleManager('m1', true, true), sampleManager('m2', false), sampleManager('m3', false)]
    const health = clusterHealth(sampleState({ nodes: managers }))
    expect(health.overall).toBe('critical')
    expect(health.reasons[0]).toMatchObject({
      kind: 'quorumLost',
      because: '1 of 3 managers is reachable and 2 are needed',
    })
  })

  it('is critical if the manager reports no quorum, regardless of the last known nodes', () => {
    const problem = new AppError('swarm.noQuorum', 'no leader').toData()
    const state = { ...sampleState({ nodes: [sampleManager('m1')] }), problem }
    expect(kinds(clusterHealth(state).reasons)).toEqual(['quorumLost'])
  })

  it('reports an unreachable manager first, then the risk to the quorum', () => {
    const managers = [sampleManager('m1', true, true), sampleManager('m2'), sampleManager('m3', false)]
    const health = clusterHealth(sampleState({ nodes: managers }))
    expect(kinds(health.reasons)).toEqual(['managerUnreachable', 'quorumTight'])
    expect(health.reasons[0]).toMatchObject({ link: { kind: 'node', id: 'm3' } })
  })

  it('does not report a quorum risk for two healthy managers', () => {
    expect(clusterHealth(sampleState({ nodes: [sampleManager('m1'), sampleManager('m2')] })).overall).toBe(
      'healthy',
    )
  })

  it('is critical if a node is down, and gives the reason', () => {
    const down = sampleNode({ id: 'w1', state: 'down', message: 'heartbeat failure' })
    expect(clusterHealth(sampleState({ nodes: [sampleManager('m1'), down] }))).toMatchObject({
      overall: 'critical',
      reasons: [{ kind: 'nodeDown', text: 'w1 is down', because: 'heartbeat failure' }],
    })
  })

  it('reports a manager’s changed address first, and as the cause of the down nodes', () => {
    const state = sampleState({ nodes: [sampleManager('m1'), sampleNode({ id: 'w1', state: 'down' })] })
    const goneAddress = { name: 'm1', old: '10.0.0.1', now: '10.0.0.9', commands: [] }
    expect(clusterHealth({ ...state, goneAddress }).reasons).toMatchObject([
      { kind: 'addressGone', severity: 'critical' },
      { kind: 'nodeDown', because: 'the address of the manager m1 has changed' },
    ])
  })

  it('offers to remove the old entry of a rejoined node, and stays healthy', () => {
    const machine = { hostname: 'node3', address: '10.0.0.3' }
    const old = sampleNode({ ...machine, id: 'old', state: 'down', createdAt: '2026-01-01T00:00:00Z' })
    const rejoined = sampleNode({ ...machine, id: 'new', createdAt: '2026-01-02T00:00:00Z' })
    const health = (nodes: readonly SwarmNode[]) =>
      clusterHealth(sampleState({ nodes: [sampleManager('m1'), ...nodes] }))
    expect(health([old, rejoined])).toMatchObject({
      overall: 'healthy',
      reasons: [],
      ongoing: [
        {
          kind: 'nodeLeft',
          text: 'node3 rejoined; remove its old entry',
          action: { action: { kind: 'node.remove', node: 'old' } },
        },
      ],
    })
    const namesake = { ...rejoined, address: '10.0.0.4' }
    expect(kinds(health([old, namesake]).reasons)).toEqual(['nodeDown'])
  })

  it('reports a service that started without its data, and the node that has the data', () => {
    const nodes = [sampleManager('m1'), sampleNode({ id: 'w1', hostname: 'node3', state: 'down' })]
    const service = sampleService({
      name: 'db',
      data: { written: ['pg'], localVolumes: ['pg'], hostPaths: [] },
      withoutData: [{ task: 't', node: 'w1', empty: true }],
    })
    expect(clusterHealth(sampleState({ nodes, services: [service] })).reasons).toMatchObject([
      { kind: 'nodeDown' },
      {
        kind: 'dataLeft',
        text: 'db started on another node without its data',
        because: 'its data is on node3, which is down',
      },
    ])
  })

  it('treats drained and paused nodes as intentional', () => {
    const nodes = [
      sampleManager('m1'),
      sampleNode({ id: 'w1', availability: 'drain' }),
      sampleNode({ id: 'w2', availability: 'pause' }),
    ]
    const health = clusterHealth(sampleState({ nodes }))
    expect(health.overall).toBe('healthy')
    expect(kinds(health.ongoing)).toEqual(['nodeDraining', 'nodePaused'])
  })

  it('is degraded if a service is missing replicas', () => {
    const reason = { plain: 'No node has port 80 free', engine: 'no suitable node' }
    const service = sampleService({ running: 2, desired: 3, reason })
    expect(clusterHealth(sampleState({ services: [service] }))).toMatchObject({
      overall: 'degraded',
      reasons: [
        {
          kind: 'serviceDegraded',
          text: 'web is running 2 of 3 replicas',
          because: 'No node has port 80 free',
        },
      ],
    })
  })

  it('is critical if a service has no running replicas, and lists it first', () => {
    const services = [
      sampleService({ running: 1, desired: 2 }),
      sampleService({ name: 'db', running: 0, desired: 1 }),
    ]
    const health = clusterHealth(sampleState({ services }))
    expect(health.overall).toBe('critical')
    expect(health.reasons.map((each) => each.text)).toEqual([
      'db is running 0 of 1 replica',
      'web is running 1 of 2 replicas',
    ])
  })

  it('treats a service within its startup grace period as in progress', () => {
    const service = sampleService({ running: 0, desired: 1, overdue: 0 })
    const health = clusterHealth(sampleState({ services: [service] }))
    expect(health.overall).toBe('healthy')
    expect(health.ongoing[0]?.text).toBe('web is starting, with 0 of 1 replica running')
  })

  it('treats a crash loop of one replica as critical, as the service list does', () => {
    const crashLoop = { restarts: 12, atLeast: false, since: '2026-01-31T09:38:00Z', replicas: 1 }
    const loop = sampleService({ id: 'loop', running: 2, desired: 3, crashLoop, health: 'crashLooping' })
    const gap = sampleService({ id: 'gap', running: 2, desired: 3, overdue: 1, health: 'degraded' })
    const { reasons } = clusterHealth(sampleState({ services: [gap, loop] }))
    expect(reasons).toMatchObject([
      { severity: 'critical', link: { id: 'loop' } },
      { severity: 'degraded', link: { id: 'gap' } },
    ])
  })

  it('reports a crash loop whether or not a task is currently running', () => {
    const crashLoop = { restarts: 12, atLeast: false, since: '2026-01-31T09:38:00Z', replicas: 1 }
    for (const running of [0, 1]) {
      const service = sampleService({ running, desired: 1, crashLoop })
      expect(clusterHealth(sampleState({ services: [service] }))).toMatchObject({
        overall: 'critical',
        reasons: [{ kind: 'crashLooping', text: 'web is crash looping' }],
      })
    }
  })

  it('treats an update as in progress, or as critical if no replica is running', () => {
    const inProgress = sampleService({ running: 2, desired: 3, overdue: 0, update: updating })
    const health = clusterHealth(sampleState({ services: [inProgress] }))
    expect(health).toMatchObject({ overall: 'healthy', ongoing: [{ kind: 'serviceUpdating' }] })
    const failing = sampleService({ running: 0, desired: 1, update: updating })
    expect(clusterHealth(sampleState({ services: [failing] })).overall).toBe('critical')
  })

  it('is degraded by a paused update even if all replicas are running', () => {
    const service = sampleService({ update: { ...updating, state: 'paused', message: 'update paused' } })
    expect(clusterHealth(sampleState({ services: [service] }))).toMatchObject({
      overall: 'degraded',
      reasons: [{ kind: 'updatePaused', text: 'the update of web is paused' }],
    })
  })

  it('treats a running rollback as in progress', () => {
    const service = sampleService({ update: { ...updating, state: 'rollback_started' } })
    expect(kinds(clusterHealth(sampleState({ services: [service] })).ongoing)).toEqual(['rolledBack'])
  })

  it('never reports a job as critical', () => {
    const job = sampleService({
      name: 'job',
      running: 0,
      desired: 1,
      mode: { kind: 'replicated-job', total: 1, concurrent: 1 },
    })
    const tasks = [sampleTask({ serviceId: 'job', state: 'failed', desiredState: 'shutdown' })]
    expect(clusterHealth(sampleState({ services: [job], tasks })).overall).toBe('degraded')
  })

  it('reports an alias that several stacks share in one network, and stays healthy', () => {
    const named = (stack: string, alias: string) =>
      sampleService({ id: stack, name: `${stack}_${alias}`, stack, aliases: { common: [alias] } })
    const health = clusterHealth(sampleState({ services: [named('blue', 'db'), named('green', 'db')] }))
    expect(health).toMatchObject({
      overall: 'healthy',
      ongoing: [{ kind: 'namesShared', because: 'requests to db may reach blue_db or green_db' }],
    })
    const apart = sampleState({ services: [named('blue', 'db'), named('green', 'cache')] })
    expect(clusterHealth(apart).ongoing).toEqual([])
  })
})

it.each([
  ['postgres:15', '/var/lib/postgresql', ['dataNotInVolume']],
  ['postgres:15', '/var/lib/postgresql/data', []],
  ['discourse/postgres:15', '/var/lib/postgresql', []],
])('checks that the volume of %s at %s holds the data', (image, Target, kinds) => {
  const ContainerSpec = { Image: image, Mounts: [{ Type: 'volume', Source: 'db', Target }] }
  const { database } = normalizeService({
    ID: 'db',
    Version: { Index: 1 },
    Spec: { Name: 'db', TaskTemplate: { ContainerSpec } },
  })
  const state = sampleState({ nodes: [sampleManager('m1')], services: [sampleService({ image, database })] })
  expect(clusterHealth(state).reasons.map(({ kind }) => kind)).toEqual(kinds)
})

describe('the text of a finding', () => {
  const findingOf = (overrides: Parameters<typeof sampleService>[0]) =>
    clusterHealth(
      sampleState({ nodes: [sampleManager('m1', true, true)], services: [sampleService(overrides)] }),
    ).reasons[0]

  it('says only once that an update is paused', () => {
    const reason = { plain: 'The update is paused: its health check fails', engine: null }
    expect(findingOf({ health: 'paused', reason })).toMatchObject({
      kind: 'updatePaused',
      because: 'its health check fails',
    })
  })

  it('distinguishes a failed job from a stalled job', () => {
    const job = { mode: { kind: 'global-job' }, running: 0, health: 'degraded' } as const
    const reason = { plain: 'Exits with code 1', engine: null }
    expect(findingOf({ ...job, reason: { ...reason, final: true } })?.text).toMatch(/failed$/)
    expect(findingOf({ ...job, reason })?.text).toMatch(/stalled$/)
  })
})
