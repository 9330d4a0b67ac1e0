// `up --before` on a simulated swarm. upBefore.lab.ts covers a real database and a failing command.
import { spawnSync } from 'node:child_process'
import Docker from 'dockerode'
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { startDemoEngine } from '../../demo/engine.ts'
import { databaseStorage } from '#shared/databases/databaseStorage.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import { getPath, recordOf } from '#shared/util/json.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { createProjectFolder, type Files } from '#testing/stacks/projectFolder.ts'

vi.setConfig({ testTimeout: 60_000 })
beforeAll(startFastClock)

const web = (tag = '1.27', more = '', name = 'web') =>
  `${name}: { image: "nginx:${tag}", restart: always, ${more} }`
const db = (more = '') =>
  `db: { image: "postgres:17", environment: [POSTGRES_PASSWORD=a], volumes: ["rows:/var/lib/postgresql/data"], ${more} }`
const toTask = (spec: unknown): ServiceSpec['TaskTemplate'] => recordOf(getPath(spec, 'TaskTemplate'))
const BEFORE = 'up --before web=migrate'

async function start(nodes = 1, files: Files = {}) {
  const demo = await startDemoEngine({ nodes, services: 0, randomEvents: false, speed: 100 })
  onTestFinished(() => demo.close())
  const docker = new Docker({ socketPath: demo.socketPath })
  const env = { DOCKER_HOST: `unix://${demo.socketPath}`, SWARMDECK_SITE_CHECKS: 'off' }
  /** Each command runs in a new clone. */
  async function run(code: number, line: string, ...services: string[]) {
    const text = `services:\n${services.map((each) => `  ${each}\n`).join('')}volumes: { rows: {}, media: {} }`
    const project = createProjectFolder('shop', { ...files, 'compose.yaml': text }, { env })
    const { out, err, ...result } = await project.run(line)
    expect(result.code, out + err).toBe(code)
    return out + err
  }
  const listSpecs = async () => (await docker.listServices()).map(({ Spec }) => Spec ?? {})
  return {
    run,
    listSpecs,
    listNames: async () =>
      (await listSpecs()).map(({ Name }) => (Name ?? '').slice('shop_'.length)).toSorted(),
    readTask: async (name: string) => toTask((await listSpecs()).find(({ Name }) => Name === `shop_${name}`)),
  }
}

test('runs the command in each release, until it is removed', async () => {
  const { run, listNames, readTask } = await start()
  expect(await run(1, 'run web migrate', web())).toMatch(/There is no stack[^]*up --before/)
  const first = await run(0, BEFORE, web(), db())
  expect(first).toMatch(/db created[^]*web-before completed[^]*web created/)
  expect(first).not.toMatch(/Warning|health check/)
  const database = await readTask('db')
  expect(database?.ContainerSpec?.Healthcheck?.Test?.at(-1)).toContain('pg_isready')
  expect(await run(0, 'up', web(), db())).toContain('No changes')
  for (const line of ['ps', 'status shop']) expect(await run(0, line, web())).not.toMatch(/Warning|failed/)
  expect(await run(0, 'up', web('1.28'), db(), web('1.27', '', 'old'))).toMatch(
    /web-before completed[^]*web updated/,
  )

  expect(await run(0, 'up --before web=none', web('1.28'), db())).toContain('web-before removed')
  expect([await listNames(), await readTask('db')]).toEqual([['db', 'old', 'web'], database])
})

test('gives a running database its check only with its next restart', async () => {
  const { run, readTask } = await start()
  await run(0, 'up', web(), db())
  const before = [await readTask('db'), await readTask('web')]
  expect(before[0]?.ContainerSpec?.Healthcheck).toBeUndefined()
  await run(0, BEFORE, web(), db())
  expect([await readTask('db'), await readTask('web')]).toEqual(before)
  await run(0, 'up', web(), db('shm_size: 1g'))
  expect((await readTask('db'))?.ContainerSpec?.Healthcheck).toBeDefined()
  await run(0, 'up', web(), db('healthcheck: { test: [CMD, own] }'))
  expect((await readTask('db'))?.ContainerSpec?.Healthcheck?.Test).toEqual(['CMD', 'own'])
})

test('a rollback neither runs the command nor changes it', async () => {
  const { run, readTask, listNames } = await start()
  await run(0, 'up', web('1.25'))
  await run(0, 'up --before web=first', web('1.26'))
  await run(0, 'up --before web=second', web('1.27'))
  for (const revision of [2, 1]) {
    expect(await run(0, `rollback shop ${revision}`, web())).not.toContain('web-before completed')
    expect(await run(0, 'up', web(`1.3${revision}`))).toContain('web-before completed')
    expect((await readTask('web-before'))?.ContainerSpec?.Args).toEqual(['second'])
  }
  await run(0, 'up --before web=none', web())
  expect(await run(0, 'rollback shop 7', web())).not.toContain('web-before completed')
  await run(0, 'up', web())
  expect(await listNames()).toEqual(['web'])
})

test('keeps the old version if the command fails, and tries again', async () => {
  const { run, readTask } = await start()
  await run(0, BEFORE, web())
  expect(await run(1, 'up', web('broken'))).toContain('Task shop_web-before')
  expect(await run(1, 'up', web('broken'))).toContain('Task shop_web-before')
  expect((await readTask('web'))?.ContainerSpec?.Image).toContain('1.27')
})

test('refuses a renamed service until its command is moved', async () => {
  const { run, listNames } = await start()
  expect(await run(1, 'up --before web=', web())).toContain('--before needs a service and a command')
  await run(0, BEFORE, web())
  const app = web('1.27', '', 'app')
  expect(await run(1, 'up --prune', app)).toMatch(/no service web\n +--choose services.web.before=none/)
  await run(0, 'up --prune --choose services.web.before=none --before app=migrate', app)
  expect(await listNames()).toEqual(['app', 'app-before'])
})

test.each([
  ['a volume', 'volumes: ["media:/media"]'],
  ['a folder', 'volumes: ["./pictures:/pictures"], deploy: { replicas: 2 }'],
])('runs on the node that has %s of the service', async (_, mount) => {
  const { run, readTask } = await start(3)
  const services = [web('1.27', mount), db()]
  await run(0, 'up', ...services)
  expect(await run(0, BEFORE, ...services)).not.toContain('Warning')
  const [job, source] = [await readTask('web-before'), await readTask('web')]
  expect(job?.Placement?.Constraints).toEqual([expect.stringContaining('node.')])
  expect(job?.Placement?.Constraints).toEqual(source?.Placement?.Constraints)
  expect(job?.ContainerSpec?.Mounts).toEqual(source?.ContainerSpec?.Mounts)
  expect(await run(0, 'up', web('1.28', mount), db())).not.toContain('Warning')
  expect(await run(0, 'up --before web=none', web('1.28', mount), db())).not.toContain('Warning')
})

test.each(['replicas: 3', 'mode: global'])(
  'deploys a service with %s and volumes on several nodes',
  async (mode) => {
    const { run } = await start(3)
    const more = `volumes: ["media:/media", /data], deploy: { ${mode} }`
    for (const tag of ['1.27', '1.28']) {
      const output = await run(0, BEFORE, web(tag, more))
      expect(output).toContain('web-before completed')
      expect(output).not.toMatch(/(Warning|at risk).*web-before/)
    }
  },
)

test('does not take the command of a database’s client for a database', async () => {
  const { run, listSpecs } = await start()
  await run(0, BEFORE, 'web: { image: "postgres:17", restart: always, command: [sleep, infinity] }', db())
  expect((await listSpecs()).filter((spec) => databaseStorage(spec)).map(({ Name }) => Name)).toEqual([
    'shop_db',
  ])
})

test('a PostgreSQL that listens but rejects connections is not ready', { tags: 'linux' }, async () => {
  const { run, readTask } = await start()
  await run(0, BEFORE, web(), db())
  const stat = `1 (sh) ${'0 '.repeat(20)}`
  const { folder } = createProjectFolder('proc', {
    '1/stat': stat,
    'self/stat': stat,
    'net/tcp': '0: 00000000:1538 0 0A 0\n',
  })
  const script = (await readTask('db'))?.ContainerSpec?.Healthcheck?.Test?.at(-1)?.replaceAll('/proc', folder)
  const check = (code: number) =>
    spawnSync('sh', ['-c', `pg_isready() { return ${code}; }; ${script}`]).status
  // Another database's image lacks the program.
  expect([0, 1, 127].map(check)).toEqual([0, 1, 0])
})
