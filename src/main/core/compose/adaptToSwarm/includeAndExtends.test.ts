// Included files and extended services must keep their relative paths and variables.
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { loadStack } from '../loadStack.ts'
import { stackRequests } from '../buildDeployRequests.ts'
import {
  adapt,
  corpus,
  dataOf,
  sourceOf,
  stackOf,
  textOf,
  titles,
} from '../../../../testing/compose/swarmAdaptationFixture.ts'
import { adaptStack } from './adaptStack.ts'

describe('paths of a service from another folder', () => {
  const app = `services:
  app:
    image: app
    env_file: [{ path: a.env }, { path: b.env, required: false }]
    volumes:
      - { type: bind, source: ./x.conf, target: /etc/x.conf }
      - ./data:/data
      - .:/src
      - /srv/all:/all
      - cache:/cache
`
  const otherFiles = {
    'x.conf': 'of the main project',
    'apps/x.conf': 'of the app',
    'apps/a.env': 'A=1\n',
    'apps/b.env': 'B=2\n',
  }
  const web = 'web: { image: web, volumes: ["./data:/data", "./x.conf:/etc/x.conf"] }'
  const cache = 'volumes: { cache: {} }\n'

  it.each([
    ['included', `include: [apps/app.yml]\nservices: { ${web} }\n${cache}`],
    ['extended', `services: { ${web}, app: { extends: { file: apps/app.yml, service: app } } }\n${cache}`],
  ])('are rebased in every syntax: %s', (_, text) => {
    const file = stackOf(adapt(sourceOf({ 'compose.yml': text, 'apps/app.yml': app, ...otherFiles })))
    const [appService, main] = ['app', 'web'].map((name) => file.services.find((each) => each.name === name))
    expect(appService?.environment).toEqual({ A: '1', B: '2' })
    const configs = new Map(Object.entries(file.configs))
    const fileOf = (service: typeof appService) => configs.get(service?.configs?.[0]?.source ?? '')?.file
    expect([fileOf(appService), fileOf(main)]).toEqual(['./apps/x.conf', './x.conf'])
    const volumes = (service: typeof appService) =>
      service?.volumes?.map(({ source, target }) => `${source ?? ''}:${target ?? ''}`)
    expect(volumes(main)).toEqual(['data:/data'])
    expect(volumes(appService)).toEqual(
      expect.arrayContaining(['apps_data:/data', 'apps:/src', '/srv/all:/all', 'cache:/cache']),
    )
  })
})

describe('extends and include', () => {
  it('inlines settings from the same and other files and rebases their paths', () => {
    const { services } = dataOf(adapt(corpus('extends')))
    expect(services.web).toEqual({
      image: 'registry.lab:5000/web:1.0',
      environment: { LEVEL: 'debug', DEBUG: 'true', SHARED: 'yes' },
      ports: ['8000:80', '8001:81'],
      labels: { owner: 'ops' },
    })
    expect(services.worker).toMatchObject({ env_file: './common/worker.env', command: ['work'] })
  })

  it.each([
    ['a list', '[front]', ['back', 'front']],
    ['a mapping', '{ front: { aliases: [a] } }', { back: null, front: { aliases: ['a'] } }],
  ])('merges the service’s networks with inherited networks: %s', (_, networks, expected) => {
    const text = `services:
  base: { image: x, networks: [back] }
  web: { extends: base, networks: ${networks} }
`
    expect(dataOf(adapt(text)).services.web.networks).toEqual(expected)
  })

  it('handles circular extends', () => {
    const adapted = adapt(
      'services:\n  a: {extends: b, image: x}\n  b: {extends: a}\n  c: {extends: {service: gone}, image: y}\n',
    )
    expect(dataOf(adapted).services.a.image).toBe('x')
    expect(titles(adapted)).toContain('c: The “extends” key is removed, because gone was not found')
  })

  it('adapts and merges included files', () => {
    const adapted = adapt(corpus('modern'))
    expect(adapted.source.compose).toEqual(['compose.yml', 'extra.yml'])
    expect(parse(textOf(adapted, 'extra.yml')).services.extra.deploy).toEqual({
      restart_policy: { condition: 'any' },
    })
  })
})

describe('a file that is included from another folder', () => {
  it('has its paths rebased to the folder of the including file', () => {
    const text = (path: string, content: string) => ({ path, text: content, encoding: 'utf8' as const })
    const { source } = adaptStack(
      {
        files: [
          text(
            'compose.yml',
            'include: [monitor/compose.yml]\nservices:\n  web: { image: web, env_file: web.env }\n',
          ),
          text('web.env', 'A=1\n'),
          text(
            'monitor/compose.yml',
            `services:
  probe:
    image: probe
    env_file: [probe.env]
    secrets: [token]
secrets: { token: { file: ./token.txt } }
`,
          ),
          text('monitor/probe.env', 'B=2\n'),
          text('monitor/token.txt', 'x'),
        ],
        compose: ['compose.yml'],
        env: {},
        profiles: [],
      },
      'shop',
      {},
    )
    expect(source.compose).toEqual(['compose.yml', 'monitor/compose.yml'])
    const { file, problems } = loadStack(source)
    expect(problems.filter(({ severity }) => severity === 'error')).toEqual([])
    const { services } = stackRequests(file ?? expect.fail(), 'shop', '1.45')
    const env = (value: string) => ({ TaskTemplate: { ContainerSpec: { Env: [value] } } })
    expect(services.toSorted((a, b) => a.name.localeCompare(b.name))).toMatchObject([
      { name: 'shop_probe', spec: env('B=2') },
      { name: 'shop_web', spec: env('A=1') },
    ])
  })
})

describe('variables and options of included files', () => {
  const probe = `services:
  probe:
    image: "probe:\${TAG}"
    hostname: \${HOST_NAME:-none}
    environment: { PASSWORD: "\${PASSWORD}", SIGN: "\${SIGN}", COST: "5$$TAG", LEVEL: "\${LEVEL:-info}", ZONE: $ZONE }
    env_file: probe.env
`
  const env = "TAG=2\nPASSWORD=hunter2\nSIGN='a$b'\nZONE=inner\n"
  const main = (include: string) => `include: [${include}]\nservices: { web: { image: "web:\${TAG:-1}" } }\n`
  const expected = { SIGN: 'a$b', COST: '5$TAG', LEVEL: 'info', ZONE: 'outer', FROM: 'file' }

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
  ])('applies the variables to the included file only: %s', (_, include, otherFiles) => {
    const files = {
      'compose.yml': main(include),
      '.env': 'ZONE=outer\n',
      'mon/probe.yml': probe,
      ...otherFiles,
    }
    const adapted = adapt(sourceOf(files))
    const { services } = stackOf(adapted)
    expect(services.map(({ image }) => image)).toEqual(['probe:2', 'web:1'])
    expect(services[0]).toMatchObject({ hostname: 'none', environment: expected })
    expect(titles(adapted)).toContain(
      'The values of these variables are written into mon/probe.yml as defaults: TAG, SIGN',
    )
  })

  it('gives each value the type that its key expects', () => {
    const text =
      'services: { a: { image: a, user: $ID, stdin_open: "${OPEN}", command: [$TEXT, "${NO:-b}", "x${NO}"] } }\n'
    const env = 'ID=010\nOPEN=true\nTEXT="a: b # c"\nNO=\n'
    const adapted = adapt(sourceOf({ 'compose.yml': 'include: [m/a.yml]\n', 'm/a.yml': text, 'm/.env': env }))
    expect(stackOf(adapted).services[0]).toMatchObject({
      user: '010',
      stdin_open: true,
      command: ['a: b # c', 'b', 'x'],
    })
  })

  it('warns about possible secrets and never writes their values', () => {
    const files = { 'compose.yml': main('mon/probe.yml'), 'mon/probe.yml': probe, 'mon/.env': env }
    const adapted = adapt(sourceOf(files))
    expect(adapted.problems).toMatchObject([
      { code: 'adapt.includedVariables', message: expect.stringContaining('uses PASSWORD from mon/.env') },
    ])
    expect(JSON.stringify([adapted.adaptations, adapted.problems])).not.toContain('hunter2')
    expect(textOf(adapted, 'mon/probe.yml')).toContain('"${PASSWORD}"')
  })

  it('warns about a missing env file', () => {
    const include = '{ path: mon/probe.yml, env_file: gone.env }'
    const adapted = adapt(sourceOf({ 'compose.yml': main(include), 'mon/probe.yml': probe, 'mon/.env': env }))
    expect(adapted.problems).toMatchObject([
      { code: 'adapt.includedEnvMissing', place: { file: 'compose.yml' } },
    ])
  })

  it('applies to nested include and extends', () => {
    const adapted = adapt(
      sourceOf({
        'compose.yml': 'include: [{ path: a/a.yml, project_directory: . }]\n',
        'a/a.yml': 'include: [b/b.yml]\nservices: { a: { extends: { file: b/base.yml, service: base } } }\n',
        'b/b.yml': 'services: { b: { image: "b:${TAG}" } }\n',
        'b/base.yml': 'services: { base: { image: base, env_file: base.env } }\n',
        'b/base.env': 'BASE=1\n',
        'b/.env': 'TAG=4\n',
      }),
    )
    expect(stackOf(adapted).services).toMatchObject([
      { name: 'a', image: 'base', environment: { BASE: '1' } },
      { name: 'b', image: 'b:4' },
    ])
  })
})

it('detects a one-off dependency in an included file', () => {
  const adapted = adapt(
    sourceOf({
      'compose.yml': 'include: [jobs.yml]\nservices: { web: { image: web } }\n',
      'jobs.yml': `services:
  migrate: { image: web }
  app: { image: web, depends_on: { migrate: { condition: service_completed_successfully } } }
`,
    }),
  )
  const { services } = stackOf(adapted)
  expect(services.map(({ name, deploy }) => [name, deploy?.restart_policy?.condition])).toEqual([
    ['app', undefined],
    ['migrate', 'on-failure'],
    ['web', undefined],
  ])
})

it('a file that is included twice is merged once', () => {
  const otherFiles = { 'm.yml': 'services: { m: { image: m } }\n' }
  const adapted = adapt(sourceOf({ 'compose.yml': 'include: [m.yml, ./m.yml]\n', ...otherFiles }))
  expect(adapted.source.compose).toEqual(['compose.yml', 'm.yml'])
  expect(titles(adapted)).toContain(
    'The “include” section is removed, and its file is merged into the stack: m.yml',
  )
})
