// Tests the translation of a Compose project, through the files that the loader reads.
import { describe, expect, it } from 'vitest'
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import type { AdaptChoices, StackSource } from '#shared/model/swarm/stack.ts'
import { sourceOf } from '#testing/compose/swarmAdaptationFixture.ts'
import { loadStack } from '../loadStack.ts'
import { resolveBuilds } from '../resolveBuilds.ts'
import { adaptStack } from './adaptStack.ts'

interface Options extends Partial<StackSource> {
  readonly others?: Readonly<Record<string, string>>
  readonly choices?: AdaptChoices
  readonly isLocal?: boolean
}

function translate(text: string, { others, choices = {}, isLocal = false, ...rest }: Options = {}) {
  const source = { ...sourceOf({ 'compose.yml': text, ...others }), ...rest }
  const result = adaptStack(source, { stack: 'shop', choices, isLocal })
  const { file, problems } = loadStack(result.source)
  const record = readProjectRecord(result.source) ?? expect.fail('no record')
  return {
    ...result,
    file,
    problems,
    record,
    services: Object.fromEntries(file?.services.map((service) => [service.name, service]) ?? []),
    builds: Object.fromEntries(resolveBuilds(result.source)),
    // Most services here have no port. setupServices.test.ts covers the question that this raises.
    questions: result.adaptations.flatMap(({ id, effect }) =>
      effect === 'asked' && !id.endsWith('.restart_policy') ? id : [],
    ),
    notes: record.notes.map(({ severity, code }) => `${severity} ${code}`),
  }
}

const services = (...lines: string[]): string => `services:\n${lines.map((line) => `  ${line}\n`).join('')}`

describe('the record', () => {
  it('is written even if nothing else changes', () => {
    const { record, problems } = translate(services('web: { image: web }'))
    expect(record).toMatchObject({ origin: 'files', files: ['compose.yml'], local: false, builds: {} })
    expect(problems).toEqual([])
  })

  it('returns choices and file names as they were given', () => {
    const choices = { a: { on: false }, 80: { on: true, way: 'bind', text: '/srv/a$b/$$c' } }
    const text = services('web: { image: web }')
    const { record, problems } = translate(text, {
      choices,
      others: { 'a$b.yml': text },
      compose: ['a$b.yml'],
    })
    expect(record).toMatchObject({ choices, files: ['a$b.yml'] })
    expect(problems).toEqual([])
  })
})

it('lists only the left-out mount of an ordinary project, and leaves no problem', () => {
  const text = `name: notes\n${services(
    'web: { build: ., ports: ["80:80"], container_name: web1, depends_on: [db], volumes: [".:/app", "./a.conf:/etc/a.conf"] }',
    'db: { image: postgres, restart: always, expose: [5432], privileged: false, volumes: ["data:/var/lib/postgresql/data"] }',
  )}volumes: { data: }\n`
  const { questions, problems, name, notes } = translate(text, {
    others: { 'a.conf': 'a', Dockerfile: 'FROM node\nCOPY . .' },
  })
  expect({ questions, problems, name, notes }).toEqual({
    questions: ['services.web.volumes./app'],
    problems: [],
    name: 'notes',
    notes: ['note mountLeftOut', 'note routingMesh'],
  })
})

describe('builds', () => {
  it.each([
    ['FROM app-base AS tools\nFROM alpine\nCOPY --from=tools /a /a', true],
    ['FROM shop-api:latest', true],
    ['FROM app-base AS unused\nFROM alpine', false],
    ['FROM app-base:2', false],
    ['FROM postgres', false],
    ['FROM nginx', false],
  ])('refuse a base image that another service builds: %j', (Dockerfile, isRefused) => {
    const text = services(
      'base: { build: base, image: app-base }',
      'api: { build: api }',
      'db: { image: postgres }',
      'web: { build: ., image: nginx }',
    )
    const errors = translate(text, { others: { Dockerfile }, compose: ['compose.yml'] }).problems
    expect(errors.filter(({ severity }) => severity === 'error').map(({ hint }) => hint)).toEqual(
      isRefused ? [expect.stringContaining('stages of one Dockerfile')] : [],
    )
  })

  it('start from an existing image of another service by choice', () => {
    const text = services('base: { build: base, image: app-base }', 'web: { build: . }')
    const choices = { 'services.web.base': { way: 'accept' } }
    const { record } = translate(text, { others: { Dockerfile: 'FROM app-base' }, choices })
    expect(record.notes).toMatchObject([{ severity: 'warning', code: 'unsupported' }])
  })

  it('keep a service out that the user left out because of its build secrets', () => {
    const text = `${services('web: { image: web }', 'api: { build: { secrets: [token] } }')}secrets: { token: { environment: TOKEN } }`
    const list = (choices: AdaptChoices) => Object.keys(translate(text, { choices }).services).toSorted()
    expect(list({ 'services.api': { way: 'omit' } })).toEqual(['web'])
    expect([list({}), list({ 'services.api': { way: 'accept' } })]).toEqual([
      ['api', 'web'],
      ['api', 'web'],
    ])
  })

  it.each([
    ['a list', '["UNSET", "TOKEN", "EMPTY=", "V=${V:-2}"]'],
    ['a mapping', '{ UNSET: , TOKEN: , EMPTY: "", V: "${V:-2}" }'],
  ])('expand the arguments in %s, without storing their values', (_, args) => {
    const text = services(`web: { image: x:1, build: { context: "./\${DIR}", args: ${args} } }`)
    const result = translate(text, { env: { DIR: 'web', TOKEN: 's3cret' } })
    expect(result.builds).toEqual({
      web: {
        context: './web',
        dockerfile: 'Dockerfile',
        hidden: ['s3cret'],
        args: { TOKEN: 's3cret', EMPTY: '', V: '2' },
      },
    })
    expect(result.services['web']?.image).toBe('swarmdeck.invalid/unbuilt')
    expect(result.source.files[0]?.text).not.toContain('s3cret')
    expect([...(result.file?.read.variables ?? [])]).toEqual(expect.arrayContaining(['DIR', 'TOKEN', 'V']))
    expect(result.problems).toEqual([])
  })

  it('interpolate an inline Dockerfile', () => {
    const text = services('web: { build: { dockerfile_inline: "FROM web:${TAG:-1}\\nRUN echo $$HOME" } }')
    expect(translate(text).builds['web']?.inline).toBe('FROM web:1\nRUN echo $HOME')
  })

  it('are merged across files', () => {
    const {
      builds,
      services: loaded,
      problems,
    } = translate(services('web: { build: { context: web, args: { A: 1, B: 1 } } }'), {
      others: { 'b.yml': services('web: { image: web:2, build: { target: dev, args: [B=2] } }') },
      compose: ['compose.yml', 'b.yml'],
    })
    expect(builds['web']).toEqual({
      context: 'web',
      dockerfile: 'Dockerfile',
      target: 'dev',
      args: { A: '1', B: '2' },
    })
    expect(loaded['web']?.image).toBe('swarmdeck.invalid/unbuilt')
    expect(problems).toEqual([])
  })

  it('are shared with services that name the built image', () => {
    const { builds, services: loaded } = translate(
      services(
        'early: { image: "app:latest" }',
        'web: { build: web, image: app }',
        'api: { build: api }',
        'job: { image: shop-api }',
        'other: { image: "app:1" }',
      ),
    )
    expect(Object.entries(builds).map(([name, { context }]) => `${name} ${context}`)).toEqual([
      'early web',
      'web web',
      'api api',
      'job api',
    ])
    expect(
      Object.values(loaded).flatMap(({ name, image }) => (image === 'swarmdeck.invalid/unbuilt' ? [] : name)),
    ).toEqual(['other'])
  })

  it('keep their contexts through include and extends', () => {
    const { builds } = translate(
      `include: [apps/app.yml]\n${services('web: { extends: { file: base/base.yml, service: base }, build: { args: [B=2] } }')}`,
      {
        others: {
          'apps/app.yml': services('app: { build: { dockerfile: Appfile } }'),
          'base/base.yml': services('base: { build: src }'),
        },
      },
    )
    expect(builds).toMatchObject({
      app: { context: './apps' },
      web: { context: './base/src', args: { B: '2' } },
    })
  })

  it('warn about ignored options that change the image', () => {
    const { record } = translate(services('web: { build: { network: host, cache_from: [a], x-bake: {} } }'))
    expect(record.notes).toMatchObject([
      { severity: 'warning', message: expect.stringMatching(/options: network\.$/) },
    ])
  })

  it('offer a registry', () => {
    const findRegistry = (service: string) =>
      translate(services(service)).adaptations.find(({ id }) => id === 'registry')
    expect(findRegistry('web: { build: . }')).toMatchObject({ effect: 'changed', text: '' })
    expect(findRegistry('web: { image: web }')).toBeUndefined()
  })
})

describe('the start order', () => {
  it.each(['restart: "no"', 'restart: on-failure', 'healthcheck: { test: [CMD, curl] }'])(
    'becomes labels, with a migration that has %s',
    (setting) => {
      const { services: loaded, problems } = translate(
        services(
          'db: { image: db }',
          `migrate: { image: app, ${setting}, depends_on: { db: { condition: service_healthy } } }`,
          'web: { image: app, links: ["db:sql"], deploy: { labels: [a=b] }, depends_on: { migrate: { condition: service_completed_successfully } } }',
        ),
      )
      expect(loaded['web']?.deploy?.labels).toEqual({
        a: 'b',
        'swarmdeck.after': 'db:started,migrate:completed',
      })
      expect(loaded['migrate']).toMatchObject({
        healthcheck: { disable: true },
        deploy: {
          labels: { 'swarmdeck.after': 'db:healthy', 'swarmdeck.run-once': 'true' },
          restart_policy: { condition: 'none' },
          update_config: { parallelism: 0, failure_action: 'continue' },
        },
      })
      expect(problems).toEqual([])
    },
  )

  it('needs a required dependency to be in an active profile', () => {
    const text = (required: boolean) =>
      services(
        'debug: { image: debug, profiles: [debug] }',
        `web: { image: web, depends_on: { debug: { condition: service_started, required: ${String(required).toUpperCase()} } } }`,
      )
    expect(translate(text(true)).problems).toMatchObject([
      { severity: 'error', message: 'web depends on debug, which is not in an active profile.' },
    ])
    expect(translate(text(false)).problems).toEqual([])
    expect(translate(text(false)).services['web']?.deploy?.labels).toBeUndefined()
    expect(translate(text(true), { profiles: ['debug'] }).problems).toEqual([])
  })

  it('reports a cycle at the user’s line', () => {
    const { problems } = translate(
      `name: a\n\n\n${services('a: { image: a, depends_on: [b] }', 'b: { image: b, volumes_from: [a] }')}`,
    )
    expect(problems).toMatchObject([
      {
        severity: 'error',
        message: 'The services wait for each other: a → b → a.',
        place: { file: 'compose.yml', line: 5 },
      },
    ])
  })
})

it('keeps Swarm from stopping a service that starts slowly or checks its own name', () => {
  const { services: loaded } = translate(
    services(
      'web: { image: web, healthcheck: { test: [CMD, curl, "http://web:3000"] }, depends_on: { db: { condition: service_healthy } } }',
      'db: { image: db, healthcheck: { test: db ping } }',
      'set: { image: web, hostname: a, healthcheck: { test: curl set, start_period: 1s } }',
    ),
  )
  expect(
    Object.values(loaded).map(({ hostname, healthcheck }) => [hostname, healthcheck?.start_period]),
  ).toEqual([
    ['web', 120e9],
    [undefined, undefined],
    ['a', 1e9],
  ])
})

describe('a service that Swarm cannot run', () => {
  const text = (setting: string) =>
    services(
      'vpn: { image: gluetun }',
      `app: { image: app, ${setting} }`,
      'web: { image: web, depends_on: [app] }',
    )

  it.each([
    ['devices: ["/dev/ttyUSB0:/dev/ttyUSB0"]', '“devices”'],
    ['gpus: all', '“gpus”'],
    [
      'deploy: { resources: { reservations: { devices: [{ capabilities: [gpu] }] } } }',
      '“deploy.resources.reservations.devices”',
    ],
    ['privileged: "${ROOT:-true}"', '“privileged”'],
    ['network_mode: "service:vpn"', '“network_mode: service:vpn”'],
    ['pid: "container:other"', '“pid: container:other”'],
    ['ipc: "service:vpn"', '“ipc: service:vpn”'],
    ['networks: { default: { ipv4_address: 172.28.0.2 } }', '“ipv4_address”'],
    ['runtime: nvidia', '“runtime”'],
    ['pre_start: [{ command: a, privileged: false, per_replica: true }]', '“pre_start” with “per_replica”'],
    [
      'build: { ssh: [default], additional_contexts: { a: b } }',
      '“build.ssh” and “build.additional_contexts”',
    ],
  ])('is refused, left out or accepted: %s', (setting, needs) => {
    const refused = translate(text(setting))
    expect(refused.problems).toMatchObject([
      {
        severity: 'error',
        message: `app cannot be deployed, because it needs ${needs}.`,
        place: { line: 3 },
      },
    ])
    expect(refused.adaptations.filter(({ effect }) => effect === 'refused')).toMatchObject([
      { id: 'services.app', way: 'refuse' },
    ])

    const omitted = translate(text(setting), { choices: { 'services.app': { way: 'omit' } } })
    expect(Object.keys(omitted.services)).toEqual(['vpn', 'web'])
    expect(omitted).toMatchObject({ problems: [], builds: {}, notes: ['note cannotRun'] })

    const accepted = translate(text(setting), { choices: { 'services.app': { way: 'accept' } } })
    expect(accepted.services['app']?.deploy?.replicas).toBeUndefined()
    expect(accepted).toMatchObject({ problems: [], notes: ['warning cannotRun'] })
  })

  it('is refused again if it needs more than the user accepted', () => {
    const { source } = translate(text('privileged: true'), { choices: { 'services.app': { way: 'accept' } } })
    const choices = readProjectRecord(source)?.choices ?? {}
    expect(translate(text('privileged: true'), { choices }).problems).toEqual([])
    expect(translate(text('privileged: true, devices: [/dev/a]'), { choices }).problems).toMatchObject([
      { severity: 'error', message: expect.stringContaining('devices') },
    ])
  })

  it('cannot be accepted with a remote build context', () => {
    const { problems } = translate(text('build: "https://example.com/a.git"'), {
      choices: { 'services.app': { way: 'accept' } },
    })
    expect(problems).toMatchObject([
      { severity: 'error', message: expect.stringContaining('a remote build context') },
    ])
  })

  it.each([
    'devices: []',
    'privileged: false',
    'runtime: runc',
    'network_mode: host',
    'devices: [/dev/a], profiles: [usb]',
  ])('does not refuse a service with %s', (setting) =>
    expect(translate(services('a: { image: a }', `b: { image: b, ${setting} }`))).toMatchObject({
      problems: [],
      notes: [],
    }),
  )

  it('only warns about other unsupported keys', () => {
    expect(translate(text('pid: host'))).toMatchObject({ problems: [], notes: ['warning unsupported'] })
  })
})

describe('variables', () => {
  const expand = (value: string, options: Options = {}) => {
    const { services: loaded, problems } = translate(
      services(`web: { image: web, environment: { V: '${value}' } }`),
      options,
    )
    return problems.length > 0 ? problems.map(({ code }) => code) : loaded['web']?.environment?.['V']
  }

  it.each([
    ['${A:+x${A}}', 'xa'],
    ['${U:+https://${U}}', ''],
    ['${U:-${EMPTY:-${A}}}/$$A', 'a/$A'],
    ['${EMPTY-x}${EMPTY+y}${EMPTY:+z}', 'y'],
    ['${U:-{"a":1}}', '{"a":1}'],
    ['$A-b costs 5$', 'a-b costs 5$'],
    ['${A:?needs -x}', 'a'],
    ['${U:?set it} ${A}', ['compose.variableMissing']],
    ['${U:-${W}}', ['compose.variableUnset']],
    ['${A', ['compose.variable']],
    ['${A/b/c}', ['compose.variable']],
  ])('%s has Compose’s value', (value, expected) => {
    expect(expand(value, { env: { A: 'a', EMPTY: '' } })).toEqual(expected)
  })

  it('include the project’s name and folder', () => {
    const others = { '.env': 'COMPOSE_PROJECT_NAME=old\nHOST=${COMPOSE_PROJECT_NAME}.test\n' }
    const origin = { folder: '/srv/a', home: '/root' }
    expect(expand('$COMPOSE_PROJECT_NAME $PWD', { others, origin })).toBe('shop /srv/a')
    expect(translate(`name: other\n${services('web: { image: web }')}`, { others }).name).toBe('old')
  })

  it('select profiles, unless profiles are given', () => {
    const text = services(
      'a: { image: a, profiles: [a] }',
      'b: { image: b, profiles: [b] }',
      'c: { image: c, profiles: [c] }',
    )
    const others = { '.env': 'COMPOSE_PROFILES=a,b\n' }
    expect(Object.keys(translate(text, { others }).services)).toEqual(['a', 'b'])
    expect(Object.keys(translate(text, { others, profiles: ['c'] }).services)).toEqual(['c'])
  })
})

it.each([
  [{}, ['web'], ['note overrideLeftOut']],
  [{ isLocal: true }, ['web', 'admin'], []],
  [{ choices: { override: { way: 'in' } } }, ['web', 'admin'], []],
])('reads the override file only on this computer or by choice: %j', (options, names, notes) => {
  const compose = ['compose.yml', 'compose.override.yml']
  const others = { 'compose.override.yml': services('admin: { image: adminer }') }
  const result = translate(services('web: { image: web }'), { others, compose, ...options })
  expect(Object.keys(result.services)).toEqual(names)
  expect(result).toMatchObject({ notes, record: { files: compose } })
})

describe('a string command', () => {
  it.each([
    ['migrate && serve', ['migrate'], ['compose.commandOperator']],
    ['sh -c "migrate && serve"', ['sh', '-c', 'migrate && serve'], []],
    ['serve --rule=Host(a)', ['serve', '--rule=Host(a)'], []],
  ])('warns only if a part is ignored: %s', (command, words, codes) => {
    const { services: loaded, problems } = translate(services(`web: { image: web, command: '${command}' }`))
    expect(loaded['web']?.command).toEqual(words)
    expect(problems.map(({ code }) => code)).toEqual(codes)
  })

  it.each([
    ['a stack file', ''],
    ['a revision of version 0.4', 'x-swarmdeck: { origin: folder, translator: "2" }'],
  ])('follows the Docker CLI in %s', (_, record) => {
    const text = services(String.raw`web: { image: web, command: 'a "b\nc" && d #e' }`) + record
    const { file } = loadStack(sourceOf({ 'compose.yml': text }))
    expect(file?.services[0]?.command).toEqual(['a', 'bnc', '&&', 'd'])
  })
})

describe('ports', () => {
  it('are listed if they are left out or lose their address', () => {
    const { notes } = translate(
      services(
        'web: { image: web, ports: ["80:80", "127.0.0.1:81:81", "10.0.0.1:82:82"] }',
        'db: { image: postgres, ports: ["5432:5432"] }',
      ),
    )
    expect(notes).toEqual([
      'warning portLeftOut',
      'warning portAddress',
      'note portLeftOut',
      'note routingMesh',
    ])
  })

  it('keep a stored choice if the list changes', () => {
    const text = (ports: string) => services(`web: { image: web, ports: [${ports}] }`)
    const [id = ''] = translate(text('"127.0.0.1:80:80"')).questions
    const later = translate(text('"127.0.0.1:9000:9000", "127.0.0.1:80:80"'), {
      choices: { [id]: { way: 'everywhere' } },
    })
    expect(later.services['web']?.ports?.map(({ published }) => published)).toEqual([80])
  })

  it('decide whether a database or broker gets dnsrr', () => {
    const { services: loaded } = translate(
      services(
        'db: { image: postgres, ports: ["5432:5432"] }',
        'queue: { image: "rabbitmq:4" }',
        'mesh: { image: rabbitmq, ports: ["15672:15672"] }',
        'chosen: { image: redis, deploy: { endpoint_mode: vip } }',
        'web: { image: web }',
      ),
    )
    expect(Object.values(loaded).map(({ deploy }) => deploy?.endpoint_mode)).toEqual([
      'dnsrr',
      'dnsrr',
      undefined,
      'vip',
      undefined,
    ])
  })
})

it('keeps mounted folders as bind mounts on this computer only', () => {
  const text = services(
    'web: { build: api, volumes: ["./api:/app", "./site:/www:ro", "~/media:/media", "./a.conf:/etc/a.conf"] }',
  )
  const options = {
    others: { 'a.conf': 'a', 'site/index.html': 'hi' },
    origin: { folder: '/home/a$b/shop', home: '/home/a$b' },
  }
  const local = translate(text, { ...options, isLocal: true })
  expect(local.services['web']?.volumes?.map(({ source }) => source)).toEqual([
    '/home/a$b/shop/api',
    '/home/a$b/shop/site',
    '/home/a$b/media',
  ])
  expect(local).toMatchObject({
    questions: [],
    problems: [],
    services: { web: { configs: [{ target: '/etc/a.conf' }] } },
  })
  expect(translate(text, options).services['web']?.volumes).toMatchObject([
    { type: 'volume', target: '/app' },
    { type: 'volume', target: '/media' },
  ])
})

it('copies a text file of an unknown kind, and says that it is read-only', () => {
  const result = translate(services('web: { image: web, volumes: ["./a.rules:/a.rules"] }'), {
    others: { 'a.rules': 'a' },
  })
  expect(result).toMatchObject({
    questions: ['services.web.volumes./a.rules'],
    notes: ['note mountReadOnly'],
  })
  expect(result.services['web']?.configs).toMatchObject([{ target: '/a.rules' }])
})

it('shortens a config’s key to fit a long stack name', () => {
  const path = 'logstash/pipeline/logstash-nginx.conf'
  const source = sourceOf({
    'compose.yml': services(`web: { image: web, volumes: ["./${path}:/a"] }`),
    [path]: 'a',
  })
  const result = adaptStack(source, { stack: 'a'.repeat(36) })
  expect(loadStack(result.source).check.configs).toEqual(['logstash_nginx_conf'])
})

it('names a volume after its files, unless a service can write to it', () => {
  const listVolumes = (page: string, mode: string) => {
    const others = Object.fromEntries(Array.from({ length: 21 }, (_, index) => [`site/${index}.html`, page]))
    const text = services(
      'web: { image: web, volumes: ["./site:/www:ro"] }',
      `cms: { image: cms, volumes: ["./site/:/www:${mode}"] }`,
    )
    return Object.keys(translate(text, { others }).file?.volumes ?? {})
  }
  expect(listVolumes('a', 'ro')).toEqual([expect.stringMatching(/^site_\w{8}$/)])
  expect(listVolumes('a', 'ro')).toEqual(listVolumes('a', 'ro'))
  expect(listVolumes('a', 'ro')).not.toEqual(listVolumes('b', 'ro'))
  expect(listVolumes('a', 'rw')).toEqual(['site'])
})

it('reads a secret from its variable', () => {
  const text = `${services('web: { image: web, secrets: [token] }')}secrets: { token: { environment: TOKEN } }\n`
  expect(translate(text, { others: { '.env': 'TOKEN=abc\n' } })).toMatchObject({
    questions: [],
    problems: [],
    file: { secrets: { token: { file: expect.any(String) } } },
  })
  expect(translate(text).questions).toEqual(['secrets.token.environment'])
})
