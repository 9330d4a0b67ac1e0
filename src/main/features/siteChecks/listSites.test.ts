import { expect, test } from 'vitest'
import { sampleService, sampleState } from '#testing/state/samples.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { listSites, selectProjectSites } from './listSites.ts'

const Args = [
  '--entryPoints.web.address=:80',
  '--entryPoints.admin.address=:9000',
  '--entryPoints.admin.http.tls',
  '--entryPoints.private.address=:9001',
]
const Ports = [
  { TargetPort: 80, PublishedPort: 8080 },
  { TargetPort: 9000, PublishedPort: 9443 },
]

test.each([
  ['web', { Args }, '', 'http://a.test:8080/x'],
  ['web, admin', { Args }, '', 'https://a.test:9443/x'],
  ['', { Args: [...Args, '--entryPoints.web.asDefault'] }, '', 'http://a.test:8080/x'],
  ['web', { Env: ['TRAEFIK_ENTRYPOINTS_WEB_ADDRESS=:9000'] }, '', 'http://a.test:9443/x'],
  ['web', {}, '', 'http://a.test:8080/x'],
  ['private', { Args }, '', 'The port is unknown'],
  ['admin', {}, '', 'The port is unknown'],
  ['admin', {}, 'http://a.test:81/x', 'http://a.test:81/x'],
  ['web', { Args }, 'https://a.test/x', 'https://a.test/x'],
])('finds the published port of the entry points "%s" (%#)', (entryPoints, container, check, expected) => {
  const TaskTemplate = {
    ContainerSpec: { Image: 'traefik:v3.7', ...container },
    Networks: [{ Target: 'edge' }],
  }
  const proxy = normalizeService({
    ID: 'edge',
    Version: { Index: 1 },
    Spec: { TaskTemplate },
    Endpoint: { Ports },
  })
  const labels = {
    'swarmdeck.check': check,
    'traefik.http.services.a.loadbalancer.server.port': '80',
    'traefik.http.routers.a.rule': 'Host(`a.test`) && Path(`/x`)',
    ...(entryPoints !== '' && { 'traefik.http.routers.a.entrypoints': entryPoints }),
  }
  const sites = listSites(sampleState({ services: [proxy, sampleService({ labels, networks: ['edge'] })] }))
  expect(sites.map(({ url, skipped }) => skipped?.split('.')[0] ?? url)).toEqual([expected])
})

test.each([
  [{}, 'The rule matches only some requests'],
  [{ 'swarmdeck.check': 'http://a.test/v1' }, 'http://a.test/v1'],
  [{ 'traefik.http.routers.b.rule': 'Host(`a.test`)' }, 'http://a.test'],
])('skips a conditional route, unless another URL replaces it: %j', (others, expected) => {
  const labels = { 'traefik.http.routers.a.rule': 'Host(`a.test`) && PathRegexp(`^/v[12]`)', ...others }
  const sites = listSites(sampleState({ services: [sampleService({ labels })] }))
  expect(sites.map(({ url, skipped }) => skipped?.split('.')[0] ?? url)).toEqual([expected])
})

test.each([
  ['a settled service', 'shop', 'completed', 1],
  ['a service that is updating', 'shop', 'updating', 0],
  ['another stack', 'blog', 'completed', 0],
] as const)('selects a project’s domains for %s', (_, stack, state, count) => {
  const labels = { 'swarmdeck.domains': 'a.test', 'swarmdeck.check': 'https://a.test' }
  const update = { state, message: '', startedAt: null, completedAt: null }
  const service = sampleService({ id: 'web', name: 'shop_web', stack: 'shop', labels, update })
  expect(selectProjectSites(listSites(sampleState({ services: [service] })), stack)).toHaveLength(count)
})
