// Each command has its own data folder, so it learns of the earlier revisions through the swarm.
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { startBuildingEngine } from '#testing/engine/buildingEngine.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { connectTestApp } from '#testing/lab/labApp.ts'
import { clientOf } from '#testing/storage/volumeMigrationFixture.ts'
import { createProjectFolder } from '#testing/stacks/projectFolder.ts'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'
import type { Report } from './report.ts'

vi.setConfig({ testTimeout: 60_000 })
beforeAll(startFastClock)

async function start() {
  const engine = await startBuildingEngine()
  const project = createProjectFolder(
    'shop',
    {
      'compose.yaml': 'services: { web: { build: app, restart: always } }',
      'app/Dockerfile': 'FROM scratch\nCOPY page.txt /',
      'app/page.txt': 'one',
    },
    { env: { DOCKER_HOST: `unix://${engine.socketPath}` } },
  )
  async function run(...args: Parameters<typeof project.run>) {
    const { code, out, err } = await project.run(...args)
    expect(code, out + err).toBe(0)
    expect(out + err).not.toMatch(/_build|47271/)
    return out + err
  }
  async function newest() {
    const report: Report = JSON.parse((await project.run('history shop --json')).out)
    return report.revisions?.[0]
  }
  return { ...project, engine, run, newest }
}

test('a revision names its commit, and a rollback keeps it', { tags: ['git'] }, async () => {
  const { folder, run, newest } = await start()
  const repository = new TestRepository(folder)
  const first = repository.commit('Open the shop')
  await run('up')
  const second = repository.commit('Gift cards', { 'app/page.txt': 'two' }).slice(0, 7)
  expect(await run('up --dry-run')).toMatch(new RegExp(`may restart.*\n.* -> built from ${second}\n`))
  await run('up')
  expect(await newest()).toMatchObject({ live: 'all', summary: `web: built from ${second}` })
  expect(await newest()).not.toHaveProperty('hasLog')
  expect(await run('status shop')).toMatch(
    new RegExp(`Revision 2 is live: ${second} Gift cards\n.*shop_web .* built from ${second}\n`),
  )

  await run('rollback shop', { env: { CI: 'true', CI_COMMIT_SHA: 'abcdef1' } })
  expect(await newest()).toMatchObject({ commit: first, subject: 'Open the shop', rollbackTo: 1 })
  expect(await run('history shop')).toMatch(
    /^3 .* Live · Rollback to 1 · Open the shop\n2 .* {3}Gift cards\n/m,
  )
  expect(await run('up')).not.toContain('roll back')

  repository.git('checkout', '-q', first)
  expect(await run('up --dry-run')).toContain('only if you want to roll back')
  repository.git('checkout', '-q', 'main')
  repository.commit('Revert the gift cards', { 'app/page.txt': 'one' })
  expect(await run('up --dry-run')).not.toContain('roll back')
})

test('a commit that changes no service becomes live once', { tags: ['git'] }, async () => {
  const { folder, run, newest } = await start()
  const repository = new TestRepository(folder)
  repository.commit('Open the shop')
  await run('up')
  const commit = repository.commit('Add a README', { 'README.md': 'Shop' })
  for (const _ of [1, 2]) expect(await run('up')).toContain('No changes')
  expect(await newest()).toMatchObject({ number: 2, commit, live: 'all', updated: 0 })
})

test('code that differs from the commit is marked', { tags: ['git'] }, async () => {
  const { folder, run, write, newest } = await start()
  const repository = new TestRepository(folder)
  const commit = repository.commit('Open the shop')
  write({ 'app/new.txt': 'untracked' })
  const confirm = async () => repository.commit('Made during the review') !== ''
  expect(await run('up', { confirm })).toContain('Open the shop (with uncommitted changes)\n')
  expect(await newest()).toMatchObject({ commit, isDirty: true })
  await run('up')
  expect(await newest()).toMatchObject({ subject: 'Made during the review' })
  expect(await newest()).not.toHaveProperty('isDirty')

  // The header is printed after the files are read, and before the plan reads the build context.
  const onOutput = (text: string) =>
    void (text.startsWith('shop on') && repository.commit('Too late', { 'app/page.txt': 'late' }))
  await run('up', { onOutput })
  expect(await newest()).toMatchObject({ subject: 'Made during the review', isDirty: true })
})

test('discarding uncommitted changes is not a rollback', { tags: ['git'] }, async () => {
  const { folder, run, write } = await start()
  new TestRepository(folder).commit('Open the shop')
  for (const page of ['one', 'experiment', 'one']) {
    write({ 'app/page.txt': page })
    expect(await run('up')).not.toContain('roll back')
  }
})

test('a folder that was never committed has no commit', { tags: ['git'] }, async () => {
  const { folder, run, newest } = await start()
  await run('up')
  new TestRepository(`${folder}/..`).commit('Dotfiles', { '.gitignore': 'shop' })
  expect(await run('up')).not.toContain('Dotfiles')
  expect(await newest()).not.toHaveProperty('commit')
  expect(await run('status shop')).toMatch(/Revision 1 is live\n.*built from source\n/)
})

test('a comparison finds the other image of a rebuild', async () => {
  const { engine, run } = await start()
  await run('up')
  // The simulated image depends on this parameter, as a real image depends on its base.
  engine.duringBuild = async () => engine.builds.at(-1)?.query.set('target', 'newer')
  await run('up --rebuild')
  const app = await connectTestApp(
    () => ({ kind: 'local', socket: engine.socketPath }),
    () => [],
  )
  onTestFinished(async () => void (await app.close()))
  const target = { connectionId: app.connectionId, stack: 'shop' }
  const [right = '', left = ''] = (await clientOf(app).stacks.revisions(target)).map(({ id }) => id)
  const { items } = await clientOf(app).stacks.compare({ ...target, left, right })
  expect(items.flatMap(({ fields }) => fields.map(({ name }) => name))).toEqual(['image'])
})
