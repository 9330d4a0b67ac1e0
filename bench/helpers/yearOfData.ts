// Fills a data folder and a backup destination as a year of use would.
import { createHash, randomUUID } from 'node:crypto'
import { mkdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { createActivityStore } from '../../src/main/features/activity/activityStore.ts'
import {
  createDestinationStore,
  type CachedBackup,
} from '../../src/main/features/backups/storage/destinationStore.ts'
import type { BackupManifest } from '#shared/storage/backup.ts'
import { DAY_MS, MINUTE_MS } from '#shared/util/unitSizes.ts'

export const YEAR = { auditEntries: 525_600, events: 20_000, backups: 10_950 }
const VOLUME_COUNT = YEAR.backups / 365

const ago = (milliseconds: number): string => new Date(Date.now() - milliseconds).toISOString()

/** The database must have one connection, which has reached its swarm. */
export function addYearOfData(home: string): void {
  const database = new DatabaseSync(join(home, 'data', 'swarmdeck.db'))
  const swarmId = String(database.prepare('SELECT swarm_id FROM seen_swarms').get()?.['swarm_id'])
  database
    .prepare(
      `WITH RECURSIVE minutes (n) AS (SELECT ? UNION ALL SELECT n - 1 FROM minutes WHERE n > 1)
       INSERT INTO audit (at, connection_id, connection_name, who, via, what, target, text, command, outcome, detail, program)
       SELECT strftime('%Y-%m-%dT%H:%M:%fZ', 'now', -n || ' minutes'), id, name, 'tester', 'rest', 'service.restart',
         'shop_report', 'restarted the service', 'docker service update --force shop_report', 'converged',
         '1 of 1 tasks running', ? FROM minutes, connections`,
    )
    .run(YEAR.auditEntries, randomUUID())
  createActivityStore(database).add(
    swarmId,
    Array.from({ length: YEAR.events }, (_, index) => ({
      id: randomUUID(),
      at: ago(index * 26 * MINUTE_MS),
      type: 'service',
      action: 'update',
      actorId: `id${index % 100}`,
      actorName: `service${index % 100}`,
      text: 'was updated',
      tone: 'idle',
      attributes: {},
    })),
  )
  const path = join(home, 'backups')
  const backups = Array.from({ length: YEAR.backups }, (_, index) => writeBackup(path, swarmId, index))
  writeFileSync(join(path, '.swarmdeck'), '')
  const store = createDestinationStore(database)
  store.save({ name: 'disk', place: { kind: 'folder', path }, encrypted: false, seenAt: null, problem: null })
  store.saveBackups('disk', backups)
  database.close()
}

function writeBackup(root: string, swarmId: string, index: number): CachedBackup {
  const name = `app${index % VOLUME_COUNT}_data`
  const service = `app${index % VOLUME_COUNT}_web`
  const createdAt = ago(Math.floor(index / VOLUME_COUNT) * DAY_MS)
  const stem = `${createdAt.slice(0, 19).replaceAll(':', '')}Z-a1b2c3`
  const manifest: BackupManifest = {
    format: 1,
    kind: 'volume',
    cluster: 'prod',
    swarmId,
    dataId: `volume:${name}@node1`,
    ruleId: 'nightly',
    name,
    service,
    node: 'node1',
    image: 'nginx:1.27',
    volume: { name, driver: 'local', options: {}, labels: { 'com.docker.stack.namespace': 'app' } },
    mounts: [{ service, target: '/data' }],
    createdAt,
    bytes: 1_000_000,
    file: `${stem}.tar.zst`,
    storedBytes: 1,
    sha256: createHash('sha256').update(String(index)).digest('hex'),
    encrypted: false,
  }
  const path = `prod/${name}/${stem}.json`
  mkdirSync(join(root, 'prod', name), { recursive: true })
  writeFileSync(join(root, 'prod', name, manifest.file), 'x')
  writeFileSync(join(root, path), JSON.stringify(manifest))
  const { size, mtime } = statSync(join(root, path))
  return { path, version: `${size} ${mtime.toISOString()}`, manifest }
}
