// Each command has a new data folder, so it knows only the history that the swarm has.
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { startDemoEngine, type DemoEngine } from '../../demo/engine.ts'
import { startBuildingEngine } from '#testing/engine/buildingEngine.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { createProjectFolder, type Files } from '#testing/stacks/projectFolder.ts'
import type { Report } from './report.ts'

vi.setConfig({ testTimeout: 60_000 })

let demo: DemoEngine
let count = 0

beforeAll(startFastClock)
beforeAll(async () => {
  demo = await startDemoEngine({ nodes: 1, services: 0, randomEvents: false, speed: 100 })
})
afterAll(() => demo.close())

const PASSWORD = 'pr0duction-pw'
const web = (more: string, rest = '') =>
  `services:\n  web: { image: "nginx:\${TAG:-1}", restart: always, ${more} }\n${rest}`

function open(name: string, files: Files, socketPath = demo.socketPath) {
  const project = createProjectFolder(name, files, { env: { DOCKER_HOST: `unix://${socketPath}` } })
  async function run(code: number, line: string, env = {}) {
    const { out, err, ...result } = await project.run(line, { env })
    expect(result.code, out + err).toBe(code)
    expect(out + err).not.toContain(PASSWORD)
    return out + err
  }
  /** Returns the changed fields of the services, with their new values. */
  async function plan(flags = '', env = {}) {
    const { out, err, code } = await project.run(`up --keep-env --dry-run --json ${flags}`.trim(), { env })
    expect(code, out + err).toBe(0)
    expect(out + err).not.toContain(PASSWORD)
    const report: Report = JSON.parse(out)
    return (report.plan?.items ?? [])
      .filter(({ kind, verb }) => kind === 'service' && verb !== 'leave')
      .flatMap(({ verb, fields }) =>
        verb === 'update' ? fields.map((each) => `${each.name}=${each.after}`) : verb,
      )
  }
  return { write: project.write, run, plan }
}

/** Deploys `committed` with `ignored`, and returns a function that makes a clone without `ignored`. */
async function deploy(committed: Files, ignored: Files, flags = '', socketPath?: string) {
  const name = `shop${(count += 1)}`
  const owner = open(name, { ...committed, ...ignored }, socketPath)
  await owner.run(0, `up ${flags}`.trim())
  return { owner, clone: (files: Files = {}) => open(name, { ...committed, ...files }, socketPath) }
}

test('keeps .env and env files across computers and a rollback', async () => {
  const files = 'env_file: [app.env, { path: raw.env, format: raw }, { path: .env.local, required: false }]'
  const compose = (more = '') =>
    web(`environment: [A=$A, "DB_PASSWORD=\${DB_PASSWORD:?}", ${more}], ${files}`)
  const { owner, clone } = await deploy(
    { 'compose.yaml': compose() },
    { '.env': `TAG=2\nA=prod\nDB_PASSWORD=${PASSWORD}`, 'app.env': 'B="b $A"', 'raw.env': 'C="$c" #' },
  )
  expect(await clone().run(1, 'up')).toContain('pass --keep-env')
  expect(await clone().plan()).toEqual([])
  const samples = { '.env': 'A=dev\nTAG=3', 'app.env': 'B=dev', 'raw.env': 'C=dev', '.env.local': 'DEBUG=1' }
  const colleague = clone({ ...samples, 'compose.yaml': compose('"NEW=${NEW:-default}"') })
  expect(await colleague.plan('', { A: 'stray', NEW: 'stray' })).toEqual(['environment.NEW=default'])
  await colleague.run(0, 'up --keep-env')
  expect(await clone().plan()).toEqual(['environment.NEW=null'])

  expect(await colleague.run(1, 'up')).toContain('last deployed with --keep-env')
  await clone().run(0, 'rollback')
  expect(await colleague.run(1, 'up')).toContain('last deployed with --keep-env')
  expect(await owner.run(0, 'up --keep-env=false --dry-run')).toContain('No changes')
  owner.write({ 'app.env': 'B=changed' })
  await owner.run(0, 'up --keep-env=false')
  await owner.run(0, 'up')
})

test('keeps a raw .env', async () => {
  const compose = web('environment: [X=$A], env_file: [{ path: .env, format: raw }]')
  const { clone } = await deploy({ 'compose.yaml': compose }, { '.env': 'A=a\nB="b"' })
  expect(await clone().plan()).toEqual([])
})

test('needs no --env-file, and still remembers it', async () => {
  const { owner, clone } = await deploy(
    { 'compose.yaml': web('environment: [DB_PASSWORD, "A=${A:-unset}"]') },
    { 'prod.env': `DB_PASSWORD=${PASSWORD}` },
    '--env-file prod.env',
  )
  const colleague = clone({ '.env': 'A=dev' })
  for (const line of ['up', 'up --env-file prod.env'])
    expect(await colleague.run(1, line)).toContain('pass --keep-env')
  expect(await colleague.plan()).toEqual([])
  expect(await colleague.run(0, 'up --keep-env')).not.toContain('Warning')
  expect(await clone().plan()).toEqual([])
  expect(await owner.run(1, 'up')).toContain('last deployed with --env-file prod.env')
  await owner.run(0, 'up --env-file prod.env')
})

test.each(['.env', 'prod.env'])(
  'keeps the variables that only the translation uses, from %s',
  async (path) => {
    const committed = {
      'compose.yaml': web(
        'volumes: ["${DATA:-./data}:/data"], configs: [site]',
        '  jobs: { image: nginx, restart: always, profiles: [jobs] }\n  debug: { image: nginx, profiles: [debug] }\nconfigs: { site: { content: "host ${SITE:-localhost}" } }',
      ),
      'compose.prod.yaml': 'services: { web: { environment: [MODE=prod] } }',
      'compose.dev.yaml': 'services: { web: { environment: [MODE=dev] } }',
    }
    const values =
      'COMPOSE_PROFILES=jobs\nCOMPOSE_FILE=compose.yaml,compose.prod.yaml\nDATA=/srv\nSITE=shop.test'
    const separator = '\nCOMPOSE_PATH_SEPARATOR=,'
    const { clone } = await deploy(
      committed,
      { [path]: values + separator },
      path === '.env' ? '' : `--env-file ${path}`,
    )
    const colleague = clone({
      '.env': `COMPOSE_PROFILES=debug\nCOMPOSE_FILE=compose.yaml,compose.dev.yaml${separator}`,
    })
    expect(await colleague.plan('--prune')).toEqual([])
    await colleague.run(0, 'up --keep-env')
    expect(await clone().plan('--prune')).toEqual([])
  },
)

test('needs no value that the translation drops', async () => {
  const db = `  db:
    image: postgres:17
    container_name: $NAME
    environment: [POSTGRES_PASSWORD]
    ports: ["\${DB_PORT:-5432}:5432"]
    volumes: ["\${FOLDER:-./pg}:/var/lib/postgresql/data"]
  admin: { image: nginx, profiles: [debug], environment: [A=$ADMIN_PASSWORD] }`
  const { clone } = await deploy(
    { 'compose.yaml': web('ports: ["$BIND:${PORT}:80"], mem_limit: $MEMORY', db) },
    {
      '.env': `POSTGRES_PASSWORD=${PASSWORD}\nNAME=one\nDB_PORT=5433\nADMIN_PASSWORD=other\nBIND=0.0.0.0\nPORT=8123\nMEMORY=1g\nFOLDER=/srv/pg`,
    },
  )
  await clone().run(0, 'up --keep-env')
  expect(await clone().plan()).toEqual([])
})

test('names new variables, and takes a value only from -e', async () => {
  const compose = (more = '') => web(`environment: [A=$A, OLD=$OLD, ${more}], env_file: app.env`)
  const { clone } = await deploy({ 'compose.yaml': compose() }, { '.env': 'A=a\nLATER=l', 'app.env': 'B=b' })
  const colleague = clone({
    'compose.yaml': compose('NEW=$NEW, "LATER=${LATER:-x}", PASSED'),
    'app.env': 'C=dev',
  })
  const refusal = await colleague.run(1, 'up --keep-env', { NEW: 'stray' })
  expect(refusal).toContain('does not have the deployed value of LATER.')
  expect(refusal).toContain('have no default: NEW.')
  expect(refusal).toContain('stay unset: C, PASSED.')
  expect(refusal).toContain('pass -e NAME=VALUE')
  const flags = '-e NEW -e LATER=l -e A=2 -e B=2 -e C=2'
  expect(await colleague.run(1, `up --keep-env ${flags} -e TYPO=1`, { NEW: 'n' })).toContain('not use TYPO.')
  expect(await colleague.plan(flags, { NEW: 'n' })).toEqual(
    expect.arrayContaining(['A=2', 'B=2', 'C=2', 'NEW=n'].map((each) => `environment.${each}`)),
  )
  await colleague.run(0, `up --keep-env ${flags}`, { NEW: 'n' })
  expect(await colleague.plan()).toEqual([])
})

test.each(['.env', 'prod.env'])('names the values of builds and secrets from %s', async (path) => {
  const { socketPath } = await startBuildingEngine()
  const committed = {
    '.dockerignore': '*.env',
    Dockerfile: 'FROM scratch\nARG ARGUMENT\nCOPY Dockerfile /',
    'compose.yaml': `services:
  web: { build: { context: ., args: ["ARGUMENT=\${ARGUMENT:-x}"] }, restart: always, secrets: [key], configs: [db] }
secrets: { key: { environment: KEY } }
configs: { db: { content: "\${DB_PASSWORD:-sample}" } }`,
  }
  const values = { ARGUMENT: 'private-value', KEY: 'key-value', DB_PASSWORD: PASSWORD }
  const text = Object.entries(values)
    .map((each) => each.join('='))
    .join('\n')
  const { clone } = await deploy(
    committed,
    { [path]: text },
    `--detach --env-file ${path === '.env' ? 'none' : path}`,
    socketPath,
  )
  const refusal = await clone().run(1, 'up --keep-env')
  const names = /deployed value of (.*)\./.exec(refusal)?.[1]?.split(', ') ?? []
  expect(names.toSorted(), refusal).toEqual(Object.keys(values).toSorted())
  const changes = await clone().plan(names.map((name) => `-e ${name}`).join(' '), values)
  // A config becomes a secret if its password does not come from .env.
  expect(changes.filter((each) => path !== '.env' || !each.includes('_db='))).toEqual([])
})

test('does not build without a secret', async () => {
  const { clone } = await deploy({ 'compose.yaml': web('') }, {})
  const colleague = clone({
    Dockerfile: 'FROM scratch',
    'compose.yaml': web('build: { context: ., secrets: [npm] }', 'secrets: { npm: { environment: NPM } }'),
  })
  expect(await colleague.run(1, 'up --keep-env --dry-run', { NPM: 'stray' })).toContain('value of NPM.')
  await colleague.run(0, 'up --keep-env --dry-run -e NPM', { NPM: 'given' })
})

test('refuses to guess a mounted env file or a path', async () => {
  const compose = web('volumes: ["./.env:/app/.env:ro", "./${STAGE:-dev}.conf:/etc/app.conf:ro"]')
  const { clone } = await deploy(
    { 'compose.yaml': compose, 'prod.conf': 'prod', 'dev.conf': 'dev' },
    { '.env': `STAGE=prod\nDB_PASSWORD=${PASSWORD}` },
  )
  expect(await clone({ '.env': 'DB_PASSWORD=sample' }).run(1, 'up --keep-env --yes')).toContain(
    'cannot be read: .env.',
  )

  const other = await deploy(
    { 'compose.yaml': compose.replace('"./.env:/app/.env:ro", ', ''), 'prod.conf': 'prod' },
    { '.env': 'STAGE=prod' },
  )
  expect(await other.clone().run(1, 'up --keep-env --yes')).toContain('deployed variables: prod.conf.')
  expect(await other.clone().plan('-e STAGE=prod')).toEqual([])
})

test('ignores the values of a failed deploy', async () => {
  const { owner, clone } = await deploy({ 'compose.yaml': web('environment: [A]') }, { '.env': 'A=good' })
  owner.write({ '.env': 'A=bad\nTAG=broken' })
  await owner.run(1, 'up --yes')
  const colleague = clone()
  await colleague.run(0, 'up --keep-env')
  owner.write({ '.env': 'A=good' })
  expect(await owner.run(0, 'up --keep-env=false --dry-run')).toContain('No changes')
})

test('refuses a first deploy, and flags that conflict', async () => {
  const { run } = open('new', { 'compose.yaml': web('') })
  expect(await run(1, 'up --keep-env')).toContain('no deployed variables for new.')
  expect(await run(1, 'up --keep-env --env-file a')).toContain('cannot be used with --env-file')
  expect(await run(1, 'up --keep-env -e UNSET')).toContain('-e needs NAME=VALUE')
  expect(await run(1, 'up -e A=1')).toContain('-e requires --keep-env')
})
