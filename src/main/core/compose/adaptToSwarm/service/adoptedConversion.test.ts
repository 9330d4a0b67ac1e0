// A project from a clone takes over the stack that a conversion made on the server.
import { expect, it } from 'vitest'
import type { RunningProject } from '#shared/model/swarm/runningProject.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { sourceOf } from '#testing/compose/swarmAdaptationFixture.ts'
import { loadStack } from '../../loadStack.ts'
import { adaptStack } from '../adaptStack.ts'

const compose = (ports = '') => `services:
  app:
    build: .
    ports: ["127.0.0.1:8090:80", "10.0.0.5:8092:82", "8091:80", "127.0.0.1::83"${ports}]
    volumes: ["./instance:/code/instance", "./photos:/code/photos", "./certs:/certs:ro"]
    labels: [traefik.enable=true]
    healthcheck: { test: [CMD, "true"] }
  seed: { image: "seed:1" }
`
const container = { image: 'home-app', exactImage: 'home-app', mounts: [], hasFinished: false }
const project: RunningProject = {
  nodeId: 'a',
  name: 'home',
  hostname: 'one',
  constraint: 'node.hostname==one',
  folder: '/opt/home',
  services: [
    {
      ...container,
      name: 'app',
      container: 'home-app-1',
      healthCheck: { test: ['CMD', 'true'], startPeriodNs: 0, isFailing: false },
      portLabels: { 'traefik.http.services.app.loadbalancer.server.port': '80' },
      ports: [{ address: '127.0.0.1', published: 32768, target: 83, protocol: 'tcp' }],
    },
    { ...container, name: 'seed', image: 'seed:1', exactImage: 'seed:1', hasFinished: true },
  ],
}
const converted = adaptStack(sourceOf({ 'compose.yml': compose() }), {
  stack: 'home',
  conversion: project,
}).source

const up = (deployed: StackSource | undefined, text = compose()) =>
  adaptStack(sourceOf({ 'compose.yml': text, Dockerfile: 'FROM python\nCOPY . /code' }), {
    stack: 'home',
    deployed,
  }).source

const readServices = (source: StackSource) =>
  Object.fromEntries(
    (loadStack(source).file ?? expect.fail('invalid files')).services.map((service) => [
      service.name,
      { ...service, image: '' },
    ]),
  )

it('changes only the image, also in later deploys', () => {
  expect(Object.keys(readServices(converted)).toSorted()).toEqual([
    'app',
    'port-relay',
    'port-relay-host',
    'seed',
  ])
  expect(readServices(up(converted))).toEqual(readServices(converted))
  expect(readServices(up(up(converted)))).toEqual(readServices(converted))
})

it('translates a new port as in any project', () => {
  const { app } = readServices(up(converted, compose(', "5432:5432", "443:443"')))
  expect(app?.ports?.map(({ published, mode }) => `${published} ${mode}`).toSorted()).toEqual([
    '443 ingress',
    '8091 host',
  ])
})

it('keeps nothing from a project that was never converted', () => {
  expect(readServices(up(up(undefined)))).toEqual(readServices(up(undefined)))
})
