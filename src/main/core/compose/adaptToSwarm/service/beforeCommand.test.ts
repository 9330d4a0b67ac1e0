import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { toBeforeChoice } from '#shared/compose/beforeCommands.ts'
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import type { AdaptChoices, StackSource } from '#shared/model/swarm/stack.ts'
import { getPath, recordOf } from '#shared/util/json.ts'
import { translateFiles } from '#testing/compose/translatedProject.ts'
import { loadStack } from '../../loadStack.ts'

const WEB = 'web: { build: . }'
const DB = 'db: { image: "postgres:17" }'

function translate(
  lines: string[],
  choices: AdaptChoices = toBeforeChoice('web', 'migrate'),
  files = {},
  deployed?: StackSource,
) {
  const text = `services:\n${lines.map((each) => `  ${each}\n`).join('')}networks: { back: {} }`
  const { source } = translateFiles(
    { 'compose.yml': text, Dockerfile: 'FROM node', ...files },
    { choices, ...(deployed && { deployed }) },
  )
  const services = recordOf(getPath(parse(source.files[0]?.text ?? ''), 'services'))
  const order = Object.entries(services).flatMap(([name, service]) => {
    const after = getPath(service, 'deploy', 'labels', 'swarmdeck.after')
    return typeof after === 'string' ? [[name, after] as const] : []
  })
  return {
    source,
    services,
    record: readProjectRecord(source),
    job: recordOf(services['web-before']),
    order: Object.fromEntries(order),
    errors: loadStack(source).problems.flatMap(({ severity, message }) =>
      severity === 'error' ? message : [],
    ),
  }
}

test.each(['mode: global', 'replicas: 3'])('copies a service with %s, without its address', (mode) => {
  const { job, record, errors } = translate([
    `web: { build: ., environment: [A=b], user: app, ports: ["80:80"], container_name: site, hostname: site,
      networks: [back], labels: [traefik.enable=true, a=b], healthcheck: { test: check }, restart: always,
      deploy: { ${mode}, resources: { reservations: { memory: 1g } } } }`,
  ])
  expect(job).toEqual({
    image: 'swarmdeck.invalid/unbuilt',
    command: ['migrate'],
    environment: ['A=b'],
    user: 'app',
    networks: { back: {} },
    healthcheck: { disable: true },
    deploy: {
      endpoint_mode: 'dnsrr',
      labels: { 'swarmdeck.before': 'web', 'swarmdeck.run-once': 'true' },
      resources: {},
      restart_policy: { condition: 'none' },
      update_config: { parallelism: 0, failure_action: 'continue' },
    },
  })
  expect([record?.builds['web-before'], errors]).toEqual([record?.builds['web'], []])
})

test.each([
  ['./manage.py migrate  --name "a b"', ['./manage.py', 'migrate', '--name', 'a b']],
  ["python -c 'run(); $a'", ['python', '-c', 'run(); $$a']],
  ['migrate && seed', ['sh', '-ec', 'migrate && seed']],
  ['psql "$URL"', ['sh', '-ec', 'psql "$$URL"']],
  ['A=b migrate', ['sh', '-ec', 'A=b migrate']],
])('uses a shell only if %s needs it', (command, words) => {
  const { job, record } = translate([WEB], toBeforeChoice('web', command))
  expect([job['command'], record?.choices['services.web.before']?.text]).toEqual([words, command])
})

test.each([
  ['', 'ENTRYPOINT ["/init.sh"]\nCMD ["serve"]', undefined, 'command'],
  ['', 'ENTRYPOINT ["/init.sh"]\nCMD ["serve"]', 'off', 'entrypoint'],
  ['', 'ENTRYPOINT ["/serve"]', undefined, 'entrypoint'],
  ['command: serve', 'ENTRYPOINT ["/init.sh"]', undefined, 'command'],
  ['entrypoint: /serve', 'CMD ["serve"]', undefined, 'entrypoint'],
])('keeps an entrypoint only if it takes a command: %s %s %s', (more, lines, way, key) => {
  const choices = { ...toBeforeChoice('web', 'migrate'), 'services.web.beforeEntrypoint': { way } }
  const { job } = translate([`web: { build: ., ${more} }`], choices, { Dockerfile: `FROM node\n${lines}` })
  expect({ command: job['command'], entrypoint: job['entrypoint'] }).toEqual({ [key]: ['migrate'] })
})

test('waits for the databases and migrations, and holds back the services with the same image', () => {
  const { order } = translate([
    'web: { build: ., depends_on: [api] }',
    'api: { image: api, depends_on: [worker, queue] }',
    'worker: { build: ., depends_on: { migrate: { condition: service_completed_successfully } } }',
    'migrate: { build: . }',
    'other: { build: other }',
    'queue: { image: rabbitmq }',
    'backup: { image: "postgres:17", command: backup }',
    DB,
  ])
  expect(order).toEqual({
    'web-before': 'db:started,queue:started,migrate:completed',
    web: 'api:started,web-before:completed',
    worker: 'migrate:completed,web-before:completed',
    api: 'worker:started,queue:started',
  })
})

test('runs two commands for one image in turn, under free names', () => {
  const choices = { ...toBeforeChoice('web', 'a'), ...toBeforeChoice('worker', 'b') }
  const lines = ['web: { image: app }', 'worker: { image: app }', 'web-before: { image: other }']
  const both = 'web-before_2:completed,worker-before:completed'
  expect(translate(lines, choices).order).toEqual({
    web: both,
    worker: both,
    'worker-before': 'web-before_2:completed',
  })
})

test.each([
  ['command: postgres -c fsync=off', 'db:started'],
  ['command: [-c, fsync=off]', 'db:started'],
  ['entrypoint: /start, volumes: [{ type: volume, target: /var/lib/postgresql }]', 'db:started'],
  ['command: [psql, -h, postgres]', undefined],
])('tells a database from its client: %s', (settings, order) => {
  expect(translate([WEB, `db: { image: "postgres:17", ${settings} }`]).order['web-before']).toBe(order)
})

test('starts nginx after its upstream, unless that is a cycle or changes a deployed project', () => {
  const proxy = 'proxy: { image: nginx, volumes: ["./site.conf:/etc/nginx/conf.d/site.conf:ro"] }'
  const files = { 'site.conf': 'proxy_pass http://web:8000;' }
  const first = translate([WEB, proxy], {}, files)
  expect(first.order).toEqual({ proxy: 'web:started' })
  expect(translate([WEB, proxy], {}, files, first.source).order).toEqual(first.order)
  expect(translate([WEB, proxy], undefined, files).order['proxy']).toBe('web:started')
  const unordered = translate([WEB, proxy], {}, { 'site.conf': '' }).source
  expect(translate([WEB, proxy], {}, files, unordered).order).toEqual({})
  const cyclic = translate(['web: { build: ., depends_on: [proxy] }', proxy], {}, files)
  expect(cyclic.order).toEqual({ web: 'proxy:started' })
})

const STEPS = `web: { build: ., image: app, user: app, command: serve, environment: { A: a, B: b }, depends_on: [db], pre_start: [
      { image: busybox, user: root, command: chown app /data, per_replica: false },
      { command: [migrate], environment: [B=c, HOME], working_dir: /db }, { image: app } ] }`

test('runs the pre_start steps in order, and then the stored command', () => {
  const { services, order, record, errors } = translate([STEPS, DB])
  const done = (count: number) =>
    ['db:started', ...[1, 2, 3].slice(0, count).map((each) => `web-pre-start-${each}:completed`)].join()
  expect([errors, order]).toEqual([
    [],
    {
      'web-pre-start-1': done(0),
      'web-pre-start-2': done(1),
      'web-pre-start-3': done(2),
      'web-before': done(3),
      web: `${done(3)},web-before:completed`,
    },
  ])
  const image = 'swarmdeck.invalid/unbuilt'
  expect(services).toMatchObject({
    'web-pre-start-1': {
      image: 'busybox',
      user: 'root',
      command: 'chown app /data',
      environment: { B: 'b' },
    },
    'web-pre-start-2': { image, user: 'app', working_dir: '/db', environment: ['A=a', 'B=c', 'HOME'] },
    'web-pre-start-3': { image, command: 'serve' },
  })
  expect(Object.keys(record?.builds ?? {}).toSorted()).toEqual([
    'web',
    'web-before',
    'web-pre-start-2',
    'web-pre-start-3',
  ])
})

test.each([
  [{ way: 'accept', text: 'pre_start' }, ['web', 'db']],
  [{ way: 'omit' }, ['db']],
])('keeps the earlier choice %j for a service with pre_start', (choice, names) => {
  const { services, errors } = translate([STEPS, DB], { 'services.web': choice })
  expect([Object.keys(services), errors]).toEqual([names, []])
})

test('gives the reason for a newer Compose key', () => {
  const text = `services: { a: { image: a, umask: 0o022, networks: { default: { use_service_name_alias: false } } } }
jobs: { b: { image: b, triggers: { manual: true } } }`
  const { source } = translateFiles({ 'compose.yml': text })
  expect(loadStack(source).problems).toEqual([])
  expect(JSON.stringify(readProjectRecord(source)?.notes)).toMatch(/task’s umask.*jobs are experimental/)
})

test.each([
  ['app', 'migrate', ['The project has no service app.']],
  ['db', 'psql', ['db is a database, so no command can use it before it starts.']],
  ['web', ' ', ['The command is empty.']],
  ['web', 'echo "a', ['The closing quote (") is missing.']],
  ['app', null, []],
  ['debug', 'migrate', []],
])('adds no service for %s=%s', (service, command, messages) => {
  const lines = [WEB, DB, 'debug: { build: ., profiles: [debug] }']
  const { errors, order } = translate(lines, toBeforeChoice(service, command))
  expect([errors, order]).toEqual([messages, {}])
})

test('runs again if a mounted folder’s code changes', () => {
  const choices = { ...toBeforeChoice('web', 'migrate'), 'folders.www': { way: 'update' } }
  const [first, second] = ['a', 'b'].map((text) =>
    translate(
      ['web: { image: php, volumes: ["./www:/www"] }'],
      { ...choices, 'services.web.volumes./www': { way: 'local' } },
      { 'www/index.php': text },
    ),
  )
  expect(first?.job['labels']).not.toEqual(second?.job['labels'])
  expect(first?.record?.sources['web-before']).toEqual({ '/www': 'www' })
})
