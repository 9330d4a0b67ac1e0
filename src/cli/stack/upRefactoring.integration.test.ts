// Refactors deployed projects on the demo engine. refactoring.lab.ts reads the data on a real swarm.
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { startDemoEngine, type DemoEngine } from '../../demo/engine.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { createProjectFolder, type Files } from '#testing/stacks/projectFolder.ts'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'
import type { Report } from './report.ts'

vi.setConfig({ testTimeout: 60_000 })
let demo: DemoEngine
let count = 0

beforeAll(startFastClock)
beforeAll(async () => {
  demo = await startDemoEngine({ nodes: 3, services: 0, randomEvents: false, speed: 100 })
})
afterAll(() => demo.close())

const service = (name: string, mounts: string, more = '', image = 'nginx:1') =>
  `  ${name}: { image: "${image}", restart: always, volumes: [${mounts}], ${more} }\n`
const compose = (...services: string[]): Files => ({
  'compose.yaml': `volumes: { one: , two: }\nservices:\n${services.join('')}`,
})

function create(files: Files, name = `shop${(count += 1)}`) {
  const project = createProjectFolder(name, files, { env: { DOCKER_HOST: `unix://${demo.socketPath}` } })
  async function run(code: number, line: string) {
    const result = await project.run(line)
    expect(result.code, result.out + result.err).toBe(code)
    return result.out + result.err
  }
  async function plan(flags = '') {
    const report: Report = JSON.parse((await project.run(`up --dry-run --json ${flags}`.trim())).out)
    const { dataRisks = [], outageRisks = [], items } = report.plan ?? expect.fail(report.error?.message)
    const pins = items.flatMap(({ fields }) =>
      fields.flatMap(({ name: field, after }) => (field === 'placement.constraints' ? [after] : [])),
    )
    return { risks: [...dataRisks, ...outageRisks].map(({ text }) => text), pins }
  }
  return { ...project, name, run, plan }
}

test.each<[string, string, string[], string]>([
  ['a folder with its target', './uploads:/up', [service('web', './media:/media')], ''],
  ['a folder with its service', './uploads:/up', [service('app', './media:/up')], '--prune'],
  ['a folder with its service and target', './uploads:/up', [service('app', './media:/media')], ''],
  ['a volume with its service', 'one:/data', [service('app', 'two:/data', '', 'httpd:2')], '--prune'],
])('refuses to rename %s', async (_, mount, next, flags) => {
  const { run, write } = create(compose(service('web', mount)))
  await run(0, 'up')
  write(compose(...next))
  expect(await run(1, `up ${flags}`.trim())).toMatch(/without the data that \w+_web has in/)
  await run(0, `up --yes ${flags}`.trim())
  await run(0, 'up')
})

test('accepts a renamed service, an unrelated service and another folder', async () => {
  const { run, write, plan } = create(compose(service('web', './uploads:/up')))
  await run(0, 'up')
  for (const next of [
    service('app', './uploads:/files, ./media:/media'),
    service('cache', './data:/data', '', 'httpd:2'),
    service('web', './uploads:/up, ./media:/media'),
  ]) {
    write(compose(next))
    expect((await plan('--prune')).risks).toEqual([])
  }
})

test.each<[string, string, Files]>([
  ['folder', './certs:/certs:ro', {}],
  ['folder with a placeholder', './certs:/certs:ro', { 'certs/.gitignore': '*' }],
  ['file', './certs/site.crt:/site.crt:ro', {}],
])('refuses a clone that lacks an ignored %s', async (_, mount, tracked) => {
  const files = { ...compose(service('web', mount)), ...tracked }
  const first = create({ ...files, 'certs/site.crt': 'certificate' })
  await first.run(0, 'up')
  const clone = create(files, first.name)
  expect(await clone.run(1, 'up')).toMatch(/would lose its files at \/\S+, because certs\S* is missing/)
  await clone.run(0, 'up --yes')
  await clone.run(0, 'up')
})

test('accepts fewer files, a removed mount, and an empty folder for a service that is down', async () => {
  const { run, write, plan, folder } = create({
    ...compose(service('web', './certs:/certs:ro')),
    'certs/a.crt': 'a',
    'certs/b.crt': 'b',
  })
  await run(0, 'up')
  rmSync(join(folder, 'certs/a.crt'))
  expect((await plan()).risks).toEqual([])
  rmSync(join(folder, 'certs/b.crt'))
  write(compose(service('web', '')))
  expect((await plan()).risks).toEqual([])
  write(compose(service('web', './certs:/certs:ro')))
  await run(0, 'down')
  expect((await plan()).risks).toEqual([])
})

test('puts all tasks that mount a writable folder on one node', async () => {
  const replicas = 'deploy: { replicas: 2 }'
  const { plan, write } = create(
    compose(service('web', './uploads:/up', replicas), service('proxy', './uploads:/up:ro', replicas)),
  )
  const { pins, risks } = await plan()
  expect([pins, risks]).toEqual([[expect.stringContaining('node.hostname'), pins[0]], []])
  write(compose(service('web', 'one:/data', replicas)))
  expect(await plan()).toEqual({ pins: [], risks: [] })
})

test('asks once if a folder’s tasks cannot share a node', async () => {
  const spread = (replicas: number, more = '') =>
    compose(
      service(
        'web',
        './uploads:/up',
        `deploy: { replicas: ${replicas}, ${more} placement: { max_replicas_per_node: 1 } }`,
      ),
    )
  const { plan, run, write } = create(spread(2, 'labels: [swarmdeck.data.disposable=/up],'))
  expect((await plan()).risks).toEqual([])
  write(spread(2))
  expect(await run(1, 'up')).toContain('each node would keep separate files')
  await run(0, 'up --yes')
  write(spread(3))
  expect((await plan()).risks).toEqual([])
})

test('refuses another repository in a folder of the same name', { tags: ['git'] }, async () => {
  const files = compose(service('web', './uploads:/up'))
  const first = create(files)
  const repository = new TestRepository(first.folder)
  repository.commit('Open the shop')
  await first.run(0, 'up')
  repository.commit('Add a page', { 'page.txt': 'one' })
  await first.run(0, 'up')

  const shallow = create({}, first.name)
  repository.git('clone', '-q', '--depth=1', `file://${first.folder}`, shallow.folder)
  expect(await shallow.run(0, 'up --dry-run')).not.toContain('another Git repository')

  const other = create(files, first.name)
  new TestRepository(other.folder).commit('Start the blog')
  expect(await other.run(1, 'up --yes')).toContain('was deployed from another Git repository')
  expect(await other.run(0, 'up --adopt')).toContain('come from another Git repository')
  await other.run(0, 'up')
})
