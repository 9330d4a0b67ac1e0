// The demo engine fails every task whose tag contains "broken". recover.lab.ts has the failures of a site check.
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { startDemoEngine, type DemoEngine } from '../../demo/engine.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { createProjectFolder } from '#testing/stacks/projectFolder.ts'
import type { Report } from './report.ts'

let demo: DemoEngine
let count = 0

beforeAll(startFastClock)
beforeAll(async () => {
  demo = await startDemoEngine({ nodes: 3, services: 0, randomEvents: false, speed: 100 })
})
afterAll(() => demo.close())

const UP = 'up --rollback-on-failure'
const MIGRATE = 'depends_on: { migrate: { condition: service_completed_successfully } }'
const WORKER = '  worker: { image: alpine, environment: [TAG], restart: always }\n'
const toDatabase = (tag: string, volume: string) =>
  `  db: { image: "postgres:${tag}", volumes: ["${volume}:/var/lib/postgresql/data"], environment: [POSTGRES_PASSWORD=x] }\nvolumes: { ${volume}: }`

/** With a health check and a port, `web` starts first, and Docker rolls it back. */
function create(web = '', others = '') {
  count += 1
  const name = `shop${count}`
  const toFiles = (settings: string, more: string) => ({
    'compose.yaml': `services:\n  web: { image: "nginx:\${TAG}", restart: always, ${settings} }\n${more}`,
  })
  const project = createProjectFolder(name, toFiles(web, others))
  async function run(line: string, TAG = '', terminal: Parameters<typeof project.run>[1] = {}) {
    const { code, out, err } = await project.run(`${line} --json -H unix://${demo.socketPath}`, {
      env: { TAG },
      ...terminal,
    })
    const report: Report = JSON.parse(out)
    return { ...report, code, err }
  }
  const findLive = async () => (await run('history')).revisions?.find(({ live }) => live === 'all')
  return {
    name,
    run,
    findLive,
    write: (settings: string, more = '') => project.write(toFiles(settings, more)),
  }
}
const startFirst = () => `healthcheck: { test: "true" }, ports: ["${8500 + count}:80"]`

test('rolls back the worker after Docker has rolled back the site, and names the migration', async () => {
  const { run, findLive } = create(
    `${startFirst()}, ${MIGRATE}`,
    `${WORKER}  migrate: { image: alpine, environment: [TAG] }\n`,
  )
  await run('up', '1')
  const broken = await run(UP, 'broken')
  expect(broken, broken.err).toMatchObject({
    code: 1,
    ok: false,
    deploy: { state: 'rolledBack' },
    rollback: { revision: { number: 1 }, deploy: { state: 'converged' } },
  })
  expect(broken.err).toMatch(
    /migrate, so its output.*stays at the newer version.*was rolled back to revision 1/s,
  )
  expect(await findLive()).toMatchObject({ number: 3, rollbackTo: 1 })
})

test('without the flag, prints the command and the migration that stays, and skips failed revisions', async () => {
  const { run, name } = create(MIGRATE, '  migrate: { image: alpine, environment: [TAG] }\n')
  await run('up', '1')
  await run('up', 'broken')
  const { rollback, err } = await run('up --yes', 'broken2', { confirm: async () => true })
  expect(rollback).toEqual({
    revision: expect.anything(),
    command: expect.stringContaining(`rollback ${name} 1 --host`),
  })
  expect(err).toMatch(/To return to revision 1.*migrate, so its output/s)
})

test.each([true, false])('a terminal asks first (%s)', async (answer) => {
  const { run } = create()
  await run('up', '1')
  const confirm = vi.fn(async (question: string) => question.startsWith('Deploy') || answer)
  const { code, rollback } = await run('up', 'broken', { confirm })
  expect(confirm).toHaveBeenLastCalledWith(expect.stringMatching(/^Roll back shop\d+ to revision 1\?$/))
  expect([code, rollback?.deploy?.state]).toEqual([1, answer ? 'converged' : undefined])
})

test('does not roll back a first deploy, or a deploy that left nothing live', async () => {
  const { run, write } = create(startFirst())
  expect((await run(UP, 'broken')).err).toContain('Not rolling back, because no earlier release')
  await run('up', '1')
  expect((await run(UP, 'broken')).err).toContain('the services still run revision 2')
  const other = create(MIGRATE, '  migrate: { image: alpine }\n')
  await other.run('up', '1')
  other.write(MIGRATE, '  migrate: { image: "alpine:broken" }\n')
  expect((await other.run(UP, '2')).err).toContain('the services still run revision 1')
  // A new service is part of the release too.
  write(`healthcheck: { test: "true" }, ports: ["8499:80"]`, WORKER)
  expect((await run(UP, 'broken')).rollback?.deploy?.state).toBe('converged')
})

test('after Ctrl+C, only prints the command', async () => {
  const { run, write } = create('deploy: { placement: { constraints: [node.role==manager] } }')
  await run('up', '1')
  write('deploy: { update_config: { monitor: 1h } }')
  const interrupt = new AbortController()
  const onOutput = (text: string) => void (/^Update \S+_web: /m.test(text) && interrupt.abort())
  const { rollback, err } = await run(`${UP} --progress plain`, '2', {
    interrupt: interrupt.signal,
    onOutput,
  })
  expect(rollback, err).toEqual({ revision: expect.anything(), command: expect.any(String) })
})

test('rolls back after a timeout', async () => {
  const { run, write } = create('deploy: { placement: { constraints: [node.role==manager] } }')
  await run('up', '1')
  write('deploy: { update_config: { monitor: 1h } }')
  const { deploy, rollback, err } = await run(`${UP} --timeout 20s`, '2')
  expect([deploy?.state, rollback?.deploy?.state], err).toEqual(['timedOut', 'converged'])
})

test('keeps a deploy that a colleague made while the question was open', async () => {
  const { run, findLive } = create()
  await run('up', '1')
  const confirm = async (question: string) =>
    question.startsWith('Deploy') || (await run('up', '2')).code === 0
  const { rollback, err } = await run('up', 'broken', { confirm })
  expect(rollback?.error?.message, err).toContain('has since deployed revision 3')
  expect(await findLive()).toMatchObject({ number: 3 })
})

test.each([
  ['put data at risk', toDatabase('16', 'other'), /would put data at risk/],
  ['downgrade a database', toDatabase('17', 'data'), /db may have upgraded its data/],
])('even with --yes, a rollback does not %s', async (_, changed, message) => {
  const { run, write } = create('', toDatabase('16', 'data'))
  await run('up', '1')
  expect((await run(UP, 'broken')).rollback?.deploy?.state).toBe('converged')
  write('', changed)
  const { rollback, err } = await run(`${UP} --yes`, 'broken')
  expect(rollback?.error?.message, err).toMatch(message)
  expect(err).toMatch(/run the command above.*was not rolled back/s)
})

test.each([
  ['elasticsearch', '[data:/data]', expect.stringContaining('db may have upgraded its data')],
  ['memcached', '[]', undefined],
])('a rollback after a new version of %s with the volumes %s', async (image, volumes, message) => {
  const toStore = (tag: string) =>
    `  db: { image: "${image}:${tag}", volumes: ${volumes}, restart: always }\nvolumes: { data: }`
  const { run, write } = create('', toStore('8.17.0'))
  await run('up', '1')
  write('', toStore('9.0.0'))
  const { rollback, err } = await run(UP, 'broken')
  expect([rollback?.error?.message, rollback?.deploy?.state], err).toEqual([
    message,
    message ? undefined : 'converged',
  ])
})

test('deploy takes the flag too, but not with --detach', async () => {
  const { run } = create()
  const line = 'deploy -c compose.yaml plain --rollback-on-failure'
  await run(line, '1')
  expect(await run(line, 'broken')).toMatchObject({ code: 1, rollback: { deploy: { state: 'converged' } } })
  expect((await run(`${line} --detach`, '1')).error?.code).toBe('input.invalid')
})
