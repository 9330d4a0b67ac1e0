import { expect, it } from 'vitest'
import { sampleNode, sampleService, sampleState } from '#testing/state/samples.ts'
import { listPublishedUrls } from './publishedUrls.ts'

const port = (published: number) => ({ published, target: 80, protocol: 'tcp', mode: 'ingress' }) as const
const nodes = [
  sampleNode({ id: 'a', hostname: 'node1', address: '10.0.0.1' }),
  sampleNode({ id: 'b', hostname: 'node2', address: '10.0.0.2' }),
]
const services = [
  sampleService({ id: 's1', name: 'shop_web', stack: 'shop', ports: [port(8080)] }),
  sampleService({ id: 's2', name: 'shop_api', stack: 'shop', ports: [port(8081)] }),
  sampleService({ id: 's3', name: 'db' }),
  sampleService({ id: 's4', name: 'shop_db', stack: 'shop', image: 'postgres:15', ports: [port(5432)] }),
]
const deploy = {
  action: { kind: 'stack.deploy', stack: 'shop', plan: 'p' },
  target: { kind: 'stack', id: null, name: 'shop' },
} as const

it('lists every port of a stack except database ports, and avoids nodes without the routing mesh', () => {
  const state = sampleState({ nodes, services })
  expect(listPublishedUrls(deploy, state)).toEqual([
    'http://10.0.0.1:8080 (shop_web, node1)',
    'http://10.0.0.1:8081 (shop_api, node1)',
  ])
  const lacking = { ...state, pressures: [{ kind: 'noMesh', id: 'a' }] as const }
  expect(listPublishedUrls(deploy, lacking)[0]).toContain('http://10.0.0.2:8080')
})

it('lists nothing for a service without ports, and for actions other than deploys', () => {
  const state = sampleState({ nodes, services })
  const target = { kind: 'service', id: 's3', name: 'db' } as const
  expect(
    listPublishedUrls(
      { action: { kind: 'service.edit', service: 'db', changes: [], withRegistryAuth: false }, target },
      state,
    ),
  ).toEqual([])
  expect(
    listPublishedUrls({ ...deploy, action: { kind: 'stack.remove', stack: 'shop', volumes: [] } }, state),
  ).toEqual([])
})

it('omits a route that Traefik ignores', () => {
  const describeWith = (more: Record<string, string>) => {
    const labels = { 'traefik.enable': 'true', 'traefik.http.routers.Web.rule': 'Host(`shop.test`)', ...more }
    const web = sampleService({ id: 'w', name: 'shop_web', stack: 'shop', labels, networks: ['proxy'] })
    const traefik = sampleService({
      id: 't',
      name: 'proxy',
      stack: null,
      image: 'traefik:v3.5',
      ports: [port(8000)],
      networks: ['proxy'],
    })
    return listPublishedUrls(deploy, sampleState({ nodes, services: [web, traefik] }))
  }
  expect(describeWith({})).toEqual([])
  expect(describeWith({ 'traefik.http.services.web.loadbalancer.server.port': '80' })).toEqual([
    'http://shop.test:8000',
  ])
})
