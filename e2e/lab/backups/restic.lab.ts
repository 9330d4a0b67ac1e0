// The ways in which restic differs from a full backup. The tests in `INCREMENTAL_FILES` run against both.
import { once } from 'node:events'
import { createServer, request, type IncomingMessage } from 'node:http'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import type { Operation } from '#shared/state/operation.ts'
import { canStartLabS3, startLabS3, type LabS3 } from '#testing/backups/labS3.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, formatOperation, labApp, type LabApp } from '#testing/lab/labApp.ts'
import { addressOfNode, hasLab, labScript, tryOn } from '#testing/lab/labMachines.ts'
import { deployByCli, removeStack } from '#testing/lab/labStack.ts'
import { createResticEnv, derivePassword } from '../../../src/main/features/backups/restic/repository.ts'
import { RESTIC_IMAGE } from '../../../src/main/features/backups/restic/resticContainer.ts'
import { backupManifest } from '#shared/storage/backup.ts'

const destination = 'bucket'
const passphrase = 'a passphrase for restic'
const stackFile = `
services:
  web:
    image: registry.lab:5000/web:1.0
    stop_grace_period: 1s
    volumes: [ '/srv/files:/data' ]
    deploy: { placement: { constraints: [ node.hostname==node2 ] } }
  db:
    image: registry.lab:5000/postgres:15
    environment: { POSTGRES_USER: shop, POSTGRES_PASSWORD: secret }
    volumes: [ 'pg:/var/lib/postgresql/data' ]
    deploy: { placement: { constraints: [ node.hostname==node2 ] } }
volumes: { pg: {} }
`
const onNode = (script: string): string => labScript('exec', 'node2', 'sh', '-ec', script).trim()
const files = { kind: 'volume', volume: '/srv/files', node: 'node2' } as const
const backUp = { kind: 'backup.create', sources: [files], destination } satisfies ActionInput
const backUpAndPrune = { ...backUp, keep: { copies: 1, days: 0 } }

describe.skipIf(!hasLab || !canStartLabS3)('incremental backups, on the lab', () => {
  let lab: LabApp
  let s3: LabS3
  let place: LabS3['place']
  /** Decides what the proxy in front of S3 does with a request. */
  let filter: (incoming: IncomingMessage) => 'pass' | 'deny' | 'reset' | 'hold' = () => 'pass'
  /** The bytes of the requests and responses between Swarmdeck and S3. */
  let relayedBytes = 0
  const isFromNode = ({ socket }: IncomingMessage): boolean => socket.remoteAddress !== socket.localAddress
  const proxy = createServer((incoming, response) => {
    const verdict = filter(incoming)
    if (verdict === 'reset') incoming.socket.resetAndDestroy()
    if (verdict === 'deny')
      response.writeHead(403).end('<Error><Code>AccessDenied</Code><Message>Access Denied.</Message></Error>')
    if (verdict !== 'pass') return
    const { method, headers } = incoming
    const forwarded = request(s3.place.url + incoming.url, { method, headers }, (answer) => {
      if (!isFromNode(incoming))
        relayedBytes += Number(headers['content-length'] ?? 0) + Number(answer.headers['content-length'] ?? 0)
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers))
    })
    incoming.pipe(forwarded.on('error', () => response.destroy()))
  })

  const succeed = async (action: ActionInput): Promise<string> => {
    const operation = await lab.runToEnd(action, 400_000)
    expect(operation.state, formatOperation(operation)).toBe('converged')
    return formatOperation(operation)
  }
  const fail = async (action: ActionInput): Promise<string> => {
    const operation = await lab.runToEnd(action, 400_000)
    expect(operation.state, formatOperation(operation)).toBe('failed')
    return formatOperation(operation)
  }
  const objects = async (pattern: RegExp) =>
    ((await s3.client.listObjects()) ?? []).filter(({ Key }) => pattern.test(Key))
  const storedBytes = async (): Promise<number> =>
    (await objects(/_srv_files.*\/data\//)).reduce((sum, { Size }) => sum + Size, 0)
  const listBackups = async (name = '/srv/files') => {
    const { app, connectionId, context } = lab
    let all
    for await (const { data } of app.handlers.backups.read({ connectionId }, context)) all = data
    return all?.find((each) => each.name === name)?.copies ?? []
  }
  const newestRepository = async (): Promise<string> => {
    const key = (await objects(/_srv_files\/[^/]+\.json$/)).at(-1)?.Key ?? ''
    return backupManifest.parse(JSON.parse((await s3.client.getObject(key)) ?? '')).restic?.repository ?? ''
  }
  const replaceData = (): string => onNode('head -c 8000000 /dev/urandom >/srv/files/large')
  const helpers = (): string => dockerOn(2, 'ps', '-aq', '--filter', 'name=swarmdeck-backup-')

  beforeAll(async () => {
    labScript('databases')
    onNode(
      'mkdir -p /srv/files && echo one >/srv/files/small && chown 33:44 /srv/files && chmod 2750 /srv/files',
    )
    replaceData()
    deployByCli('shop', { 'stack.yml': stackFile })
    ;[s3, lab] = await Promise.all([startLabS3(), labApp()])
    const address = addressOfNode(1).replace(/\d+$/, '1')
    await once(proxy.listen(0, address), 'listening')
    const bound = proxy.address()
    place = {
      ...s3.place,
      url: `http://${address}:${typeof bound === 'object' ? bound?.port : 0}`,
      folder: 'a b#c',
    }
    await lab.app.handlers.backups.saveDestination(
      { name: destination, place, secretKey: s3.secretKey, passphrase, incremental: true, isNew: true },
      lab.context,
    )
    await eventually(() => expect(dockerOn(2, 'ps', '-q', '--filter', 'name=shop_web')).not.toBe(''))
  }, 900_000)
  afterEach(() => {
    filter = () => 'pass'
    expect(helpers()).toBe('')
  })
  afterAll(async () => {
    proxy.close().closeAllConnections()
    await Promise.all([lab.close(), s3.stop(), removeStack('shop')])
    tryOn(2, 'rm', '-rf', '/srv/files')
  }, 120_000)

  it('uploads only changes, from the node, and restores the top folder’s owner', async () => {
    await succeed(backUp)
    const first = await storedBytes()
    onNode('echo two >/srv/files/small')
    await succeed({ ...backUp, meanwhile: 'pause' })
    expect(first).toBeGreaterThan(8e6)
    expect((await storedBytes()) - first).toBeLessThan(10_000)

    const describeFiles = (): string => onNode('cd /srv/files; stat -c "%u:%g %a" .; md5sum *')
    const before = describeFiles()
    onNode('chown 0:0 /srv/files; chmod 755 /srv/files; rm /srv/files/*')
    const [newest] = await listBackups()
    const copy = { destination, copy: newest?.path ?? '', name: '/srv/files' }
    await succeed({ kind: 'backup.restore', ...copy, into: { kind: 'inPlace' } })
    expect(describeFiles()).toBe(before)
    expect(relayedBytes).toBeLessThan(200_000)
  }, 900_000)

  it('keeps the keys out of command lines, Docker and logs, and cancels without leaving a lock', async () => {
    const since = String(Math.floor(Date.now() / 1000))
    replaceData()
    const snapshots = await objects(/\/snapshots\//)
    let isUploading = false
    filter = ({ method, url }) => {
      if (method !== 'PUT' || !url?.includes('/data/')) return 'pass'
      isUploading = true
      return 'hold'
    }
    const running: Operation = await lab.run(backUp)
    await eventually(() => expect(isUploading).toBe(true))
    const visible = onNode(
      `ps axww; docker inspect ${helpers()}; docker events --since ${since} --until $(date +%s)`,
    )
    const environment = onNode('tr "\\0" "\\n" </proc/$(pidof restic)/environ')
    const password = await derivePassword(passphrase, await newestRepository())
    expect(visible).toContain('restic -o')
    expect(environment).toContain(password)
    expect(environment).not.toContain(passphrase)
    for (const secret of [s3.secretKey, password, passphrase]) {
      expect(visible).not.toContain(secret)
      expect(lab.app.logged.join('\n')).not.toContain(secret)
    }
    expect(await objects(/\/locks\//)).toHaveLength(1)

    await lab.stop(running)
    expect(await objects(/\/locks\//)).toEqual([])
    expect(await objects(/\/snapshots\//)).toEqual(snapshots)
  }, 900_000)

  it('fails if a file cannot be read, and discards the snapshot that restic saves anyway', async () => {
    const snapshots = await objects(/\/snapshots\//)
    onNode('touch /srv/files/confidential && mount --bind /proc/1/mem /srv/files/confidential')
    const operation = await lab
      .runToEnd(backUp, 400_000)
      .finally(() => onNode('umount /srv/files/confidential; rm /srv/files/confidential'))
    const report = formatOperation(operation)
    expect(report).toContain('Some files could not be read on node2')
    expect(report).not.toContain('confidential')
    expect(operation.error?.hint).toContain('Affected: confidential.')
    expect(await objects(/\/snapshots\//)).toEqual(snapshots)
  }, 900_000)

  it('respects the lock of a running container, and removes it once the container is killed', async () => {
    const name = 'swarmdeck-backup-abc123'
    const hostname = `${name}.${dockerOn(2, 'info', '--format', '{{.Swarm.NodeID}}')}`
    const env = await createResticEnv(
      place,
      { secretKey: s3.secretKey, passphrase },
      await newestRepository(),
    )
    const flags = Object.entries(env).flatMap(([key, value]) => ['--env', `${key}=${value}`])
    const run = ['run', '-di', '--name', name, '--hostname', hostname, '--network', 'host', ...flags]
    dockerOn(2, ...run, RESTIC_IMAGE, 'backup', '--stdin')
    await eventually(async () => expect(await objects(/\/locks\//)).toHaveLength(1))
    replaceData()
    expect(await succeed(backUpAndPrune)).toContain('their space was not freed: Another restic process')
    expect(await storedBytes()).toBeGreaterThan(15e6)

    dockerOn(2, 'rm', '--force', name)
    expect(await objects(/\/locks\//)).toHaveLength(1)
    expect(await succeed(backUpAndPrune)).not.toContain('not freed')
    expect(await storedBytes()).toBeLessThan(9e6)
  }, 900_000)

  it('reports deletions that the storage refuses', async () => {
    replaceData()
    filter = ({ method, url }) => (method === 'DELETE' && url?.includes('/data/') ? 'deny' : 'pass')
    expect(await succeed(backUpAndPrune)).toContain(
      'their space was not freed: bucket denied a request from node2',
    )
  }, 900_000)

  it('gives up soon, before it stops a service, if the node cannot reach the storage', async () => {
    const task = dockerOn(2, 'ps', '-q', '--filter', 'name=shop_web')
    filter = (incoming) => (isFromNode(incoming) ? 'reset' : 'pass')
    const report = await fail({ ...backUp, meanwhile: 'stop' })
    expect(report).toContain('node2 cannot reach bucket')
    expect(report).not.toContain(place.url)
    expect(dockerOn(2, 'ps', '-q', '--filter', 'name=shop_web')).toBe(task)
  }, 900_000)

  it('does not build on a repository that has lost data, and deletes it with its last backup', async () => {
    const damaged = await newestRepository()
    for (const { Key, Size } of await objects(/_srv_files.*\/data\//))
      if (Size > 1e6) await s3.client.deleteObject(Key)
    expect(await succeed(backUp)).toMatch(/older backups? (is|are) damaged/)
    const [newest, ...older] = (await listBackups()).map(({ path }) => ({
      destination,
      copy: path,
      name: '/srv/files',
    }))
    await succeed({ kind: 'backup.test', ...newest! })
    expect(await fail({ kind: 'backup.test', ...older[0]! })).toContain('damaged or incomplete')

    await succeed({ kind: 'backup.remove', copies: older })
    expect(await objects(new RegExp(damaged))).toEqual([])
    await succeed({ kind: 'backup.test', ...newest! })
  }, 900_000)

  it('dumps and loads a database on its node, and keeps no snapshot of a failed dump', async () => {
    const findDb = (): string => dockerOn(2, 'ps', '-q', '--filter', 'name=shop_db')
    await eventually(() => void dockerOn(2, 'exec', findDb(), 'pg_isready', '-h', '127.0.0.1'))
    const db = findDb()
    const sql = (query: string): string => dockerOn(2, 'exec', db, 'psql', '-U', 'shop', '-Atc', query)
    sql(
      'CREATE TABLE items AS SELECT md5(id::text) FROM generate_series(1, 200000) AS id; CREATE TABLE held ()',
    )
    const dump = { ...backUp, sources: [{ kind: 'database', service: 'shop_db' }] } satisfies ActionInput
    await succeed(dump)
    const test = { kind: 'backup.test', destination, copy: 'newest', name: 'shop_db' } as const
    expect(await succeed(test)).toContain('2 tables')

    dockerOn(2, 'exec', '-d', db, 'psql', '-U', 'shop', '-c', 'BEGIN; LOCK TABLE held; SELECT pg_sleep(300)')
    const failing = fail(dump)
    const endDump = `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE wait_event = 'relation'`
    await eventually(() => expect(sql(endDump)).toBe('t'))
    expect(await failing).toContain('The dump of shop_db failed')
    expect(await objects(/shop_db.*\/snapshots\//)).toHaveLength(1)
  }, 900_000)
})
