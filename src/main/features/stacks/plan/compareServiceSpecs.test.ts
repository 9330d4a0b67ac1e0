// Tests how a deploy plan compares a service with its current spec in Docker: which fields count as changed,
// how the changes are displayed, and whether tasks restart.
import { describe, expect, it } from 'vitest'
import type { Json } from '#core/compose/buildDeployRequests.ts'
import { canonicalizeSpec } from '#core/compose/canonicalizeSpec.ts'
import { digestsOf, findDrift, diffFields } from '../../services/fieldDiff.ts'
import type { LiveService } from '../model/readLiveSwarm.ts'
import { withPath } from '#shared/util/json.ts'
import { serviceFields } from '../../services/serviceFields.ts'
import { planService, type ServicePlanContext } from './planServices.ts'

const networks = new Map([['n1', 'shop_front']])
const context: ServicePlanContext = { networks, tasks: new Map([['s1', 2]]), nodes: 3 }

/** The service spec as the Docker CLI sends it. */
const sent: Json = {
  Name: 'shop_web',
  Labels: { 'com.docker.stack.namespace': 'shop', 'com.docker.stack.image': 'web:1.0', empty: '' },
  TaskTemplate: {
    ContainerSpec: {
      Image: 'web:1.0@sha256:aaaaaaaaaaaaaaaaaaaaaaaa',
      Labels: { 'com.docker.stack.namespace': 'shop' },
      Env: ['EMPTY=', 'MODE=calm', 'DB_PASSWORD=hush'],
      Secrets: [
        { File: { Name: 'key', UID: '0', GID: '0', Mode: 292 }, SecretID: '', SecretName: 'shop_key' },
      ],
      Mounts: [{ Type: 'volume', Source: 'shop_data', Target: '/data', VolumeOptions: {} }],
    },
    Resources: { Limits: { NanoCPUs: 5e8, MemoryBytes: 67108864 } },
    Placement: { Constraints: ['node.role == worker'] },
    Networks: [{ Target: 'shop_front', Aliases: ['web'] }],
    ForceUpdate: 0,
  },
  Mode: { Replicated: { Replicas: 2 } },
  EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 8080, Protocol: 'tcp', PublishMode: 'ingress' }] },
  UpdateConfig: { Parallelism: 1, FailureAction: 'rollback', Order: 'stop-first' },
}
/** Docker returns a spec with IDs instead of names, with defaults added and with empty values omitted. */
const engineRewrites = [
  [['TaskTemplate', 'ContainerSpec', 'Isolation'], 'default'],
  [
    ['TaskTemplate', 'ContainerSpec', 'Secrets'],
    [{ File: { Name: 'key', UID: '0', GID: '0', Mode: 292 }, SecretID: 'x1', SecretName: 'shop_key' }],
  ],
  [['TaskTemplate', 'ContainerSpec', 'Mounts'], [{ Type: 'volume', Source: 'shop_data', Target: '/data' }]],
  [['TaskTemplate', 'Networks'], [{ Target: 'n1', Aliases: ['web'] }]],
  [['TaskTemplate', 'Runtime'], 'container'],
  [['EndpointSpec', 'Mode'], 'vip'],
] as const satisfies ReadonlyArray<readonly [readonly string[], unknown]>
const set = withPath
const inspected = engineRewrites.reduce<Json>((spec, [path, value]) => set(spec, path, value), sent)
const live = (spec: Json, status: Partial<LiveService['status']> = {}): LiveService => ({
  id: 's1',
  version: 7,
  name: 'shop_web',
  stack: 'shop',
  labels: {},
  spec,
  status: { runs: null, running: 2, desired: 2, paused: false, ...status },
})

const change = (wanted: Json, deployed?: Record<string, string>) =>
  planService('shop_web', wanted, live(inspected), deployed, context).item
const container = ['TaskTemplate', 'ContainerSpec'] as const

describe('comparing a service', () => {
  it('treats the sent spec and Docker’s normalized spec as equal', () => {
    expect(canonicalizeSpec(inspected, networks)).toEqual(canonicalizeSpec(sent, networks))
    expect(change(sent)).toMatchObject({ verb: 'leave', fields: [], tasks: 0, restarts: false })
  })

  it.each([
    ['a job', { runs: 3, running: 0 }, 2, 'Jobs run again on every deploy'],
    ['exited tasks', { running: 1 }, 1, '1 of 2 tasks running; exited tasks will restart'],
    ['a paused update', { paused: true }, 2, 'The paused update will resume'],
  ])('resends an unchanged service to restart %s', (_, status, tasks, note) => {
    expect(planService('shop_web', sent, live(inspected, status), undefined, context)).toMatchObject({
      changes: true,
      item: { verb: 'update', restarts: true, fields: [], tasks, note },
    })
  })

  it('resends a service that needs new registry credentials, without a restart', () => {
    expect(planService('shop_web', sent, live(inspected), undefined, context, true)).toMatchObject({
      changes: true,
      item: {
        verb: 'update',
        restarts: false,
        fields: [],
        tasks: 0,
        note: expect.stringContaining('credentials'),
      },
    })
  })

  it('distinguishes zero replicas, an empty label and init: false from unset values', () => {
    expect(change(set(sent, ['Mode', 'Replicated', 'Replicas'], 0)).fields).toMatchObject([
      { name: 'replicas', now: '2', after: '0' },
    ])
    expect(change(set(sent, ['Labels', 'empty'], undefined)).fields).toMatchObject([
      { name: 'deploy.labels.empty', now: '""', after: null },
    ])
    expect(change(set(sent, [...container, 'Init'], false)).fields).toMatchObject([
      { name: 'init', after: 'false' },
    ])
  })

  it('treats a missing replica count as 1', () => {
    expect(canonicalizeSpec({ Mode: { Replicated: {} } }, networks)).toEqual(
      canonicalizeSpec({ Mode: { Replicated: { Replicas: 1 } } }, networks),
    )
    expect(canonicalizeSpec({ Mode: { Global: {} } }, networks)).toEqual({ Mode: { Global: {} } })
  })

  it.each<[string, readonly string[], unknown, unknown]>([
    [
      'a job without a completion count',
      ['Mode'],
      { ReplicatedJob: {} },
      { ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 1 } },
    ],
    [
      'the case of a protocol and a publish mode',
      ['EndpointSpec', 'Ports'],
      [{ TargetPort: 53, PublishedPort: 53, Protocol: 'UDP', PublishMode: 'Host' }],
      [{ TargetPort: 53, PublishedPort: 53, Protocol: 'udp', PublishMode: 'host' }],
    ],
    [
      'the case of the default protocol',
      ['EndpointSpec', 'Ports'],
      [{ TargetPort: 80, PublishedPort: 80, Protocol: 'TCP' }],
      [{ TargetPort: 80, PublishedPort: 80, Protocol: 'tcp', PublishMode: 'ingress' }],
    ],
    [
      'a mount’s consistency option, which Swarm drops',
      ['TaskTemplate', 'ContainerSpec', 'Mounts'],
      [{ Type: 'bind', Source: '/a', Target: '/a', Consistency: 'cached' }],
      [{ Type: 'bind', Source: '/a', Target: '/a' }],
    ],
  ])('sees no change after Docker normalizes %s', (_, path, asked, stored) => {
    const [wanted, now] = [set(sent, path, asked), live(set(inspected, path, stored))]
    const deployed = digestsOf(serviceFields(canonicalizeSpec(wanted, networks)))
    expect(planService('shop_web', wanted, now, deployed, context).item).toMatchObject({
      verb: 'leave',
      restarts: false,
      fields: [],
    })
    expect(findDrift(serviceFields(canonicalizeSpec(now.spec, networks)), deployed)).toEqual([])
  })

  it('does not normalize labels that are named like spec fields', () => {
    const labels = { Protocol: 'TCP', Consistency: 'cached' }
    expect(canonicalizeSpec({ Labels: labels }, networks)).toMatchObject({ Labels: labels })
  })

  it.each<[string, Json, { name: string; now: string | null; after: string | null }]>([
    [
      'each variable separately',
      set(sent, [...container, 'Env'], ['EMPTY=', 'MODE=wild', 'DB_PASSWORD=hush']),
      { name: 'environment.MODE', now: 'calm', after: 'wild' },
    ],
    [
      'limits with units',
      set(sent, ['TaskTemplate', 'Resources', 'Limits', 'MemoryBytes'], 134217728),
      { name: 'resources.limits.memory', now: '64 MiB', after: '128 MiB' },
    ],
    [
      'cores',
      set(sent, ['TaskTemplate', 'Resources', 'Limits', 'NanoCPUs'], 25e7),
      { name: 'resources.limits.cpus', now: '0.5', after: '0.25' },
    ],
    [
      'mounts by their target',
      set(
        sent,
        [...container, 'Mounts'],
        [{ Type: 'volume', Source: 'shop_data', Target: '/data', ReadOnly: true }],
      ),
      { name: 'volumes./data', now: 'volume shop_data', after: 'volume shop_data, read-only' },
    ],
    [
      'the update policy',
      set(sent, ['UpdateConfig', 'Delay'], 90e9),
      { name: 'update_config.delay', now: null, after: '1m30s' },
    ],
    [
      'networks by name',
      set(sent, ['TaskTemplate', 'Networks'], [{ Target: 'shop_front', Aliases: ['api'] }]),
      { name: 'networks.shop_front', now: 'as web', after: 'as api' },
    ],
    [
      'unknown fields by their API path',
      set(sent, [...container, 'Novel'], { Thing: 'on' }),
      { name: 'TaskTemplate.ContainerSpec.Novel.Thing', now: null, after: 'on' },
    ],
  ])('shows %s', (_, wanted, field) => {
    expect(change(wanted).fields).toEqual([{ ...field, drift: false }])
  })

  it('shows published ports', () => {
    const wanted = set(
      sent,
      ['EndpointSpec', 'Ports'],
      [{ TargetPort: 80, PublishedPort: 9090, Protocol: 'tcp' }],
    )
    expect(change(wanted).fields).toEqual([
      { name: 'ports.9090:80/tcp', now: null, after: 'ingress', drift: false },
      { name: 'ports.8080:80/tcp', now: 'ingress', after: null, drift: false },
    ])
  })

  it('hides both values of a possible password', () => {
    const wanted = set(sent, [...container, 'Env'], ['EMPTY=', 'MODE=calm', 'DB_PASSWORD=other'])
    const item = change(wanted)
    expect(item.fields).toEqual([
      { name: 'environment.DB_PASSWORD', now: '••••••', after: 'another value', drift: false },
    ])
    expect(JSON.stringify([item, planService('shop_web', sent, null, undefined, context)])).not.toMatch(
      /hush|other"/,
    )
  })
})

describe('tasks', () => {
  it.each<[string, Json, boolean, number]>([
    ['another image', set(sent, [...container, 'Image'], 'web:2.0'), true, 2],
    ['a variable', set(sent, [...container, 'Env'], []), true, 2],
    ['a port', set(sent, ['EndpointSpec', 'Ports'], []), true, 2],
    ['a limit', set(sent, ['TaskTemplate', 'Resources', 'Limits', 'NanoCPUs'], 1e9), true, 2],
    ['a label of the service', set(sent, ['Labels', 'tier'], 'front'), false, 0],
    ['the update policy', set(sent, ['UpdateConfig', 'Parallelism'], 2), false, 0],
    ['a constraint', set(sent, ['TaskTemplate', 'Placement', 'Constraints'], []), false, 0],
    ['more replicas', set(sent, ['Mode', 'Replicated', 'Replicas'], 5), false, 3],
    ['fewer replicas', set(sent, ['Mode', 'Replicated', 'Replicas'], 1), false, 0],
  ])('are counted when deploying %s', (_, wanted, restarts, tasks) => {
    expect(change(wanted)).toMatchObject({ verb: 'update', restarts, tasks })
  })

  it('are counted for a new service, with one per eligible node if it is global', () => {
    expect(planService('a', sent, null, undefined, context).item).toMatchObject({
      verb: 'create',
      tasks: 2,
      note: '2 tasks will start',
    })
    const global = set(sent, ['Mode'], { Global: {} })
    expect(planService('a', global, null, undefined, context).item.tasks).toBe(3)
  })
})

describe('drift', () => {
  const deployed = digestsOf(serviceFields(canonicalizeSpec(sent, networks)))

  it('includes only fields that differ from the deployed spec', () => {
    const manuallyScaled = set(inspected, ['Mode', 'Replicated', 'Replicas'], 5)
    const wanted = set(sent, [...container, 'Env'], ['EMPTY=', 'MODE=wild', 'DB_PASSWORD=hush'])
    const now = serviceFields(canonicalizeSpec(manuallyScaled, networks))
    const { fields } = diffFields(now, serviceFields(canonicalizeSpec(wanted, networks)), deployed)
    expect(Object.fromEntries(fields.map(({ name, drift }) => [name, drift]))).toEqual({
      'environment.MODE': false,
      replicas: true,
    })
    expect(findDrift(now, deployed)).toEqual(['replicas'])
    expect(findDrift(serviceFields(canonicalizeSpec(inspected, networks)), deployed)).toEqual([])
  })

  it('ignores manual restarts before or after a deploy', () => {
    const restarted = (count: number) =>
      serviceFields(canonicalizeSpec(set(inspected, ['TaskTemplate', 'ForceUpdate'], count), networks))
    expect(findDrift(restarted(1), deployed)).toEqual([])
    expect(findDrift(restarted(3), digestsOf(restarted(2)))).toEqual([])
  })

  it('is detected without storing any values', () => {
    expect(JSON.stringify(deployed)).not.toMatch(/hush|calm/)
  })
})

it('restarts a service if its placement and its registry credentials change together', () => {
  const placed = withPath(sent, ['TaskTemplate', 'Placement', 'Constraints'], ['node.hostname==node2'])
  const restarts = (renews: boolean) =>
    planService('shop_web', placed, live(inspected), undefined, context, renews).item.restarts
  expect([restarts(false), restarts(true)]).toEqual([false, true])
})
