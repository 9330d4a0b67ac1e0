// Deploys a project with the source code of version 0.3, which left out its data mounts, and then with this version.
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import {
  requestFromNodes,
  staticFiles,
  webFiles,
  webService,
  writeNotesFiles,
} from '#testing/compose/notesProject.ts'
import { connectTestApp, formatOperation } from '#testing/lab/labApp.ts'
import { createProjectFolder, labTerminal } from '#testing/stacks/projectFolder.ts'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'

const RELEASE = '2bfca8d50'
const root = join(import.meta.dirname, '../../..')
const hasRelease = spawnSync('git', ['cat-file', '-e', RELEASE], { cwd: root }).status === 0

describe.skipIf(!canStartLab || !hasRelease)('a project that version 0.3 deployed', () => {
  let lab: FreshLab
  let released: string
  const importReleased = <T>(path: string): Promise<T> => import(join(released, 'src/testing', path))
  const request = (port: number, path: string) => requestFromNodes([lab.address('node1')], port, path)
  const sh = (script: string) => lab.exec('node1', 'sh', '-ec', script)
  const filesOn = (port: number) => ({
    ...webFiles,
    'compose.yaml': `services:\n  ${webService.replace('${PORT}', String(port))}\n`,
  })
  async function expectNotes(port: number, code: string, notes: string) {
    expect(await request(port, 'version.txt')).toBe(code)
    expect(await request(port, 'cgi-bin/notes')).toBe(['hello', notes, notes].join('\n'))
  }

  beforeAll(async () => {
    released = mkdtempSync(join(tmpdir(), 'swarmdeck-release-'))
    execFileSync(
      'sh',
      ['-c', `git archive ${RELEASE} src e2e scripts package.json | tar -x -C "$0"`, released],
      { cwd: root },
    )
    symlinkSync(join(root, 'node_modules'), join(released, 'node_modules'))
    lab = await freshLab({ hosts: 1, managers: 1 })
    await lab.lab('sqlite')
  }, 600_000)
  afterAll(async () => {
    await lab?.down()
    rmSync(released, { recursive: true, force: true })
  })

  test('from a folder gets its mounts, with the files from its container', async () => {
    const old = await importReleased<{ createProjectFolder: typeof createProjectFolder }>(
      'stacks/projectFolder.ts',
    )
    const terminal = labTerminal(lab, [1])
    const before = old.createProjectFolder('notes', {}, terminal)
    writeNotesFiles(before.folder, filesOn(8080))
    expect(await before.run('up')).toMatchObject({ code: 0 })
    await request(8080, 'cgi-bin/notes?one')

    const project = createProjectFolder('notes', {}, terminal)
    writeNotesFiles(project.folder, { ...filesOn(8080), 'src/version.txt': 'code 1' })
    const accepted = await project.run('up')
    expect(accepted.code, accepted.out + accepted.err).toBe(0)
    await expectNotes(8080, 'code 1', 'one')

    await request(8080, 'cgi-bin/notes?two')
    project.write({ 'src/version.txt': 'code 2' })
    const later = await project.run('up')
    expect(later.out + later.err).not.toContain('Warning')
    await expectNotes(8080, 'code 2', 'one two')
  })

  test('changes no service if 0.3 kept all of its data mounts', async () => {
    const old = await importReleased<{ createProjectFolder: typeof createProjectFolder }>(
      'stacks/projectFolder.ts',
    )
    const terminal = labTerminal(lab, [1])
    const mounts = './uploads:/app/pictures, ./static:/etc/static:ro, ./app.conf:/etc/app.conf'
    const files = {
      ...filesOn(8081),
      ...staticFiles(21, 'page'),
      'app.conf': 'a',
      'uploads/logo.svg': 'logo',
    }
    files['compose.yaml'] = files['compose.yaml'].replace('./pictures:/app/pictures, ./db:/app/db', mounts)
    const [before, project] = [
      old.createProjectFolder('plain', files, terminal),
      createProjectFolder('plain', files, terminal),
    ]
    expect(await before.run('up')).toMatchObject({ code: 0 })
    const tasks = await sh('docker service ps -q plain_web')
    const { code, out, err } = await project.run('up')
    expect(code, out + err).toBe(0)
    expect(out + err).not.toContain('Warning')
    expect(await sh('docker service ps -q plain_web'), out).toBe(tasks)
  })

  test('from Git gets its mounts, and no automatic deploy deletes its files', async () => {
    const old = await importReleased<{ connectTestApp: typeof connectTestApp }>('lab/labApp.ts')
    const key = readFileSync(join(lab.folder, 'node1/host_key.pub'), 'utf8').split(' ', 2).join(' ')
    const connect = (create: typeof connectTestApp) =>
      create(
        () => lab.ssh('node1'),
        () => [{ host: lab.address('node1'), port: 22, key }],
        false,
        { homeDir: join(released, 'home') },
      )
    const repository = new TestRepository()
    onTestFinished(() => repository.remove())
    writeNotesFiles(repository.url, filesOn(8082))
    repository.commit('Start')
    const stack = 'followed'
    const before = await connect(old.connectTestApp)
    const { stacks } = before.app.handlers
    const target = { connectionId: before.connectionId, stack }
    const read = await stacks.readGit({ url: repository.url, ref: '', path: '' }, before.context)
    const { source } = await stacks.adapt({ ...target, source: read, choices: {} }, before.context)
    const plan = await stacks.plan(
      { ...target, source, prune: false, resolveImage: 'always', unreviewed: true },
      before.context,
    )
    expect(await before.runToEnd({ kind: 'stack.deploy', stack, plan: plan.id })).toMatchObject({
      state: 'converged',
    })
    await before.close()
    await request(8082, 'cgi-bin/notes?one')

    const app = await connect(connectTestApp)
    onTestFinished(async () => void (await app.close()))
    const deployNewest = () => app.runToEnd({ kind: 'stack.deployNewest', stack })
    repository.commit('Change the code', { 'src/version.txt': 'code 1' })
    const accepted = await deployNewest()
    expect(accepted.state, formatOperation(accepted)).toBe('converged')
    await expectNotes(8082, 'code 1', 'one')

    await request(8082, 'cgi-bin/notes?two')
    repository.commit('Change the code again', { 'src/version.txt': 'code 2' })
    expect(await deployNewest()).toMatchObject({ state: 'converged' })
    await expectNotes(8082, 'code 2', 'one two')
  })
})
