// Builds with `up` on one simulated node. builds.lab.ts covers BuildKit and the copies to other nodes.
import { beforeAll, expect, test, vi } from 'vitest'
import { startBuildingEngine } from '#testing/engine/buildingEngine.ts'
import { sleep, startFastClock } from '#testing/fastClock.ts'
import { createProjectFolder, type Files } from '#testing/stacks/projectFolder.ts'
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
    let output = ''
    const [line, terminal] = args
    const result = await project.run(line, { ...terminal, onOutput: (text) => void (output += text) })
    expect(result.code, output).toBe(code)
    return output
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

test('asks once, before the build, and then prints one line per result', async () => {
  const { engine, run, write } = await start()
  expect(await run(1, 'up', { confirm: async () => false })).toContain('+ image for web')
  expect(engine.builds).toEqual([])
  for (const page of ['one', 'two']) {
    write({ 'page.txt': page })
    const confirm = vi.fn(async () => true)
    const output = await run(0, 'up', { confirm })
    expect(confirm).toHaveBeenCalledOnce()
    expect(output).toMatch(
      /^shop on .*\n\+ image for web .*\n(\+ .*\n)*✔ Built web on \S+ +[\d.]+ s\n✔ web (created|updated) +[\d.]+ s\n\nRevision \d is live\n$/,
    )
  }
  expect(await run(0, 'up')).toContain('No changes')
  expect(engine.builds).toHaveLength(2)
})

test('shows every line of a failed build once, and of any build with --progress plain', async () => {
  const lines = Array.from({ length: 600 }, (_, index) => `# line ${index}`)
  const { engine, run } = await start({ Dockerfile: ['FROM scratch', ...lines].join('\n') })
  engine.duringBuild = () => Promise.reject(new Error('no compiler'))
  for (const line of ['up', 'up --quiet', 'up --progress plain']) {
    const output = await run(1, line)
    expect(output.match(/# line \d+$/gm), line).toEqual(lines)
    expect(output.match(/no compiler/g), line).toHaveLength(1)
  }
  engine.duringBuild = async () => {}
  expect(await run(0, 'up --progress plain')).toMatch(
    /# line 599\n[^]*Create shop_web: [^]*Revision 1 is live/,
  )
  expect(await run(0, 'up --progress quiet')).toBe('')
  expect(await run(1, 'up --progress json')).toContain('Use auto, tty, plain or quiet')
})

test('says what a long build is doing, in place on a terminal', async () => {
  const { engine, run } = await start()
  engine.duringBuild = () => sleep(60_000)
  const status = /^… \d+ s {2}Build web on \S+: COPY page.txt/m
  expect(await run(0, 'up')).toMatch(status)
  const shown: string[] = []
  expect(await run(0, 'up --rebuild', { showStatus: (text) => void shown.push(text) })).not.toContain('…')
  expect([shown.join('\n'), shown.at(-1)]).toEqual([expect.stringMatching(status), ''])
})

test('summarizes changed settings, prints a note only once, and hides internal image names', async () => {
  const toFile = (replicas: number) =>
    `services: { web: { build: ., restart: always, volumes: [./src:/src], deploy: { replicas: ${replicas} } } }`
  const { run, write } = await start({
    'compose.yaml': toFile(1),
    'compose.override.yaml': 'services: { web: { environment: [DEBUG=1] } }',
    'src/a.py': '',
    '.dockerignore': 'compose.yaml',
  })
  expect(await run(0, 'up --choose override=out')).toMatch(
    /pass --dry-run[^]*Note: .*compose.override.yaml[^]*Note: The stack mounts/,
  )
  write({ 'page.txt': 'new' })
  expect(await run(0, 'up')).not.toContain('Note')
  write({ 'compose.yaml': toFile(2), 'page.txt': 'two' })
  const [plan, output] = [await run(0, 'up --dry-run'), await run(0, 'up')]
  expect(plan).toMatch(/--choose [^]* {4}~ replicas: 1 -> 2[^]*Note: .*compose.override.yaml/)
  expect(output).toMatch(/~ service web: replicas 1 -> 2 [^]*✔ web updated, 2 of 2 running/)
  expect(output).not.toMatch(/override|shop_web up/)
  write({ 'page.txt': 'one' })
  const reverted = await run(0, 'up')
  expect(reverted).toContain('~ service web: built from source')
  expect(plan + output + reverted).not.toContain('_build')
})

test('refuses an unknown build node, and stores another without a build or a restart', async () => {
  const { engine, run, report, countRevisions } = await start()
  const name = (await report('up')).plan?.builds?.[0]?.node ?? ''
  expect(await run(1, 'up --build-on typo')).toMatch(/build node typo is not in the swarm[^]*--build-on NODE/)
  for (const [flag, revisions] of [
    [` --build-on ${name}`, 2],
    ['', 2],
    [' --build-on auto', 3],
  ] as const) {
    expect((await report(`up${flag}`)).deploy?.detail).toBe('No changes')
    expect(await countRevisions()).toBe(revisions)
  }
  expect(engine.builds).toHaveLength(1)
})

test.each([
  ['exit code: 137', /killed on \S+, probably because memory ran out.*--build-on NODE/s],
  ['signal: killed', /probably because memory ran out/],
  ['no space left on device', /docker builder prune --all.*--build-on NODE/s],
  ['exit code: 1', /^(?!.*(memory|--build-on))/s],
])('explains a build that fails with “%s”', async (reason, advice) => {
  const { engine, run } = await start()
  engine.duringBuild = () => Promise.reject(new Error(`process "make" did not complete: ${reason}`))
  expect(await run(1, 'up')).toMatch(advice)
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
  expect([await engine.countImages(), await countRevisions()]).toEqual([0, 0])
})

test('does not tag an image if its files changed during the build', async () => {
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

test('asks again if the stack changed before the first confirmation', async () => {
  const { run, create, countRevisions } = await start()
  const confirm = vi.fn(async () => false)
  confirm.mockImplementationOnce(async () => (await create({ 'page.txt': 'newer' }).run('up')).code === 0)
  expect(await run(1, 'up', { confirm })).toContain('Review the new plan.')
  expect(await countRevisions()).toBe(1)
})

test('keeps the images of five revisions', async () => {
  const { engine, run, write } = await start()
  for (const page of ['1', '2', '3', '4', '5', '6']) {
    write({ 'page.txt': page })
    await run(0, 'up')
  }
  expect(await engine.countImages()).toBe(5)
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

test('says if a volume hides the files of a new build', async () => {
  const { run, write } = await start({
    'compose.yaml': `volumes: { assets: , media: }
services: { web: { build: ., restart: always, volumes: ["assets:/app/assets", "media:/app/media"] } }`,
    Dockerfile: 'FROM scratch\nWORKDIR /app\nCOPY . .',
    'assets/a.css': 'old',
    'media/.gitkeep': '',
  })
  await run(0, 'up')
  write({ 'assets/a.css': 'new' })
  const plan = await run(0, 'up --dry-run')
  expect(plan.match(/\w+(?= keeps its old files)/g)).toEqual(['shop_assets'])
  expect(await run(0, 'up')).toMatch(/Built[^]*shop_assets keeps its old files/)
})
