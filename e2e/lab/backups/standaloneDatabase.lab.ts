// Backs up the files of a real PostgreSQL that runs outside the swarm.
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import { openDestination, type LabDestination } from '#testing/backups/labDestination.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { connectTestApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'

const IMAGE = 'registry.lab:5000/postgres:15'
const ROWS = 60_000
const TIMEOUT_MS = 300_000
/** Each round moves rows between pages, and then discards the log that could repair a torn copy. */
const WRITER = `while psql -h127.0.0.1 -Upostgres -q -c 'UPDATE items SET n = n + 1 WHERE random() < 0.3' -c 'VACUUM items' -c CHECKPOINT; do :; done`

describe.skipIf(!canStartLab)('a standalone database', { timeout: 2 * TIMEOUT_MS }, () => {
  let lab: FreshLab
  let app: LabApp
  let storage: LabDestination
  const docker = async (...args: string[]) => (await lab.exec('node1', 'docker', ...args)).trim()
  const shell = (script: string) => lab.exec('node1', 'sh', '-ec', script)
  const query = (container: string, sql: string) =>
    docker('exec', container, 'psql', '-h127.0.0.1', '-Upostgres', '-qAtc', sql)
  const findPaused = () => docker('ps', '--format={{.Names}}', '--filter=status=paused')

  /** The volume has the container's name. */
  async function startServer(name: string, image = IMAGE): Promise<void> {
    const options = ['--env=POSTGRES_PASSWORD=secret', `--volume=${name}:/var/lib/postgresql/data`]
    await docker('run', '--detach', `--name=${name}`, ...options, image)
    onTestFinished(async () => void (await docker('rm', '--force', name)))
    await eventually(async () => void (await query(name, 'SELECT 1')), 120_000)
  }

  const backUp = (volume: string): ActionInput => ({
    kind: 'backup.create',
    sources: [{ kind: 'volume', volume, node: 'node1' }],
    destination: 'disk',
  })

  async function succeed(action: ActionInput): Promise<void> {
    const operation = await app.runToEnd(action, TIMEOUT_MS)
    expect(operation.state, `${operation.error?.message}\n${formatOperation(operation)}`).toBe('converged')
  }

  beforeAll(async () => {
    lab = await freshLab({ hosts: 1, managers: 1 })
    await lab.lab('databases')
    await shell(`docker pull -q ${IMAGE}; docker tag ${IMAGE} example/ledger`)
    app = await connectTestApp(
      () => lab.ssh('node1'),
      () => [],
    )
    storage = await openDestination('disk', { lab: lab.folder })
    await storage.addTo(app)
  }, 900_000)
  afterAll(async () => {
    await app?.close()
    await storage?.close()
    await lab?.down()
  })

  test.each([
    ['known', IMAGE],
    ['unrecognized', 'example/ledger'],
  ])('restores with all its rows, although it was being written (%s image)', async (name, image) => {
    await startServer(name, image)
    await query(
      name,
      `CREATE TABLE items AS SELECT id, 0 AS n, repeat(md5(id::text), 20) AS text FROM generate_series(1, ${ROWS}) id`,
    )
    await docker('exec', '--detach', name, 'sh', '-c', WRITER)
    const countUpdates = async () => Number(await query(name, 'SELECT max(n) FROM items'))
    await eventually(async () => expect(await countUpdates()).toBeGreaterThan(1), 120_000)

    await succeed(backUp(name))
    expect(await findPaused()).toBe('')
    await docker('kill', name)
    const copy = (await storage.listBackups(name)).at(-1)?.path ?? ''
    const into = { kind: 'newVolume', volume: `${name}-restored`, node: 'node1' } as const
    await succeed({ kind: 'backup.restore', destination: 'disk', copy, name, into })
    await startServer(into.volume)
    expect(await query(into.volume, 'SELECT count(*), count(DISTINCT id) FROM items')).toBe(`${ROWS}|${ROWS}`)
  })

  test('is unpaused by its node if the connection is lost during the copy', async () => {
    await startServer('slow')
    // The huge sparse file keeps the backup running, and the node's ten minutes pass in 20 seconds.
    await shell(`truncate -s 500G $(docker volume inspect -f {{.Mountpoint}} slow)/large
printf '#!/bin/sh\\n[ "$1" != 600 ] || set 20\\nexec /bin/sleep "$@"\\n' >/usr/local/bin/sleep
chmod +x /usr/local/bin/sleep`)
    await app.run(backUp('slow'))
    await eventually(async () => expect(await findPaused()).toBe('slow'), TIMEOUT_MS)
    // Docker locks the helper container once the read has started.
    await shell('/bin/sleep 3; iptables -I INPUT -p tcp --dport 22 -j DROP')
    onTestFinished(async () => void (await shell('iptables -D INPUT -p tcp --dport 22 -j DROP')))
    expect(await findPaused()).toBe('slow')
    await eventually(async () => expect(await findPaused()).toBe(''), 40_000)
    expect(await query('slow', 'SELECT 1')).toBe('1')
  })
})
