// Tests what a conversion adds to the files, and that `up --adopt` keeps it.
import { expect, it } from 'vitest'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { adapt, dataOf, sourceOf } from '#testing/compose/swarmAdaptationFixture.ts'
import { loadStack } from '../../loadStack.ts'
import { adaptStack } from '../adaptStack.ts'

const ANONYMOUS = '0123456789'.repeat(7).slice(0, 64)

function convert(text: string, image = 'redis:7', replicas = 1, target = '/data') {
  const mounts = [{ source: ANONYMOUS, target }]
  const container = {
    name: 'app',
    hostname: '012345678901',
    image,
    exactImage: image,
    mounts,
    hasFinished: false,
  }
  const conversion = {
    nodeId: 'a',
    name: 'home',
    hostname: 'one',
    constraint: 'node.hostname==one',
    folder: '/opt/home',
    services: Array.from({ length: replicas }, () => container),
  }
  return adaptStack(sourceOf({ 'compose.yml': text }), { stack: 'home', conversion })
}
const up = (text: string, deployed: StackSource) =>
  adaptStack(sourceOf({ 'compose.yml': text }), { stack: 'home', deployed })
const redis = (settings = '') => `services: { app: { image: "redis:7", ${settings} } }\n`

it.each(['', 'volumes: [/data]', 'volumes: [{ type: volume, target: /data }]'])(
  'mounts the anonymous volume of Redis with %j, also after it is adopted',
  (settings) => {
    const text = redis(settings)
    const converted = convert(text)
    for (const each of [converted, up(text, converted.source), up(text, up(text, converted.source).source)])
      expect(dataOf(each)).toMatchObject({
        services: { app: { volumes: ['app_data:/data'] } },
        volumes: { app_data: { external: true, name: ANONYMOUS } },
      })
  },
)

it.each([
  ['an app', () => convert('services: { app: { image: web, volumes: [/data] } }', 'web')],
  ['replicas', () => convert(redis(), 'redis:7', 2)],
  ['a path that the files mount now', () => convert(`${redis('volumes: [new:/data]')}volumes: { new: }`)],
  ['a path that is a tmpfs now', () => convert(redis('tmpfs: /data'))],
])('does not mount the anonymous volume of %s', (_, translate) => {
  expect(JSON.stringify(dataOf(translate()))).not.toContain(ANONYMOUS)
})

it('makes the stack’s own networks attachable, also after it is adopted', () => {
  const text = `services:
  app: { image: web, networks: [back, proxy, closed] }
  job: { image: web }
networks: { back: { external: false }, proxy: { external: true }, closed: { attachable: false } }`
  const converted = convert(text, 'web')
  for (const each of [converted, up(text, converted.source)])
    expect(dataOf(each).networks).toEqual({
      default: { attachable: true },
      back: { external: false, attachable: true },
      proxy: { external: true },
      closed: { attachable: false },
    })
})

it('does not make an existing network attachable, which Swarm could not do', () => {
  const { source } = convert(redis())
  const files = source.files.map((file) => ({ ...file, text: file.text.replace('attachable', 'x-old') }))
  expect(dataOf(up(redis(), { ...source, files })).networks).toBeUndefined()
  expect(dataOf(adapt(redis())).networks).toBeUndefined()
})

it.each([
  ['mail', 'mail.example.test'],
  ['mail.example.test', 'mail.example.test'],
  ['m'.repeat(60), 'm'.repeat(60)],
])('joins the hostname %s with its domain', (hostname, expected) => {
  const text = redis(`hostname: ${hostname}, domainname: example.test`)
  const converted = convert(text)
  for (const each of [converted, up(text, converted.source), adapt(text)])
    expect(dataOf(each).services.app.hostname).toBe(expected)
})

it('keeps the short hostname as an alias, and as the hostname of a service that was deployed with it', () => {
  const text = redis('hostname: mail, domainname: example.test')
  expect(dataOf(convert(text)).services.app.networks.default.aliases).toEqual(['mail'])
  expect(dataOf(up(text, adapt(redis('hostname: mail')).source)).services.app.hostname).toBe('mail')
})

it.each([
  ['', 1, '/var/lib/rabbitmq', '012345678901'],
  ['hostname: mq', 1, '/var/lib/rabbitmq', 'mq'],
  ['', 2, '/var/lib/rabbitmq', undefined],
  ['', 1, '/data', undefined],
])(
  'with %j, %i containers and a volume at %s, the host name is %s',
  (settings, replicas, target, hostname) => {
    const { source } = convert(
      `services: { app: { image: rabbitmq, ${settings} } }`,
      'rabbitmq',
      replicas,
      target,
    )
    expect(loadStack(source).file?.services.map((each) => each.hostname)).toEqual([hostname])
  },
)
