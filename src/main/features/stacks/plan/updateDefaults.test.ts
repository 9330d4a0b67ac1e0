import { describe, expect, it } from 'vitest'
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import { TASK_SWITCH_ARGS } from '#shared/network/proxyService.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import { sourceOf } from '#testing/compose/swarmAdaptationFixture.ts'
import { sampleNode } from '#testing/shared/samples.ts'
import { sampleService, sampleState, sampleTask } from '#testing/state/samples.ts'
import { adaptStack } from '#core/compose/adaptToSwarm/adaptStack.ts'
import { stackRequests } from '#core/compose/buildDeployRequests.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import { planServices } from './planServices.ts'
import { parseLiveService } from '../model/readLiveSwarm.ts'
import { describeUpdates } from './describeUpdates.ts'
import type { ImageFacts } from './sites.ts'
import { containerOf, hasPortCheck } from './taskDefaults.ts'

const CHECK = 'healthcheck: { test: "true" }'
const PORT = 'ports: ["80:80"]'
const SITE = `image: web, ${PORT}, ${CHECK}`
const ROUTED = `image: web, ${CHECK}, labels: [traefik.enable=true]`
const PLAIN = `image: web, ${PORT}`
const VOLUME = 'volumes: ["data:/data"]'
const SHELL = { hasShell: true }
const IMAGE_CHECK = { Test: ['CMD', 'true'], Interval: 0, StartPeriod: 0, StartInterval: 0 }
const NO_CHECK = { 'services.web.portCheck': { way: 'off' } }
const OVERLAP = { 'services.web.overlap': { way: 'on' } }

interface Options {
  /** `earlier` stands for a release without the defaults. */
  readonly as?: 'project' | 'conversion' | 'earlier'
  readonly live?: readonly ServiceSpec[]
  readonly running?: number
  readonly nodes?: number
  readonly dockerfile?: string
  readonly version?: number
  readonly updateState?: string
  /** Null if the image could not be inspected. */
  readonly image?: ImageFacts | null
  readonly choices?: Record<string, { way?: string; on?: boolean }>
  readonly others?: string
  readonly files?: Record<string, string>
  readonly engineVersion?: string
}

/** Plans `web`, whose only task runs on the first node. Each `version` restarts it. */
function plan(
  web: string,
  { as = 'project', live: specs = [], running = 1, nodes = 1, image = null, ...options }: Options = {},
) {
  const text = `services: { web: { restart: always, working_dir: /v${options.version ?? 1}, ${web} }, ${options.others ?? ''} }\nvolumes: { data: }`
  const files = { 'compose.yml': text, Dockerfile: options.dockerfile ?? 'FROM web', ...options.files }
  const { source } = adaptStack(sourceOf(files), { stack: 'shop', choices: options.choices ?? {} })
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
    images: new Map(image ? [['shop_web', image]] : []),
    state: sampleState({
      nodes: Array.from({ length: nodes }, (_, index) =>
        sampleNode({ id: `n${index}`, engineVersion: options.engineVersion ?? '28.5.0' }),
      ),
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
  const service = planned.find(({ key }) => key === 'web') ?? expect.fail('no service')
  const spec: ServiceSpec = service.spec
  const findings = describeUpdates(planned, facts)
  const find = (code: string) => findings.find((each) => each.code === `plan.${code}`)
  const fields = service.item.fields.map(({ name }) => name)
  const all = planned.map((each): ServiceSpec => each.spec)
  return { ...service, ...containerOf(spec), spec, all, fields, find, note: find('downtime')?.message }
}

const update = (web: string, options: Options = {}) =>
  plan(web, { ...options, version: 2, live: [plan(web, { as: 'earlier' }).spec, ...(options.live ?? [])] })

it.each<[string, string, Options?]>([
  ['a published port', SITE],
  ['a route', ROUTED],
  ['no health check', PLAIN, { image: SHELL }],
  ['a check in its pulled image', PLAIN, { image: { check: IMAGE_CHECK } }],
  ['a volume and the choice to overlap', `${PLAIN}, ${VOLUME}`, { image: SHELL, choices: OVERLAP }],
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
  ['no shell', `image: web, ${PORT}`, { image: { hasShell: false } }],
  ['no health check', 'image: web, ports: ["53:53/udp"]', { image: SHELL }],
  ['no health check', `image: web, ${PORT}`, { image: SHELL, choices: NO_CHECK }],
  [
    'an image that could not',
    `build: ., ${PORT}`,
    { dockerfile: 'FROM web AS a\nHEALTHCHECK CMD true\nFROM web' },
  ],
  ['an image that could not', `build: ., ${PORT}`, { dockerfile: 'FROM web\nHEALTHCHECK NONE' }],
  [
    'no health check',
    `build: ., ${PORT}, healthcheck: { disable: true }`,
    { dockerfile: 'FROM web\nHEALTHCHECK CMD true', image: SHELL },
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
  [
    'a database with the choice to overlap',
    `image: postgres, ${ROUTED.slice(12)}, ${VOLUME}`,
    { choices: OVERLAP },
  ],
  ['a broker', `image: apache/kafka, ${CHECK}, ports: ["9092:9092"]`],
  ['a built broker', `build: ., ${CHECK}, ports: ["5672:5672"]`, { dockerfile: 'FROM rabbitmq:4' }],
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

describe('the port check', () => {
  const checked = plan(PLAIN, { image: SHELL })

  it('is named once, with the choice that removes it, and is no changed field', () => {
    const first = update(PLAIN, { image: SHELL })
    expect(first.Healthcheck).toMatchObject({ StartInterval: 4e9, StartPeriod: 130e9 })
    expect(first.fields).toEqual(['working_dir'])
    expect(first.find('portCheck')).toMatchObject({
      message: 'shop_web (port 80) will get a health check.',
      fixes: [{ id: 'services.web.portCheck', way: 'off' }],
    })
    expect(checked.fields.join()).not.toMatch(/healthcheck|task-defaults/)
    const second = plan(PLAIN, { image: SHELL, version: 2, live: [first.spec] })
    expect([second.changes, second.find('portCheck')]).toEqual([false, undefined])
  })

  it('restarts no running service, with or without it', () => {
    const live = [plan(PLAIN, { as: 'earlier' }).spec]
    expect(plan(PLAIN, { image: SHELL, live }).changes).toBe(false)
    expect(plan(`${PLAIN}, deploy: { replicas: 2 }`, { image: SHELL, live }).item.restarts).toBe(false)
    expect(plan(PLAIN, { live: [checked.spec] }).changes).toBe(false)
  })

  it.each([
    ['its choice', PLAIN, NO_CHECK],
    ['a disabled check', `${PLAIN}, healthcheck: { disable: true }`, {}],
    ['the user’s check', SITE, {}],
  ])('is removed at once by %s', (_, web, choices) => {
    const { spec, fields } = plan(web, { image: SHELL, live: [checked.spec], choices })
    expect([hasPortCheck(spec), fields]).toEqual([false, expect.arrayContaining(['healthcheck.test'])])
  })

  it('replaces a check that the user removed, or that was changed manually', () => {
    const own = plan(SITE).spec
    for (const live of [own, { ...own, Labels: checked.spec.Labels }]) {
      const { spec, fields } = plan(PLAIN, { image: SHELL, live: [live] })
      expect([hasPortCheck(spec), fields]).toEqual([true, expect.arrayContaining(['healthcheck.test'])])
    }
  })

  it('follows a new image, and stays if that image cannot be inspected', () => {
    const next = (image: ImageFacts | null) => plan(PLAIN, { image, version: 2, live: [checked.spec] })
    expect(
      [next({ hasShell: false }), next({ check: IMAGE_CHECK }), next(null)].map(({ spec }) => [
        hasPortCheck(spec),
        spec.UpdateConfig?.Order,
      ]),
    ).toEqual([
      [false, undefined],
      [false, 'start-first'],
      [true, 'start-first'],
    ])
  })

  it('prefers Traefik’s port to a published one', () => {
    const labels = 'labels: [traefik.enable=true, traefik.http.services.web.loadbalancer.server.port=3000]'
    expect(
      plan(`image: web, ports: ["9229:9229"], ${labels}`, { image: SHELL }).find('portCheck')?.message,
    ).toContain('(port 3000)')
  })

  it('needs no start interval on an old Engine, and is not added to a site that stops first', () => {
    const { Healthcheck } = plan(PLAIN, { image: SHELL, engineVersion: '20.10.24' })
    expect([Healthcheck?.Interval, Healthcheck?.StartInterval]).toEqual([4e9, undefined])
    expect(plan(`${PLAIN}, ${VOLUME}`, { image: SHELL }).Healthcheck).toBeUndefined()
  })
})

describe('the first probe', () => {
  const SHORT = 'healthcheck: { test: "true", interval: 60s, start_period: 5s }'
  const AWAITED = 'other: { image: other, depends_on: { web: { condition: service_healthy } } }'

  it.each<[string, string, Options, (number | undefined)[]]>([
    ['a short start period', `${PLAIN}, ${SHORT}`, {}, [120, 4]],
    ['a site that stops first', `${PLAIN}, ${SHORT}, ${VOLUME}`, {}, [120, 1]],
    ['a service that is no site', `image: web, ${SHORT}`, {}, [120, undefined]],
    ['the image’s check', PLAIN, { image: { check: IMAGE_CHECK } }, [120, 4]],
    [
      'the image’s longer periods',
      PLAIN,
      { image: { check: { ...IMAGE_CHECK, StartPeriod: 600e9, StartInterval: 9e9 } } },
      [undefined, undefined],
    ],
    [
      'the user’s start interval',
      `${PLAIN}, healthcheck: { test: "true", start_interval: 9s }`,
      {},
      [120, 9],
    ],
    ['a short interval', `${PLAIN}, ${SHORT.replace('60s', '2s')}`, {}, [5, 4]],
    ['a database', `image: postgres, ${SHORT}`, {}, [5, undefined]],
    [
      'an awaited service that is no site',
      `image: web, ${CHECK}`,
      { others: AWAITED },
      [undefined, undefined],
    ],
    [
      'a declined start period',
      SITE,
      { choices: { 'services.web.healthcheck.start_period': { on: false } } },
      [undefined, undefined],
    ],
    ['an old Engine', SITE, { engineVersion: '24.0.9' }, [120, undefined]],
  ])('with %s', (_, web, options, seconds) => {
    const { StartPeriod, StartInterval } = plan(web, options).Healthcheck ?? {}
    expect([StartPeriod, StartInterval].map((ns) => (ns ? ns / 1e9 : undefined))).toEqual(seconds)
  })
})

describe('the init process', () => {
  it.each<[string, string, ImageFacts | null, boolean]>([
    ['a plain worker', 'build: .', { command: ['python', 'init_db.py'] }, true],
    ['Node.js’s entrypoint', 'build: .', { entrypoint: ['docker-entrypoint.sh'] }, true],
    ['a site', `build: ., ${PORT}`, SHELL, false],
    ['the project’s script with that name', 'build: .', { entrypoint: ['/app/docker-entrypoint.sh'] }, false],
    ['s6', 'build: .', { entrypoint: ['/init'] }, false],
    ['systemd as the image’s command', 'build: .', { command: ['/sbin/init'] }, false],
    ['systemd as the service’s command', 'build: ., command: /lib/systemd/systemd', {}, false],
    ['its own entrypoint', 'build: ., entrypoint: ./run.sh', {}, false],
    ['a stop grace period', 'build: ., stop_grace_period: 1m', {}, false],
    ['a stop signal', 'build: ., stop_signal: SIGINT', {}, false],
    ['init: false', 'build: ., init: false', {}, false],
    ['an unknown image', 'build: .', null, false],
  ])('with %s', (_, web, image, hasInit) => expect(plan(web, { image }).Init ?? false).toBe(hasInit))

  it('stays without a restart, unless the user removed it', () => {
    expect(plan('build: .', { live: [plan('build: .', { image: {} }).spec] }).changes).toBe(false)
    const image = { entrypoint: ['/init'] }
    const removed = plan('build: .', { image, live: [plan('build: ., init: true', { image }).spec] })
    expect([removed.Init, removed.fields]).toEqual([undefined, ['init']])
  })
})

describe('a site with a volume', () => {
  const offers = (web: string, options: Options = {}) =>
    update(`${web}, ${VOLUME}`, { image: SHELL, ...options }).find('downtime')?.fixes

  it('is offered an overlap only if that ends the downtime', () => {
    expect(offers(PLAIN)).toMatchObject([{ id: 'services.web.overlap', way: 'on' }])
    expect(offers(PLAIN, { image: { hasShell: false } })).toEqual([])
    expect(offers(`${SITE}, deploy: { update_config: { delay: 1s } }`)).toEqual([])
  })

  it('never overlaps if it has a database’s port', () => {
    const web = `${SITE}, expose: [5432]`
    expect(offers(web)).toEqual([])
    expect(update(`${web}, ${VOLUME}`, { choices: OVERLAP }).spec.UpdateConfig).toBeUndefined()
  })

  it('stops overlapping at once, and without a restart, when the choice is withdrawn', () => {
    const web = `${SITE}, ${VOLUME}`
    const { spec, item } = plan(web, { live: [plan(web, { choices: OVERLAP }).spec] })
    expect([spec.UpdateConfig, item.verb, item.restarts]).toEqual([undefined, 'update', false])
  })
})

describe('a server behind the project’s proxy', () => {
  const NGINX = 'upstream app { server web:8000; }\nserver { location / { proxy_pass http://app; } }'
  const MOUNTED = 'proxy: { image: nginx, volumes: ["./proxy.conf:/etc/nginx/conf.d/default.conf:ro"] }'
  const DNSRR = 'image: web, deploy: { endpoint_mode: dnsrr }'
  const CADDY = 'proxy: { image: caddy, command: "caddy reverse-proxy --from :80 --to web:8000" }'
  const behind = (web: string, others: string, files: Record<string, string> = { 'proxy.conf': NGINX }) => {
    const live = plan(web, { as: 'earlier', others, files }).all
    return plan(web, { image: SHELL, version: 2, others, files, live })
  }

  it.each<[string, string, string, Record<string, string>?]>([
    ['a mounted file', 'image: web', MOUNTED],
    ['an alias', 'image: web, container_name: api', MOUNTED, { 'proxy.conf': 'proxy_pass http://api:8000;' }],
    [
      'a copied file',
      'image: web',
      'proxy: { build: ./proxy }',
      { 'proxy/Dockerfile': 'FROM nginx\nCOPY site.conf /etc/nginx/conf.d', 'proxy/site.conf': NGINX },
    ],
    ['Caddy’s command, also with dnsrr', DNSRR, CADDY],
  ])('is a site with %s', (_, web, others, files) => {
    const { spec, find } = behind(web, others, files)
    expect(spec.UpdateConfig?.Order).toBe('start-first')
    expect([find('portCheck')?.message, find('staleAddress')]).toEqual([
      expect.stringContaining('(port 8000)'),
      undefined,
    ])
  })

  it.each<[string, string, string]>([
    ['a broker', 'image: rabbitmq', MOUNTED],
    [
      'a file that is no proxy’s configuration',
      'image: web',
      MOUNTED.replace('/etc/nginx/conf.d', '/usr/share/nginx/html'),
    ],
    [
      'only a dependency of the proxy',
      'image: web, expose: [8000]',
      'proxy: { image: nginx, depends_on: [web] }',
    ],
  ])('is no site if it is %s', (_, web, others) =>
    expect(behind(web, others).spec.UpdateConfig).toBeUndefined(),
  )

  it('gets the check in its first deploy only if nginx waits for it', () => {
    const create = (others: string) =>
      plan('image: web', { image: SHELL, others, files: { 'proxy.conf': NGINX } }).spec
    const waiting = MOUNTED.replace('nginx,', 'nginx, depends_on: [web],')
    expect([MOUNTED, waiting, CADDY].map(create).map(hasPortCheck)).toEqual([false, true, true])
  })

  it('is no site if nginx would keep its old address, and the plan warns', () => {
    const { spec, find } = behind(DNSRR, MOUNTED)
    expect(spec.UpdateConfig).toBeUndefined()
    expect(find('staleAddress')?.message).toContain('Until you restart shop_proxy')
  })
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

describe('RabbitMQ’s host name', () => {
  const RABBIT = 'image: rabbitmq, volumes: ["data:/var/lib/rabbitmq"]'

  it('is set when its task is replaced anyway, and then stays', () => {
    const running = plan(RABBIT, { as: 'earlier' }).spec
    expect(plan(RABBIT, { live: [running] })).toMatchObject({ changes: false, fields: [] })
    const { Hostname, spec } = update(RABBIT)
    expect([plan(RABBIT).Hostname, Hostname]).toEqual(['web', 'web'])
    expect(plan(RABBIT, { version: 2, live: [spec] })).toMatchObject({ changes: false, Hostname: 'web' })
  })

  it.each([
    [`${RABBIT}, hostname: own`, 'own'],
    [`${RABBIT}, deploy: { replicas: 2 }`, undefined],
    ['image: rabbitmq', undefined],
  ])('is left alone with %s', (web, expected) => {
    expect(plan(web).Hostname).toBe(expected)
  })
})
