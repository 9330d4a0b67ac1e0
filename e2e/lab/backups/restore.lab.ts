// Tests restores on a real swarm. Each restore is verified by reading rows or files through the running
// service.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, assert, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import type { DataSource } from '#shared/storage/backup.ts'
import type { Operation } from '#shared/state/operation.ts'
import { hasLab, labScript, tryOn } from '#testing/lab/labMachines.ts'
import { type LabDestination, openDestination } from '#testing/backups/labDestination.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, labApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'

const WEB = 'registry.lab:5000/web:1.0'
const POSTGRES = 'registry.lab:5000/postgres:15'
const PGDATA = '/var/lib/postgresql/data'
const destination = 'disk'
const inPlace = { kind: 'inPlace' } as const

const lines = (text: string): string[] => text.split('\n').filter(Boolean)
const volumesOn = (node: number, name: string): string[] =>
  lines(dockerOn(node, 'volume', 'ls', '-q', '--filter', `name=${name}`)).sort()
const inVolume = (node: number, volume: string, script: string): string =>
  labScript(
    'exec',
    `node${node}`,
    'sh',
    '-ec',
    `cd /var/lib/docker/volumes/${volume}/_data; ${script}`,
  ).trim()
const containerOf = (node: number, service: string): string =>
  dockerOn(node, 'ps', '-q', '--filter', `label=com.docker.swarm.service.name=${service}`)
const inTask = (node: number, service: string, script: string): string =>
  dockerOn(node, 'exec', containerOf(node, service), 'sh', '-ec', script)
const sql = (node: number, service: string, query: string): string =>
  inTask(node, service, `PGPASSWORD=secret psql -h 127.0.0.1 -U postgres -Atqc '${query}'`)

function createService(name: string, image: string, mounts: Record<string, string>): void {
  const flags = Object.entries(mounts).flatMap(([source, target]) => [
    '--mount',
    `source=${source},target=${target}`,
  ])
  const common = ['--constraint', 'node.hostname==node2', '--env', 'POSTGRES_PASSWORD=secret']
  dockerOn(
    1,
    'service',
    'create',
    '-d',
    '--name',
    name,
    '--stop-grace-period',
    '2s',
    ...common,
    ...flags,
    image,
  )
}

// The first database test also builds and pushes the database images.
describe.skipIf(!hasLab)('restores, on the lab', { timeout: 900_000 }, () => {
  let storage: LabDestination
  let lab: LabApp
  beforeAll(async () => {
    lab = await labApp()
    storage = await openDestination(destination)
    await storage.addTo(lab)
  })
  afterEach(async () => {
    for (const name of lines(dockerOn(1, 'service', 'ls', '-q', '--filter', 'name=rs-')))
      dockerOn(1, 'service', 'rm', name)
    await eventually(() => {
      for (const node of [2, 3]) {
        const script =
          'docker ps -aqf name=rs- | xargs -r docker rm -fv; docker volume ls -qf name=rs- | xargs -r docker volume rm'
        tryOn(node, 'sh', '-c', script)
        expect(volumesOn(node, 'rs-')).toEqual([])
      }
    })
  })
  afterAll(async () => {
    await lab.close()
    await storage.close()
  })

  async function succeed(action: ActionInput): Promise<Operation> {
    const operation = await lab.runToEnd(action, 240_000)
    expect(operation.state, formatOperation(operation)).toBe('converged')
    return operation
  }

  /** Waits until Swarmdeck itself sees the service's task running on node2, and backs the data up. */
  async function backUp(name: string, source: DataSource) {
    const { app, connectionId, context } = lab
    await eventually(async () => {
      let nodes: unknown[] = []
      for await (const { data } of app.handlers.backups.read({ connectionId }, context))
        nodes = data.filter((each) => each.name === name && each.services.length > 0).map(({ node }) => node)
      expect(nodes).toEqual(['node2'])
    })
    await succeed({ kind: 'backup.create', sources: [source], destination })
    const [backup] = await storage.listBackups(name)
    assert(backup !== undefined, `${name} has no backup`)
    return { backup, restore: { kind: 'backup.restore', destination, copy: backup.path, name } as const }
  }

  async function backUpFiles(name: string, script = '') {
    createService(name, WEB, { [name]: '/data' })
    await eventually(() => void inTask(2, name, `cd /data; echo backup >note; ${script}`))
    const backup = await backUp(name, { kind: 'volume', volume: name, node: 'node2' })
    inTask(2, name, 'echo later >/data/note')
    return backup
  }

  async function backUpDatabase(name: string, mounts: Record<string, string>) {
    labScript('databases')
    createService(name, POSTGRES, mounts)
    await eventually(
      () => void sql(2, name, 'CREATE TABLE items AS SELECT generate_series(1, 100) AS id'),
      240_000,
    )
    const backup = await backUp(name, { kind: 'database', service: name })
    sql(2, name, 'DELETE FROM items WHERE id > 10')
    return backup
  }
  const expectRows = (node: number, service: string, count: number) =>
    eventually(() => expect(sql(node, service, 'SELECT count(*) FROM items')).toBe(String(count)))

  it(
    'restores a volume in place twice in a row, and keeps the earlier data each time',
    { tags: ['data', 'incrementalData'] },
    async () => {
      const { restore } = await backUpFiles('rs-twice', 'chown 33:33 .; chmod 750 .')
      dockerOn(
        2,
        'create',
        '--name',
        'rs-never-started',
        '--volume',
        'rs-twice:/data',
        dockerOn(2, 'inspect', '-f', '{{.Image}}', containerOf(2, 'rs-twice')),
      )
      await succeed({ ...restore, into: inPlace })
      expect(inTask(2, 'rs-twice', 'cat /data/note; echo latest >/data/note')).toBe('backup')
      await succeed({ ...restore, into: inPlace })
      expect(inTask(2, 'rs-twice', 'cat /data/note; stat -c %u:%a /data')).toBe('backup\n33:750')
      const notes = volumesOn(2, 'rs-twice').map((volume) => inVolume(2, volume, 'cat note'))
      expect(notes).toEqual(['backup', 'later', 'latest'])
    },
  )

  it('refuses other restores and moves during a restore, and restores during a move', async () => {
    const { restore: backup } = await backUpFiles('rs-busy')
    const restore = { ...backup, into: inPlace }
    const move = { kind: 'service.move', service: 'rs-busy', node: 'node3' } as const
    const other = await labApp()
    onTestFinished(async () => void (await other.close()))
    await storage.addTo(other)
    const isFinished = ({ state }: Operation): boolean => state !== 'running'
    const listLocks = (): string[] =>
      lines(dockerOn(2, 'ps', '-aq', '--filter', 'label=swarmdeck.restore-lock'))

    // A fake backup container holds the first restore just before the swap.
    const blocker = 'swarmdeck-backup-rs-blocker'
    const image = dockerOn(2, 'inspect', '-f', '{{.Image}}', containerOf(2, 'rs-busy'))
    dockerOn(2, 'create', '--name', blocker, '--volume', 'rs-busy:/data', image)
    const first = await lab.run(restore)
    await eventually(() => expect(inVolume(2, 'rs-busy-restoring-*', 'ls')).toBe('note'))
    for (const action of [restore, move])
      await expect(other.run(action)).rejects.toThrow('Another operation is restoring rs-busy')
    dockerOn(2, 'rm', blocker)
    expect((await lab.until(first, isFinished)).state).toBe('converged')
    expect(listLocks()).toEqual([])

    const moving = await other.run(move)
    await other.until(moving, ({ steps }) => steps[0]?.state === 'done')
    await expect(lab.run(restore)).rejects.toThrow('Another operation is moving or copying rs-busy')
    expect((await other.until(moving, isFinished)).state).toBe('converged')
  })

  it('replaces only the data volume of a database with two volumes', { tags: 'data' }, async () => {
    const { restore } = await backUpDatabase('rs-two', {
      'rs-archive': '/var/lib/postgresql/archive',
      'rs-data': PGDATA,
    })
    inVolume(2, 'rs-archive', 'echo segment >wal')
    await succeed({ ...restore, into: inPlace })
    await expectRows(2, 'rs-two', 100)
    expect(inVolume(2, 'rs-archive', 'cat wal')).toBe('segment')
    expect(volumesOn(2, 'rs-')).toEqual(['rs-archive', 'rs-data', expect.stringMatching(/^rs-data-before-/)])
  })

  it(
    'moves a service to a restored volume, into which the same backup then restores in place',
    { tags: 'data' },
    async () => {
      const { restore } = await backUpFiles('rs-moved')
      await succeed({ ...restore, into: { kind: 'newVolume', volume: 'rs-next', node: 'node3', move: true } })
      expect(inTask(3, 'rs-moved', 'cat /data/note; echo latest >/data/note')).toBe('backup')
      expect(volumesOn(3, 'rs-')).toEqual(['rs-next'])
      await succeed({ ...restore, into: inPlace })
      expect(inTask(3, 'rs-moved', 'cat /data/note')).toBe('backup')
      expect(inVolume(2, 'rs-moved', 'cat note')).toBe('later')
    },
  )

  it('does not stop a database whose volume is mounted at the parent of its data folder', async () => {
    const { restore } = await backUpDatabase('rs-high', { 'rs-parent': '/var/lib/postgresql' })
    const container = containerOf(2, 'rs-high')
    const newVolume = { kind: 'newVolume', volume: 'rs-rescued', node: 'node2' } as const
    for (const into of [inPlace, { ...newVolume, move: true }])
      await expect(lab.run({ ...restore, into })).rejects.toMatchObject({
        code: 'input.invalid',
        message: expect.stringContaining(PGDATA),
      })
    const files = await backUp('rs-parent', { kind: 'volume', volume: 'rs-parent', node: 'node2' })
    await expect(lab.run({ ...files.restore, into: inPlace })).rejects.toMatchObject({
      code: 'data.atRisk',
    })
    expect(containerOf(2, 'rs-high')).toBe(container)
    await expectRows(2, 'rs-high', 10)

    // Apply the fix that the error suggests.
    await succeed({ ...restore, into: newVolume })
    const mounts = ['--mount-rm', '/var/lib/postgresql', '--mount-add', `source=rs-rescued,target=${PGDATA}`]
    dockerOn(1, 'service', 'update', '-d', ...mounts, 'rs-high')
    await expectRows(2, 'rs-high', 100)
  })

  it('fails, and says where the data is, if the service does not use the restored volume', async () => {
    const { restore } = await backUpFiles('rs-astray')
    const running = await lab.run({ ...restore, into: inPlace })
    const mounts = ['--mount-add', 'source=rs-other,target=/data']
    dockerOn(1, 'service', 'update', '-d', ...mounts, 'rs-astray')
    const { state, error } = await lab.until(running, (operation) => operation.state !== 'running')
    expect([state, error?.code]).toEqual(['failed', 'operation.failed'])
    expect(error?.message).toContain('rs-astray-before-')
  })

  it('marks a damaged backup and changes nothing', async () => {
    const { restore, backup } = await backUpFiles('rs-damaged', 'head -c 300000 /dev/urandom >large')
    await storage.damage(backup)
    for (const into of [inPlace, { kind: 'newVolume', volume: 'rs-partial', node: 'node3' }] as const)
      expect((await lab.runToEnd({ ...restore, into })).error?.code).toBe('backup.damaged')
    expect(await storage.listBackups('rs-damaged')).toMatchObject([{ tested: { passed: false } }])
    expect(inTask(2, 'rs-damaged', 'cat /data/note')).toBe('later')
    expect([...volumesOn(2, 'rs-'), ...volumesOn(3, 'rs-')]).toEqual(['rs-damaged'])
  })

  it('removes the staged backup at the next start after a crash', async () => {
    const { restore } = await backUpFiles('rs-crash')
    const home = mkdtempSync(join(tmpdir(), 'swarmdeck-restore-home-'))
    onTestFinished(() => rmSync(home, { recursive: true }))
    await (await labApp([1, 2, 3], false, { homeDir: home })).close()

    // Hold the restore just before it replaces the data, by faking a running backup. A restore waits for any
    // container whose name starts with `swarmdeck-backup-`.
    const blocker = 'swarmdeck-backup-rs-blocker'
    const image = dockerOn(2, 'inspect', '-f', '{{.Image}}', containerOf(2, 'rs-crash'))
    dockerOn(2, 'create', '--name', blocker, '--volume', 'rs-crash:/data', image)
    const crashing = await startHost(home)
    await crashing.post('api/backups/destinations', storage.draft)
    await crashing.post('api/actions', { ...restore, into: inPlace })
    await eventually(() => expect(inVolume(2, 'rs-crash-restoring-*', 'ls')).toBe('note'))
    await crashing.kill()
    expect(volumesOn(2, 'rs-')).toEqual(['rs-crash', expect.stringMatching(/^rs-crash-restoring-/)])

    const next = await startHost(home)
    await eventually(() => expect(volumesOn(2, 'rs-')).toEqual(['rs-crash']))
    await eventually(() => expect(inTask(2, 'rs-crash', 'cat /data/note')).toBe('later'))
    await next.kill()
  })
})

async function startHost(home: string) {
  const token = 'a-token-for-the-restore-test'
  const args = ['--data', join(home, 'data'), '--port', '0', '--token', token]
  const child = spawn(
    process.execPath,
    [join(import.meta.dirname, '../../../src/main/headless.ts'), ...args],
    {
      env: { ...process.env, HOME: home },
      stdio: ['ignore', 'pipe', 'inherit'],
    },
  )
  const exited = once(child, 'exit')
  const kill = async (): Promise<void> => {
    child.kill('SIGKILL')
    await exited
  }
  onTestFinished(kill)
  let output = ''
  child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()))
  await eventually(() => expect(output).toContain('ready'))
  const post = async (path: string, body: unknown): Promise<void> => {
    const request = {
      method: 'POST',
      headers: { authorization: `Bearer ${token}` },
      body: JSON.stringify(body),
    }
    const response = await fetch(`${/http:[^#]+/.exec(output)?.[0] ?? ''}${path}`, request)
    expect(response.ok, await response.text()).toBe(true)
  }
  return { post, kill }
}
