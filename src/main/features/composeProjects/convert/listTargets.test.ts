import { expect, it, onTestFinished } from 'vitest'
import { bodiesByPath, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { sampleService, sampleState } from '#testing/state/samples.ts'
import { stub } from '#testing/stub.ts'
import type { InspectedContainer, InspectedProject } from './inspectProject.ts'
import { listTargets } from './listTargets.ts'

const router = (name: string, host = name) => ({
  [`traefik.http.routers.${name}.rule`]: `Host(\`${host}.test\`)`,
})
const bind = (IP: string, PublicPort?: number, Type = 'tcp') => ({ IP, PublicPort, PrivatePort: 80, Type })
const containers = [
  {
    Id: 'web',
    Image: 'web',
    Labels: router('Shop'),
    Ports: [bind('0.0.0.0', 8000), bind('::', 8000), bind('127.0.0.2', 8001), bind('', 53, 'udp')],
  },
  { Id: 'db', Image: 'redis:8', Ports: [bind('127.0.0.1', 7000)] },
  { Id: 'otherProxy', Image: 'traefik:v3', Ports: [bind('')] },
  { Id: 'wiki', Image: 'wiki', Labels: router('wiki') },
  { Id: 'proxy', Image: 'traefik:v3', Ports: [bind('0.0.0.0', 80), bind('0.0.0.0', 8443), bind('')] },
]
const toSpec = (ports: number[], Labels = {}) => ({
  TaskTemplate: { ContainerSpec: { Labels } },
  EndpointSpec: { Ports: ports.map((PublishedPort) => ({ PublishedPort })) },
})

async function list(id: string, spec: Record<string, unknown>, key = id) {
  const fake = await fakeEngine(bodiesByPath({ '/containers/json': containers }))
  onTestFinished(() => fake.close())
  const image = containers.find(({ Id }) => Id === id)!.Image
  const project = stub<InspectedProject>({
    containers: [stub<InspectedContainer>({ id, service: id, image })],
  })
  const state = sampleState({ services: [sampleService({ labels: router('blog') })] })
  const targets = await listTargets(project, [{ key, spec }], {
    engine: fake.engine,
    state,
    signal: new AbortController().signal,
  })
  return targets.map(
    ({ url, address, port, isDatabase }) => url ?? `${address}:${port}${isDatabase ? ' database' : ''}`,
  )
}

it('lists each TCP port once, at its own address', async () => {
  expect(await list('web', toSpec([8000, 8001, 53]))).toEqual(['127.0.0.1:8000', '127.0.0.2:8001'])
  expect(await list('db', toSpec([7000]))).toEqual(['127.0.0.1:7000 database'])
})

it('lists a route on each port of the proxy, even if the stack has another rule', async () => {
  const urls = [
    'http://shop.test/',
    'https://shop.test/',
    'http://shop.test:8443/',
    'https://shop.test:8443/',
  ]
  expect(await list('web', toSpec([], router('Shop', 'other')))).toEqual(urls)
  expect(await list('web', { Labels: router('Shop') })).toEqual(urls)
})

it('lists all routes of a proxy, on the ports that it keeps', async () => {
  expect(await list('proxy', toSpec([80]))).toEqual([
    '127.0.0.1:80',
    ...['http', 'https'].flatMap((scheme) =>
      ['shop', 'wiki', 'blog'].map((host) => `${scheme}://${host}.test/`),
    ),
  ])
})

it('leaves out removed ports, routes and services, and services without checks', async () => {
  const spec = toSpec([8000], router('Shop'))
  expect(await list('web', toSpec([8001]))).toEqual(['127.0.0.2:8001'])
  expect(await list('web', spec, 'other')).toEqual([])
  expect(await list('web', { ...spec, Labels: { 'swarmdeck.check': 'false' } })).toEqual([])
})
