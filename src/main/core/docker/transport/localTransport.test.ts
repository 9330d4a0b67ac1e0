import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import net from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { toSocketPath } from '#shared/text/localPath.ts'
import { openLocalConnection } from './localTransport.ts'
import { isPosix } from '#testing/platform/needs.ts'

let folder = ''
let path = ''
const open = (env: Record<string, string> = { PATH: '' }) =>
  openLocalConnection(path, { env, platform: process.platform }, new AbortController().signal)
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'swarmdeck-local-'))
  path = toSocketPath(join(folder, 'engine.sock'), process.platform)
})
afterEach(() => rmSync(folder, { recursive: true }))

it('reports docker.notRunning if Docker is installed but the socket is missing', async () => {
  writeFileSync(join(folder, isPosix ? 'dockerd' : 'dockerd.exe'), '')
  await expect(open({ PATH: folder })).rejects.toMatchObject({ code: 'docker.notRunning' })
})
it('reports docker.notAnEngine if the path is a regular file', { tags: 'posix' }, async () => {
  writeFileSync(path, '')
  await expect(open()).rejects.toMatchObject({ code: 'docker.notAnEngine' })
})
it('reports docker.notAnEngine if the peer closes the connection', async () => {
  const server = net.createServer((socket) => socket.destroy()).listen(path)
  await new Promise((resolve) => server.once('listening', resolve))
  await expect(open()).rejects.toMatchObject({ code: 'docker.notAnEngine' })
  await new Promise((resolve) => server.close(resolve))
})
it('reports docker.permission if the socket is not accessible', { tags: 'nonRoot' }, async () => {
  const server = net.createServer().listen(path)
  await new Promise((resolve) => server.once('listening', resolve))
  chmodSync(path, 0)
  await expect(open()).rejects.toMatchObject({ code: 'docker.permission' })
  await new Promise((resolve) => server.close(resolve))
})
