// Mounted folders on a real swarm: their owners, large folders, and volumes that earlier versions filled.
import { execFileSync, spawnSync } from 'node:child_process'
import { chmodSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { openDestination } from '#testing/backups/labDestination.ts'
import {
  migrationFiles,
  notesFiles,
  requestFromNodes,
  staticFiles,
  writeNotesFiles,
} from '#testing/compose/notesProject.ts'
import { libraryFiles, siteFiles } from '#testing/compose/siteProject.ts'
import { connectTestApp, formatOperation } from '#testing/lab/labApp.ts'
import { createProjectFolder, labTerminal } from '#testing/stacks/projectFolder.ts'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'

const [RELEASE_04, RELEASE_05] = ['74f928b80', '41d05b9d3']
const root = join(import.meta.dirname, '../../..')
const hasRelease = spawnSync('git', ['cat-file', '-e', RELEASE_04], { cwd: root }).status === 0
const IMAGE = 'registry.lab:5000/web:1.0'

function importRelease(commit: string): Promise<{ createProjectFolder: typeof createProjectFolder }> {
  const released = mkdtempSync(join(tmpdir(), 'swarmdeck-release-'))
  onTestFinished(() => rmSync(released, { recursive: true, force: true }))
  execFileSync(
    'sh',
    ['-c', `git archive ${commit} src e2e scripts package.json | tar -x -C "$0"`, released],
    { cwd: root },
  )
  symlinkSync(join(root, 'node_modules'), join(released, 'node_modules'))
  return import(join(released, 'src/testing/stacks/projectFolder.ts'))
}

describe.skipIf(!canStartLab)('mounted folders', { timeout: 400_000 }, () => {
  let lab: FreshLab
  beforeAll(async () => {
    lab = await freshLab({ hosts: 1, managers: 1 })
  }, 600_000)
  afterAll(() => lab?.down())

  const sh = async (script: string) => (await lab.exec('node1', 'sh', '-ec', script)).trim()
  const inTask = async (service: string, script: string, user = '') =>
    sh(`docker exec -u '${user}' $(docker ps -qf name=${service}) busybox sh -ec '${script}'`)
  const request = (port: number, query = '') =>
    requestFromNodes([lab.address('node1')], port, `cgi-bin/site?${query}`)
  function createProject(
    name: string,
    files: Readonly<Record<string, string>>,
    create = createProjectFolder,
  ) {
    const project = create(name, files, labTerminal(lab, [1]))
    if ('www/cgi-bin/site' in files) chmodSync(join(project.folder, 'www/cgi-bin/site'), 0o755)
    const repository = new TestRepository(project.folder)
    repository.commit('Start')
    async function succeed(command: string) {
      const { code, out, err } = await project.run(command)
      expect(code, out + err).toBe(0)
      return out + err
    }
    return { ...project, repository, succeed }
  }

  function cloneProject(name: string, folder: string) {
    const project = createProject(name, {})
    project.repository.git('fetch', '-q', folder)
    project.repository.git('reset', '-q', '--hard', 'FETCH_HEAD')
    return project
  }

  test('are filled again after a first fill was killed, and roll back without their snapshots', async () => {
    const project = createProject('killed', siteFiles('8083'))
    await project.succeed('up')
    // This leaves what a killed deploy leaves: a part of the files, and the container that received them.
    await project.succeed('down --yes')
    await expect.poll(() => sh('docker ps -aqf volume=killed_www'), { timeout: 60_000 }).toBe('')
    await sh(
      `docker run --name swarmdeck-fill-killed_www -v killed_www:/other ${IMAGE} busybox rm /other/index.html`,
    )
    await project.succeed('up')
    expect(await request(8083)).toContain('index 0')
    expect(await sh('docker ps -aqf name=swarmdeck-fill')).toBe('')

    project.repository.commit('Change the page', { 'www/index.html': 'index 1\n' })
    await project.succeed('up')
    await sh('docker volume rm $(docker volume ls -qf name=killed_www_files)')
    await project.succeed('rollback')
    expect(await request(8083)).toContain('index 0')
  })

  test('belong to the image’s user, also if they are empty or the image switches its user later', async () => {
    const project = createProject('owners', {
      'compose.yaml': `services:
  named: { build: ., volumes: [./media:/media, ./storage:/storage], stop_grace_period: 0s, restart: always }
  root: { image: ${IMAGE}, volumes: [./www:/site], stop_grace_period: 0s, restart: always }`,
      Dockerfile: `FROM ${IMAGE}
RUN echo app:x:1234:4321::/:/bin/sh >>/etc/passwd && busybox mkdir /storage
USER app
CMD ["sleep", "1000"]`,
      'media/covers/a.png': 'a',
      'storage/.gitkeep': '',
      'www/uploads/logo.png': 'logo',
    })
    await project.succeed('up')
    await project.succeed('down -v --yes')
    project.repository.commit('Change a file', { 'media/covers/a.png': 'changed' })
    await project.succeed('up')
    project.repository.commit('Add a folder', { 'media/new/b.png': 'b', 'www/cache/.htaccess': 'deny' })
    await project.succeed('up')
    const writes = 'touch /media/covers/a.png /media/new/c.png /storage/app.db'
    expect(await inTask('owners_named', `${writes}; busybox stat -c %u:%g /media/new/b.png`)).toBe(
      '1234:4321',
    )
    expect(await inTask('owners_root', 'touch /site/uploads/a /site/cache/a; echo done', '33')).toBe('done')
  })

  test('can be large and read-only', async () => {
    const project = createProject('large', {
      'compose.yaml': `services: { web: { image: ${IMAGE}, volumes: [./www:/site:ro], stop_grace_period: 0s, restart: always } }`,
      ...libraryFiles(1000, 'first'),
    })
    await project.succeed('up')
    project.repository.commit('Change', { 'www/lib/0/0.php': 'second', 'www/lib/1/1.php': null })
    await project.succeed('up')
    const read = () =>
      inTask('large_web', 'echo $(cat /site/lib/0/0.php) $(busybox find /site -type f | busybox wc -l)')
    expect(await read()).toBe('second 999')
    await project.succeed('rollback')
    expect(await read()).toBe('first 0 1000')
  })

  test('follow a repository’s branch', async () => {
    const { repository } = createProject('branch', { ...siteFiles('8081'), ...libraryFiles(500, 'lib') })
    const app = await connectTestApp(
      () => lab.ssh('node1'),
      () => [],
    )
    onTestFinished(async () => void (await app.close()))
    const { stacks } = app.app.handlers
    const target = { connectionId: app.connectionId, stack: 'branch' }
    const read = await stacks.readGit({ url: repository.url, ref: '', path: '' }, app.context)
    const { source } = await stacks.adapt({ ...target, source: read, choices: {} }, app.context)
    const plan = await stacks.plan({ ...target, source, prune: false, resolveImage: 'always' }, app.context)
    const first = await app.runToEnd({ kind: 'stack.deploy', stack: 'branch', plan: plan.id })
    expect(first.state, formatOperation(first)).toBe('converged')
    await request(8081, 'upload=cat.jpg')
    repository.commit('Describe the site', { 'README.md': 'A site' })
    repository.commit('Change the page', { 'www/index.html': 'index 1\n' })
    expect((await stacks.newCommits(target, app.context))?.commits).toMatchObject([
      { subject: 'Change the page' },
    ])
    const second = await app.runToEnd({ kind: 'stack.deployNewest', stack: 'branch' })
    expect(second.state, formatOperation(second)).toBe('converged')
    expect(await request(8081)).toMatch(/index 1.*cat\.jpg/s)

    repository.commit('Break the site', {
      'www/index.html': 'index 2\n',
      'compose.yaml': siteFiles('8081')['compose.yaml']?.replace('command: httpd', 'command: missing') ?? '',
    })
    const broken = await app.runToEnd({ kind: 'stack.deployNewest', stack: 'branch' })
    expect(broken.detail).toContain('The new files of www stay in place until you roll back')
    await sh('docker service rollback -q branch_web')
    const isLive = async () =>
      (await stacks.revisions(target, app.context)).filter(({ live }) => live === 'all')
    expect(await request(8081)).toContain('index 2')
    expect(await isLive()).toEqual([])
    const rolledBack = await createProjectFolder('branch', siteFiles('8081'), labTerminal(lab, [1])).run(
      'rollback',
    )
    expect(rolledBack.code, rolledBack.out + rolledBack.err).toBe(0)
    expect(await request(8081)).toMatch(/index 1.*cat\.jpg/s)
    await expect.poll(isLive).toMatchObject([{ number: 4 }])

    repository.commit('Repair the site', { ...siteFiles('8081'), 'www/index.html': 'index 3\n' })
    for (const [way, page] of [
      ['keep', 'index 1'],
      ['update', 'index 3'],
    ] as const) {
      const chosen = await app.runToEnd({
        kind: 'stack.deployNewest',
        stack: 'branch',
        choices: { 'folders.www': { way } },
      })
      expect(chosen.state, formatOperation(chosen)).toBe('converged')
      expect(await request(8081)).toContain(page)
    }
  })

  test('get the current files after a restore into a new volume', async () => {
    const project = createProject('restored', siteFiles('8082'))
    await project.succeed('up')
    await request(8082, 'upload=cat.jpg')
    const app = await connectTestApp(
      () => lab.ssh('node1'),
      () => [],
    )
    const storage = await openDestination('disk')
    onTestFinished(async () => void (await Promise.all([app.close(), storage.close()])))
    await storage.addTo(app)
    await app.runToEnd({ kind: 'backup.create', sources: [], stack: 'restored', destination: 'disk' })
    project.repository.commit('Change the page', { 'www/index.html': 'index 1\n' })
    await project.succeed('up')
    const restore = {
      kind: 'backup.restore',
      destination: 'disk',
      copy: (await storage.listBackups('restored_www')).at(-1)?.path ?? '',
      name: 'restored_www',
      into: { kind: 'newVolume', volume: 'restored_www_2', node: 'node1', move: true },
    } as const
    expect(JSON.stringify((await app.preview(restore)).consequences)).toContain(
      'deploy the project afterward',
    )
    expect(await app.runToEnd(restore, 200_000)).toMatchObject({ state: 'converged' })
    expect(await request(8082)).toContain('index 0')
    const readStatus = async () => (await project.run('status restored')).out
    expect(await readStatus()).toContain('is partly live')
    expect(await project.succeed('up')).toContain('restored_www_2')
    expect(await readStatus()).toContain('is live')
    expect(await request(8082)).toMatch(/index 1.*cat\.jpg/s)
    expect(await sh('docker volume ls -qf name=restored_www_files')).not.toBe('')
    expect(await storage.listFiles()).not.toContainEqual(expect.stringContaining('_files_'))
  })

  test.skipIf(!hasRelease)(
    'of a project with builds and migrations restart nothing after version 0.5',
    async () => {
      await lab.lab('databases')
      await lab.lab('sqlite')
      const old = (await importRelease(RELEASE_05)).createProjectFolder('notes', {}, labTerminal(lab, [1]))
      const files = { ...notesFiles, ...staticFiles(25, 'page'), ...migrationFiles(2) }
      writeNotesFiles(old.folder, { ...files, '.env': 'PORT=8090\nSTATIC_PORT=8091\n' })
      new TestRepository(old.folder).commit('Start')
      const first = await old.run(['up', '--before', 'web=busybox true'])
      expect(first.code, first.out + first.err).toBe(0)
      const tasks = await sh('docker stack ps -q notes | sort')

      const { code, out, err } = await createProjectFolder('other', {}, labTerminal(lab, [1])).run('up', {
        cwd: old.folder,
      })

      expect(code, out + err).toBe(0)
      expect(await sh('docker stack ps -q notes | sort'), out + err).toBe(tasks)
    },
  )

  test.skipIf(!hasRelease)(
    'that version 0.5 filled get executable files and links with their next change',
    async () => {
      const folders = ['www', 'small', 'large']
      const mounts = './www:/www, ./small:/small:ro, ./large:/large:ro, ./tool:/tool:ro'
      const compose = `services: { web: { image: ${IMAGE}, volumes: [${mounts}], stop_grace_period: 0s, restart: always } }`
      const create = (createFolder?: typeof createProjectFolder) => {
        const project = createProject('modes', { 'compose.yaml': compose }, createFolder)
        const files = folders.flatMap((folder) => [
          [`${folder}/tool`, { executable: 'echo ran' }],
          [`${folder}/files`, { link: 'lib' }],
          ...Array.from({ length: folder === 'large' ? 500 : 25 }, (_, index) => [
            `${folder}/lib/${index}`,
            'x'.repeat(2000),
          ]),
        ])
        project.repository.commit('Add files', {
          ...Object.fromEntries(files),
          tool: { executable: 'echo ran' },
        })
        return project
      }
      const old = create((await importRelease(RELEASE_05)).createProjectFolder)
      await old.succeed('up')
      const tasks = await sh('docker service ps -q modes_web')
      const project = cloneProject('modes', old.folder)
      await project.succeed('up')
      await project.succeed('up')
      expect(await sh('docker service ps -q modes_web')).toBe(tasks)

      const describe = () =>
        inTask(
          'modes_web',
          'for each in /www /small /large ""; do echo $($each/tool 2>/dev/null || echo denied) $(busybox readlink $each/files); done',
        )
      expect(await describe()).toBe('denied\ndenied\ndenied\ndenied')
      project.repository.commit('Change', {
        ...Object.fromEntries(folders.map((each) => [`${each}/new`, 'new'])),
        tool: { executable: 'echo new' },
      })
      await project.succeed('up')
      expect(await describe()).toBe('ran lib\nran lib\nran lib\nnew')
      project.repository.commit(
        'Change only the modes',
        Object.fromEntries(folders.map((each) => [`${each}/tool`, 'echo ran'])),
      )
      await project.succeed('up')
      expect(await describe()).toBe('denied lib\ndenied lib\ndenied lib\nnew')
      await project.succeed('rollback')
      expect(await describe()).toBe('ran lib\nran lib\nran lib\nnew')
    },
  )

  test.skipIf(!hasRelease)(
    'that version 0.4 filled restart nothing until their owner chooses updates',
    async () => {
      const old = await importRelease(RELEASE_04)
      const files = siteFiles('8080')
      const before = createProject(
        'site',
        { ...files, 'www/install.html': 'install' },
        old.createProjectFolder,
      )
      await before.succeed('up')
      await request(8080, 'edit=index.html')
      const tasks = await sh('docker service ps -q site_web')

      const project = cloneProject('site', before.folder)
      expect(await project.succeed('up')).not.toMatch(/Warning: (?!.*ip_vs)/)
      project.repository.commit('Add a page', { 'www/new.html': 'new\n' })
      const refused = await project.run('up --yes')
      expect(refused.code).toBe(1)
      expect(refused.err).toContain('--choose folders.www=update')
      await project.succeed('up --choose folders.www=keep')
      await project.succeed('up')
      expect(await sh('docker service ps -q site_web')).toBe(tasks)

      // The first deploy's commit shows that only the app changed the page.
      project.repository.commit('Delete a page', { 'www/install.html': null })
      await project.succeed('up --choose folders.www=update')
      expect(await request(8080)).toMatch(/edited by the app.*new\.html:new/s)
      expect(await request(8080)).not.toContain('install')
      expect(await project.succeed('rollback site 1')).toContain('keeps its current files')
    },
  )
})
