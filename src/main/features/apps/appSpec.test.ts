import { describe, expect, it } from 'vitest'
import { readAppRecord, type AppRecord } from '#shared/apps/appStateLabels.ts'
import { rawSpec, type RawSpec } from '#core/state/read/rawService.ts'
import {
  labelsOf,
  createAppSpec,
  variablesOf,
  withHealthCheck,
  withAssignedPorts,
  withSettings,
  type AppResources,
  type Settings,
} from './appSpec.ts'
import { warnAboutDirectAccess } from './changeAppSettings.ts'
import { parseProxyConfig } from '#core/proxy/traefikLabels.ts'
import { parseTraefikArgs } from '#shared/network/traefikOptions.ts'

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
const resources: AppResources = {
  proxy: null,
  network: null,
  secrets: null,
  volumes: null,
  networks: null,
  healthTiming: {},
}
const local = { driver: 'local', options: {}, labels: {} }
const first = createAppSpec({ app: 'shop', login: '' }, record, resources)
const settings = { app: 'shop', login: '' }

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
  const chosen = createAppSpec({ app: 'shop', login: '', publishedPort: 8080 }, record, resources)
  expect(chosen).toMatchObject({
    EndpointSpec: { Ports: [{ TargetPort: 3000, PublishedPort: 8080, PublishMode: 'ingress' }] },
  })
})

it('changing the port updates every reference to it', () => {
  const routed = {
    ...first,
    Labels: { ...labelsOf(first), 'traefik.http.services.shop.loadbalancer.server.port': '3000' },
  }
  const moved = withSettings(routed, settings, { ...record, port: 8080 }, resources)
  expect(moved).toMatchObject({
    EndpointSpec: { Ports: [{ TargetPort: 8080 }] },
    TaskTemplate: { ContainerSpec: { Env: ['PORT=8080'] } },
    Labels: { 'traefik.http.services.shop.loadbalancer.server.port': '8080' },
  })
  expect(readAppRecord(labelsOf(moved))?.port).toBe(8080)
})

it('keeps the published port that Docker assigned', () => {
  const Endpoint = { Ports: [{ Protocol: 'tcp', TargetPort: 3000, PublishedPort: 30002 }] }
  const spec = withAssignedPorts({ ID: 'shop', Version: { Index: 1 }, Spec: first, Endpoint })
  expect(withSettings(spec, settings, { ...record, port: 8080 }, resources)).toMatchObject({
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
  const volumes = { desired: [{ path: '/data', volume: { name: 'uploads', ...local } }], pinnedTo: 'node2' }
  const pinned = withSettings(before, settings, record, { ...resources, volumes })
  expect(pinned.TaskTemplate).toMatchObject({
    ContainerSpec: { Mounts: [bind, { Type: 'volume', Source: 'uploads', Target: '/data' }] },
    Placement: { Constraints: [expect.stringContaining('swarmdeck'), 'node.hostname==node2'] },
  })
  const kept = readAppRecord(labelsOf(pinned)) ?? record
  const free = withSettings(pinned, settings, kept, { ...resources, volumes: { desired: [], pinnedTo: '' } })
  expect(free.TaskTemplate).toMatchObject({
    ContainerSpec: { Mounts: [bind] },
    Placement: { Constraints: [expect.stringContaining('swarmdeck')] },
  })
})

it("attaches the listed networks, keeps aliases and always keeps Traefik's network", () => {
  const all = ['traefik', 'shop_backend', 'mail'].map((name) => ({ id: `${name}-id`, name }))
  const joinNetworks = (
    spec: RawSpec,
    names: readonly string[],
    desired: Partial<Settings> = {},
  ): RawSpec => {
    const networks = { all, desired: all.filter(({ name }) => names.includes(name)) }
    const proxy = parseProxyConfig(
      parseTraefikArgs(['--providers.swarm.network=traefik', '--entryPoints.web.address=:80']),
    )
    return withSettings(spec, { ...settings, ...desired }, record, {
      ...resources,
      proxy,
      network: 'traefik-id',
      networks,
    })
  }
  const joined = joinNetworks(first, ['shop_backend'], { domain: 'shop.example' })
  expect(joined.TaskTemplate['Networks']).toEqual([{ Target: 'traefik-id' }, { Target: 'shop_backend-id' }])
  expect(joinNetworks(joined, ['shop_backend'])).toEqual(joined)
  const named = {
    ...joined,
    TaskTemplate: {
      ...joined.TaskTemplate,
      Networks: [{ Target: 'traefik-id' }, { Target: 'shop_backend-id', Aliases: ['web'] }],
    },
  }
  expect(joinNetworks(named, ['mail', 'shop_backend']).TaskTemplate['Networks']).toEqual([
    { Target: 'traefik-id' },
    { Target: 'shop_backend-id', Aliases: ['web'] },
    { Target: 'mail-id' },
  ])
  expect(joinNetworks(named, []).TaskTemplate['Networks']).toEqual([{ Target: 'traefik-id' }])
  expect(withSettings(named, settings, record, resources).TaskTemplate).toEqual(named.TaskTemplate)
})

it('custom Traefik labels survive address changes, and removing the domain detaches the network', () => {
  const constraint = '--providers.swarm.constraints=Label(`traefik.constraint-label`, `public`)'
  const proxy = parseProxyConfig(parseTraefikArgs([constraint, '--entryPoints.web.address=:80']))
  const routed = { ...resources, proxy, network: 'traefik-id' }
  const withDomain = withSettings(first, { ...settings, domain: 'shop.example' }, record, routed)
  expect(labelsOf(withDomain)).toMatchObject({ 'traefik.constraint-label': 'public' })

  const customLabels = {
    'traefik.http.routers.shop.priority': '7',
    'traefik.http.middlewares.office.ipallowlist.sourcerange': '10.0.0.0/8',
  }
  const middlewares = 'traefik.http.routers.shop.middlewares'
  const edited = {
    ...withDomain,
    Labels: { ...labelsOf(withDomain), ...customLabels, [middlewares]: 'office,shop-retry' },
  }
  const address = {
    domains: ['www.shop.example'],
    path: '',
    user: '',
    headers: { A: 'b' },
    redirect: false,
    password: '',
  }
  const moved = withSettings(edited, { ...settings, address }, record, routed)
  expect(labelsOf(moved)).toMatchObject({
    ...customLabels,
    'traefik.http.routers.shop.rule': 'Host(`www.shop.example`)',
    [middlewares]: 'office,shop-headers,shop-retry',
  })

  const withoutDomain = withSettings(moved, { ...settings, domain: '' }, record, {
    ...resources,
    previousNetwork: 'traefik-id',
  })
  expect(labelsOf(withoutDomain)).toMatchObject(customLabels)
  expect(labelsOf(withoutDomain)).not.toHaveProperty(['traefik.enable'])
  expect(withoutDomain.TaskTemplate['Networks']).toEqual([])
})

it('sets and removes the memory limit', () => {
  const limited = withSettings(first, { ...settings, memoryLimit: 2 ** 28 }, record, resources)
  expect(limited.TaskTemplate).toMatchObject({ Resources: { Limits: { MemoryBytes: 2 ** 28 } } })
  const free = withSettings(limited, { ...settings, memoryLimit: 0 }, record, resources)
  expect(free.TaskTemplate).not.toHaveProperty('Resources.Limits.MemoryBytes')
})

it('adds a health check only if the image has a shell and no built-in check', () => {
  const checkOf = (hasShell: boolean, hasCheck: boolean): unknown =>
    withHealthCheck(first, record, { hasShell, hasCheck }, {}).TaskTemplate.ContainerSpec?.['Healthcheck']
  expect(checkOf(true, false)).toMatchObject({ Test: ['CMD-SHELL', expect.stringContaining('0BB8')] })
  expect([checkOf(true, true), checkOf(false, false)]).toEqual([undefined, undefined])
  const withHealthPath = { ...record, healthCheck: '/healthz' }
  expect(() => withHealthCheck(first, withHealthPath, { hasShell: false, hasCheck: false }, {})).toThrow(
    'no shell',
  )
})

it('limits the logs of a new app, unless the cluster has its own log driver', () => {
  expect(first.TaskTemplate['LogDriver']).toMatchObject({ Name: 'json-file', Options: { 'max-size': '10m' } })
  const shipped = createAppSpec({ app: 'shop', login: '' }, record, {
    ...resources,
    hasCustomLogDriver: true,
  })
  expect(shipped.TaskTemplate['LogDriver']).toBeUndefined()
})

describe('trust in forwarded headers', () => {
  const python: AppRecord = { ...record, type: 'python' }
  const proxy = parseProxyConfig(
    parseTraefikArgs(['--providers.swarm=true', '--entryPoints.web.address=:80']),
  )
  const domain = 'shop.example'
  const change = (spec: RawSpec, changes: Partial<Settings>, app = python): RawSpec =>
    withSettings(spec, { ...settings, ...changes }, app, {
      ...resources,
      proxy: changes.domain ? proxy : null,
    })
  const readTrust = (spec: RawSpec) => variablesOf(spec)['FORWARDED_ALLOW_IPS']
  const direct = createAppSpec(settings, python, resources)
  const routed = createAppSpec({ ...settings, domain }, python, { ...resources, proxy })

  it('follows the domain', () => {
    const specs = [direct, routed, change(direct, { domain }), change(routed, { domain: '' })]
    expect(specs.map(readTrust)).toEqual([undefined, '*', '*', undefined])
  })

  it('survives edits of other variables, and still ends with the domain', () => {
    expect(readTrust(change(routed, { env: {} }))).toBe('*')
    const edited = change(routed, { env: { ...variablesOf(routed), A: '1' } })
    expect(change(edited, { domain }).TaskTemplate).toEqual(edited.TaskTemplate)
    expect(readTrust(change(edited, { domain: '' }))).toBeUndefined()
  })

  it.each([
    ['*', direct],
    ['10.0.1.2', routed],
    ['', routed],
  ])('keeps the user’s value “%s”', (value, spec) => {
    const own = change(change(spec, { env: { FORWARDED_ALLOW_IPS: value } }), { domain })
    expect([own, change(own, { domain: '' })].map(readTrust)).toEqual([value, value])
  })

  it('does not override an edited Dockerfile', () => {
    const dockerfile = 'ENV FORWARDED_ALLOW_IPS=10.0.1.2'
    expect(readTrust(change(direct, { domain }, { ...python, dockerfile }))).toBeUndefined()
  })

  it('stays when the Dockerfile moves into the repository', () => {
    expect(readTrust(change(routed, { domain }, { ...record, type: 'dockerfile' }))).toBe('*')
  })

  it('reaches an existing app with its next deploy, not with an unrelated setting', () => {
    const existing = { ...routed, TaskTemplate: direct.TaskTemplate }
    expect(readTrust(change(existing, {}, { ...python, autoDeploy: true }))).toBeUndefined()
    const versions = record.versions.map((version) => ({ ...version, at: '2026-12-02T10:00:00.000Z' }))
    expect(readTrust(change(existing, {}, { ...python, versions }))).toBe('*')
  })

  it('does not start with a deploy while an existing app has a published port', () => {
    const existing = { ...change(direct, { domain }), TaskTemplate: direct.TaskTemplate }
    const versions = record.versions.map((version) => ({ ...version, at: '2026-12-02T10:00:00.000Z' }))
    expect(readTrust(change(existing, { domain }, { ...python, versions }))).toBeUndefined()
    expect(readTrust(change(existing, { domain }))).toBe('*')
  })

  it('warns once if a published port bypasses Traefik', () => {
    const both = change(direct, { domain })
    expect(warnAboutDirectAccess(direct, both)).toHaveLength(1)
    expect([...warnAboutDirectAccess(both, both), ...warnAboutDirectAccess(direct, routed)]).toEqual([])
  })
})
