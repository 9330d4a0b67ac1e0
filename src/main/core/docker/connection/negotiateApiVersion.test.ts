import http from 'node:http'
import net from 'node:net'
import { once } from 'node:events'
import { afterEach, describe, expect, it } from 'vitest'
import { TransportAgent } from '../transport/transportAgent.ts'
import { negotiate, MAX_API_VERSION, selectApiVersion, ping } from './negotiateApiVersion.ts'

const servers: net.Server[] = []
afterEach(() => {
  for (const server of servers.splice(0)) server.close()
})
async function agentFor(server: net.Server): Promise<TransportAgent> {
  servers.push(server.listen(0, '127.0.0.1'))
  await once(server, 'listening')
  const address = server.address()
  const port = typeof address === 'object' && address ? address.port : 0
  return new TransportAgent(() => net.connect(port, '127.0.0.1'))
}
const respondingWith = (body: string, status = 200) =>
  agentFor(http.createServer((_request, response) => response.writeHead(status).end(body)))
const never = new AbortController().signal

describe('the API version', () => {
  it('is the highest that both sides support', () => {
    expect(
      selectApiVersion({ Version: '20.10.24', ApiVersion: '1.41', MinAPIVersion: '1.12' }).apiVersion,
    ).toBe('1.41')
    expect(
      selectApiVersion({ Version: '28.5.1', ApiVersion: '1.51', MinAPIVersion: '1.24' }).apiVersion,
    ).toBe('1.51')
    expect(
      selectApiVersion({ Version: '29.0.0', ApiVersion: '1.99', MinAPIVersion: '1.44' }).apiVersion,
    ).toBe(MAX_API_VERSION)
  })
  it('cannot be negotiated if Docker is too old or too new', () => {
    expect(() => selectApiVersion({ Version: '19.03', ApiVersion: '1.40' })).toThrow(
      expect.objectContaining({ code: 'docker.tooOld' }),
    )
    expect(() => selectApiVersion({ Version: '99', ApiVersion: '2.5', MinAPIVersion: '2.0' })).toThrow(
      expect.objectContaining({ code: 'docker.tooNew' }),
    )
  })
})

describe('negotiate', () => {
  it('accepts a valid version response', async () => {
    const agent = await respondingWith('{"Version":"28.5.1","ApiVersion":"1.51","MinAPIVersion":"1.24"}')
    expect(await negotiate(agent, never)).toEqual({ apiVersion: '1.51', engineVersion: '28.5.1' })
  })
  it.each([
    ['<html>', 200],
    ['{"hello":1}', 200],
    ['no', 404],
  ])('rejects the response %s with status %d', async (body, status) => {
    await expect(negotiate(await respondingWith(body, status), never)).rejects.toMatchObject({
      code: 'docker.notAnEngine',
    })
  })
  it('rejects a response that is not HTTP', async () => {
    const agent = await agentFor(net.createServer((socket) => socket.end('SSH-2.0-OpenSSH_9.2\r\n')))
    await expect(negotiate(agent, never)).rejects.toMatchObject({ code: 'docker.notAnEngine' })
  })
})

it('measures the ping round trip and rejects an error status', async () => {
  expect(await ping(await respondingWith('OK'), never)).toBeGreaterThan(0)
  await expect(ping(await respondingWith('', 500), never)).rejects.toMatchObject({
    code: 'docker.notRunning',
  })
})

it('stops when the signal aborts', async () => {
  const agent = await agentFor(net.createServer(() => {}))
  await expect(negotiate(agent, AbortSignal.timeout(30))).rejects.toMatchObject({ name: 'AbortError' })
})
