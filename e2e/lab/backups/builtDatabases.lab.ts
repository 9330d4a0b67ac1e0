// Backs up and restores a real PostgreSQL whose image a project has built.
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import { openDestination } from '#testing/backups/labDestination.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { connectTestApp, formatOperation } from '#testing/lab/labApp.ts'
import { createProjectFolder, labTerminal } from '#testing/stacks/projectFolder.ts'

const BASE = 'registry.lab:5000/postgres:15'
const files = {
  Dockerfile: `FROM ${BASE}
ENV PGDATA=/var/lib/postgresql/data/main
COPY init.sql /docker-entrypoint-initdb.d/
`,
  'init.sql': 'CREATE TABLE items AS SELECT 7 AS id;',
  'compose.yaml': `services:
  db:
    build: .
    environment: { POSTGRES_PASSWORD: secret }
    volumes: [data:/var/lib/postgresql/data, dumps:/backups]
volumes: { data: {}, dumps: {} }
`,
}

describe.skipIf(!canStartLab)('a built database', () => {
  let lab: FreshLab
  beforeAll(async () => {
    lab = await freshLab({ hosts: 1, managers: 1 })
    await lab.lab('databases')
  }, 900_000)
  afterAll(() => lab?.down())

  test('is dumped and restored, or paused without its label', { timeout: 500_000 }, async () => {
    const shell = async (script: string) => (await lab.exec('node1', 'sh', '-ec', script)).trim()
    const query = (sql: string) =>
      shell(`docker exec $(docker ps -qf name=shop_db) psql -h127.0.0.1 -Upostgres -qAtc '${sql}'`)
    const deployed = await createProjectFolder('shop', files, labTerminal(lab, [1])).run('up')
    expect(deployed.code, deployed.err).toBe(0)
    await eventually(async () => void (await query('INSERT INTO items VALUES (8)')))

    const app = await connectTestApp(
      () => lab.ssh('node1'),
      () => [],
    )
    const storage = await openDestination('disk')
    onTestFinished(async () => {
      await app.close()
      await storage.close()
    })
    await storage.addTo(app)
    async function succeed(action: ActionInput) {
      const operation = await app.runToEnd(action, 200_000)
      expect(operation.state, `${operation.error?.message}\n${formatOperation(operation)}`).toBe('converged')
      return operation
    }
    const backUp: ActionInput = { kind: 'backup.create', sources: [], stack: 'shop', destination: 'disk' }
    const preview = async (action: ActionInput) => JSON.stringify((await app.preview(action)).consequences)

    expect(await preview({ kind: 'service.restart', service: 'shop_db' })).not.toContain('lose the files')
    expect(await preview(backUp)).toContain('dumped while running: shop_db')
    expect(await preview(backUp)).not.toContain('corrupt')
    await succeed(backUp)
    const copy = (await storage.listBackups('shop_db')).at(-1)?.path ?? ''
    const backup = { destination: 'disk', copy, name: 'shop_db' }
    await query('DELETE FROM items')
    await succeed({ kind: 'backup.restore', ...backup, into: { kind: 'inPlace' } })
    await eventually(async () => expect(await query('SELECT sum(id) FROM items')).toBe('15'))

    await shell('docker service update -d --label-rm swarmdeck.base-image shop_db')
    const warning = /shop_db will be paused.*swarmdeck\.backup=postgres/
    await eventually(async () => expect(await preview(backUp)).toMatch(warning))
    const since = await shell('date +%s.%N')
    await succeed(backUp)
    // The volume of the dumps needs no pause.
    const pauses = await shell(`docker events --since ${since} --until $(date +%s.%N) -f event=pause`)
    expect(pauses.split('\n')).toEqual([expect.stringContaining('shop_db')])
    await shell('docker service update -d --label-add swarmdeck.backup=postgres shop_db')
    await eventually(async () => expect(await preview(backUp)).toContain('dumped while running: shop_db'))

    await shell('docker service rm shop_db')
    await eventually(async () => expect(await shell('docker ps -aqf name=shop_db')).toBe(''))
    await shell(`docker rmi -f $(docker images -q '127.0.0.1:47271/shop_build' | sort -u)`)
    expect((await succeed({ kind: 'backup.test', ...backup })).detail).toContain('1 table')
  })
})
