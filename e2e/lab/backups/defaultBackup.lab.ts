// Runs the rule that “Set up backups” creates on a cluster with awkward data, and restores every backup that it keeps.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { DataWithBackups } from '#shared/storage/backupOverview.ts'
import { type LabDestination, openDestination } from '#testing/backups/labDestination.ts'
import { countCommits, querySqlite, SQLITE_IMAGE } from '#testing/backups/sqliteApp.ts'
import { addDefaultRule, KEPT } from '#testing/backups/defaultRule.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, labApp, type LabApp } from '#testing/lab/labApp.ts'
import { hasLab, labScript } from '#testing/lab/labMachines.ts'
import { deployByCli, removeStack } from '#testing/lab/labStack.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'

const destination = 'bucket'
const RUNS = 12
const POSTGRES_IMAGE = 'registry.lab:5000/postgres:15'
const PGDATA = '/var/lib/postgresql/data'
const stackFile = `
services:
  app:
    image: ${SQLITE_IMAGE}
    command: [ write-sqlite, /data/app.db, wal, '20' ]
    volumes: [ '/srv/app:/data' ]
    deploy: { placement: { constraints: [ node.hostname==node2 ] } }
  site:
    image: registry.lab:5000/web:1.0
    stop_grace_period: 1s
    volumes: [ '/srv/site:/site', '/srv/site/media:/media' ]
    deploy: { placement: { constraints: [ node.hostname==node2 ] } }
  db:
    image: ${POSTGRES_IMAGE}
    user: '1000:1000'
    environment: { POSTGRES_PASSWORD: secret }
    volumes: [ '/srv/db:${PGDATA}' ]
    deploy: { placement: { constraints: [ node.hostname==node1 ] } }
`
const on = (node: number, script: string): string =>
  labScript('exec', `node${node}`, 'sh', '-ec', script).trim()
const psql = (container: string, sql: string): string =>
  dockerOn(1, 'exec', container, 'psql', '-h', '127.0.0.1', '-U', 'postgres', '-qAtc', sql)
const queryService = (sql: string): string => psql(dockerOn(1, 'ps', '-q', '--filter=name=shop_db'), sql)

describe.skipIf(!hasLab)('the default backup', { timeout: 3_600_000 }, () => {
  let lab: LabApp
  let storage: LabDestination
  beforeAll(async () => {
    labScript('databases')
    labScript('sqlite')
    on(1, 'install -d -o 1000 -g 1000 /srv/db')
    on(2, 'mkdir -p /srv/app /srv/site /mnt/disk2/media; ln -s /mnt/disk2/media /srv/site/media')
    deployByCli('shop', { 'stack.yml': stackFile })
    lab = await labApp([1, 2, 3], true)
    storage = await openDestination(destination, { full: 's3' })
    await storage.addTo(lab)
    const schema = 'CREATE EXTENSION amcheck; CREATE TABLE notes (id int PRIMARY KEY, run int, body text)'
    await eventually(() => void queryService(schema), 300_000)
    await eventually(() => expect(countCommits(2, '/srv/app')).toBeGreaterThan(300), 300_000)
  }, 1_200_000)
  afterAll(async () => {
    await Promise.all([lab.close(), storage.close(), removeStack('shop')])
  }, 120_000)

  it('stops growing, and keeps only backups that pass their database’s own check', async () => {
    const { automation, backups } = clientOf(lab)
    const { connectionId } = lab
    const id = await addDefaultRule(lab, destination)
    const folders = ['_srv_app', '_srv_site_media', 'shop_db']
    const runs: Array<{ run: number; commits: number; photo: string; bytes: number }> = []
    let node = 2
    for (let run = 1; run <= RUNS; run += 1) {
      if (run === 8) {
        await runToSuccess(lab, { kind: 'service.move', service: 'shop_app', node: 'node3' })
        node = 3
      }
      const photo = on(2, 'head -c 1000000 /dev/urandom | tee /srv/site/media/photo | md5sum')
      queryService(
        `TRUNCATE notes; INSERT INTO notes SELECT generate_series(1, 20000), ${run}, md5(random()::text)`,
      )
      const commits = countCommits(node, '/srv/app')
      const { outcome, detail, log } = await automation.run({ id, waitSeconds: 900 })
      const report = [detail, ...log].join('\n')
      expect(outcome, report).toBe('done')
      expect(report).not.toMatch(/damaged|not freed|not deleted|not checked/)
      const sizes = await Promise.all(folders.map((folder) => storage.measure(folder)))
      runs.push({ run, commits, photo, bytes: sizes.reduce((sum, bytes) => sum + bytes) })
    }
    const sizes = runs.map(({ bytes }) => bytes)
    // Without deletions, the last five runs would add 70%.
    expect(sizes.at(-1), sizes.join(' ')).toBeLessThan((sizes[KEPT - 1] ?? 0) * 1.15)

    let rows: DataWithBackups[] = []
    for await (const { data } of backups.read({ connectionId }))
      rows = data.filter(({ copies }) => copies.length > 0).sort((a, b) => a.name.localeCompare(b.name))
    expect(
      rows.map(({ name, state, copies, lastTest }) => [name, state, copies.length, lastTest?.passed]),
    ).toEqual([
      ['/srv/app', 'backedUp', KEPT, true],
      ['/srv/site', 'backedUp', KEPT, true],
      ['/srv/site/media', 'backedUp', KEPT, true],
      ['shop_db', 'backedUp', KEPT, true],
    ])
    for (const [index, { run, commits, photo }] of runs.slice(-KEPT).toReversed().entries()) {
      const restore = async (name: string, volume: string): Promise<string> => {
        const copy = rows.find((each) => each.name === name)?.copies[index]?.path ?? ''
        const into = { kind: 'newVolume', volume, node: 'node1' } as const
        await runToSuccess(lab, { kind: 'backup.restore', destination, copy, name, into })
        return volume
      }
      const app = await restore('/srv/app', `app-${run}`)
      expect(querySqlite(1, app, 'PRAGMA integrity_check')).toBe('ok')
      expect(countCommits(1, app)).toBeGreaterThanOrEqual(commits)

      const media = await restore('/srv/site/media', `media-${run}`)
      expect(on(1, `md5sum </var/lib/docker/volumes/${media}/_data/photo`)).toBe(photo)

      const mount = `--volume=${await restore('shop_db', `db-${run}`)}:${PGDATA}`
      const server = dockerOn(1, 'run', '--detach', '--user=1000:1000', mount, POSTGRES_IMAGE)
      const check = "SELECT count(*), max(run), bt_index_check('notes_pkey', true)::text FROM notes"
      await eventually(() => expect(psql(server, check)).toBe(`20000|${run}|`), 60_000)
      dockerOn(1, 'rm', '--force', server)
    }
  })
})
