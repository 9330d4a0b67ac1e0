// A visitor still gets an upload after the project is refactored.
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { createProjectFolder, labTerminal, type Files } from '#testing/stacks/projectFolder.ts'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'

const IMAGE = 'registry.lab:5000/web:1.0'
const service = (name: string, mounts: string, replicas = 1, source = `image: "${IMAGE}"`) =>
  `  ${name}: { ${source}, restart: always, stop_grace_period: 1s, volumes: [${mounts}], deploy: { endpoint_mode: dnsrr, replicas: ${replicas} } }\n`
const compose = (...services: string[]): Files => ({ 'compose.yaml': `services:\n${services.join('')}` })
const named = (key: string) => `volumes: { ${key}: }\n`

describe.skipIf(!canStartLab)('a refactored project', { timeout: 400_000 }, () => {
  let lab: FreshLab
  beforeAll(async () => void (lab = await freshLab({ hosts: 2, managers: 1 })), 900_000)
  afterAll(() => lab.down())

  function create(name: string, files: Files) {
    const project = createProjectFolder(name, files, labTerminal(lab, [1, 2]))
    const repository = new TestRepository(project.folder)
    repository.commit('Start')
    async function run(code: number, line: string, changed?: Files) {
      if (changed) repository.commit('Refactor', changed)
      const { out, err, ...result } = await project.run(line)
      expect(result.code, out + err).toBe(code)
      return out + err
    }
    /** Runs the script in each of the service's containers. */
    async function inTasks(key: string, script: string) {
      const each = `for id in $(docker ps -q -f name=${name}_${key}); do docker exec $id sh -c '${script}'; done`
      return (await Promise.all(['node1', 'node2'].map((node) => lab.exec(node, 'sh', '-c', each)))).join('')
    }
    const visit = (key: string, path: string) =>
      inTasks(key, `busybox wget -qO- http://127.0.0.1/${path} 2>/dev/null || echo missing`)
    return { run, inTasks, visit }
  }

  test('keeps a chosen path and its node through renames', async () => {
    const { run, inTasks, visit } = create('path', compose(service('web', './uploads:/www/up')))
    await lab.exec('node1', 'mkdir', '-p', '/srv/files/first')
    await run(0, 'up --choose services.web.volumes./www/up=bind:/srv/files')
    await inTasks('web', 'echo cat >/www/up/cat.jpg')
    await run(0, 'up --prune', compose(service('app', './uploads:/www/up')))
    expect(await visit('app', 'up/cat.jpg')).toBe('cat\n')
    await run(0, 'down')
    await lab.exec('node2', 'mkdir', '-p', '/srv/files/outdated')
    await run(0, 'up', compose(service('site', './uploads:/www/files', 2)))
    expect(await visit('site', 'files/cat.jpg')).toBe('cat\ncat\n')
    const refused = await run(1, 'up --prune', compose(service('shop', './media:/www/files')))
    expect(refused).toContain('without the data that path_site has in /srv/files')
    await run(0, 'down')
  })

  test('keeps a volume for all replicas, apart from a named volume, and never hides it', async () => {
    const web = (more = '') => service('web', `./data:/www/data${more}`, 2)
    const { run, inTasks, visit } = create('data', compose(web()))
    await run(0, 'up')
    await inTasks('web', 'mkdir -p /www/data/up; echo >>/www/data/up/cat.jpg')
    expect(await visit('web', 'data/up/cat.jpg')).toBe('\n\n\n\n')
    await run(0, 'up', compose(web(), service('cache', 'data:/data'), named('data')))
    await inTasks('cache', 'echo dump >/data/dump.rdb')
    expect(await visit('web', 'data/dump.rdb')).toBe('missing\nmissing\n')
    expect(await run(1, 'up', compose(web(', up:/www/data/up'), named('up')))).toContain(
      'would hide files in data_data, such as /www/data/up/cat.jpg',
    )
    expect(await visit('web', 'data/up/cat.jpg')).toBe('\n\n\n\n')
    await run(0, 'down')
  })

  test('shares a subfolder of a writable folder', async () => {
    const [web, worker] = [service('web', './www:/www'), service('worker', './www/uploads:/up')]
    const { run, inTasks, visit } = create('nested', { ...compose(worker, web), 'www/page.html': 'one\n' })
    await run(0, 'up')
    await inTasks('worker', 'echo cat >/up/cat.jpg')
    await run(0, 'up', { 'www/page.html': 'two\n' })
    expect(await visit('web', 'page.html')).toBe('two\n')
    const more = service('pdf', './www/reports:/out, ./www/exports:/exports')
    expect(await run(1, 'up', compose(worker, web, more))).toContain('./www/reports may not exist')
    await run(0, 'exec -T web busybox mkdir /www/reports')
    await run(0, 'up --choose services.pdf.volumes./out=parent', { 'www/exports/.gitkeep': '' })
    await inTasks('pdf', 'echo pdf >/out/a.pdf; echo csv >/exports/a.csv')
    const paths = ['uploads/cat.jpg', 'reports/a.pdf', 'exports/a.csv']
    expect(await Promise.all(paths.map((path) => visit('web', path)))).toEqual(['cat\n', 'pdf\n', 'csv\n'])
    await run(0, 'down')
  })

  test('serves its current files and its uploads if “:ro” is added and removed', async () => {
    const web = (flag: string) => compose(service('web', `./www:/www${flag}`))
    const { run, inTasks, visit } = create('flag', { ...web(''), 'www/page.html': 'one\n' })
    await run(0, 'up')
    await inTasks('web', 'echo cat >/www/cat.jpg')
    await run(0, 'up --yes', { ...web(':ro'), 'www/page.html': 'two\n' })
    expect(await run(1, 'up', web(''))).toContain('keeps the old files')
    await run(0, 'up --choose folders.www=update')
    expect([await visit('web', 'page.html'), await visit('web', 'cat.jpg')]).toEqual(['two\n', 'cat\n'])
    await run(0, 'down')
  })

  test('says only once a build changes them that a volume hides files', async () => {
    const { run } = create('built', {
      ...compose(service('web', 'assets:/app/assets', 1, 'build: .'), named('assets')),
      Dockerfile: `FROM ${IMAGE}\nWORKDIR /app\nCOPY . .`,
      'assets/a.css': 'old',
    })
    await run(0, 'up')
    expect(await run(0, 'up', { 'page.txt': 'new' })).not.toContain('keeps its old files')
    expect(await run(0, 'up', { 'assets/a.css': 'new' })).toMatch(/Built[^]*built_assets keeps its old files/)
    await run(0, 'down')
  })
})
