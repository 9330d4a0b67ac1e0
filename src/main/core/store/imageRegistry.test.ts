import { createHash } from 'node:crypto'
import { existsSync, mkdtempSync, rmSync, utimesSync } from 'node:fs'
import net from 'node:net'
import { once } from 'node:events'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { duplexPair } from 'node:stream'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { createImageRegistry, type ImageRegistry } from './imageRegistry.ts'

let folder: string
let registry: ImageRegistry
let server: net.Server
let base: string
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'registry-'))
  registry = await createImageRegistry(folder)
  server = net.createServer(registry.serve).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const at = server.address()
  base = `http://127.0.0.1:${typeof at === 'object' && at ? at.port : 0}`
})
afterEach(() => {
  server.close()
  rmSync(folder, { recursive: true })
})

const digestOf = (text: string): string => `sha256:${createHash('sha256').update(text).digest('hex')}`
const request = (path: string, init: RequestInit = {}) => {
  const { username, password } = registry.login
  const Authorization = `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`
  return fetch(new URL(path, base), { ...init, headers: { Authorization, Connection: 'close' } })
}
async function pushBlob(text: string): Promise<string> {
  const started = await request('/v2/app/blobs/uploads/', { method: 'POST' })
  const location = started.headers.get('location') ?? ''
  await request(location, { method: 'PATCH', body: text.slice(0, 3) })
  await request(`${location}?digest=${digestOf(text)}`, { method: 'PUT', body: text.slice(3) })
  return digestOf(text)
}
async function pushImage(tag: string, layer: string): Promise<string> {
  const manifest = JSON.stringify({
    mediaType: 'application/vnd.oci.image.manifest.v1+json',
    config: { digest: await pushBlob('{}  ') },
    layers: [{ digest: await pushBlob(layer) }],
  })
  const response = await request(`/v2/app/manifests/${tag}`, { method: 'PUT', body: manifest })
  expect(response.status).toBe(201)
  return response.headers.get('docker-content-digest') ?? ''
}

it('accepts a chunked push and serves the image by tag and by digest', async () => {
  const digest = await pushImage('one', 'a layer')
  const byTag = await request('/v2/app/manifests/one')
  expect(byTag.headers.get('docker-content-digest')).toBe(digest)
  expect(await (await request(`/v2/app/manifests/${digest}`)).json()).toMatchObject({
    layers: [{ digest: digestOf('a layer') }],
  })
  expect(await (await request(`/v2/app/blobs/${digestOf('a layer')}`)).text()).toBe('a layer')
  expect((await request(`/v2/app/blobs/${digestOf('none')}`, { method: 'HEAD' })).status).toBe(404)
})

it('rejects missing credentials and a layer that does not match its digest', async () => {
  expect((await fetch(`${base}/v2/`, { headers: { Connection: 'close' } })).status).toBe(401)
  const started = await request('/v2/app/blobs/uploads/', { method: 'POST' })
  const location = `${started.headers.get('location')}?digest=${digestOf('else')}`
  expect((await request(location, { method: 'PUT', body: 'this' })).status).toBe(400)
})

it.each([
  ['at startup', () => createImageRegistry(folder)],
  ['after a push', () => pushImage('three', 'third layer')],
])('deletes blobs that have been unused for two weeks %s', async (_, trigger) => {
  await pushImage('one', 'first layer')
  await pushImage('two', 'second layer')
  const old = new Date(Date.now() - 15 * 24 * 60 * 60_000)
  const [first, second] = ['first layer', 'second layer'].map((text) => join(folder, digestOf(text).slice(7)))
  for (const path of [first, second]) if (path !== undefined) utimesSync(path, old, old)
  await request(`/v2/app/blobs/${digestOf('first layer')}`, { method: 'HEAD' })
  await trigger()
  expect([first, second].map((path) => path !== undefined && existsSync(path))).toEqual([true, false])
})

it('keeps an upload when another process opens the same folder', async () => {
  const started = await request('/v2/app/blobs/uploads/', { method: 'POST' })
  const location = started.headers.get('location') ?? ''
  await request(location, { method: 'PATCH', body: 'lay' })
  await createImageRegistry(folder)
  const finished = await request(`${location}?digest=${digestOf('layer')}`, { method: 'PUT', body: 'er' })
  expect(finished.status).toBe(201)
})

it('leaves the `server` field of an SSH channel unchanged, because ssh2 reads it when the channel closes', async () => {
  const [channel, node] = duplexPair()
  registry.serve(Object.assign(channel, { server: false }))
  node.write('GET /v2/ HTTP/1.1\r\nHost: a\r\n\r\n')
  expect(String(await once(node, 'data'))).toContain('HTTP/1.1 401')
  expect(channel).toHaveProperty('server', false)
  channel.destroy()
})
