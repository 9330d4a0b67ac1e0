// Visits a site after its migration has failed, and after its deploy was killed.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { HOLD_CONSTRAINT } from '#shared/model/swarm/stoppedService.ts'
import { requestFromNodes } from '#testing/compose/notesProject.ts'
import { siteCompose, siteFiles } from '#testing/compose/siteProject.ts'
import { connectTestApp } from '#testing/lab/labApp.ts'
import { createProjectFolder, labTerminal, type Files } from '#testing/stacks/projectFolder.ts'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'

const QUICK = 'stop_grace_period: 0s, deploy: { endpoint_mode: dnsrr, update_config: { monitor: 1s } }'
/** The migration waits for `db`, which is healthy after `delay` seconds. Nothing makes `worker` wait. */
const compose = (
  delay: number,
) => `${siteCompose('8080')}    depends_on: { db: { condition: service_healthy } }
  worker: { image: registry.lab:5000/web:2.0, command: sleep 9999, volumes: [./www:/site], ${QUICK} }
  db:
    { image: registry.lab:5000/web:2.0, command: "sh -c 'sleep ${delay}; touch /dev/shm/up; sleep 9999'", ${QUICK},
      healthcheck: { test: [CMD, ls, /dev/shm/up], interval: 1s, retries: 99 } }
`

describe.skipIf(!canStartLab)('a failed release', { timeout: 600_000 }, () => {
  let lab: FreshLab
  beforeAll(async () => {
    lab = await freshLab({ hosts: 2, managers: 1 })
  }, 600_000)
  afterAll(() => lab?.down())

  function open(stack: string, files: Files) {
    const project = createProjectFolder(stack, files, labTerminal(lab, [1, 2]))
    const repository = new TestRepository(project.folder)
    async function run(code: number, ...line: string[]) {
      const { out, err, ...result } = await project.run(line)
      expect(result.code, out + err).toBe(code)
      return out + err
    }
    return { project, repository, run }
  }
  const visit = (port: number, path: string) =>
    requestFromNodes([lab.address('node1'), lab.address('node2')], port, path)

  test('leaves the mounted code of the live commit, or reports that it could not', async () => {
    const { project, repository, run } = open('site', {
      ...siteFiles('8080'),
      'compose.yaml': compose(0),
      'www/migrate.sh': 'true',
    })
    chmodSync(join(project.folder, 'www/cgi-bin/site'), 0o755)
    const first = repository.commit('First', {}).slice(0, 7)
    await run(0, 'up', '--before', 'web=sh /site/migrate.sh')
    const site = await visit(8080, 'cgi-bin/site?upload=cat.jpg')
    const key = readFileSync(join(lab.folder, 'node2/host_key.pub'), 'utf8').split(' ', 2).join(' ')
    const app = await connectTestApp(
      () => lab.ssh('node1'),
      () => [{ host: lab.address('node2'), port: 22, key }],
    )
    onTestFinished(async () => void (await app.close()))
    const listProblems = async () =>
      (await clientOf(app).cluster.health({ connectionId: app.connectionId })).reasons

    const files = { 'www/index.html': 'index 1\n', 'www/migrate.sh': 'exit 3', 'www/new.html': 'new\n' }
    repository.commit('Break the migration', { ...files, 'compose.yaml': compose(1) })
    expect(await run(0, 'up', '--dry-run')).toContain('in use while the migration runs')
    expect(await run(1, 'up')).toMatch(
      /Still on the new version: db\. Not applied: .*worker.*files of www are back/,
    )
    expect(await visit(8080, 'cgi-bin/site')).toBe(site)
    expect(await run(1, 'status', 'site')).toMatch(
      new RegExp(`live: ${first}.*revision 1 is still running`, 's'),
    )

    const killed = repository.commit('Repair it', { 'www/migrate.sh': 'true', 'compose.yaml': compose(20) })
    const { env, homeDir } = labTerminal(lab, [1, 2])
    const command = spawn(process.execPath, [join(import.meta.dirname, '../../../src/cli/index.ts'), 'up'], {
      cwd: project.folder,
      env: { ...env, HOME: homeDir, PATH: process.env['PATH'] },
      stdio: 'ignore',
    })
    const readDatabase = () => lab.exec('node1', 'docker', 'service', 'inspect', 'site_db')
    await expect.poll(readDatabase, { timeout: 120_000 }).toContain('sleep 20')
    command.kill('SIGKILL')
    await once(command, 'exit')
    expect(await visit(8080, 'index.html')).toBe('index 1')
    await expect
      .poll(listProblems, { timeout: 200_000 })
      .toMatchObject([{ text: expect.stringContaining('files are still those of revision 3') }])
    expect(await run(1, 'status', 'site')).toContain(`Revision 3 is partly live: ${killed.slice(0, 7)}`)

    await runToSuccess(app, (await listProblems())[0]?.action?.action ?? expect.fail('There is no fix.'))
    expect(await visit(8080, 'cgi-bin/site')).toBe(site)
    await expect.poll(listProblems, { timeout: 60_000 }).toEqual([])
    expect(await run(0, 'status', 'site')).toContain(`Revision 4 is live: ${first}`)
  })

  test.each([
    ['kept', 8081],
    ['killed', 8082],
  ])('leaves the old image with the volume that has its uploads: %s', async (stack, port) => {
    const { repository, run } = open(stack, {
      'compose.yaml': `services:
  web: { build: ., volumes: [.:/app], ports: [{ target: 80, published: ${port}, mode: host }], ${QUICK} }`,
      Dockerfile: 'FROM registry.lab:5000/web:1.0\nCOPY . /app\nCMD ["httpd", "-f", "-h", "/app"]\n',
      'migrate.sh': 'true',
      version: 'one',
    })
    repository.commit('First', {})
    await run(0, 'up', '--before', 'web=sh /app/migrate.sh')
    const upload = (name: string) =>
      run(0, 'exec', '-T', 'web', 'sh', '-c', `mkdir -p /app/uploads; echo ${name} >/app/uploads/${name}.jpg`)
    const read = (...paths: string[]) => Promise.all(paths.map((path) => visit(port, path)))
    await upload('cat')
    // A deploy that is killed during the copy leaves this constraint.
    if (stack === 'killed')
      await lab.exec(
        'node1',
        'docker',
        'service',
        'update',
        '-d',
        '--constraint-add',
        HOLD_CONSTRAINT,
        'killed_web',
      )

    repository.commit('Break the migration', { 'migrate.sh': 'exit 3', version: 'two' })
    await run(1, 'up', '--choose', 'services.web.dataFolders=keep:/app/uploads')
    await expect.poll(() => read('version', 'uploads/cat.jpg'), { timeout: 60_000 }).toEqual(['one', 'cat'])
    expect(await run(1, 'status', stack)).toContain('Revision 1 is live')
    await upload('dog')
    // The earlier revision has no volume.
    expect(await run(1, 'rollback')).toContain(`${stack}_uploads`)

    repository.commit('Repair it', { 'migrate.sh': 'true' })
    expect(await run(0, 'up')).not.toMatch(/Warning: (?!.*ip_vs)/)
    expect(await read('version', 'uploads/cat.jpg', 'uploads/dog.jpg')).toEqual(['two', 'cat', 'dog'])
  })
})
