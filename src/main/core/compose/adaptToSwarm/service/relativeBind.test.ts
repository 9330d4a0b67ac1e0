import { posix } from 'node:path'
import { describe, expect, it } from 'vitest'
import type { AdaptChoices } from '#shared/model/swarm/stack.ts'
import { adapt, dataOf, sourceOf } from '#testing/compose/swarmAdaptationFixture.ts'

type Files = Readonly<Record<string, string>>
const adaptMount = (keys: string, mount: string, files: Files = {}, choices: AdaptChoices = {}) => {
  const text = `services:\n  web: { ${keys}, volumes: [${JSON.stringify(mount)}] }\n`
  const adapted = adapt(sourceOf({ 'compose.yml': text, ...files }), choices)
  const adaptation = adapted.adaptations.find(({ key }) => key === 'volumes')
  const { volumes, configs, secrets } = dataOf(adapted).services.web
  return {
    told: adaptation,
    uses: { volumes, configs, secrets },
    ways: adaptation?.ways.map(({ id }) => id),
    data: dataOf(adapted),
  }
}

describe('source code that is mounted into a service with a build section', () => {
  it.each([
    ['build: ./frontend', './frontend:/app'],
    ['build: { context: frontend }', './frontend/src:/app/src:ro'],
    ['build: .', '.:/code'],
    ['build: .', './src:/code/src'],
    ['build: "${PWD}/data"', '$PWD/data:/app'],
  ])('is removed because it would hide the files of future images: %s, %s', (build, mount) => {
    const { told: adaptation, uses } = adaptMount(build, mount, {
      ...Object.fromEntries(
        ['.', 'frontend', 'data'].map((each) => [posix.join(each, 'Dockerfile'), 'FROM node\nCOPY . .']),
      ),
      'frontend/src/a.js': 'a',
      'src/a.js': 'a',
    })
    expect(adaptation).toMatchObject({
      way: 'out',
      title: expect.stringMatching(/ is no longer mounted because its content is in the image$/),
    })
    expect(uses).toEqual({})
  })

  it('stays mounted if the user chooses so', () => {
    const choices = { 'services.web.volumes./code': { way: 'local' } }
    expect(adaptMount('build: .', '.:/code', {}, choices).uses.volumes).toEqual(['data:/code'])
  })

  it.each([
    ['data', './data:/app/data', 'local'],
    ['data', './db:/var/lib/postgresql/data', 'local'],
    ['settings', './nginx.conf:/etc/nginx/nginx.conf:ro', 'configs'],
    ['writable files', './acme.json:/acme.json', 'bind'],
  ])('does not include %s in the build context', (_, mount, way) => {
    const { told: adaptation, ways } = adaptMount('build: .', mount, { 'nginx.conf': 'a', 'acme.json': '{}' })
    expect(adaptation?.way).toBe(way)
    expect(ways).toContain('out')
  })

  it.each([
    ['image: web', '.:/code'],
    ['build: ./web', './website:/app'],
    ['build: .', '../other:/other'],
    ['build: .', '~/.ssh:/ssh'],
  ])('does not include paths outside the build context: %s, %s', (keys, mount) => {
    expect(adaptMount(keys, mount).ways).not.toContain('out')
  })
})

describe('a file with credentials', () => {
  /** The test's YAML 1.2 parser reads 0400 as decimal 400. Docker reads it as octal. */
  const mode = 400
  const pem = (label: string): string => `-----BEGIN ${label}-----\nx\n-----END ${label}-----\n`

  it.each([
    ['a.key', 'x'],
    ['a.pem', pem('EC PRIVATE KEY')],
    ['a.p12', 'x'],
    ['a.pfx', 'x'],
    ['init.sql', "CREATE USER app WITH PASSWORD 'app';"],
    ['laravel.env', '# Keys\nAPP_KEY=base64:abc\nSTRIPE_KEY=abc\n'],
  ])('becomes a secret at the same path, which any user of the image can read: %s', (name, text) => {
    const {
      told: adaptation,
      uses,
      data,
    } = adaptMount('image: web', `./${name}:/run/${name}`, { [name]: text })
    const source = name.replace('.', '_')
    expect(adaptation?.title).toBe(`./${name} becomes a secret`)
    expect(uses).toEqual({ secrets: [{ source, target: `/run/${name}` }] })
    expect(data.secrets).toEqual({ [source]: { file: `./${name}` } })
  })

  it.each([
    ['id_ed25519', pem('OPENSSH PRIVATE KEY'), { uid: '65534' }],
    ['.pgpass', 'db:5432:*:app:x\npassword=x', { mode }],
    ['start.sh', '#!/bin/sh\napp --password=hunter2', { mode: 555 }],
  ])('stays usable by the program that checks its mode: %s', (name, text, access) => {
    const { uses } = adaptMount('image: web, user: root', `./${name}:/run/${name}:ro`, { [name]: text })
    expect(uses.secrets).toEqual([{ source: expect.any(String), target: `/run/${name}`, ...access }])
  })

  it('is not an env file without credentials', () => {
    const { uses } = adaptMount('image: web', './a.env:/.env:ro', { 'a.env': 'DEBUG=1\nUSE_TOKEN=true\n' })
    expect(uses.configs).toHaveLength(1)
  })

  it('is owned by the service’s user, while certificates in the same folder become configs', () => {
    const files = { 'tls/a.pem': pem('CERTIFICATE'), 'tls/a.key': 'x' }
    const { told: adaptation, uses } = adaptMount('image: web, user: "${ID:-7}:8"', './tls:/tls:ro', files)
    expect(adaptation?.title).toBe('./tls becomes a config and a secret')
    expect(uses).toEqual({
      configs: [{ source: 'tls_a_pem', target: '/tls/a.pem' }],
      secrets: [{ source: 'tls_a_key', target: '/tls/a.key', uid: '7', gid: '8', mode }],
    })
  })
})

it.each([
  ['./acme.json:/acme.json', 'bind'],
  ['./app.db:/app.db', 'bind'],
  ['./notes.txt:/notes.txt:ro', 'configs'],
  ['./app.json:/app.json', 'configs'],
])('keeps a file writable if the application may write to it: %s', (mount, way) => {
  const files = { 'acme.json': '{}', 'notes.txt': 'a', 'app.db': 'a', 'app.json': '{}' }
  expect(adaptMount('image: web', mount, files).told?.way).toBe(way)
})

it.each(['${PWD}/data', '$PWD/data', '${PWD:-.}/data'])(
  'treats %s as relative to the Compose file',
  (source) => {
    expect(adaptMount('image: web', `${source}:/data`).uses.volumes).toEqual(['data:/data'])
  },
)

it('converts a small folder of read-only files to configs by default', () => {
  const source = sourceOf({
    'compose.yml': `services:
  db: {image: web, volumes: ["./checks:/checks", "./own:/config", "./data:/data"]}
`,
    'checks/ok.sh': '#!/bin/sh\nexit 0\n',
    'own/app.yml': 'a: 1\n',
    'data/seed.txt': 'a\n',
  })
  const { db } = dataOf(adapt(source)).services
  expect(db.configs).toEqual([{ source: 'checks_ok_sh', target: '/checks/ok.sh', mode: 555 }])
  expect(db.volumes).toEqual(['own:/config', 'data:/data'])
})

describe('a mount that was written on Windows', () => {
  it.each(['.\\site\\html', '${PWD}\\site\\html\\'])('finds the files of %s', (source) => {
    const { uses } = adaptMount('image: web', `${source}:/html:ro`, { 'site/html/a.txt': 'a' })
    expect(uses.configs).toMatchObject([{ target: '/html/a.txt' }])
  })
  it.each([
    ['C:\\site:/html', 'site:/html'],
    ['c:/site:/html:ro', 'site:/html:ro'],
    ['C:\\site\\a.conf:/a.conf', expect.stringMatching(/^\/srv\/\w+\/site\/a.conf:\/a.conf$/)],
    ['C:\\site:C:\\html', 'C:\\site:C:\\html'],
  ])('adapts %s', (mount, expected) => {
    expect(adaptMount('build: .', mount).uses.volumes).toEqual([expected])
  })
})

it.each([
  ['COPY . .', true],
  ['copy --chown=app ./src/ /app', true],
  ['ADD ["src/a.js", "/app/"]', true],
  ['COPY a \\\r\n  s* /app/', true],
  ['RUN --mount=target=. make', true],
  ['RUN install-extensions', false],
  ['COPY package*.json .', false],
  ['COPY --from=tools . .', false],
  ['# COPY . .', false],
])('removes a mount of the source code only if the image has it: %j', (instruction, isRemoved) => {
  const files = { 'web/Dockerfile': `FROM php\n${instruction}\n`, 'web/src/a.js': 'a' }
  expect(adaptMount('build: web', './web/src:/app', files).told?.way === 'out').toBe(isRemoved)
})
