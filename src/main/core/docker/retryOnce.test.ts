import { connect, createServer, type Socket } from 'node:net'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import Dockerode from 'dockerode'
import { afterEach, expect, it } from 'vitest'
import { toSocketPath } from '#shared/text/localPath.ts'
import { createDockerClient } from './transport/dockerClient.ts'
import { TransportAgent } from './transport/transportAgent.ts'
import { engineRequest } from './engineRequest.ts'
import { requestJson } from './readRequests.ts'

const cleanups: (() => void)[] = []
afterEach(() => {
  for (const close of cleanups.splice(0)) close()
})
const signal = new AbortController().signal

/** Starts an engine that drops the connection for the first `failureCount` requests. */
async function startFlakyEngine(failureCount: number) {
  const folder = mkdtempSync(join(tmpdir(), 'once-more-'))
  const socketPath = toSocketPath(join(folder, 'docker.sock'), process.platform)
  let requestCount = 0
  const sockets = new Set<Socket>()
  const server = createServer((socket) => {
    sockets.add(socket)
    socket.on('error', () => {})
    socket.on('data', () => {
      requestCount += 1
      if (requestCount <= failureCount) socket.destroy()
      else socket.end('HTTP/1.1 200 OK\r\ncontent-type: application/json\r\ncontent-length: 2\r\n\r\n[]')
    })
  })
  await new Promise<void>((resolve) => {
    server.listen(socketPath, resolve)
  })
  cleanups.push(() => {
    for (const socket of sockets) socket.destroy()
    server.close()
    rmSync(folder, { recursive: true, force: true })
  })
  const engine = { docker: new Dockerode({ socketPath }), apiVersion: '1.45', engineVersion: '26.1' }
  return { engine, asked: () => requestCount }
}

it('retries a read request exactly once', async () => {
  const once = await startFlakyEngine(1)
  expect(await requestJson(once.engine, { path: '/nodes', about: 'the nodes' }, signal)).toEqual([])
  const always = await startFlakyEngine(9)
  await expect(
    requestJson(always.engine, { path: '/nodes', about: 'the nodes' }, signal),
  ).rejects.toMatchObject({
    code: 'link.lost',
  })
  expect([once.asked(), always.asked()]).toEqual([2, 2])
})

it('recovers from a Docker restart regardless of the number of pooled sockets', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'once-more-'))
  const socketPath = toSocketPath(join(folder, 'docker.sock'), process.platform)
  let isRestarted = false
  const all: Socket[] = []
  const server = createServer((socket) => {
    const isOld = !isRestarted
    all.push(socket)
    socket.on('error', () => {})
    socket.on('data', () => {
      if (isOld && isRestarted) socket.destroy()
      else socket.write('HTTP/1.1 200 OK\r\ncontent-type: application/json\r\ncontent-length: 2\r\n\r\n[]')
    })
  })
  await new Promise<void>((resolve) => {
    server.listen(socketPath, resolve)
  })
  const agent = new TransportAgent(() => connect(socketPath))
  cleanups.push(() => {
    agent.destroy()
    for (const socket of all) socket.destroy()
    server.close()
    rmSync(folder, { recursive: true, force: true })
  })
  const engine = { docker: createDockerClient(agent, '1.45'), apiVersion: '1.45', engineVersion: '26.1' }
  const listNodes = () => requestJson(engine, { path: '/nodes', about: 'the nodes' }, signal)
  await Promise.all([listNodes(), listNodes(), listNodes(), listNodes()])
  expect(all).toHaveLength(4)
  isRestarted = true
  expect(await listNodes()).toEqual([])
  expect(all).toHaveLength(5)
})

it('does not retry a write request', async () => {
  const { engine, asked: requestCount } = await startFlakyEngine(1)
  const change = { method: 'POST', path: '/services/web/update', about: 'service web' } as const
  await expect(engineRequest(engine, change, signal)).rejects.toMatchObject({ code: 'link.lost' })
  expect(await engineRequest(engine, { ...change, method: 'GET' }, signal)).toEqual([])
  expect(requestCount()).toBe(2)
})
