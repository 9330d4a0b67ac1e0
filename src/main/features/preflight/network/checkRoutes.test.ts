import { describe, expect, test } from 'vitest'
import type { Json } from '#shared/util/json.ts'
import { sampleNetwork } from '#testing/shared/samples.ts'
import { sampleState } from '#testing/state/samples.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { findRouteFindings } from './checkRoutes.ts'

type Labels = Record<string, string | undefined>
const ROUTER = 'traefik.http.routers.web'
const PORT = 'traefik.http.services.web.loadbalancer.server.port'
const ARGS = ['--providers.swarm.exposedByDefault=false', '--entryPoints.websecure.address=:443']
const ROUTED = {
  'traefik.enable': 'true',
  [`${ROUTER}.rule`]: 'Host(`shop.test`)',
  [`${ROUTER}.entrypoints`]: 'websecure',
  [PORT]: '80',
}

const spec = (labels: Labels, container: Json = {}, networks = ['edge'], rest: Json = {}): Json => ({
  Labels: Object.fromEntries(Object.entries(labels).filter(([, value]) => value !== undefined)),
  TaskTemplate: {
    ContainerSpec: { Image: 'site', ...container },
    Networks: networks.map((Target) => ({ Target })),
  },
  ...rest,
})
const routed = (labels: Labels = {}, networks?: string[], rest?: Json): Json =>
  spec({ ...ROUTED, ...labels }, {}, networks, rest)
const traefik = (container: Json = {}, rest?: Json): Json =>
  spec({}, { Image: 'traefik:v3.7', Args: ARGS, ...container }, ['edge-id'], rest)
const withArgs = (...args: string[]): Json => traefik({ Args: [...ARGS, ...args] })
const withFile = traefik({ Configs: [{ File: { Name: '/etc/traefik/traefik.yml' } }] })
const version2 = traefik({ Image: 'traefik:2.11', Args: ['--providers.docker.swarmMode', ARGS[1]] })
const published = { EndpointSpec: { Ports: [{ TargetPort: 3000, PublishedPort: 81 }] } }
const constraint = '--providers.swarm.constraints=Label(`zone`, `public`)'

function check(proposed: Record<string, Json>, live: Record<string, Json>, running = 1) {
  const services = Object.entries(live).map(([Name, each]) =>
    normalizeService({
      ID: `${Name}-id`,
      Version: { Index: 1 },
      Spec: { ...each, Name },
      ServiceStatus: { RunningTasks: running, DesiredTasks: 1 },
    }),
  )
  const networks = [sampleNetwork({ id: 'edge-id', name: 'edge', driver: 'overlay' })]
  const specs = Object.entries(proposed).map(([name, each]) => ({ name, spec: each }))
  return findRouteFindings(specs, sampleState({ services, networks }))
}

const setLabel = (label: string, value: string) => ({ kind: 'setLabel', label, value })

test.each<[string, Json, string, unknown, Json?]>([
  ['no port', routed({ [PORT]: undefined }), 'PortMissing', undefined],
  [
    'no port label, but a published port',
    routed({ [PORT]: undefined, [`${ROUTER}.service`]: 'web' }, ['edge'], published),
    'PortMissing',
    setLabel(PORT, '3000'),
    traefik({}, published),
  ],
  [
    'no enable label',
    routed({ 'traefik.enable': undefined }),
    'NotEnabled',
    setLabel('traefik.enable', 'true'),
  ],
  ['a quoted enable label', routed({ 'traefik.enable': '"true"' }), 'NotEnabled', { value: 'true' }],
  ['no constraint label', routed(), 'NotEnabled', setLabel('zone', 'public'), withArgs(constraint)],
  ['container labels', spec({}, { Labels: ROUTED }), 'InContainerLabels', { kind: 'moveLabels' }],
  [
    'a bad rule',
    routed({ [`${ROUTER}.rule`]: "Host('a')" }),
    'RuleInvalid',
    { kind: 'repairRule' },
    withFile,
  ],
  [
    'an entry point',
    routed({ [`${ROUTER}.entrypoints`]: 'https' }),
    'EntryPointUnknown',
    { value: 'websecure' },
  ],
  [
    'an entry point without a match',
    routed({ [`${ROUTER}.entrypoints`]: 'web' }),
    'EntryPointUnknown',
    undefined,
  ],
  ['two services', routed({ [PORT.replace('web', 'api')]: '81' }), 'ServiceMissing', undefined],
  ['no shared network', routed({}, ['shop_default']), 'Network', { kind: 'joinNetwork', network: 'edge' }],
  ['a choice of networks', routed({}, ['db', 'edge']), 'Network', setLabel('traefik.swarm.network', 'edge')],
  [
    'a network label that Traefik 2 ignores',
    routed({ 'traefik.swarm.network': 'edge' }, ['db', 'edge']),
    'Network',
    setLabel('traefik.docker.network', 'edge'),
    version2,
  ],
  [
    'both network labels',
    routed({ 'traefik.swarm.network': 'edge', 'traefik.docker.network': 'edge' }),
    'Network',
    undefined,
  ],
])('warns about %s', (_, web, code, edit, proxy = traefik()) => {
  const findings = check({ web }, { proxy })
  expect(findings).toMatchObject([{ severity: 'warning', code: `plan.route${code}`, item: 'web' }])
  expect(findings[0]?.edit).toEqual(edit === undefined ? undefined : expect.objectContaining(edit))
})

const MISTAKES = { 'traefik.enable': undefined, [`${ROUTER}.entrypoints`]: 'x' }
const mistaken = routed(MISTAKES, ['db', 'edge'])

test.each<[string, Json, Record<string, Json>]>([
  ['a correct service', routed(), { proxy: traefik() }],
  ['no Traefik', mistaken, {}],
  ['several Traefiks', mistaken, { proxy: traefik(), second: traefik() }],
  ['a mounted configuration file', mistaken, { proxy: withFile }],
  ['a mounted folder', mistaken, { proxy: traefik({ Mounts: [{ Type: 'bind', Target: '/etc/traefik/' }] }) }],
  ['a named configuration file', mistaken, { proxy: withArgs('--configFile=/c.yml') }],
  ['complex constraints', mistaken, { proxy: withArgs('--providers.swarm.constraints=!Label(`a`,`b`)') }],
  ['another Traefik’s service', routed({ zone: 'lan', [PORT]: undefined }), { proxy: withArgs(constraint) }],
  ['a disabled service', routed({ 'traefik.enable': 'false', [PORT]: undefined }), { proxy: traefik() }],
  ['a Docker provider', spec({}, { Labels: ROUTED }), { proxy: withArgs('--providers.docker') }],
  ['the default of exposedByDefault', routed({ 'traefik.enable': undefined }), { proxy: version2 }],
  ['a default network', routed({}, ['db', 'edge']), { proxy: withArgs('--providers.swarm.network=edge') }],
  [
    'the older network label',
    routed({ 'traefik.docker.network': 'edge' }, ['db', 'edge']),
    { proxy: traefik() },
  ],
  ['the host network', routed({}, ['host']), { proxy: traefik() }],
  ['a shared ingress network', routed({}, ['db'], published), { proxy: traefik({}, published) }],
  ['an internal service', routed({ [`${ROUTER}.service`]: 'api@internal' }, ['db']), { proxy: traefik() }],
  [
    'settings in the environment',
    routed(),
    {
      proxy: traefik({
        Args: [],
        Env: ['TRAEFIK_PROVIDERS_SWARM=true', 'TRAEFIK_ENTRYPOINTS_WEBSECURE_ADDRESS=:1'],
      }),
    },
  ],
])('is silent about %s', (_, web, live) => {
  expect(check({ web }, live)).toEqual([])
})

test('reads a Traefik that is deployed with the service, on a new network', () => {
  const proxy = spec({}, { Image: 'traefik:v3.7', Args: ARGS }, ['new'])
  expect(check({ proxy, web: routed({}, ['new']), api: routed(MISTAKES, ['new']) }, {})).toMatchObject([
    { item: 'api', code: 'plan.routeNotEnabled' },
    { item: 'api', code: 'plan.routeEntryPointUnknown' },
  ])
})

describe('names that another service defines', () => {
  const stage = routed({ [`${ROUTER}.rule`]: 'Host(`stage.test`)' })
  const live = { proxy: traefik(), shop_web: routed() }
  const codes = (...args: Parameters<typeof check>) => check(...args).map(({ code }) => code)

  test('names both services if a working route would go down', () => {
    expect(check({ shop_web: routed(), stage_web: stage }, live)).toMatchObject([
      {
        code: 'plan.routerConflict',
        item: 'stage_web',
        message: 'stage_web and shop_web define the router web differently, so Traefik drops it for both.',
        edit: {
          names: [
            { prefix: ROUTER, name: 'stage-web' },
            { prefix: 'traefik.http.services.web', name: 'stage-web' },
          ],
        },
      },
    ])
  })

  test('only warns if the harm is not certain', () => {
    const broken = routed({ [`${ROUTER}.entrypoints`]: 'none' })
    for (const found of [
      codes({ stage }, live, 0),
      codes({ stage }, { ...live, proxy: withFile }),
      codes({ stage }, { ...live, shop_web: broken }),
      codes({ stage }, { ...live, stage }),
    ])
      expect(found).toEqual(['plan.routeNameTaken'])
  })

  test('finds a middleware that a third service depends on', () => {
    const auth = (users: string) =>
      spec({ 'traefik.enable': 'true', 'traefik.http.middlewares.auth.basicauth.users': users, [PORT]: '1' })
    const shop_web = routed({ [`${ROUTER}.middlewares`]: 'auth@swarm' })
    expect(codes({ b: auth('b') }, { ...live, shop_web, a: auth('a') })).toEqual(['plan.routerConflict'])
    expect(codes({ b: auth('b') }, { ...live, a: auth('a') })).toEqual(['plan.routeNameTaken'])
  })

  test('warns if two sites would share a load balancer', () => {
    const renamed = spec({
      'traefik.enable': 'true',
      'traefik.http.routers.b.rule': 'Host(`b`)',
      [PORT]: '80',
    })
    expect(codes({ renamed }, live)).toEqual(['plan.routeServiceShared'])
  })

  test('accepts a canary, another spelling and a stopped copy', () => {
    const canary = routed({ [PORT]: '81', [`${ROUTER}.service`]: 'web', [`${ROUTER}.priority`]: '0' })
    expect(codes({ canary }, live)).toEqual([])
    expect(codes({ stage: { ...stage, Mode: { Replicated: { Replicas: 0 } } } }, live)).toEqual([])
  })
})
