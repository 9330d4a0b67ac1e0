// Runs against the demo engine.
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import type { HandlerContext } from '#shared/contract/index.ts'
import { testApp, type TestApp } from '#testing/appFixture.ts'
import { filesAt } from '#testing/storage/filesAt.ts'
import { stub } from '#testing/stub.ts'
import * as containers from '#core/docker/api/containers.ts'
import { listVolumeContainers } from '../storage/index.ts'
import { scratchLabels } from '#core/containers/scratchContainers.ts'
import * as dataSources from './dataSource.ts'
import * as foreignData from './foreignData.ts'

let app: TestApp
let connectionId = ''
beforeAll(async () => {
  app = await testApp()
  connectionId = (await app.handlers.connections.openDemo(undefined, app.context)).id
})
afterEach(() => void vi.restoreAllMocks())
afterAll(() => app.close())

async function open(service: string, volume?: string, context = app.context) {
  const tasks = await app.handlers.services.tasks({ connectionId, service }, app.context)
  const { id = '', nodeId } = tasks.find(({ phase }) => phase === 'running') ?? {}
  return filesAt(
    { app, connectionId, context },
    volume ? { kind: 'volume', volume, node: nodeId ?? '' } : { kind: 'task', task: id },
  )
}

test('mounts a volume for writing only during a change, and audits it without the content', async () => {
  const created = vi.spyOn(containers, 'createContainerWithoutPull')
  const deleted = vi.spyOn(containers, 'deleteContainer')
  const volume = await open('auth_db', 'auth_db-data')
  await volume.edit('/config.yml', 'hunter2')
  expect(String(await volume.download('/config.yml'))).toBe('hunter2')
  expect(created.mock.calls.map(([, body]) => body)).toMatchObject(
    [true, false].map((ReadOnly) => ({
      HostConfig: {
        AutoRemove: true,
        NetworkMode: 'none',
        Mounts: [{ ReadOnly, VolumeOptions: { NoCopy: true } }],
      },
    })),
  )
  expect(deleted).toHaveBeenCalledOnce()
  await volume.createFolder('/', 'a')
  await volume.upload('/a', 'file', Buffer.from('hunter2'))
  await volume.rename('/a', 'b')
  expect(await volume.list('/b')).toEqual(['file'])
  await volume.remove('/b')
  const audit = await app.handlers.actions.audit({ limit: 7 }, app.context)
  expect(audit.map(({ text }) => text.replace(/ on \S+$/, '')).reverse()).toEqual([
    'view /config.yml',
    'edit /config.yml',
    'download /config.yml',
    'create folder /a',
    'upload file to /a',
    'rename /a to b',
    'delete /b',
  ])
  expect(audit[0]).toMatchObject({ what: 'volume.deleteFile', target: 'auth_db-data', outcome: 'done' })
  expect(JSON.stringify(audit)).not.toContain('hunter2')
})

test('does not delete the root', async () => {
  await expect((await open('shop_web')).remove('/app/..')).rejects.toThrow('cannot delete the root')
})

test('explains that a task has no shell', async () => {
  await expect((await open('shop_checkout')).edit('/app/config.yml', '')).rejects.toThrow('lacks a shell')
})

test('refuses a volume whose label on the node names another stack', async () => {
  const caller = stub<HandlerContext['caller']>({ access: { stacks: { names: new Set(['shop']) } } })
  const volume = await open('auth_db', 'auth_db-data', { ...app.context, caller })
  await expect(volume.list('/')).rejects.toThrow('in your stacks')
})

test('checks every change by a stack’s token for the data of other stacks', async () => {
  const caller = stub<HandlerContext['caller']>({
    ...app.context.caller,
    access: { stacks: { names: new Set(['auth']) } },
  })
  const volume = await open('auth_db', 'auth_db-data', { ...app.context, caller })
  await volume.createFolder('/', 'own')
  await volume.list('/')
  vi.spyOn(foreignData, 'findForeignData').mockResolvedValue([[['config.yml'], ['wiki']]])
  const deleted = vi.spyOn(containers, 'deleteContainer')
  const changes = [
    () => volume.edit('/config.yml', ''),
    () => volume.remove('/config.yml'),
    () => volume.rename('/config.yml', 'a'),
    () => volume.rename('/own', 'wiki'),
    () => volume.createFolder('/', 'wiki'),
    () => volume.upload('/', 'wiki/a', Buffer.from('a')),
  ]
  for (const change of changes) await expect(change()).rejects.toMatchObject({ code: 'access.denied' })
  expect(deleted.mock.calls.length).toBeGreaterThanOrEqual(changes.length)
  await volume.remove('/own')
})

test.each(['auth_db-data', '/srv/alias'])('refuses changes during a restore of %s', async (locked) => {
  const { findDataSource } = dataSources
  vi.spyOn(dataSources, 'findDataSource').mockImplementation(async (...args) => ({
    ...(await findDataSource(...args)),
    aliases: ['/srv/alias'],
  }))
  const lock = {
    Id: 'lock',
    Created: Date.now() / 1000,
    Labels: { 'swarmdeck.restore-lock': locked, ...scratchLabels() },
  }
  vi.spyOn(containers, 'listContainers').mockResolvedValue([lock])
  await expect((await open('auth_db', 'auth_db-data')).remove('/dist')).rejects.toThrow('is restoring')
})

test('warns only about the data of a running database', async () => {
  const task = await open('auth_db')
  expect(await task.warning('/var/lib/postgresql/data/base')).toContain('running database')
  expect(await task.warning('/var/lib')).toContain('running database')
  expect(await (await open('auth_db', 'auth_db-data')).warning('/a')).toContain('running database')
  expect(await task.warning('/tmp/a')).toBeNull()
  expect(await (await open('monitoring_prometheus', 'monitoring_prometheus')).warning('/a')).toBeNull()
  const copy = { kind: 'volume', volume: 'auth_db-data', node: 'another' } as const
  expect(await filesAt({ app, connectionId, context: app.context }, copy).warning('/a')).toBeNull()
})

test('starts no container on a read-only connection', async () => {
  const setReadOnly = async (readOnly: boolean) =>
    void (await app.handlers.connections.update({ id: connectionId, readOnly }, app.context))
  await setReadOnly(true)
  onTestFinished(() => setReadOnly(false))
  await expect((await open('auth_db', 'auth_db-data')).list('/')).rejects.toThrow('read-only')
  expect(await (await open('auth_db')).list('/')).toContain('app')
})

test('only a helper that changes files counts as a user of the volume', async () => {
  const helpers = ['read', 'write'].map((Id) => ({ Id, State: 'running', Labels: { 'swarmdeck.files': Id } }))
  vi.spyOn(containers, 'listContainers').mockResolvedValue(helpers)
  expect(await listVolumeContainers(stub({}), 'data', app.context.signal)).toMatchObject([{ id: 'write' }])
})
