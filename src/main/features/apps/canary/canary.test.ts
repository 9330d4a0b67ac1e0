// Both versions of an app define a Traefik service with the same name. Traefik 3 merges the two definitions
// if they differ only in their servers. Each server keeps its own weight, which is how the traffic is split.
import { expect, it, onTestFinished, vi } from 'vitest'
import type { Action } from '#shared/actions/index.ts'
import {
  appsOf,
  toCanaryLabel,
  readAppRecord,
  toAppRecordLabel,
  weightKey,
  weightsFor,
} from '#shared/apps/appStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import type { App } from '#shared/model/apps/app.ts'
import type { ServiceHealth } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { mountsOf } from '#shared/services/dockerSpec.ts'
import { rawSpec, type RawSpec } from '#core/state/read/rawService.ts'
import { sampleService, sampleTask } from '#testing/state/samples.ts'
import { labelsOf, withPort } from '../appSpec.ts'
import { createCanarySpec, assertSameRoute, promoteCanarySpec, withWeight } from './canarySpec.ts'
import { routeLabels } from '#core/proxy/traefikLabels.ts'
import { getDueAction, monitorCanaries } from './monitorCanaries.ts'

const at = '2026-12-01T10:00:00.000Z'
const version = { image: 'shop@sha256:2', commit: 'b09e3d4a7f15', at, subject: '', by: '' }
const proxy = {
  provider: 'swarm',
  network: 'traefik',
  entryPoint: 'websecure',
  plainEntryPoint: 'web',
  certificates: 'letsencrypt',
  constraints: {},
  retries: 'unanswered',
} as const
const address = {
  domains: ['shop.example'],
  path: '',
  user: 'mia',
  headers: { 'X-Frame-Options': 'DENY' },
  redirect: false,
}
const route = routeLabels('shop', { address, login: 'mia:$2b$10$x', port: 3000 }, proxy)
const liveSpec = rawSpec.parse({
  Name: 'shop',
  Labels: { ...route, 'com.docker.stack.namespace': 'shop' },
  TaskTemplate: {
    ContainerSpec: { Image: 'shop@sha256:1' },
    Networks: [{ Target: 'traefik', Aliases: ['shop'] }],
  },
  Mode: { Replicated: { Replicas: 3 } },
  EndpointSpec: { Mode: 'vip', Ports: [{ TargetPort: 3000, PublishedPort: 30_000 }] },
})
const record = { app: 'shop', version, since: at, grows: false, errorsBefore: 4, wentBack: '' }
const next = createCanarySpec(liveSpec, liveSpec, record)

it('the canary has the same route, but no requests, published port, aliases or stack', () => {
  const { 'swarmdeck.app.next': _, ...labels } = labelsOf(next)
  expect(labels).toEqual({ ...route, [weightKey('shop')]: '0' })
  expect(next).toMatchObject({ Name: 'shop-next', Mode: liveSpec.Mode, EndpointSpec: { Mode: 'vip' } })
  expect(next.TaskTemplate['Networks']).toEqual([{ Target: 'traefik' }])
  expect(() => createCanarySpec({ ...liveSpec, Labels: {} }, liveSpec, record)).toThrow(
    'Traefik does not route to shop.',
  )
})

it("promotion adopts the canary's networks and keeps the app's aliases", () => {
  const more = [{ Target: 'traefik' }, { Target: 'backend' }]
  const canary = { ...next, TaskTemplate: { ...next.TaskTemplate, Networks: more } }
  expect(promoteCanarySpec(liveSpec, canary, 'shop').TaskTemplate['Networks']).toEqual([
    { Target: 'traefik', Aliases: ['shop'] },
    { Target: 'backend' },
  ])
})

it('keeps a node constraint that was added after the canary started', () => {
  const Placement = { Constraints: ['node.hostname==node2'] }
  const pinned = { ...liveSpec, TaskTemplate: { ...liveSpec.TaskTemplate, Placement } }
  expect(promoteCanarySpec(pinned, next, 'shop').TaskTemplate.Placement).toEqual(Placement)
})

const withMounts = (spec: RawSpec, ...Mounts: object[]): RawSpec => ({
  ...spec,
  TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, Mounts } },
})
const data = { Type: 'volume', Source: 'data', Target: '/data' }
const uploads = { Type: 'volume', Source: 'uploads', Target: '/uploads' }

it('keeps a mount that was added after the canary started', () => {
  const canary = createCanarySpec(withMounts(liveSpec, data), withMounts(liveSpec, data), record)
  expect(mountsOf(promoteCanarySpec(withMounts(liveSpec, data, uploads), canary, 'shop'))).toEqual([
    data,
    uploads,
  ])
})

it('removes a mount that was left out when the canary was deployed', () => {
  const before = withMounts(liveSpec, data, uploads)
  const canary = createCanarySpec(before, withMounts(liveSpec, data), record)
  expect(mountsOf(promoteCanarySpec(before, canary, 'shop'))).toEqual([data])
})

it('rejects a traffic split if any other label differs, because Traefik would drop the route', () => {
  assertSameRoute('shop', withWeight(liveSpec, 'shop', 9), withWeight(next, 'shop', 1))
  const other = {
    ...next,
    Labels: { ...labelsOf(next), 'traefik.http.routers.shop.rule': 'Host(`else.example`)' },
  }
  expect(() => assertSameRoute('shop', liveSpec, other)).toThrow('routes to neither')
})

it('the canary can listen on a different port, which the app adopts on promotion', () => {
  const source = { url: 'https://git.example/shop', ref: '', path: '' }
  const app = toAppRecordLabel({ source, type: 'nodejs', port: 3000, versions: [] })
  const live = { ...liveSpec, Labels: { ...labelsOf(liveSpec), ...app } }
  const canary = createCanarySpec(live, withPort(live, 'shop', 3000, 80), record)
  const key = 'traefik.http.services.shop.loadbalancer.server.port'
  expect([labelsOf(live)[key], labelsOf(canary)[key]]).toEqual(['3000', '80'])
  assertSameRoute('shop', live, canary)
  const promoted = promoteCanarySpec(live, canary, 'shop')
  expect(labelsOf(promoted)[key]).toBe('80')
  expect(readAppRecord(labelsOf(promoted))?.port).toBe(80)
  expect(promoted).toMatchObject({
    TaskTemplate: { Networks: [{ Target: 'traefik', Aliases: ['shop'] }] },
    EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 30_000 }] },
  })
})

it.each([
  [0, { present: 3, next: 3 }, { present: 1, next: 0 }],
  [10, { present: 3, next: 3 }, { present: 9, next: 1 }],
  [50, { present: 3, next: 3 }, { present: 1, next: 1 }],
  [100, { present: 3, next: 3 }, { present: 0, next: 1 }],
  // Traefik treats each task as a separate server.
  [50, { present: 6, next: 2 }, { present: 1, next: 3 }],
])('%i%% of requests with %j tasks gives the weights %j', (percent, tasks, weights) => {
  expect(weightsFor(percent, tasks)).toEqual(weights)
})

const appWith = (weights: { readonly present: number; readonly next: number }): App => {
  const source = { url: 'https://git.example/shop', ref: '', path: '' }
  const appLabels = toAppRecordLabel({
    source,
    type: 'nodejs',
    port: 3000,
    versions: [],
    autoDeploy: false,
    before: '',
    blueGreen: true,
  })
  const label = (weight: number) => ({ [weightKey('shop')]: String(weight) })
  const running = { running: 3, desired: 3 }
  const [app] = appsOf(
    [
      sampleService({
        id: 'a',
        name: 'shop',
        labels: { ...appLabels, ...label(weights.present) },
        ...running,
      }),
      sampleService({
        id: 'b',
        name: 'shop-next',
        labels: { ...toCanaryLabel(record), ...label(weights.next) },
        ...running,
      }),
    ],
    [],
  )
  if (app === undefined) throw new Error('no app was found')
  return app
}

it("lists both services as one app, with the canary's traffic share", () => {
  expect(appWith({ present: 9, next: 1 }).next).toMatchObject({
    serviceId: 'b',
    version,
    percent: 10,
    running: 3,
  })
})

const later = (minutes: number): number => Date.parse(at) + minutes * 60_000
const canaryState = (
  weights: Parameters<typeof appWith>[0],
  more: Partial<NonNullable<App['next']>> = {},
) => {
  const app = appWith(weights)
  const next = app.next === null ? null : { ...app.next, ...more }
  return { app: { ...app, next }, service: sampleService({}), readOnly: false }
}

it('promotes the canary 30 minutes after it starts receiving all requests', () => {
  expect(getDueAction(canaryState({ present: 0, next: 1 }), later(29), 0)).toBeNull()
  expect(getDueAction(canaryState({ present: 0, next: 1 }), later(30), 0)).toEqual({
    kind: 'app.settle',
    app: 'shop',
    keep: 'next',
  })
  expect(getDueAction(canaryState({ present: 1, next: 1 }), later(300), 0)).toBeNull()
})

it('does not advance a canary while a deploy may replace its version', () => {
  const deploying = (...args: Parameters<typeof canaryState>) => ({
    ...canaryState(...args),
    isChanging: true,
  })
  expect(getDueAction(deploying({ present: 0, next: 1 }), later(30), 0)).toBeNull()
  expect(getDueAction(deploying({ present: 9, next: 1 }, { grows: true }), later(30), 0)).toBeNull()
  expect(getDueAction(deploying({ present: 9, next: 1 }), later(30), 99)).toMatchObject({ percent: 0 })
})

it('returns the requests to the old version if the promotion could leave data behind', async () => {
  vi.useFakeTimers({ now: later(30) })
  onTestFinished(() => void vi.useRealTimers())
  const actions: Action[] = []
  const run = async (_: string, action: Action): Promise<void> => {
    actions.push(action)
    if (action.kind === 'app.settle') throw new AppError('data.atRisk', 'shop may move.')
  }
  const apps = () => [{ connectionId: 'lab', ...canaryState({ present: 0, next: 1 }) }]
  const stop = monitorCanaries({ apps, errors: async () => 0, run, log: () => {} }, () => true)
  await vi.advanceTimersToNextTimerAsync()
  stop()
  expect(actions).toMatchObject([
    { kind: 'app.settle' },
    { kind: 'app.share', percent: 0, why: expect.stringContaining('data') },
  ])
})

it('a gradual rollout advances after ten minutes if all tasks are running', () => {
  const request = { kind: 'app.share', app: 'shop', percent: 25, grows: true, why: '' }
  const grows = { grows: true }
  expect(getDueAction(canaryState({ present: 9, next: 1 }, grows), later(9), 0)).toBeNull()
  expect(getDueAction(canaryState({ present: 9, next: 1 }, grows), later(10), 0)).toEqual(request)
  expect(
    getDueAction(canaryState({ present: 9, next: 1 }, { grows: true, running: 2 }), later(10), 0),
  ).toBeNull()
  expect(getDueAction(canaryState({ present: 9, next: 1 }), later(10), 0)).toBeNull()
})

it('returns all requests to the old version if a canary task exits or error lines double', () => {
  const shared = canaryState({ present: 9, next: 1 })
  const rollbackReason = (
    errors: number | null,
    tasks: readonly Task[] = [],
    health: ServiceHealth = 'running',
  ) => {
    const due = getDueAction({ ...shared, next: { health, tasks } }, 0, errors)
    return due?.kind === 'app.share' && due.percent === 0 ? due.why : due
  }
  expect([rollbackReason(null), rollbackReason(10), rollbackReason(3)]).toEqual([null, null, null])
  expect(rollbackReason(11)).toBe('The new version logged 11 error lines in one minute, up from 4.')
  expect(rollbackReason(0, [], 'crashLooping')).toMatch('keep crashing')
  const started = (minutes: number, restarts: number): Task =>
    sampleTask({ restarts, createdAt: new Date(later(minutes)).toISOString() })
  expect(rollbackReason(0, [started(1, 1)])).toBe('A task of the new version exited.')
  expect(rollbackReason(0, [started(-1, 1), started(1, 0)])).toBeNull()
  // The canary receives no requests, so there is nothing to roll back.
  expect(getDueAction(canaryState({ present: 1, next: 0 }), 0, 99)).toBeNull()
})

it('restores requests to an app whose canary was removed manually', () => {
  const app = { ...appWith({ present: 0, next: 1 }), next: null }
  const service = sampleService({ labels: { [weightKey('shop')]: '0' } })
  expect(getDueAction({ app, service, readOnly: false }, 0, null)).toEqual({
    kind: 'app.settings',
    app: 'shop',
  })
  expect(getDueAction({ app, service, readOnly: true }, 0, null)).toBeNull()
})
