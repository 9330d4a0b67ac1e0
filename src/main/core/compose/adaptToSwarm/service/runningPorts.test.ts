import { describe, expect, it } from 'vitest'
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import type { RunningProject } from '#shared/model/swarm/runningProject.ts'
import { stackSource, type AdaptChoices } from '#shared/model/swarm/stack.ts'
import { classifyMount } from '#shared/storage/classifyMount.ts'
import { loadStack } from '../../loadStack.ts'
import { adaptStack } from '../adaptStack.ts'

interface Options {
  /** The ports of each container. */
  readonly running?: Array<RunningProject['services'][number]['ports']>
  readonly choices?: AdaptChoices
  readonly image?: string
  readonly rest?: string
  readonly isConversion?: boolean
}

/** @param settings the service's settings in each file */
function convert(
  settings: string[],
  { running = [[]], choices = {}, image = 'web:1', rest = '', isConversion = true }: Options = {},
) {
  const files = settings.map((text, index) => ({
    path: `${index}.yml`,
    text: `services:\n  web: { image: "${image}", ${text} }\n${rest}`,
  }))
  const project = {
    nodeId: 'a',
    name: 'blog',
    hostname: 'one',
    constraint: 'node.hostname==one',
    folder: '/opt/blog',
    services: running.map((ports) => ({
      name: 'web',
      image,
      exactImage: image,
      mounts: [],
      hasFinished: false,
      ports,
    })),
  }
  const { source } = adaptStack(stackSource.parse({ files, compose: files.map(({ path }) => path) }), {
    stack: 'blog',
    choices,
    conversion: isConversion ? project : undefined,
  })
  const { file, problems } = loadStack(source)
  expect(problems).toEqual([])
  const [web, inner, outer] = ['web', 'port-relay', 'port-relay-host'].map((key) =>
    file?.services.find(({ name }) => name === key),
  )
  return {
    source,
    web,
    inner,
    outer,
    ports:
      web?.ports?.map(
        ({ published, target, protocol, mode }) => `${published}:${target}/${protocol} ${mode}`,
      ) ?? [],
    relayed: outer?.deploy?.labels?.['swarmdeck.relay.ports'],
    changed: web?.deploy?.labels?.['swarmdeck.ports.changed'],
    notes: readProjectRecord(source)?.notes.map(({ severity, code }) => `${severity} ${code}`),
  }
}
const bound = (published: number, address = '') => [{ address, published, target: 80, protocol: 'tcp' }]

describe('a public port', () => {
  it.each([
    ['"8080:80"', ['8080:80/tcp']],
    ['"5432:5432"', ['5432:5432/tcp']],
    ['"0.0.0.0:80:80", "[::]:80:80"', ['80:80/tcp']],
    ['"7000-7001:8000-8001/udp"', ['7000:8000/udp', '7001:8001/udp']],
    ['"${MAPPING:-81:80}"', ['81:80/tcp']],
    ['{ target: 80, published: "81", mode: ingress, name: site }', ['81:80/tcp']],
    ['{ target: 80, published: 81, host_ip: "::", protocol: udp }', ['81:80/udp']],
    ['80, { target: 81 }', ['0:80/tcp', '0:81/tcp']],
    ['"40000-40005:80"', ['40002:80/tcp']],
  ])('%s uses host mode', (text, ports) => {
    expect(convert([`ports: [${text}]`], { running: [bound(40_002)] })).toMatchObject({
      ports: ports.map((port) => `${port} host`),
      outer: undefined,
      notes: [],
    })
  })

  it('keeps its variable', () => {
    const { source } = convert(['ports: ["${PORT:-81}:80"]'])
    expect(loadStack({ ...source, env: { PORT: '82' } }).file?.services[0]?.ports).toMatchObject([
      { published: 82 },
    ])
  })

  it('survives the merge of several files', () => {
    const base = 'ports: ["53:53", "53:53/udp"]'
    expect(convert([base, 'ports: ["53:53"]', 'user: x']).ports).toEqual(['53:53/tcp host', '53:53/udp host'])
    expect(convert([base, 'ports: !override ["54:53"]']).ports).toEqual(['54:53/tcp host'])
  })

  it.each([
    ['80:80', 'stop-first'],
    ['80', 'start-first'],
    ['127.0.0.1:80:80', 'start-first'],
  ])('%s updates %s', (port, order) => {
    const { web } = convert([
      'deploy: { update_config: { order: start-first }, rollback_config: { order: start-first } }',
      `ports: ["${port}"]`,
    ])
    expect(web?.deploy).toMatchObject({ update_config: { order }, rollback_config: { order } })
  })

  it.each(['postgres:17', 'rabbitmq:4'])('leaves %s without a virtual IP', (image) => {
    expect(convert(['ports: ["5000:5000"]'], { image }).web?.deploy?.endpoint_mode).toBe('dnsrr')
  })
})

describe('the relay', () => {
  it.each([
    ['"127.0.0.1:5432:5432"', '127.0.0.1:5432:web:5432'],
    ['"${BIND:-127.0.0.1:81}:80", "127.0.0.1:81:80"', '127.0.0.1:81:web:80'],
    ['"[::1]:81-82:81-82"', '[::1]:81:web:81,[::1]:82:web:82'],
    ['{ host_ip: "::1", published: 81, target: 80 }', '[::1]:81:web:80'],
    ['"127.0.0.1::80"', '127.0.0.1:40000:web:80'],
  ])('serves %s', (text, relayed) => {
    expect(convert([`ports: [${text}]`], { running: [bound(40_000, '127.0.0.1')] })).toMatchObject({
      ports: [],
      relayed,
      notes: [],
    })
  })

  it('keeps another address, with a warning', () => {
    expect(convert(['ports: ["10.0.0.5:81:80"]'])).toMatchObject({
      ports: [],
      relayed: '10.0.0.5:81:web:80',
      notes: ['warning portAddress'],
    })
  })

  it('stays on the node and off shared networks', () => {
    const { inner, outer } = convert(['ports: ["127.0.0.1:81:80"], networks: [proxy, back]'], {
      rest: 'networks: { proxy: { external: true }, back: }',
    })
    expect(Object.keys(inner?.networks ?? {})).toEqual(['back'])
    for (const each of [inner, outer])
      expect(each?.deploy?.placement?.constraints).toEqual(['node.hostname==one'])
  })

  it('has no data, and keeps idle connections', () => {
    const { source, inner, outer } = convert(['ports: ["127.0.0.1:81:80"]'])
    const options = loadStack(source).file?.volumes['port-relay']?.driver_opts
    expect(classifyMount({ type: 'volume', source: 'port-relay', target: '/relay', options })).toBe('system')
    for (const each of [inner, outer])
      expect(each?.environment?.['RELAY_CONFIG']).toContain('proxy_timeout 24d;')
  })

  it('is a choice for a project', () => {
    const settings = ['ports: ["127.0.0.1:81:80"]']
    const choices = { 'services.web.ports.127.0.0.1:81:80': { way: 'relay' } }
    expect(convert(settings, { isConversion: false }).outer).toBeUndefined()
    expect(convert(settings, { isConversion: false, choices })).toMatchObject({
      ports: [],
      relayed: '127.0.0.1:81:web:80',
      notes: [],
    })
  })
})

it.each([
  ['127.0.0.1:53:53/udp', '53/udp'],
  ['8000-8005:80', '80/tcp'],
])('%s changes only by choice', (port, changed) => {
  const choose = (way?: string) =>
    convert([`ports: ["${port}"]`], {
      running: [bound(8000), bound(8001)],
      choices: { [`services.web.ports.${port}`]: { way } },
    })
  expect(choose()).toMatchObject({ ports: [], relayed: undefined, changed: undefined })
  expect(choose('inside')).toMatchObject({ ports: [], changed })
  expect(choose('everywhere')).toMatchObject({
    ports: expect.arrayContaining([expect.stringContaining('ingress')]),
    changed,
  })
})
