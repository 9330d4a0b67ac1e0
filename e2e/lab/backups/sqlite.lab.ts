// Backs up busy SQLite apps with the default options, and checks each restored database with SQLite itself.
import { afterAll, assert, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import { type LabDestination, openDestination } from '#testing/backups/labDestination.ts'
import { countCommits, listPauses, querySqlite, SQLITE_IMAGE } from '#testing/backups/sqliteApp.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, formatOperation, labApp, type LabApp } from '#testing/lab/labApp.ts'
import { hasLab, labScript, tryOn } from '#testing/lab/labMachines.ts'

const destination = 'disk'
const onNode = (script: string): string => labScript('exec', 'node2', 'sh', '-ec', script).trim()
const containerOf = (service: string): string => dockerOn(2, 'ps', '-q', '--filter', `name=${service}.`)

describe.skipIf(!hasLab)('SQLite, on the lab', { timeout: 900_000 }, () => {
  let storage: LabDestination
  let lab: LabApp
  beforeAll(async () => {
    labScript('sqlite')
    lab = await labApp()
    storage = await openDestination(destination)
    await storage.addTo(lab)
  }, 300_000)
  afterAll(async () => {
    await lab.close()
    await storage.close()
  })

  async function startApp(name: string, mount: string, command: string) {
    const flags = `--detach --name=${name} --stop-grace-period=1s --constraint=node.hostname==node2 --health-cmd=true --health-interval=1s --health-retries=1`
    const type = mount.startsWith('/') ? 'bind' : 'volume'
    const [source, target = '/data'] = mount.split(':')
    const mountFlag = `--mount=type=${type},src=${source},dst=${target}`
    dockerOn(1, 'service', 'create', ...flags.split(' '), mountFlag, SQLITE_IMAGE, 'sh', '-c', command)
    onTestFinished(() => void tryOn(1, 'docker', 'service', 'rm', name))
    await eventually(() => expect(dockerOn(1, 'service', 'ps', name)).toMatch(/Running\s+Running/), 120_000)
    await eventually(async () => {
      const { consequences } = await lab.preview(backupOf(source ?? ''))
      expect(consequences.map(({ text }) => text)).toContain(`${name} will keep running.`)
    }, 60_000)
  }
  const backupOf = (volume: string): ActionInput => ({
    kind: 'backup.create',
    sources: [{ kind: 'volume', volume, node: 'node2' }],
    destination,
  })
  async function succeed(action: ActionInput) {
    const operation = await lab.runToEnd(action, 300_000)
    expect(operation.state, formatOperation(operation)).toBe('converged')
    return operation
  }
  async function newestOf(name: string) {
    const backup = (await storage.listBackups(name.replaceAll('/', '_'))).at(-1)
    assert(backup !== undefined)
    return { destination, copy: backup.path, name }
  }
  async function restoreNewest(name: string, volume: string) {
    const into = { kind: 'newVolume', volume, node: 'node2' } as const
    await succeed({ kind: 'backup.restore', ...(await newestOf(name)), into })
  }

  it.each([
    ['wal', 'notes'],
    ['delete', '/srv/notes'],
  ])('restores every backup of a busy database in the mode %s in %s', async (mode, volume) => {
    onNode('mkdir -p /srv/notes')
    const media = 'mkdir /data/media; head -c 20000000 /dev/urandom >/data/media/film'
    await startApp(`app-${mode}`, volume, `${media}; exec write-sqlite /data/app.db ${mode} 30`)
    await eventually(() => expect(countCommits(2, volume)).toBeGreaterThan(10), 120_000)
    const container = containerOf(`app-${mode}`)
    const describeFiles = (each: string): string =>
      dockerOn(
        2,
        'run',
        '--rm',
        `--volume=${each}:/data`,
        SQLITE_IMAGE,
        'sh',
        '-c',
        'cd /data; stat -c "%n %u %a" . app.db; md5sum media/film',
      )
    dockerOn(
      2,
      'exec',
      container,
      'sh',
      '-c',
      'chown 33 /data /data/app.db; chmod 750 /data; chmod 640 /data/app.db',
    )

    for (let run = 1; run <= 3; run += 1) {
      const [start, commits] = [new Date(), countCommits(2, volume)]
      expect(formatOperation(await succeed(backupOf(volume)))).toMatch(/paused [\d.]+ s for SQLite/)
      expect(listPauses(2, start)).toHaveLength(1)
      const restored = `restored-${mode}-${run}`
      await restoreNewest(volume, restored)
      expect(querySqlite(2, restored, 'PRAGMA integrity_check')).toBe('ok')
      expect(countCommits(2, restored)).toBeGreaterThanOrEqual(commits)
      expect(describeFiles(restored)).toBe(describeFiles(volume))
    }

    expect(containerOf(`app-${mode}`), 'the pause fails no health check').toBe(container)
    expect(await storage.listFiles(volume.replaceAll('/', '_'))).toHaveLength(6)
    expect(dockerOn(2, 'ps', '-aq', '--filter=name=swarmdeck-backup')).toBe('')
  })

  it('does not pause for an idle database or for other files that change', async () => {
    const create = "sqlite3 /data/app.db 'CREATE TABLE commits AS SELECT 7 AS total'"
    await startApp(
      'quiet',
      'quiet',
      `${create}; sleep 8; while usleep 100000; do echo line >>/data/log; done`,
    )
    await eventually(() => void dockerOn(2, 'exec', containerOf('quiet'), 'ls', '/data/log'), 60_000)
    const start = new Date()
    await succeed(backupOf('quiet'))
    expect(listPauses(2, start)).toEqual([])
    await restoreNewest('quiet', 'restored-quiet')
    expect(countCommits(2, 'restored-quiet')).toBe(7)
  })

  it('names a database that a program outside Docker keeps writing, and warns before its restore', async () => {
    onNode('mkdir -p /srv/outside')
    await startApp('outside', '/srv/outside', 'exec write-sqlite /data/app.db wal 1')
    await eventually(() => expect(countCommits(2, '/srv/outside')).toBeGreaterThan(0), 60_000)
    const writer = onNode(
      "setsid timeout 300 sh -c 'while sleep 0.005; do touch /srv/outside/app.db; done' >/dev/null 2>&1 & echo $!",
    )
    onTestFinished(() => void tryOn(2, 'kill', writer))

    const failed = await lab.runToEnd(backupOf('/srv/outside'), 300_000)

    expect(failed.error?.message).toContain('1 SQLite database in it may be corrupt')
    expect(failed.error?.hint).toContain('/srv/outside/app.db')
    expect(dockerOn(2, 'ps', '-q', '--filter=status=paused')).toBe('')
    const restore = {
      kind: 'backup.restore',
      ...(await newestOf('/srv/outside')),
      into: { kind: 'inPlace' },
    } as const
    expect(JSON.stringify((await lab.preview(restore)).consequences)).toContain('may be corrupt')
  })
})
