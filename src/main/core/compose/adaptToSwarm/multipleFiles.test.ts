// Tests adapting a service that is defined across several merged files.
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import type { StackSource } from '../../../../shared/model/swarm/stack.ts'
import {
  adapt,
  idsOf,
  sourceOf,
  stackOf,
  textOf,
  titles,
} from '../../../../testing/compose/swarmAdaptationFixture.ts'

const merged = (
  base: string,
  override: string,
  otherFiles: Readonly<Record<string, string>> = {},
): StackSource =>
  sourceOf({ 'compose.yml': base, 'over.yml': override, ...otherFiles }, ['compose.yml', 'over.yml'])

describe('profiles of merged files', () => {
  const plain = 'services: { web: { image: web }, dbg: { image: adminer, ports: ["1:1"] } }\n'
  const profile = 'services: { dbg: { profiles: [debug] } }\n'
  const ports = 'services: { dbg: { ports: ["8080:8080"] } }\n'
  const whole = 'services: { web: { image: web }, dbg: { image: adminer, profiles: [debug] } }\n'

  it.each([
    ['the first', whole, ports],
    ['the second', plain, profile],
  ])('remove the service from every file: profiles in %s', (_, base, override) => {
    const adapted = adapt(merged(base, override))
    expect(titles(adapted)).toContain('dbg: The profile debug is excluded: dbg')
    expect(stackOf(adapted).services.map(({ name }) => name)).toEqual(['web'])
  })

  it('are combined and removed from every file', () => {
    const source = merged(whole, 'services: { dbg: { profiles: [tools] } }\n')
    const adapted = adapt({ ...source, profiles: ['tools'] })
    expect(stackOf(adapted).services.map(({ name }) => name)).toEqual(['dbg', 'web'])
    expect(textOf(adapted) + textOf(adapted, 'over.yml')).not.toContain('profiles')
  })
})

describe('container_name', () => {
  const networks = 'networks: { back: {}, front: {} }\n'
  const named = 'container_name: my-db'

  it.each([
    ['a list in the second', `image: db, ${named}`, 'networks: [back]', { back: ['my-db'] }],
    ['a list in the first', 'image: db, networks: [back]', named, { back: ['my-db'] }],
    [
      'aliases in both',
      `image: db, ${named}, networks: [front, back]`,
      'networks: { back: { aliases: [x] } }',
      { front: ['my-db'], back: ['x', 'my-db'] },
    ],
    ['none', 'image: db', named, { default: ['my-db'] }],
  ])('becomes an alias on all networks of the merged service: %s', (_, base, override, expected) => {
    const adapted = adapt(
      merged(`services: { db: { ${base} } }\n${networks}`, `services: { db: { ${override} } }\n`),
    )
    const uses = Object.entries(stackOf(adapted).services[0]?.networks ?? {})
    expect(Object.fromEntries(uses.map(([name, use]) => [name, use?.aliases]))).toEqual(expected)
  })

  it('is dropped if any file selects the host network', () => {
    const adapted = adapt(
      merged(`services: { db: { image: db, ${named} } }\n`, 'services: { db: { network_mode: host } }\n'),
    )
    expect(titles(adapted)).toContain('db: container_name is dropped')
    expect(Object.keys(stackOf(adapted).services[0]?.networks ?? {})).toEqual(['node_host'])
  })

  it('adds link aliases to the merged networks too', () => {
    const adapted = adapt(
      merged(
        `services: { web: { image: web, links: ["db:pg"] }, db: { image: db } }\n${networks}`,
        'services: { db: { networks: [back] } }\n',
      ),
    )
    expect(stackOf(adapted).services[0]?.networks).toEqual({ back: { aliases: ['pg'] } })
  })
})

describe('a mount in a later file', () => {
  const files = { 'dev.conf': 'dev', 'prod.conf': 'prod' }
  const withMounts = (...mounts: readonly string[]) =>
    `services: { web: { image: nginx:1, volumes: ${JSON.stringify(mounts)} } }\n`

  it.each([
    './dev.conf:/etc/nginx.conf',
    '/srv/dev.conf:/etc/nginx.conf:ro',
    '${D:-./dev.conf}:/etc/nginx.conf',
  ])('replaces %s', (before) => {
    const adapted = adapt(
      merged(withMounts(before, '/srv/a:/a'), withMounts('./prod.conf:/etc/nginx.conf'), files),
    )
    const [web] = stackOf(adapted).services
    expect(web?.configs).toMatchObject([{ source: 'prod_conf', target: '/etc/nginx.conf' }])
    expect(web?.volumes?.map(({ target }) => target)).toEqual(['/a'])
    expect(titles(adapted).filter((title) => title.includes('is overridden by'))).toHaveLength(1)
  })

  it('is unchanged if the normal merge already replaces the earlier mount', () => {
    const source = merged(withMounts('/srv/a:/a'), withMounts('/srv/b:/a'))
    expect(adapt(source).source).toEqual(source)
  })
})

describe('a build in one of several files', () => {
  const image = 'services: { web: { image: "nginx:1" } }\n'
  const build = 'services: { web: { build: . } }\n'

  it.each([
    ['first', build, image],
    ['second', image, build],
  ])('keeps the image from the other file: %s', (_, base, override) => {
    const kept = adapt(merged(base, override))
    expect(titles(kept)).toContain('web: The “build” section is replaced with the image nginx:1')
    expect(stackOf(kept).services[0]?.image).toBe('nginx:1')
  })
})

it('adapts a file only once if it follows a file with include', () => {
  const restart = 'services: { web: { image: web, restart: always } }\n'
  const otherFiles = { 'more.yml': 'services: { more: { image: more } }\n' }
  const adapted = adapt(merged(`include: [more.yml]\n${restart}`, restart, otherFiles))
  expect(adapted.adaptations.filter(({ key }) => key === 'restart')).toHaveLength(2)
  expect(adapted.source.compose).toEqual(['compose.yml', 'more.yml', 'over.yml'])
})

it.each([
  ['changed', 'restart: always'],
  ['left out', 'profiles: [x]'],
])('keeps aliased values if the service with the anchor is %s', (_, change) => {
  const text = `services:
  a:
    image: &image nginx:1
    ${change}
    environment: &env { A: 1 }
  b:
    image: *image
    environment: &more
      <<: *env
  c: { image: c, environment: *more }
`
  const { services } = stackOf(adapt(sourceOf({ 'compose.yml': text })))
  expect(services.slice(-2)).toMatchObject([
    { name: 'b', image: 'nginx:1', environment: { A: '1' } },
    { name: 'c', environment: { A: '1' } },
  ])
})

it('adapts each file separately, with unique IDs', () => {
  const adapted = adapt(
    merged(
      'version: "2"\nservices:\n  a:\n    image: x\n    restart: always\n',
      'services:\n  a:\n    restart: "no"\n    mem_limit: 5m\n',
    ),
  )
  expect(idsOf(adapted)).toEqual([
    'services.a.restart',
    'services.a.restart@over.yml',
    'services.a.mem_limit',
    'version',
    'version@over.yml',
  ])
  expect(parse(textOf(adapted, 'over.yml'))).toEqual({
    version: '3.8',
    services: {
      a: { deploy: { restart_policy: { condition: 'none' }, resources: { limits: { memory: '5m' } } } },
    },
  })
})

it.each([
  ['the policy from the other file', 'restart: "no"', 'none'],
  ['a single policy if no file sets one', 'hostname: job', 'on-failure'],
])('a service that runs once gets %s', (_, override, condition) => {
  const waits = 'depends_on: { job: { condition: service_completed_successfully } }'
  const base = `services: { job: { image: job }, web: { image: web, ${waits} } }\n`
  for (const source of [
    merged(base, `services: { job: { ${override} } }\n`),
    merged(`services: { job: { image: job, ${override} } }\n`, base),
  ]) {
    const adapted = adapt(source)
    expect(stackOf(adapted).services[0]?.deploy?.restart_policy).toEqual({ condition })
    expect(titles(adapted).filter((title) => title.startsWith('job: '))).toHaveLength(1)
  }
})
