// Builds with `up` on one simulated node. builds.lab.ts covers BuildKit and the copies to other nodes.
import { beforeAll, expect, test, vi } from 'vitest'
import { startBuildingEngine } from '../../testing/engine/buildingEngine.ts'
import { sleep, startFastClock } from '../../testing/fastClock.ts'
import { createProjectFolder, type Files } from '../../testing/stacks/projectFolder.ts'
import type { Report } from './report.ts'

vi.setConfig({ testTimeout: 60_000 })
beforeAll(startFastClock)

const compose = (build = '.') => `services: { web: { build: ${build}, restart: always } }`

async function start(files: Files = {}) {
  const engine = await startBuildingEngine()
  const create = (more: Files) =>
    createProjectFolder(
      'shop',
      { 'compose.yaml': compose(), Dockerfile: 'FROM scratch\nCOPY page.txt /', 'page.txt': 'one', ...more },
      { env: { DOCKER_HOST: `unix://${engine.socketPath}` } },
    )
  const project = create(files)
  async function run(code: number, ...args: Parameters<typeof project.run>) {
    const { out, err, ...result } = await project.run(...args)
    expect(result.code, out + err).toBe(code)
    return out + err
  }
  async function report(line: string) {
    const parsed: Report = JSON.parse((await project.run(`${line} --json`)).out)
    return parsed
  }
  /** Holds the next build until `finish` is called. */
  function holdBuild() {
    const [started, finished] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    engine.duringBuild = async () => {
      engine.duringBuild = async () => {}
      started.resolve()
      await finished.promise
    }
    return { started: started.promise, finish: finished.resolve }
  }
  const countRevisions = async () => (await report('history shop')).revisions?.length ?? 0
  return { engine, create, write: project.write, run, report, holdBuild, countRevisions }
}

test('asks once, before the build, and then prints the build and deploys', async () => {
  const { engine, run, write } = await start()
  expect(await run(1, 'up', { confirm: async () => false })).toContain('+ image for web')
  expect(engine.builds).toEqual([])
  for (const page of ['one', 'two']) {
    write({ 'page.txt': page })
    const confirm = vi.fn(async () => true)
    const output = await run(0, 'up', { confirm })
    expect(confirm).toHaveBeenCalledOnce()
    expect(output.match(/^(COPY page.txt|Build web on \S+: Built)/gm)).toHaveLength(2)
    expect(output).not.toMatch(/Warning|Plan again|Wait for/)
  }
  expect(await run(0, 'up')).toContain('No changes')
  expect(engine.builds).toHaveLength(2)
})

test('changes no service if a build or a rebuild gives the same image', async () => {
  const { engine, run, write, report } = await start()
  expect(await run(0, 'up --quiet')).toBe('')
  write({ 'unused.txt': '' })
  for (const line of ['up', 'up --rebuild']) expect((await report(line)).deploy?.detail).toBe('No changes')
  expect(engine.builds.map(({ query }) => query.get('pull'))).toEqual([null, null, '1'])
})

test.each(['build: .', 'image: alpine'])(
  'asks once for a project with data and a migration (%s)',
  async (image) => {
    const { run, write } = await start({
      'compose.yaml': `services:
  web: { build: ., restart: always, volumes: [data:/data], depends_on: { migrate: { condition: service_completed_successfully } } }
  migrate: { ${image} }
volumes: { data: {} }`,
    })
    const changes: Files[] = [{}, { 'page.txt': 'two' }, { 'unused.txt': '' }]
    for (const changed of changes) {
      write(changed)
      const confirm = vi.fn(async () => true)
      const output = await run(0, 'up', { confirm })
      expect(confirm, output).toHaveBeenCalledOnce()
    }
  },
)

test('neither --timeout nor --detach ends a build', async () => {
  const { engine, report } = await start()
  engine.duringBuild = () => sleep(150_000)
  expect((await report('up --timeout 2m --detach')).deploy?.state).toMatch(/detached|converged/)
})

test('changes nothing if a build fails or is interrupted', async () => {
  const { engine, run, report, holdBuild, countRevisions } = await start()
  engine.duringBuild = () => Promise.reject(new Error('no compiler'))
  const failed = await report('up')
  expect([failed.error?.code, failed.deploy]).toEqual(['build.failed', undefined])

  const [build, interrupt] = [holdBuild(), new AbortController()]
  void build.started.then(() => interrupt.abort())
  expect(await run(1, 'up', { interrupt: interrupt.signal })).toContain('Interrupted. Nothing was changed.')
  expect([engine.countImages(), await countRevisions()]).toEqual([0, 0])
})

test('does not give an image the name of files that changed during its build', async () => {
  const { engine, run, write, report } = await start()
  engine.duringBuild = async () => write({ 'page.txt': 'edited' })
  expect(await run(1, 'up')).toContain('Its files changed after the plan was made')
  write({ 'page.txt': 'one' })
  expect((await report('up --dry-run')).plan?.builds).toHaveLength(1)
})

test('does not undo a deploy that was requested during its build', async () => {
  const { run, create, holdBuild, countRevisions } = await start()
  const build = holdBuild()
  const older = run(1, 'up')
  await build.started
  expect(await create({ 'page.txt': 'newer' }).run('up')).toMatchObject({ code: 0 })
  build.finish()
  expect(await older).toContain('deployed revision 1 of shop after this deploy was requested')
  expect(await countRevisions()).toBe(1)
})

test('asks again, and does not rebuild, if the stack changed during the build', async () => {
  const { engine, run, create, holdBuild } = await start()
  const [build, confirm] = [holdBuild(), vi.fn(async () => true)]
  const older = run(0, 'up --rebuild', { confirm })
  await build.started
  await create({ 'page.txt': 'newer' }).run('up')
  build.finish()
  expect(await older).toContain('Review the new plan.')
  expect([confirm.mock.calls.length, engine.builds.length]).toEqual([2, 2])
})

test('keeps the images of five revisions', async () => {
  const { engine, run, write } = await start()
  for (const page of ['1', '2', '3', '4', '5', '6']) {
    write({ 'page.txt': page })
    await run(0, 'up')
  }
  expect(engine.countImages()).toBe(5)
  await run(0, 'rollback shop 2')
  expect(engine.builds).toHaveLength(6)
})

test('passes pull and no_cache to a build, and notes when nothing is built', async () => {
  const { engine, run } = await start({
    'compose.yaml': compose('{ pull: true, no_cache: "${FRESH:-true}" }'),
  })
  expect(await run(0, 'up')).not.toContain('Note')
  expect(Object.fromEntries(engine.builds[0]?.query ?? [])).toMatchObject({ pull: '1', nocache: '1' })
  expect(await run(0, 'up')).toMatch(/“pull” applies only to a new build.*\n.*pass --rebuild/)
  expect(await run(0, 'up --rebuild', { env: { FRESH: 'false' } })).not.toContain('Note')
  expect(engine.builds[1]?.query.has('nocache')).toBe(false)
})

test('sends the files that BuildKit would read', async () => {
  const { engine, run } = await start({
    'compose.yaml': compose('{ context: app, dockerfile: ../docker/Dockerfile }'),
    'docker/dockerfile': 'FROM scratch',
    'docker/Dockerfile.dockerignore': '**.env',
    'app/.dockerignore': 'page.txt',
    'app/page.txt': '',
    'app/config/prod.env': '',
  })
  await run(0, 'up')
  expect([...(engine.builds[0]?.files.keys() ?? [])]).toEqual([
    '.dockerignore',
    'page.txt',
    '.swarmdeck.Dockerfile',
  ])
})
