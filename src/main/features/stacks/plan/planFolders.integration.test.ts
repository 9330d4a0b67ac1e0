// Takes a mounted folder from a Git checkout to its volume, with the real scripts.
import {
  chmodSync,
  cpSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { basename, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { describe, expect, test } from 'vitest'
import { libraryFiles } from '#testing/compose/siteProject.ts'
import { needs } from '#testing/platform/needs.ts'
import { busybox, createFolderSwarm } from '#testing/stacks/folderSwarm.ts'
import { writeFiles } from '#testing/stacks/projectFolder.ts'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'
import { readRepository } from '../files/readRepository.ts'
import { openLargeFolder } from '../folders/folderFiles.ts'

const compose = (keys = 'volumes: [./www:/site]') => ({
  'compose.yaml': `services: { web: { image: php, ${keys} } }`,
})
const CONFLICT = ['error plan.fileConflict']

async function deploySite(files: Readonly<Record<string, string>> = {}) {
  const swarm = createFolderSwarm({ ...compose(), 'www/a.php': 'a1', 'www/b.php': 'b1', ...files })
  expect((await swarm.deploy()).codes).toEqual([])
  return swarm
}

describe('a folder of code and uploads', { tags: ['git', 'linux'] }, () => {
  test('follows the commit, also back, and keeps what the app wrote', async () => {
    const swarm = await deploySite({
      'www/old/c.php': 'c',
      'www/config.php': 'sample',
      'www/install.php': 'i',
    })
    const own = { 'uploads/cat.jpg': 'cat', 'config.php': 'real' }
    swarm.write(own)
    rmSync(join(swarm.pathOf(), 'install.php'))
    swarm.commit({ 'www/a.php': 'a2', 'www/old/c.php': null, "www/new/it's \\ä.php": 'c' })
    const { items, codes } = await swarm.deploy()
    expect([codes, items]).toMatchObject([
      [],
      [{ verb: 'update', note: expect.stringContaining('old/c.php will be deleted') }],
    ])
    expect(swarm.read()).toEqual({ ...own, 'a.php': 'a2', 'b.php': 'b1', "new/it's \\ä.php": 'c' })
    expect(existsSync(join(swarm.pathOf(), 'old'))).toBe(false)
    expect((await swarm.deploy()).updates).toEqual([])
    await swarm.deploy({ revision: 1 })
    expect(swarm.read()).toEqual({ ...own, 'a.php': 'a1', 'b.php': 'b1', 'old/c.php': 'c' })
  })

  test('starts no helper if its files never changed', async () => {
    const swarm = await deploySite()
    swarm.state.helpers = 0
    await swarm.deploy()
    expect(swarm.state.helpers).toBe(0)
  })

  test.each([
    ['changed', { 'www/a.php': 'a2' }, { 'a.php': 'app' }, { 'a.php': 'a2' }],
    ['deleted', { 'www/a.php': null }, { 'a.php': 'app' }, {}],
    ['added', { 'www/new.php': 'new' }, { 'new.php': 'app' }, { 'a.php': 'a1', 'new.php': 'new' }],
  ])(
    'refuses a file that the app wrote and the project %s, until a choice names it',
    async (_, commit, own, replaced) => {
      const [path = ''] = Object.keys(commit)
      for (const choice of ['keep', 'replace'] as const) {
        const swarm = await deploySite()
        swarm.write(own)
        swarm.commit({ ...commit, 'www/b.php': 'b2' })
        const { findings } = await swarm.deploy({ fileChoices: { 'www/other.php': choice } })
        expect(findings).toMatchObject([{ severity: 'error', conflicts: { paths: [path] } }])
        await swarm.deploy({ fileChoices: { [`./${path}`]: choice } })
        expect(swarm.read()).toEqual({
          ...(choice === 'keep' ? { 'a.php': 'a1', ...own } : replaced),
          'b.php': 'b2',
        })
        if (choice === 'replace') expect(Object.values(swarm.read('shop_www_replaced'))).toEqual(['app'])
        swarm.commit({ 'www/b.php': 'b3' })
        expect((await swarm.deploy()).codes).toEqual([])
      }
    },
  )

  test('does not bring back a changed file that the app deleted', async () => {
    const swarm = await deploySite()
    rmSync(join(swarm.pathOf(), 'a.php'))
    swarm.commit({ 'www/a.php': 'a2' })
    expect((await swarm.deploy()).codes).toEqual(CONFLICT)
  })

  test('writes nothing if the app changes a file after the plan', async () => {
    const swarm = await deploySite()
    swarm.commit({ 'www/a.php': 'a2', 'www/b.php': 'b2' })
    await expect(swarm.deploy({ afterPlan: () => swarm.write({ 'b.php': 'app' }) })).rejects.toThrow(
      /b\.php changed in both/,
    )
    expect(swarm.read()).toEqual({ 'a.php': 'a1', 'b.php': 'app' })
  })

  test('ignores line endings in the volume, but delivers the project’s', async () => {
    const swarm = await deploySite({ 'www/a.php': 'a\n', 'www/run.sh': '#!/bin/sh\r\n' })
    swarm.write({ 'a.php': 'a\r\n' })
    swarm.commit({ 'www/a.php': 'a2\n', 'www/run.sh': '#!/bin/sh\n' })
    await swarm.deploy()
    expect(swarm.read()).toMatchObject({ 'a.php': 'a2\n', 'run.sh': '#!/bin/sh\n' })
  })

  test('keeps a file’s mode, and makes a new file as writable as its folder', async () => {
    const swarm = await deploySite()
    chmodSync(swarm.pathOf(), 0o777)
    chmodSync(join(swarm.pathOf(), 'a.php'), 0o640)
    swarm.commit({ 'www/a.php': 'a2', 'www/new/c.php': 'c', 'www/run': '#!/bin/sh' })
    await swarm.deploy()
    const modes = ['a.php', 'new', 'new/c.php', 'run'].map(
      (path) => statSync(join(swarm.pathOf(), path)).mode & 0o777,
    )
    expect(modes).toEqual([0o640, 0o777, 0o666, 0o777])
  })

  test('keeps no partial file on a full disk', async () => {
    const swarm = await deploySite()
    swarm.commit({ 'www/a.php': 'a2' })
    const cp = '#!/bin/sh\n/bin/cp "$@"\n[ "$1" = -a ] || { echo No space left on device >&2; exit 1; }'
    writeFileSync(join(swarm.bin, 'cp'), cp, { mode: 0o755 })
    await expect(swarm.deploy()).rejects.toThrow(/No space left/)
    expect(swarm.read()).toEqual({ 'a.php': 'a1', 'b.php': 'b1' })
  })

  test('follows no link', async () => {
    const swarm = await deploySite()
    const outside = join(swarm.pathOf(), '../outside')
    mkdirSync(outside)
    symlinkSync(outside, join(swarm.pathOf(), 'lib'))
    swarm.commit({ 'www/lib/c.php': 'c' })
    const { findings } = await swarm.deploy({ fileChoices: { www: 'replace' } })
    expect(findings).toMatchObject([{ conflicts: { paths: ['www/lib/c.php'], canReplace: false } }])
  })

  test('turns a file into a folder, and back', async () => {
    const swarm = await deploySite()
    swarm.commit({ 'www/a.php': null })
    swarm.commit({ 'www/a.php/index.php': 'index' })
    await swarm.deploy()
    expect(swarm.read()).toEqual({ 'a.php/index.php': 'index', 'b.php': 'b1' })
    await swarm.deploy({ revision: 1 })
    expect(swarm.read()).toEqual({ 'a.php': 'a1', 'b.php': 'b1' })
  })

  test('never gets env files, secrets, local files or a changed database file', async () => {
    const text = `services: { web: { image: php, env_file: www/app.env, secrets: [key], volumes: [./www:/site, cache:/site/cache] } }
secrets: { key: { file: www/key.txt } }
volumes: { cache: {} }`
    const tracked = (version: string) =>
      Object.fromEntries(
        ['a.php', 'app.env', 'key.txt', 'app.db', 'cache/c'].map((name) => [`www/${name}`, `A=${version}`]),
      )
    const swarm = await deploySite({ 'compose.yaml': text, '.gitignore': 'local.jpg', ...tracked('1') })
    writeFiles(swarm.repository.url, { 'www/local.jpg': 'local' })
    swarm.commit(tracked('2'))
    await swarm.deploy()
    expect(swarm.read()).toEqual({ 'a.php': 'A=2', 'b.php': 'b1', 'app.db': 'A=1', 'cache/c': 'A=1' })
  })

  test('undoes the files of a failed deploy, and restarts the service', async () => {
    const swarm = await deploySite()
    swarm.commit({ 'www/c.php': 'c', 'www/b.php': null })
    await swarm.deploy({ fails: true })
    const { services } = await swarm.deploy({ revision: 1 })
    expect(swarm.read()).toEqual({ 'a.php': 'a1', 'b.php': 'b1' })
    expect(services).toMatchObject([{ changes: true, spec: { TaskTemplate: { ForceUpdate: 1 } } }])
  })

  test('gets the current files again after a restore', async () => {
    const swarm = await deploySite()
    swarm.write({ 'config.php': 'app' })
    swarm.commit({ 'www/config.php': 'sample' })
    await swarm.deploy({ fileChoices: { www: 'keep' } })
    const backup = join(swarm.pathOf(), '../../backup')
    cpSync(swarm.pathOf(), backup, { recursive: true })
    swarm.commit({ 'www/a.php': 'a2', 'www/b.php': null, 'www/c.php': 'c' })
    await swarm.deploy()
    rmSync(swarm.pathOf(), { recursive: true })
    cpSync(backup, swarm.pathOf(), { recursive: true })
    await swarm.deploy()
    expect(swarm.read()).toEqual({ 'a.php': 'a2', 'c.php': 'c', 'config.php': 'app' })
  })

  test.each([
    ['a checkout', false, 0],
    ['a repository', true, 500],
  ])(
    'without its snapshots, gets the earlier versions from %s',
    async (_, isFromGit, count) => {
      const swarm = createFolderSwarm({
        ...compose(),
        'www/a.php': 'a1',
        'www/b.php': 'b1',
        ...libraryFiles(count, 'x'),
      })
      const deploy = async (options: Parameters<typeof swarm.deploy>[0] = {}) => {
        expect((await swarm.deploy({ isFromGit, ...options })).codes).toEqual([])
        swarm.removeSnapshots()
        return [swarm.read()['a.php'], swarm.read()['b.php']]
      }
      await deploy()
      swarm.commit({ 'www/a.php': 'a2', 'www/b.php': null })
      expect(await deploy()).toEqual(['a2', undefined])
      expect(await deploy({ revision: 1 })).toEqual(['a1', 'b1'])
      expect(await deploy({ fails: true })).toEqual(['a2', undefined])
      expect(await deploy({ revision: 1 })).toEqual(['a1', 'b1'])
    },
    120_000,
  )

  test('without its snapshots and commits, refuses a rollback, and overwrites nothing unasked', async () => {
    const swarm = await deploySite()
    swarm.commit({ 'www/a.php': 'a2' })
    await swarm.deploy()
    swarm.removeSnapshots()
    expect((await swarm.deploy({ revision: 1, mayReadFolder: false })).codes).toEqual([
      'error plan.filesKept',
    ])
    swarm.commit({ 'www/a.php': 'a3' })
    swarm.repository.squash('Start again')
    expect((await swarm.deploy({ revision: 1 })).codes).toEqual(['error plan.filesKept'])
    expect((await swarm.deploy()).codes).toEqual([...CONFLICT, 'warning plan.filesUnknown'])
    expect((await swarm.deploy({ revision: 1, isEdit: true })).codes).toEqual(['warning plan.filesKept'])
    expect(swarm.read()).toEqual({ 'a.php': 'a2', 'b.php': 'b1' })
  })

  test('takes the commit that filled it as the base of its first update', async () => {
    const swarm = createFolderSwarm({ ...compose(), 'www/a.php': 'a1', 'www/install.php': 'i' })
    await swarm.deploy({ choices: { 'folders.www': { way: 'keep' } } })
    swarm.commit({ 'www/a.php': 'a2', 'www/install.php': null })
    expect((await swarm.deploy({ choices: { 'folders.www': { way: 'update' } } })).codes).toEqual([])
    expect(swarm.read()).toEqual({ 'a.php': 'a2' })
  })

  test('that started empty gets its first files without a warning', async () => {
    const swarm = createFolderSwarm({ ...compose(), 'www/.gitkeep': '' })
    await swarm.deploy()
    swarm.commit({ 'www/a.php': 'a1', 'www/.gitkeep': 'changed' })
    expect((await swarm.deploy({ mayReadFolder: false })).codes).toEqual([])
    expect(swarm.read()).toMatchObject({ 'a.php': 'a1' })
  })

  test('warns about a changed database file, which a read-only mount delivers', async () => {
    const swarm = await deploySite({ 'www/cities.db': '1' })
    swarm.commit({ 'www/a.php': 'a2' })
    expect((await swarm.deploy()).codes).toEqual([])
    swarm.commit({ 'www/cities.db': '2' })
    expect((await swarm.deploy()).codes).toEqual(['warning plan.databaseFileKept'])
    swarm.commit({
      ...compose('volumes: [./www:/site, ./www/cities.db:/site/cities.db:ro]'),
      'www/cities.db': '3',
    })
    const { codes, services } = await swarm.deploy()
    expect([codes, services[0]?.spec.TaskTemplate?.ContainerSpec?.Configs]).toMatchObject([
      [],
      [{ File: { Name: '/site/cities.db' } }],
    ])
  })

  test.each([0, 500])(
    'gets the files of its submodules from a repository, beside %i others',
    async (count) => {
      const swarm = createFolderSwarm({ ...compose(), 'www/a.php': 'a1', ...libraryFiles(count, 'x') })
      for (const path of ['www/theme', 'private']) {
        const module = new TestRepository(join(swarm.repository.url, '..', basename(path)))
        module.commit('Start', { 'build.sh': { executable: 'build' } })
        swarm.repository.git('-c', 'protocol.file.allow=always', 'submodule', 'add', '-q', module.url, path)
        if (path === 'private') module.remove()
      }
      swarm.commit({})
      await swarm.deploy({ isFromGit: true })
      expect(statSync(join(swarm.pathOf(), 'theme/build.sh')).mode & 0o777).toBe(0o755)
    },
  )

  test('never gets the pointer of a file in Git LFS', async () => {
    const pointer = `version https://git-lfs.github.com/spec/v1\noid sha256:${'a'.repeat(64)}\nsize 5\n`
    const swarm = createFolderSwarm({
      ...compose(),
      '.gitattributes': '*.mp4 filter=lfs',
      'docs/a.mp4': pointer,
      'www/a.php': 'a1',
    })
    await swarm.deploy({ isFromGit: true })
    swarm.commit({ 'www/tour.mp4': pointer })
    await expect(swarm.deploy({ isFromGit: true })).rejects.toThrow(/^www\/tour\.mp4 .* Git LFS/)
  })

  test('restarts a service that mounts a changed subfolder, and keeps that subfolder', async () => {
    const text = `services:
  web: { image: php, volumes: [./www:/site] }
  worker: { image: php, volumes: [./www/uploads:/in] }`
    const swarm = await deploySite({ 'compose.yaml': text, 'www/uploads/logo.png': 'logo' })
    const listRestarted = async () =>
      (await swarm.deploy()).services.flatMap(({ name, changes }) => (changes ? name : []))
    swarm.commit({ 'www/a.php': 'a2' })
    expect(await listRestarted()).toEqual(['shop_web'])
    swarm.commit({ 'www/uploads/logo.png': null })
    expect(await listRestarted()).toEqual(['shop_web', 'shop_worker'])
    expect(existsSync(join(swarm.pathOf(), 'uploads'))).toBe(true)
  })

  test('is not reported as updated while its node is down', async () => {
    const swarm = await deploySite()
    Object.assign(swarm.state, { unreachable: 'node1', isDown: true })
    swarm.commit({ 'www/a.php': 'a2' })
    expect((await swarm.deploy()).codes).toEqual(['error plan.volumeUnchecked'])
  })

  test('needs its node only if its files change', async () => {
    const swarm = await deploySite()
    swarm.state.unreachable = 'node1'
    expect((await swarm.deploy()).codes).toEqual([])
    swarm.commit({ 'www/a.php': 'a2' })
    expect((await swarm.deploy()).codes).toEqual(['error plan.volumeUnchecked'])
  })

  test('gets the tracked files in a new share', async () => {
    const swarm = createFolderSwarm({ ...compose(), 'www/a.php': 'a1' })
    const choices = { 'services.web.volumes./site': { way: 'nfs', text: 'nas:/site' } }
    const { updates } = await swarm.deploy({ choices })
    expect(swarm.read()).toEqual({ 'a.php': 'a1' })
    expect(updates).toMatchObject([{ isShare: true }])
  })

  test('is not emptied by a clone that lacks the folder', async () => {
    const swarm = await deploySite()
    rmSync(join(swarm.repository.url, 'www'), { recursive: true })
    await expect(swarm.deploy()).rejects.toThrow(/is missing/)
  })

  test('is not updated from a copy without Git, until the user chooses so', async () => {
    const swarm = await deploySite()
    rmSync(join(swarm.repository.url, '.git'), { recursive: true })
    writeFiles(swarm.repository.url, { 'www/a.php': 'a2' })
    await expect(swarm.deploy()).rejects.toThrow(/no longer in a Git checkout/)
    await swarm.deploy({ choices: { 'folders.www': { way: 'update' } } })
    expect(swarm.read()).toMatchObject({ 'a.php': 'a2' })
  })

  test('of a database never changes', async () => {
    const swarm = await deploySite({
      'compose.yaml': 'services: { db: { image: postgres, volumes: [./www:/var/lib/postgresql] } }',
    })
    swarm.commit({ 'www/a.php': 'a2' })
    expect((await swarm.deploy()).codes).toEqual([])
    expect(swarm.read()).toMatchObject({ 'a.php': 'a1' })
  })
})

describe('executable files and links', { tags: ['git', 'linux'] }, () => {
  const site = {
    'www/tool': { executable: 'tool' },
    'www/a.php': 'a1',
    'www/uploads/.gitkeep': '',
    'www/files': { link: 'uploads' },
    'www/missing': { link: 'cache/absent' },
  }
  type Swarm = ReturnType<typeof createFolderSwarm>
  const describeFiles = (swarm: Swarm, volume?: string) =>
    ['tool', 'a.php', 'files', 'missing'].map((name) => {
      const path = join(swarm.pathOf(volume), name)
      const stats = lstatSync(path, { throwIfNoEntry: false })
      return stats?.isSymbolicLink() ? readlinkSync(path) : stats && (stats.mode & 0o777).toString(8)
    })
  const countRestarts = ({ services }: Awaited<ReturnType<Swarm['deploy']>>) =>
    services.filter(({ changes }) => changes).length

  test.each([
    ['a checkout', '', 30, false],
    ['a repository', '', 500, true],
    ['a checkout, read-only', ':ro', 500, false],
    ['a repository, read-only', ':ro', 30, true],
  ])('arrive from %s, also if only they change', async (_, flag, count, isFromGit) => {
    const swarm = createFolderSwarm({
      ...compose(`volumes: [./www:/site${flag}]`),
      ...site,
      ...libraryFiles(count, 'x'),
    })
    const deploy = async () => {
      const { codes, items } = await swarm.deploy({ isFromGit })
      expect(codes).toEqual([])
      return describeFiles(swarm, items[0]?.name)
    }
    expect(await deploy()).toEqual(['755', '644', 'uploads', 'cache/absent'])
    swarm.commit({ 'www/tool': 'tool', 'www/a.php': { executable: 'a1' } })
    expect(await deploy()).toEqual(['644', '755', 'uploads', 'cache/absent'])
    swarm.commit({ 'www/files': { link: 'lib' }, 'www/missing': null })
    expect(await deploy()).toEqual(['644', '755', 'lib', undefined])
  })

  test('return in a rollback, and a new mode does not conflict with the app’s version', async () => {
    const swarm = createFolderSwarm({ ...compose(), ...site })
    await swarm.deploy()
    swarm.write({ 'a.php': 'app', 'files/cat.jpg': 'cat' })
    swarm.commit({ 'www/tool': 'tool', 'www/a.php': { executable: 'a1' }, 'www/files': null })
    swarm.commit({ 'www/files/b.php': 'b' })
    expect((await swarm.deploy()).codes).toEqual([])
    expect(swarm.read()).toMatchObject({ 'a.php': 'app', 'files/b.php': 'b', 'uploads/cat.jpg': 'cat' })
    await swarm.deploy({ revision: 1 })
    expect(describeFiles(swarm)).toEqual(['755', '644', 'uploads', 'cache/absent'])
  })

  test('replace no folder in which the app has files', async () => {
    const swarm = await deploySite({ 'www/files/b.php': 'b' })
    swarm.write({ 'files/cat.jpg': 'cat' })
    swarm.commit({ 'www/files': { link: 'uploads' } })
    expect((await swarm.deploy()).findings).toMatchObject([
      { conflicts: { paths: ['www/files'], canReplace: false } },
    ])
  })

  test('come from the index if the file system has no modes', async () => {
    const swarm = createFolderSwarm({ ...compose(), ...site })
    swarm.repository.git('config', 'core.fileMode', 'false')
    swarm.repository.git('config', 'core.symlinks', 'false')
    rmSync(join(swarm.repository.url, 'www/files'))
    swarm.repository.git('checkout', '.')
    chmodSync(join(swarm.repository.url, 'www/tool'), 0o644)
    chmodSync(join(swarm.repository.url, 'www/a.php'), 0o777)
    await swarm.deploy()
    expect(describeFiles(swarm)).toEqual(['755', '644', 'uploads', 'cache/absent'])
  })

  test.each([
    ['a volume', './www:/site', 30],
    ['a large volume', './www:/site', 500],
    ['a copy', './www:/site:ro', 30],
    ['a large copy', './www:/site:ro', 500],
    ['a config', './www/tool:/tool:ro', 0],
  ])(
    'restart nothing in %s that version 0.5 deployed, and arrive with its next change',
    async (_, mount, count) => {
      const swarm = createFolderSwarm({
        ...compose(`volumes: [${mount}]`),
        ...site,
        ...libraryFiles(count, 'x'),
      })
      await swarm.deploy({ isReleased: true })
      for (const plan of [await swarm.deploy(), await swarm.deploy()])
        expect([countRestarts(plan), plan.codes]).toEqual([0, []])
      swarm.commit(count > 0 ? { 'www/a.php': { executable: 'a1' } } : { 'www/tool': { executable: 'new' } })
      const { items, services } = await swarm.deploy()
      if (count > 0)
        expect(describeFiles(swarm, items[0]?.name)).toEqual(['755', '755', 'uploads', 'cache/absent'])
      else
        expect(services[0]?.spec.TaskTemplate?.ContainerSpec?.Configs).toMatchObject([
          { File: { Mode: 0o555 } },
        ])
    },
  )

  test('arrive at once if the folder has changed since version 0.5', async () => {
    const swarm = createFolderSwarm({ ...compose(), ...site })
    await swarm.deploy({ isReleased: true })
    swarm.commit({ 'www/a.php': 'a2' })
    await swarm.deploy()
    expect(describeFiles(swarm)).toEqual(['755', '644', 'uploads', 'cache/absent'])
  })
})

describe('a folder with more files than a stack can have', { tags: ['git', 'linux'] }, () => {
  test('sends only a changed file, and refuses one that changes after the plan', async () => {
    const swarm = await deploySite(libraryFiles(500, 'x'.repeat(2000)))
    swarm.state.sentBytes = 0
    swarm.commit({ 'www/a.php': 'a2' })
    const afterPlan = () => writeFiles(swarm.repository.url, { 'www/a.php': 'a3' })
    await expect(swarm.deploy({ afterPlan })).rejects.toThrow(/changed after they were read/)
    expect(swarm.read()).toMatchObject({ 'a.php': 'a1' })
    await swarm.deploy()
    expect(swarm.read()).toMatchObject({ 'a.php': 'a3' })
    expect(swarm.state.sentBytes).toBeLessThan(50_000)
  })

  test('is not copied read-only if a file changes after the plan, but keeps its size', async () => {
    const files = { ...compose('volumes: [./www:/site:ro]'), 'www/a.php': 'a1', ...libraryFiles(500, 'x') }
    const swarm = createFolderSwarm(files)
    const afterPlan = () => writeFiles(swarm.repository.url, { 'www/a.php': 'a2' })
    await expect(swarm.deploy({ afterPlan })).rejects.toThrow(/changed after they were read/)
    expect((await swarm.deploy()).fills).toHaveLength(1)
  })

  test('is not read through a link that has replaced a file', async () => {
    const { repository } = createFolderSwarm({ ...compose(), 'www/a.php': 'a1', ...libraryFiles(500, 'x') })
    const [git, { signal }] = [{ env: process.env }, new AbortController()]
    const { source } = await readRepository({ url: repository.url, ref: '', path: '' }, git, signal)
    const local = { ...source, git: undefined, origin: { folder: repository.url, home: '' } }
    const files = await openLargeFolder({ source: local, git, mayReadFolder: true }, 'www', 'tracked', signal)
    const reading = files?.open(signal, (read) => {
      writeFiles(repository.url, { key: 'a1' })
      rmSync(join(repository.url, 'www/a.php'))
      symlinkSync(join(repository.url, 'key'), join(repository.url, 'www/a.php'))
      return buffer(read('a.php'))
    })
    await expect(reading).rejects.toThrow(/ELOOP/)
  })

  test('is not read from outside of its commit', async () => {
    const { repository } = createFolderSwarm({ ...compose(), ...libraryFiles(500, 'x') })
    const [git, { signal }] = [{ env: process.env }, new AbortController()]
    const { source } = await readRepository({ url: repository.url, ref: '', path: '' }, git, signal)
    const outside = join(repository.url, 'www')
    const listings = { ...source.listings, [outside]: source.listings?.['www'] ?? expect.fail() }
    const open = async (folder: string) =>
      (await openLargeFolder({ source: { ...source, listings }, git }, folder, 'tracked', signal))?.open(
        signal,
        async () => 'read',
      )
    expect(await open('www')).toBe('read')
    await expect(open(outside)).rejects.toMatchObject({ code: 'engine.conflict' })
  })

  test('is read from this computer only for an admin', async () => {
    const swarm = createFolderSwarm({ ...compose(), ...libraryFiles(500, 'x') })
    await expect(swarm.deploy({ mayReadFolder: false })).rejects.toMatchObject({ code: 'access.denied' })
  })
})

describe.each(['GNU', 'BusyBox'] as const)('with %s tools', { tags: ['git', 'linux'] }, (tools) => {
  const hasTools = needs('BusyBox', tools === 'GNU' || busybox !== null)

  test('a folder becomes a link, and a file becomes executable', hasTools, async () => {
    const swarm = createFolderSwarm({ ...compose(), 'www/a/b/c.php': 'c', 'www/tool': 'tool' }, tools)
    await swarm.deploy()
    for (const link of ['lib', '-ä']) {
      swarm.commit({ 'www/a': { link }, 'www/lib/d.php': 'd', 'www/tool': { executable: 'tool' } })
      await swarm.deploy()
      expect(readlinkSync(join(swarm.pathOf(), 'a'))).toBe(link)
    }
    expect(statSync(join(swarm.pathOf(), 'tool')).mode & 0o777).toBe(0o755)
  })

  test('files with rare names are updated and deleted', hasTools, async () => {
    const names = ['new\nline.php', 'a\rb', 'x'.repeat(245), `a.${'x'.repeat(245)}`]
    const withText = (text: string | null) => Object.fromEntries(names.map((name) => [`www/${name}`, text]))
    const swarm = createFolderSwarm({ ...compose(), 'www/a.php': 'a', ...withText('1') }, tools)
    await swarm.deploy()
    swarm.commit(withText('2'))
    await swarm.deploy()
    expect(names.map((name) => swarm.read()[name])).toEqual(['2', '2', '2', '2'])
    swarm.commit(withText(null))
    await swarm.deploy()
    expect(swarm.read()).toEqual({ 'a.php': 'a' })
  })

  test(
    'files cross the link once, and a rollback after a move gets them from the other node',
    hasTools,
    async () => {
      const first = { 'www/a.php': 'a1', 'www/b \\c.php': 'b1', 'www/large.jpg': 'x'.repeat(200_000) }
      const swarm = createFolderSwarm({ ...compose(), ...first }, tools)
      await swarm.deploy()
      swarm.commit({ 'www/a.php': 'a2', 'www/b \\c.php': null, 'www/new/c.php': 'c' })
      await swarm.deploy()
      swarm.moveToNode2()
      expect((await swarm.deploy({ revision: 1 })).codes).toEqual([])
      expect(swarm.read()).toEqual({ 'a.php': 'a1', 'b \\c.php': 'b1', 'large.jpg': first['www/large.jpg'] })
      // The first fill does not go through a helper's shell.
      expect(swarm.state.sentBytes).toBeLessThan(50_000)
    },
  )
})
