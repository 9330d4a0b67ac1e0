import { expect, it } from 'vitest'
import { recordIn, type AppRecord } from '../../../shared/apps/appRecord.ts'
import { rawSpec, type RawSpec } from '../../core/state/read/rawService.ts'
import {
  labelsOf,
  newSpec,
  withHealthCheck,
  withPublished,
  withSettings,
  type Around,
  type Settings,
} from './appSpec.ts'
import { proxyOf } from '../../core/proxy/proxy.ts'
import { optionsOfArgs } from '../../core/proxy/traefikOptions.ts'

const record: AppRecord = {
  source: { url: 'https://git.example/shop', ref: '', path: '' },
  type: 'nodejs',
  port: 3000,
  versions: [
    {
      image: `127.0.0.1:47271/shop@sha256:${'1'.repeat(64)}`,
      commit: '74a2f1c03b9e',
      at: '2026-12-01T10:00:00.000Z',
      subject: '',
      by: '',
    },
  ],
  autoDeploy: false,
  before: '',
  blueGreen: false,
  buildOn: '',
  builtOn: '',
  registry: '',
  buildSecrets: [],
  pinnedTo: '',
}
const around: Around = { proxy: null, network: null, secrets: null, volumes: null, networks: null, pace: {} }
const local = { driver: 'local', options: {}, labels: {} }
const first = newSpec({ app: 'shop', login: '' }, record, around)
const wish = { app: 'shop', login: '' }

it('a new app gets PORT, a published port and a constraint to the nodes with its image', () => {
  expect(first).toMatchObject({
    EndpointSpec: { Ports: [{ TargetPort: 3000 }] },
    TaskTemplate: {
      ContainerSpec: { Env: ['PORT=3000'] },
      Placement: { Constraints: ['node.labels.swarmdeck.app.shop.74a2f1c03b9e==1'] },
    },
  })
})

it('a new app uses the requested published port', () => {
  const chosen = newSpec({ app: 'shop', login: '', publishedPort: 8080 }, record, around)
  expect(chosen).toMatchObject({
    EndpointSpec: { Ports: [{ TargetPort: 3000, PublishedPort: 8080, PublishMode: 'ingress' }] },
  })
})

it('changing the port updates every reference to it', () => {
  const routed = {
    ...first,
    Labels: { ...labelsOf(first), 'traefik.http.services.shop.loadbalancer.server.port': '3000' },
  }
  const moved = withSettings(routed, wish, { ...record, port: 8080 }, around)
  expect(moved).toMatchObject({
    EndpointSpec: { Ports: [{ TargetPort: 8080 }] },
    TaskTemplate: { ContainerSpec: { Env: ['PORT=8080'] } },
    Labels: { 'traefik.http.services.shop.loadbalancer.server.port': '8080' },
  })
  expect(recordIn(labelsOf(moved))?.port).toBe(8080)
})

it('keeps the published port that Docker assigned', () => {
  const Endpoint = { Ports: [{ Protocol: 'tcp', TargetPort: 3000, PublishedPort: 30002 }] }
  const spec = withPublished({ ID: 'shop', Version: { Index: 1 }, Spec: first, Endpoint })
  expect(withSettings(spec, wish, { ...record, port: 8080 }, around)).toMatchObject({
    EndpointSpec: { Ports: [{ TargetPort: 8080, PublishedPort: 30002 }] },
  })
})

it('a local volume pins the app to its node until it is removed, and bind mounts are kept', () => {
  const bind = { Type: 'bind', Source: '/etc/tls', Target: '/tls' }
  const before = rawSpec.parse({
    ...first,
    TaskTemplate: {
      ...first.TaskTemplate,
      ContainerSpec: { ...first.TaskTemplate.ContainerSpec, Mounts: [bind] },
    },
  })
  const volumes = { wanted: [{ path: '/data', volume: { name: 'uploads', ...local } }], pinnedTo: 'node2' }
  const pinned = withSettings(before, wish, record, { ...around, volumes })
  expect(pinned.TaskTemplate).toMatchObject({
    ContainerSpec: { Mounts: [bind, { Type: 'volume', Source: 'uploads', Target: '/data' }] },
    Placement: { Constraints: [expect.stringContaining('swarmdeck'), 'node.hostname==node2'] },
  })
  const kept = recordIn(labelsOf(pinned)) ?? record
  const free = withSettings(pinned, wish, kept, { ...around, volumes: { wanted: [], pinnedTo: '' } })
  expect(free.TaskTemplate).toMatchObject({
    ContainerSpec: { Mounts: [bind] },
    Placement: { Constraints: [expect.stringContaining('swarmdeck')] },
  })
})

it("attaches the listed networks, keeps aliases and always keeps Traefik's network", () => {
  const all = ['traefik', 'shop_backend', 'mail'].map((name) => ({ id: `${name}-id`, name }))
  const on = (spec: RawSpec, names: readonly string[], wanted: Partial<Settings> = {}): RawSpec => {
    const networks = { all, wanted: all.filter(({ name }) => names.includes(name)) }
    const proxy = proxyOf(
      optionsOfArgs(['--providers.swarm.network=traefik', '--entryPoints.web.address=:80']),
    )
    return withSettings(spec, { ...wish, ...wanted }, record, {
      ...around,
      proxy,
      network: 'traefik-id',
      networks,
    })
  }
  const joined = on(first, ['shop_backend'], { domain: 'shop.example' })
  expect(joined.TaskTemplate['Networks']).toEqual([{ Target: 'traefik-id' }, { Target: 'shop_backend-id' }])
  expect(on(joined, ['shop_backend'])).toEqual(joined)
  const named = {
    ...joined,
    TaskTemplate: {
      ...joined.TaskTemplate,
      Networks: [{ Target: 'traefik-id' }, { Target: 'shop_backend-id', Aliases: ['web'] }],
    },
  }
  expect(on(named, ['mail', 'shop_backend']).TaskTemplate['Networks']).toEqual([
    { Target: 'traefik-id' },
    { Target: 'shop_backend-id', Aliases: ['web'] },
    { Target: 'mail-id' },
  ])
  expect(on(named, []).TaskTemplate['Networks']).toEqual([{ Target: 'traefik-id' }])
  expect(withSettings(named, wish, record, around).TaskTemplate).toEqual(named.TaskTemplate)
})

it('custom Traefik labels survive address changes, and removing the domain detaches the network', () => {
  const constraint = '--providers.swarm.constraints=Label(`traefik.constraint-label`, `public`)'
  const proxy = proxyOf(optionsOfArgs([constraint, '--entryPoints.web.address=:80']))
  const routed = { ...around, proxy, network: 'traefik-id' }
  const led = withSettings(first, { ...wish, domain: 'shop.example' }, record, routed)
  expect(labelsOf(led)).toMatchObject({ 'traefik.constraint-label': 'public' })

  const theirs = {
    'traefik.http.routers.shop.priority': '7',
    'traefik.http.middlewares.office.ipallowlist.sourcerange': '10.0.0.0/8',
  }
  const middlewares = 'traefik.http.routers.shop.middlewares'
  const edited = { ...led, Labels: { ...labelsOf(led), ...theirs, [middlewares]: 'office,shop-retry' } }
  const address = { domains: ['www.shop.example'], path: '', user: '', headers: { A: 'b' }, password: '' }
  const moved = withSettings(edited, { ...wish, address }, record, routed)
  expect(labelsOf(moved)).toMatchObject({
    ...theirs,
    'traefik.http.routers.shop.rule': 'Host(`www.shop.example`)',
    [middlewares]: 'office,shop-headers,shop-retry',
  })

  const gone = withSettings(moved, { ...wish, domain: '' }, record, {
    ...around,
    formerNetwork: 'traefik-id',
  })
  expect(labelsOf(gone)).toMatchObject(theirs)
  expect(labelsOf(gone)).not.toHaveProperty(['traefik.enable'])
  expect(gone.TaskTemplate['Networks']).toEqual([])
})

it('sets and removes the memory limit', () => {
  const limited = withSettings(first, { ...wish, memoryLimit: 2 ** 28 }, record, around)
  expect(limited.TaskTemplate).toMatchObject({ Resources: { Limits: { MemoryBytes: 2 ** 28 } } })
  const free = withSettings(limited, { ...wish, memoryLimit: 0 }, record, around)
  expect(free.TaskTemplate).not.toHaveProperty('Resources.Limits.MemoryBytes')
})

it('adds a health check only if the image has a shell and no built-in check', () => {
  const checkOf = (hasShell: boolean, hasCheck: boolean): unknown =>
    withHealthCheck(first, record, { hasShell, hasCheck }, {}).TaskTemplate.ContainerSpec?.['Healthcheck']
  expect(checkOf(true, false)).toMatchObject({ Test: ['CMD-SHELL', expect.stringContaining('0BB8')] })
  expect([checkOf(true, true), checkOf(false, false)]).toEqual([undefined, undefined])
  const asked = { ...record, healthCheck: '/healthz' }
  expect(() => withHealthCheck(first, asked, { hasShell: false, hasCheck: false }, {})).toThrow('no shell')
})
