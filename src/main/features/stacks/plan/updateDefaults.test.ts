import { describe, expect, it } from 'vitest'
import { readProjectRecord } from '../../../../shared/compose/projectRecord.ts'
import { TASK_SWITCH_ARGS } from '../../../../shared/network/proxyService.ts'
import type { ServiceSpec } from '../../../../shared/services/dockerSpec.ts'
import { sourceOf } from '../../../../testing/compose/swarmAdaptationFixture.ts'
import { sampleNode } from '../../../../testing/shared/samples.ts'
import { sampleService, sampleState, sampleTask } from '../../../../testing/state/samples.ts'
import { adaptStack } from '../../../core/compose/adaptToSwarm/adaptStack.ts'
import { stackRequests } from '../../../core/compose/buildDeployRequests.ts'
import { loadStack } from '../../../core/compose/loadStack.ts'
import { planServices } from './planServices.ts'
import { parseLiveService } from './readLiveSwarm.ts'
import { findDowntime } from './updateDefaults.ts'

const CHECK = 'healthcheck: { test: "true" }'
const PORT = 'ports: ["80:80"]'
const SITE = `image: web, ${PORT}, ${CHECK}`
const ROUTED = `image: web, ${CHECK}, labels: [traefik.enable=true]`

interface Options {
  /** `earlier` stands for a release without the defaults. */
  readonly as?: 'project' | 'conversion' | 'earlier'
  readonly live?: readonly ServiceSpec[]
  readonly running?: number
  readonly nodes?: number
  readonly dockerfile?: string
  readonly version?: number
  readonly updateState?: string
}

/** Plans `web`, whose only task runs on the first node. Each `version` restarts it. */
function plan(
  web: string,
  { as = 'project', live: specs = [], running = 1, nodes = 1, ...options }: Options = {},
) {
  const text = `services: { web: { restart: always, hostname: v${options.version ?? 1}, ${web} } }\nvolumes: { data: }`
  const files = { 'compose.yml': text, Dockerfile: options.dockerfile ?? 'FROM web' }
  const { source } = adaptStack(sourceOf(files), { stack: 'shop' })
  const record = readProjectRecord(source) ?? expect.fail('no record')
  const ServiceStatus = { RunningTasks: running, DesiredTasks: running }
  const services = specs.map((Spec) =>
    parseLiveService({
      ID: Spec.Name,
      Version: { Index: 1 },
      Spec,
      ServiceStatus,
      UpdateStatus: { State: options.updateState },
    }),
  )
  const facts = {
    record: as === 'earlier' ? null : as === 'conversion' ? { ...record, origin: as } : record,
    live: { services, networks: [], secrets: [], configs: [] },
    state: sampleState({
      nodes: Array.from({ length: nodes }, (_, index) => sampleNode({ id: `n${index}` })),
      services: [sampleService({ id: 'shop_web' })],
      tasks: [sampleTask({ serviceId: 'shop_web', nodeId: 'n0' })],
    }),
  }
  const planned = planServices({
    ...facts,
    requests: stackRequests(loadStack(source).file ?? expect.fail('invalid file'), 'shop', '1.47'),
    imageLookups: new Map(),
    deployed: {},
    resolveModeFor: () => 'never',
    hasCredentials: () => null,
  })
  const service = planned[0] ?? expect.fail('no service')
  const spec: ServiceSpec = service.spec
  return { ...service, spec, note: findDowntime(planned, facts)[0]?.message }
}

const update = (web: string, options: Options = {}) =>
  plan(web, { ...options, version: 2, live: [plan(web, { as: 'earlier' }).spec, ...(options.live ?? [])] })

it.each<[string, string, Options?]>([
  ['a published port', SITE],
  ['a route', ROUTED],
  ['read-only and temporary mounts', `${SITE}, volumes: ["data:/data:ro"], tmpfs: /tmp`],
  [
    'a check in its Dockerfile',
    `build: ., ${PORT}`,
    { dockerfile: 'FROM web AS a\nHEALTHCHECK CMD true\nFROM a' },
  ],
  ['a spare node', `${SITE}, deploy: { placement: { max_replicas_per_node: 1 } }`, { nodes: 2 }],
])('a site with %s starts first and rolls back', (_, web, options) => {
  const { spec, note } = update(web, options)
  expect(spec.UpdateConfig).toMatchObject({ Order: 'start-first', FailureAction: 'rollback', Parallelism: 1 })
  expect([spec.RollbackConfig?.Order, note]).toEqual(['start-first', undefined])
})

it.each<[string, string, Options?]>([
  ['no health check', `image: web, ${PORT}`],
  ['no health check', `build: ., ${PORT}`, { dockerfile: 'FROM web AS a\nHEALTHCHECK CMD true\nFROM web' }],
  ['no health check', `build: ., ${PORT}`, { dockerfile: 'FROM web\nHEALTHCHECK NONE' }],
  [
    'no health check',
    `build: ., ${PORT}, healthcheck: { disable: true }`,
    { dockerfile: 'FROM web\nHEALTHCHECK CMD true' },
  ],
  ['a writable mount', `${SITE}, volumes: ["data:/data"]`],
  ['a writable mount', `${SITE}, volumes: ["/srv/uploads:/uploads"]`],
  [
    'a port on its node',
    `image: web, ${CHECK}, ports: [{ target: 80, published: 80, mode: host }]`,
    { nodes: 2 },
  ],
  ['a port on its node', `${ROUTED}, network_mode: host`],
  ['no room', `${SITE}, deploy: { placement: { max_replicas_per_node: 1 } }`],
  ['no room', `${SITE}, deploy: { replicas: 2, placement: { max_replicas_per_node: 1 } }`, { nodes: 2 }],
  ['no room', `${SITE}, deploy: { mode: global, resources: { reservations: { memory: 1M } } }`],
  ['stop-first in update_config', `${SITE}, deploy: { update_config: { delay: 1s } }`],
])('a site stops first because of %s, and the plan says so (%#)', (reason, web, options) => {
  const { spec, note } = update(web, options)
  expect(spec.UpdateConfig?.Order).not.toBe('start-first')
  expect(note).toMatch(new RegExp(`^shop_web \\(${reason}.*will be briefly down`))
})

it.each<[string, string, Options?]>([
  ['a worker', `image: web, ${CHECK}`],
  ['a disabled route', `image: web, ${CHECK}, labels: [traefik.enable=false]`],
  ['a job', `${ROUTED}, deploy: { mode: replicated-job }`],
  [
    'a migration',
    `image: web, ${CHECK}, deploy: { restart_policy: { condition: none }, labels: [traefik.enable=true, swarmdeck.run-once=true] }`,
  ],
  ['a database', `image: postgres, ${CHECK}, labels: [traefik.enable=true]`],
  ['a conversion', SITE, { as: 'conversion' }],
  ['a stack file', SITE, { as: 'earlier' }],
  ['a site with a second task', `image: web, ${PORT}, deploy: { replicas: 2 }`, { running: 2 }],
])('%s gets neither the defaults nor a note', (_, web, options) => {
  const { spec, note } = update(web, options)
  expect([spec.UpdateConfig, spec.RollbackConfig, note]).toEqual([undefined, undefined, undefined])
})

it('changes no service only to add or remove the defaults', () => {
  expect(plan(SITE, { live: [plan(SITE, { as: 'earlier' }).spec] }).changes).toBe(false)
  expect(plan(SITE, { as: 'conversion', live: [plan(SITE).spec] }).changes).toBe(false)
})

it('announces no downtime if the running task stays', () => {
  const web = `image: web, ${PORT}`
  const live = [plan(web).spec]
  expect(plan(`${web}, deploy: { labels: [a=b] }`, { live }).note).toBeUndefined()
  expect(plan(web, { live, updateState: 'paused' }).note).toBeUndefined()
})

it('removes the defaults with the change that adds an obstacle', () => {
  expect(
    plan(`${SITE}, volumes: ["data:/data"]`, { live: [plan(SITE).spec] }).spec.UpdateConfig,
  ).toBeUndefined()
})

it('keeps the user’s rollback_config, and shows that an update_config was removed', () => {
  expect(
    plan(`${SITE}, deploy: { rollback_config: { parallelism: 3 } }`).spec.RollbackConfig?.Parallelism,
  ).toBe(3)
  const { item } = plan(SITE, { live: [plan(`${SITE}, deploy: { update_config: { delay: 1s } }`).spec] })
  expect(item.fields.map(({ name }) => name)).toContain('update_config.delay')
})

describe('a project’s Traefik', () => {
  const TRAEFIK = 'image: "traefik:v3.3", command: --providers.docker'
  const optionsOf = ({ spec }: { spec: ServiceSpec }) => {
    const { Args, Env } = spec.TaskTemplate?.ContainerSpec ?? {}
    return [...(Args ?? []), ...(Env ?? [])]
  }

  it.each([
    [TRAEFIK, '--providers.swarm.refreshSeconds=1'],
    ['image: "traefik:v2.11", command: [--providers.docker]', '--providers.docker.swarmModeRefreshSeconds=1'],
    [
      'image: traefik, environment: [TRAEFIK_PROVIDERS_DOCKER=true]',
      'TRAEFIK_PROVIDERS_SWARM_REFRESHSECONDS=1',
    ],
    [
      'image: "traefik:v2.11", environment: { TRAEFIK_PROVIDERS_DOCKER: "true" }',
      'TRAEFIK_PROVIDERS_DOCKER_SWARMMODEREFRESHSECONDS=1',
    ],
  ])('polls every second: %s', (web, option) => expect(optionsOf(plan(web))).toContain(option))

  it('keeps the user’s values, and its configuration file', () => {
    const own = '--providers.swarm.refreshseconds=5'
    expect(optionsOf(plan(`image: traefik, command: [${own}]`))).toEqual([own, ...TASK_SWITCH_ARGS.slice(1)])
    expect(optionsOf(plan('image: traefik, command: --configFile=/t.yml'))).toEqual(['--configFile=/t.yml'])
  })

  it('gets the options only if it restarts anyway', () => {
    const live = [plan(TRAEFIK, { as: 'earlier' }).spec]
    expect(plan(`${TRAEFIK}, deploy: { labels: [a=b] }`, { live }).item.restarts).toBe(false)
    expect(plan(TRAEFIK, { live: [plan(TRAEFIK).spec] }).changes).toBe(false)
    expect(optionsOf(update(TRAEFIK))).toEqual(['--providers.swarm', ...TASK_SWITCH_ARGS])
  })

  it('is named as a cause of downtime until then', () => {
    const behind = (as: 'project' | 'earlier') => ({
      live: [{ ...plan(TRAEFIK, { as }).spec, Name: 'proxy' }],
    })
    expect(update(ROUTED, behind('earlier')).note).toContain('Traefik')
    expect(update(SITE, behind('earlier')).note).toBeUndefined()
    expect(update(ROUTED, behind('project')).note).toBeUndefined()
  })
})
