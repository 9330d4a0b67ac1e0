// Runs against the demo engine.
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import type { HandlerContext } from '#shared/contract/index.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import type { App } from '../../app.ts'
import * as containerExec from '#core/docker/containerExec.ts'
import { testApp } from '#testing/appFixture.ts'

const context: HandlerContext = {
  signal: new AbortController().signal,
  caller: { via: 'desktop', user: 'ana' },
}
let app: App
let connectionId = ''
let task: Task

beforeAll(async () => {
  app = await testApp()
  connectionId = (await app.handlers.connections.openDemo(undefined, context)).id
  const tasks = await app.handlers.services.tasks({ connectionId, service: 'shop_web' }, context)
  const running = tasks.find(({ phase }) => phase === 'running')
  if (running === undefined) throw new Error('no running task')
  task = running
})
afterAll(async () => {
  await app.close()
})

const taskRef = () => ({ connectionId, task: task.id })
const filesRef = () => ({ connectionId, location: { kind: 'task', task: task.id } }) as const
const listNames = async (path: string) =>
  (await app.handlers.files.list({ ...filesRef(), path }, context)).files.map(({ name }) => name)
async function download(path: string): Promise<{ name: string; bytes: Buffer }> {
  const chunks: Buffer[] = []
  let name = ''
  for await (const item of app.handlers.files.download({ ...filesRef(), path }, context)) {
    if (item.kind === 'begin') name = item.name
    else chunks.push(Buffer.from(item.base64, 'base64'))
  }
  return { name, bytes: Buffer.concat(chunks) }
}
async function upload(name: string, bytes: Buffer, replace = false): Promise<readonly string[]> {
  const files = [{ name, bytes: bytes.length }]
  const { id, existing } = await app.handlers.files.upload(
    { ...filesRef(), folder: '/app', files, replace },
    context,
  )
  if (id === null) return existing
  await app.handlers.files.uploadPiece({ id, base64: bytes.toString('base64') }, context)
  await app.handlers.files.uploadEnd({ id }, context)
  return []
}

test('lists folders and follows links to folders', async () => {
  expect(await listNames('/')).toEqual(expect.arrayContaining(['app', 'bin', 'etc', 'usr']))
  expect(await listNames('/bin')).toContain('cat')
  const listLinks = async (path: string) => {
    const { files } = await app.handlers.files.list({ ...filesRef(), path }, context)
    return files.flatMap(({ name, kind, opens }) => (kind === 'link' ? [[name, opens]] : []))
  }
  expect(await listLinks('/')).toEqual([
    ['bin', true],
    ['lib', true],
  ])
  expect(await listLinks('/usr/bin')).toEqual([['sh', false]])
  await expect(listNames('/nowhere')).rejects.toMatchObject({ code: 'engine.notFound' })
})

test('uploads and downloads a file unchanged, and replaces an existing file only on request', async () => {
  const bytes = Buffer.from([...Array(300_000).keys()].map((at) => at % 251))
  expect(await upload('data.bin', bytes)).toEqual([])
  expect((await download('/app/data.bin')).bytes.equals(bytes)).toBe(true)
  const other = Buffer.from('other')
  expect(await upload('data.bin', other)).toEqual(['data.bin'])
  expect((await download('/app/data.bin')).bytes.equals(bytes)).toBe(true)
  expect(await upload('data.bin', other, true)).toEqual([])
  expect(await download('/app/data.bin')).toEqual({ name: 'data.bin', bytes: other })
  const audit = await app.handlers.actions.audit({ limit: 20 }, context)
  expect(audit).toContainEqual(
    expect.objectContaining({ what: 'task.upload', target: task.name, text: 'upload data.bin to /app' }),
  )
})

test('uploads a folder recursively', async () => {
  const files = ['site/index.html', 'site/css/main.css'].map((name) => ({ name, bytes: 1 }))
  const request = { ...filesRef(), folder: '/app', files, replace: false }
  const { id } = await app.handlers.files.upload(request, context)
  await app.handlers.files.uploadPiece({ id: id ?? '', base64: btoa('ab') }, context)
  await app.handlers.files.uploadEnd({ id: id ?? '' }, context)
  expect((await download('/app/site/css/main.css')).bytes.toString()).toBe('b')
  expect((await app.handlers.files.upload(request, context)).existing).toEqual(['site'])
})

test.each(['', 'ab'])('fails an upload that ends early, after %j', async (sent) => {
  const request = { ...filesRef(), folder: '/app', files: [{ name: 'short.txt', bytes: 5 }], replace: false }
  const id = (await app.handlers.files.upload(request, context)).id ?? ''
  if (sent !== '') await app.handlers.files.uploadPiece({ id, base64: btoa(sent) }, context)
  await expect(app.handlers.files.uploadEnd({ id }, context)).rejects.toMatchObject({ code: 'input.invalid' })
  expect(await listNames('/app')).not.toContain('short.txt')
})

test('rejects data beyond the declared size of an upload', async () => {
  const request = { ...filesRef(), folder: '/app', files: [{ name: 'long.txt', bytes: 1 }], replace: false }
  const id = (await app.handlers.files.upload(request, context)).id ?? ''
  const base64 = Buffer.alloc(2 ** 18).toString('base64')
  const send = async (): Promise<void> => {
    for (let count = 0; count < 12; count++) await app.handlers.files.uploadPiece({ id, base64 }, context)
  }
  await expect(send()).rejects.toMatchObject({ code: 'input.invalid' })
  await app.handlers.files.uploadCancel({ id }, context)
})

test('fails a download if reading stops partway through an in-memory file', async () => {
  const exec = vi
    .spyOn(containerExec, 'execStream')
    .mockImplementationOnce(async function* () {
      yield await Promise.resolve(Buffer.from('20'))
      return { code: 0, stderr: '' }
    })
    .mockImplementationOnce(async function* () {
      yield await Promise.resolve(Buffer.from('first half'))
      return { code: 137, stderr: '' }
    })
  onTestFinished(() => exec.mockRestore())
  await expect(download('/dev/shm/dump')).rejects.toThrow('was interrupted')
})

test('downloads a folder as a tar archive', async () => {
  const { name, bytes } = await download('/app/public')
  expect(name).toBe('public.tar')
  expect(bytes.toString('latin1')).toContain('public/index.html')
})

test('rejects uploads on a read-only connection', async () => {
  await app.handlers.connections.update({ id: connectionId, readOnly: true }, context)
  await expect(upload('x', Buffer.from('x'))).rejects.toMatchObject({ code: 'connection.readOnly' })
  await app.handlers.connections.update({ id: connectionId, readOnly: false }, context)
})

test('lists processes and addresses', async () => {
  const processes = await app.handlers.tasks.processes(taskRef(), context)
  expect(processes[0]).toMatchObject({ user: '1000', command: expect.stringContaining('server.js') })
  expect(await app.handlers.tasks.addresses(taskRef(), context)).toContainEqual({
    network: 'shop_frontend',
    address: expect.stringMatching(/^10\./),
  })
})
