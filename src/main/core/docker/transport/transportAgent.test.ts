import { once } from 'node:events'
import http from 'node:http'
import net from 'node:net'
import type { Duplex } from 'node:stream'
import { setImmediate } from 'node:timers/promises'
import { expect, test, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { createDockerClient } from './dockerClient.ts'
import { engineRequest } from '../engineRequest.ts'
import { TransportAgent } from './transportAgent.ts'
import { pause } from '#shared/util/pause.ts'
import { createEngineLink } from './engineTransport.ts'

async function createAgent(server: http.Server): Promise<TransportAgent> {
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const address = server.address()
  const port = typeof address === 'object' && address ? address.port : 0
  return new TransportAgent(() => net.connect(port, '127.0.0.1'), 4)
}

function upgrade(agent: TransportAgent): Promise<Duplex> {
  const request = http.request({ agent, headers: { Connection: 'Upgrade', Upgrade: 'tcp' } }).end()
  return new Promise((resolve) => request.once('upgrade', (_response, socket) => resolve(socket)))
}

test('an upgraded socket marks the agent as in use and leaves all sockets for requests', async () => {
  const server = http.createServer((_request, response) => response.end('ok'))
  server.on('upgrade', (_request, socket) =>
    socket.write('HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n'),
  )
  const agent = await createAgent(server)
  const first = await upgrade(agent)
  await upgrade(agent)
  expect([agent.inUse, agent.upgradedCount, agent.maxSockets]).toEqual([true, 2, 4])
  first.destroy()
  await vi.waitFor(() => expect(agent.upgradedCount).toBe(1))
  agent.destroy()
  await vi.waitFor(() => expect(agent.inUse).toBe(false))
  server.close()
})

test('ending the requests fails an upgraded stream, but not a terminal', async () => {
  const server = http.createServer()
  server.on('upgrade', (_request, socket) =>
    socket.write('HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n'),
  )
  const agent = await createAgent(server)
  const [stream, terminal] = [await upgrade(agent), await upgrade(agent)]
  terminal.on('silent', () => {})
  const reason = new AppError('link.lost', 'The host is not responding.')
  agent.endRequests(reason)
  expect([stream.errored, terminal.destroyed]).toEqual([reason, false])
  agent.destroy()
  server.close()
})

test('a truncated response fails its request', async () => {
  const server = http.createServer((_request, response) => {
    response.write('{"status":"Pulling"}\n', () => response.destroy())
  })
  const agent = await createAgent(server)
  const engine = { docker: createDockerClient(agent, '1.45'), apiVersion: '1.45', engineVersion: '28.0' }
  const pull = { method: 'POST', path: '/images/create', about: 'image web' } as const
  await expect(engineRequest(engine, pull, new AbortController().signal)).rejects.toMatchObject({
    code: 'link.lost',
  })
  agent.destroy()
  server.close()
})

test('a redirect fails its request, and is not followed', async () => {
  const paths: unknown[] = []
  const server = http.createServer(({ url, socket }, response) => {
    paths.push(url)
    response.writeHead(301, { Location: `http://127.0.0.1:${socket.localPort}/elsewhere` }).end()
  })
  const agent = await createAgent(server)
  const engine = { docker: createDockerClient(agent, '1.45'), apiVersion: '1.45', engineVersion: '28.0' }
  const inspect = { method: 'GET', path: '/volumes/%2Fsrv', about: 'a volume' } as const
  await expect(engineRequest(engine, inspect, new AbortController().signal)).rejects.toThrow(AppError)
  await pause(100, new AbortController().signal)
  expect(paths).toHaveLength(1)
  agent.destroy()
  server.close()
})

test('aborting a request just as its response ends causes no uncaught exception', async () => {
  const server = http.createServer((_request, response) => response.end('[]'))
  const agent = await createAgent(server)
  const controller = new AbortController()
  const request = http.request({ agent, signal: controller.signal }).end()
  request.on('error', () => {})
  const incoming = await new Promise<http.IncomingMessage>((resolve) => request.once('response', resolve))
  await setImmediate()
  const thrown = vi.fn()
  process.setUncaughtExceptionCaptureCallback(thrown)
  incoming.read()
  controller.abort()
  await setImmediate()
  process.setUncaughtExceptionCaptureCallback(null)
  expect(thrown).not.toHaveBeenCalled()
  agent.destroy()
  server.close()
})

test('an open terminal counts toward the terminal limit', async () => {
  const version = JSON.stringify({ ApiVersion: '1.45', Version: '26.1.0' })
  const server = http.createServer((_request, response) =>
    response.setHeader('Api-Version', '1.45').end(version),
  )
  server.on('upgrade', (_request, socket) =>
    socket.write('HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n'),
  )
  const agent = await createAgent(server)
  const link = await createEngineLink(
    {
      via: 'ssh-sudo-dial-stdio',
      dial: () => agent.createConnection(),
      maxSockets: 3,
      maxTerminals: () => 2,
      bytesRead: () => 0,
      onLost: () => {},
      close: () => agent.destroy(),
    },
    new AbortController().signal,
  )
  const { docker, hasCapacity } = link.engine
  expect(hasCapacity?.(2)).toBe(true)
  await docker.getExec('id').start({ hijack: true, stdin: true })
  expect([hasCapacity?.(1), hasCapacity?.(2)]).toEqual([true, false])
  link.close()
  server.close()
})

test('the last socket can close after a queued request has expired', async () => {
  const socket = new net.Socket()
  const agent = new TransportAgent(() => socket, 1)
  http.request({ agent }).on('error', () => {})
  const queued = http.request({ agent }).destroy()
  await once(queued, 'error')
  expect(() => socket.emit('close')).not.toThrow()
  agent.destroy()
})

test('a request that is ended while it waits for a socket reports why', async () => {
  const server = http.createServer(() => {})
  const agent = await createAgent(server)
  agent.maxSockets = 1
  const send = (method: string) =>
    http
      .request({ agent, method })
      .on('error', () => {})
      .end()
  send('POST')
  const failure = once(send('GET'), 'error')
  agent.setSilent(true)
  expect(await failure).toMatchObject([{ code: 'link.lost' }])
  agent.destroy()
  server.close()
})
