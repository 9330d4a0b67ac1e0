// The merge rules are compared with Compose in composeParity.test.ts. This covers what that comparison cannot see:
// errors, limits, positions and unexpanded variables.
import { describe, expect, it } from 'vitest'
import { getPath } from '#shared/util/json.ts'
import { plainOf } from '#shared/yaml/yamlNodes.ts'
import { adapt, sourceOf, stackOf, textOf } from '#testing/compose/swarmAdaptationFixture.ts'
import { loadStack } from '../loadStack.ts'
import { ProjectFiles } from './projectReader.ts'
import { resolveProject } from './resolveProject.ts'

type Texts = Record<string, string>

function resolve(texts: Texts, compose = ['compose.yml'], env: Texts = {}) {
  const project = resolveProject(ProjectFiles.of(sourceOf(texts)), compose, (name) => env[name])
  return { ...project, services: getPath(plainOf(project.root), 'services') }
}
const pair = (first: string, later: string, env?: Texts) =>
  resolve({ 'a.yml': first, 'b.yml': later }, ['a.yml', 'b.yml'], env)

it('merges by the values of variables, and keeps them unexpanded', () => {
  const { services } = pair(
    'services: { web: { volumes: ["a:/data"], ports: ["80:80"], environment: { KEY: dev } } }',
    'services: { web: { volumes: ["b:${DIR}"], ports: ["${PORT}:80"], environment: { KEY: "${KEY}" } } }',
    { DIR: '/data/', PORT: '80', KEY: 'hunter2' },
  )
  expect(services).toEqual({
    web: { volumes: ['b:${DIR}'], ports: ['${PORT}:80'], environment: ['KEY=${KEY}'] },
  })
})

it('locates a key in the last file that sets it', () => {
  const { root, locate } = pair(
    'services:\n  web:\n    image: a\n    user: a\n    dns: [a]\n',
    '\nservices:\n  web:\n    user: b\n    dns: [b]\n---\nservices:\n  web: { init: true }\n',
  )
  const placeOf = (...keys: (string | number)[]) => {
    const place = locate(root.getIn(['services', 'web', ...keys], true))
    return `${place?.file}:${place?.line}`
  }
  expect([placeOf('image'), placeOf('user'), placeOf('dns', 0), placeOf('dns', 1), placeOf('init')]).toEqual([
    'a.yml:3',
    'b.yml:4',
    'a.yml:5',
    'b.yml:5',
    'b.yml:8',
  ])
})

it.each(['', '# Nothing yet\n', '---\n', 'services:\n', 'services: { web: }\n'])(
  'accepts a later file that has only %j',
  (text) => {
    expect(pair('services: { web: { image: a } }', text)).toMatchObject({
      problems: [],
      services: { web: { image: 'a' } },
    })
  },
)

describe('an error in the files', () => {
  const extending = (reference: string) => `services:\n  a: { extends: ${reference} }\n`
  it.each([
    ['a extends gone, which is not defined in compose.yml.', extending('gone'), '', 'compose.yml:2'],
    ['b extends a, which leads back to it.', `${extending('b')}  b: { extends: a }\n`, '', 'compose.yml:3'],
    [
      'a extends a, which leads back to it.',
      extending('{ file: b.yml, service: a }'),
      extending('{ file: b.yml, service: a }'),
      'b.yml:2',
    ],
    [
      'The Compose file gone.yml was not found.',
      extending('{ file: gone.yml, service: a }'),
      '',
      'compose.yml:2',
    ],
    ['The Compose file gone.yml was not found.', `include: [gone.yml]\nservices: {}`, '', 'compose.yml:1'],
    [
      'The files include each other: compose.yml → b.yml → compose.yml.',
      'include: [b.yml]\nservices: {}',
      '\ninclude: [compose.yml]',
      'b.yml:2',
    ],
    ['There is no anchor &x above this alias.', 'include: [b.yml]\nservices: {}', 'a: 1\nb: *x', 'b.yml:2'],
    [expect.any(String), 'include: [b.yml]\nservices: {}', 'a: 1\n---\na: "open', 'b.yml:3'],
  ])('stops the deploy: %s', (message, text, other, position) => {
    const { problems } = loadStack(adapt(sourceOf({ 'compose.yml': text, 'b.yml': other })).source)
    const found = problems.map((each) => [
      each.severity,
      each.message,
      `${each.place?.file}:${each.place?.line}`,
    ])
    expect(found).toContainEqual(['error', message, position])
  })
})

describe('a project that multiplies its size', () => {
  const count = (length: number, toText: (index: number) => string) =>
    Array.from({ length }, (_, i) => toText(i))
  const nested = (depth: number) =>
    Object.fromEntries(
      count(depth + 1, String).map((name, i) => [
        `${name}.yml`,
        i < depth ? `include: [${i + 1}.yml, ${i + 1}.yml]` : 'services: { a: { image: a } }',
      ]),
    )
  const extended = (services: number) => ({
    '0.yml': `services:\n  a: { dns: [${count(5000, String).join()}] }\n${count(services, (i) => `  s${i}: { extends: a }\n`).join('')}`,
  })

  it.each([
    ['include', nested(11), nested(3)],
    ['extends', extended(250), extended(5)],
  ])('through %s is refused', (_, large, small) => {
    expect(resolve(large, ['0.yml']).problems).toMatchObject([{ code: 'adapt.tooMuch' }])
    expect(resolve(small, ['0.yml']).problems).toEqual([])
  })
})

describe('a service from another folder', () => {
  const app = `services:
  app:
    build: { target: prod }
    env_file: [{ path: a.env }, "\${STAGE}.env", /etc/a.env]
    volumes:
      - { type: bind, source: x.conf, target: /x.conf }
      - .:/src
      - ../shared:/shared
      - \${DATA:-./data}:/data
      - \${PWD}/logs:/logs
      - /srv/all:/all
      - cache:/cache
`
  it.each([
    ['included', 'include: [apps/app.yml]', { target: 'prod', context: './apps' }],
    ['extended', 'services: { app: { extends: { file: apps/app.yml, service: app } } }', { target: 'prod' }],
  ])('keeps its relative paths if it is %s', (_, text, build) => {
    expect(resolve({ 'compose.yml': text, 'apps/app.yml': app }).services).toEqual({
      app: {
        build,
        env_file: [{ path: './apps/a.env' }, './apps/${STAGE}.env', '/etc/a.env'],
        volumes: [
          { type: 'bind', source: './apps/x.conf', target: '/x.conf' },
          './apps:/src',
          './shared:/shared',
          './apps/${DATA:-./data}:/data',
          '${PWD}/logs:/logs',
          '/srv/all:/all',
          'cache:/cache',
        ],
      },
    })
  })
})

describe('the variables of an included file', () => {
  const probe = `services:
  probe:
    image: "probe:\${TAG}"
    hostname: \${HOST_NAME:-none}
    stdin_open: \${OPEN}
    user: $ID
    environment:
      - PASSWORD=\${PASSWORD}
      - SIGN=\${SIGN}
      - COST=5$$TAG
      - ZONE=$ZONE
      - EMPTY=\${EMPTY:-\${TAG}}\${EMPTY-x}\${EMPTY:+y}\${EMPTY+z}
      - TAG
    env_file: probe.env
`
  const env = "TAG=2\nPASSWORD=hunter2\nSIGN='a$b'\nZONE=inner\nOPEN=true\nID=010\nEMPTY=\n"
  const main = (include: string) => `include: [${include}]\nservices: { web: { image: "web:\${TAG:-1}" } }\n`

  it.each([
    ['the .env beside it', 'mon/probe.yml', { 'mon/.env': env, 'mon/probe.env': 'FROM=file\n' }],
    [
      'env_file and project_directory',
      '{ path: mon/probe.yml, project_directory: else, env_file: [env/first.env, env/own.env] }',
      {
        'env/first.env': 'TAG=1\n',
        'env/own.env': env,
        'else/probe.env': 'FROM=file\n',
        'mon/.env': 'TAG=3\n',
      },
    ],
  ])('apply only to that file: %s', (_, include, others) => {
    const files = { 'compose.yml': main(include), '.env': 'ZONE=outer\n', 'mon/probe.yml': probe, ...others }
    expect(stackOf(adapt(sourceOf(files))).services).toMatchObject([
      { image: 'web:1' },
      {
        image: 'probe:2',
        hostname: 'none',
        stdin_open: true,
        user: '010',
        environment: { SIGN: 'a$b', COST: '5$TAG', ZONE: 'outer', EMPTY: '2z', TAG: '2', FROM: 'file' },
      },
    ])
  })

  it('are not written if they may be secret', () => {
    const adapted = adapt(
      sourceOf({ 'compose.yml': main('mon/probe.yml'), 'mon/probe.yml': probe, 'mon/.env': env }),
    )
    expect(adapted.problems).toMatchObject([
      { code: 'adapt.includedVariables', message: expect.stringContaining('uses PASSWORD from mon/.env') },
    ])
    expect(JSON.stringify([adapted.adaptations, adapted.problems, textOf(adapted)])).not.toContain('hunter2')
  })

  it('cause a warning if their env file is missing', () => {
    const include = '{ path: mon/probe.yml, env_file: gone.env }'
    expect(resolve({ 'compose.yml': main(include), 'mon/probe.yml': probe }).problems).toMatchObject([
      { code: 'adapt.includedEnvMissing', place: { file: 'compose.yml' } },
    ])
  })

  it('apply to a nested include, and to a service that it extends', () => {
    const { services } = resolve({
      'compose.yml': 'include: [{ path: a/a.yml, project_directory: ., env_file: a.env }]\n',
      'a.env': 'BASE=5\n',
      'a/a.yml': 'include: [b/b.yml]\nservices: { a: { extends: { file: b/base.yml, service: base } } }\n',
      'b/b.yml': 'services: { b: { image: "b:${TAG}-${BASE}" } }\n',
      'b/base.yml': 'services: { base: { image: "base:${BASE}", env_file: base.env } }\n',
      'b/.env': 'TAG=4\nBASE=6\n',
    })
    expect(services).toEqual({
      a: { image: 'base:${BASE:-5}', env_file: './b/base.env' },
      b: { image: 'b:${TAG:-4}-${BASE:-5}' },
    })
  })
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
    ports: ["80:80"]
    environment: &more
      <<: *env
  c: { image: c, ports: ["81:80"], environment: *more }
`
  expect(stackOf(adapt(text)).services.slice(-2)).toMatchObject([
    { name: 'b', image: 'nginx:1', environment: { A: '1' } },
    { name: 'c', environment: { A: '1' } },
  ])
})
