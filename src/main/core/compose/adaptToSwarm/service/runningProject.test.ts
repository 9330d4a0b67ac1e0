import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { stackSource } from '#shared/model/swarm/stack.ts'
import { adaptStack } from '../adaptStack.ts'
import { getPath, recordOf } from '#shared/util/json.ts'

const container = {
  name: 'web',
  image: 'web:1',
  exactImage: 'web:1@sha256:ab',
  mounts: [],
  hasFinished: false,
}

function adapt(texts: string[], running = {}) {
  const files = texts.map((text, index) => ({ path: `${index}.yml`, text }))
  const project = {
    nodeId: 'a',
    name: 'blog',
    hostname: 'one',
    constraint: 'node.hostname==one',
    folder: '/opt/blog',
    services: [{ ...container, ...running }],
  }
  const source = stackSource.parse({ files, compose: files.map(({ path }) => path) })
  const adapted = adaptStack(source, { stack: 'blog', conversion: project }).source
  return adapted.files.map(({ text }) => recordOf(getPath(parse(text), 'services')))
}

it('takes host paths from the container, and keeps their options', () => {
  const mounts = [
    { source: '/home/mia/a$b', target: '/a' },
    { source: '/home/mia/b', target: '/b' },
  ]
  const [{ web } = {}] = adapt(
    [
      'services: { web: { image: web:1, volumes: ["~/x:/a:ro", { type: bind, source: "$HOME/b", target: /b }, ../c:/c, d:/d] } }',
    ],
    { mounts },
  )
  expect(getPath(web, 'volumes')).toEqual([
    '/home/mia/a$$b:/a:ro',
    { type: 'bind', source: '/home/mia/b', target: '/b' },
    '/opt/c:/c',
    'd:/d',
  ])
})

it('sets the running image and the node', () => {
  const [{ web } = {}] = adapt([
    'services: { web: { image: web:1, build: . } }',
    'services: { web: { user: x } }',
  ])
  expect(web).not.toHaveProperty('build')
  expect(web).toMatchObject({
    image: 'web:1@sha256:ab',
    deploy: { placement: { constraints: ['node.hostname==one'] } },
  })
})

it('keeps the profiles that run, and does not repeat a finished service', () => {
  const [services = {}] = adapt(
    ['services: { web: { image: web:1, profiles: [a] }, debug: { image: x, profiles: [b] } }'],
    { hasFinished: true },
  )
  expect(Object.keys(services)).toEqual(['web'])
  expect(getPath(services, 'web', 'deploy', 'restart_policy')).toEqual({ condition: 'on-failure' })
})

it('leaves a proxy on its node and provider', () => {
  const settings = {
    command: ['--providers.docker'],
    labels: ['traefik.enable=true'],
    volumes: ['/var/run/docker.sock:/var/run/docker.sock'],
  }
  const [{ web } = {}] = adapt([JSON.stringify({ services: { web: { image: 'traefik:3', ...settings } } })])
  expect(web).toMatchObject({ ...settings, deploy: { placement: { constraints: ['node.hostname==one'] } } })
})
