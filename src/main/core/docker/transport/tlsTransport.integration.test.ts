// Uses real certificates generated with openssl.
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import http from 'node:http'
import https from 'node:https'
import net from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { endpoint, type Endpoint } from '#shared/model/connection.ts'
import type { TransportDeps } from '../../dockerEndpoints/transportDeps.ts'
import { FakeEngine, handshake } from '#testing/engine/fakeEngine.ts'
import { openTlsConnection } from './tlsTransport.ts'
import { testConnection } from '../connection/testConnection.ts'
import { needs } from '#testing/platform/needs.ts'

const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-tls-'))
const pathOf = (name: string): string => join(folder, name)
const openssl = (...args: string[]): void =>
  void execFileSync('openssl', args, { cwd: folder, stdio: 'ignore' })
const hasOpenssl = (() => {
  try {
    execFileSync('openssl', ['version'], { stdio: 'ignore' })
    return true
  } catch {
    return false
  }
})()

// The keys are RSA, because LibreSSL on macOS writes EC keys with explicit parameters, which Node.js rejects.
function createCa(name: string): void {
  openssl(
    'req',
    '-x509',
    '-newkey',
    'rsa:2048',
    '-nodes',
    '-days',
    '2',
    '-subj',
    `/CN=${name}`,
    '-keyout',
    `${name}.key`,
    '-out',
    `${name}.pem`,
  )
}
function createCertificate(name: string, ca: string, names: string): void {
  openssl(
    'req',
    '-newkey',
    'rsa:2048',
    '-nodes',
    '-subj',
    `/CN=${name}`,
    '-keyout',
    `${name}.key`,
    '-out',
    `${name}.csr`,
  )
  writeFileSync(pathOf('ext'), `subjectAltName=${names}`)
  openssl(
    'x509',
    '-req',
    '-in',
    `${name}.csr`,
    '-CA',
    `${ca}.pem`,
    '-CAkey',
    `${ca}.key`,
    '-CAcreateserial',
    '-days',
    '2',
    '-extfile',
    'ext',
    '-out',
    `${name}.pem`,
  )
}

describe('a TLS connection', needs('openssl', hasOpenssl), () => {
  beforeAll(() => {
    for (const name of ['ca', 'otherca']) createCa(name)
    createCertificate('server', 'ca', 'IP:127.0.0.1')
    createCertificate('stranger', 'ca', 'DNS:elsewhere.example')
    createCertificate('client', 'ca', 'DNS:client')
    createCertificate('impostor', 'otherca', 'DNS:client')
  })
  afterAll(() => rmSync(folder, { recursive: true }))
  const servers: net.Server[] = []
  afterEach(() => {
    for (const server of servers.splice(0)) server.close()
  })

  async function listen(server: net.Server): Promise<number> {
    servers.push(server.listen(0, '127.0.0.1'))
    await once(server, 'listening')
    const address = server.address()
    return typeof address === 'object' && address ? address.port : 0
  }
  const startEngine = (name: string, requestCert = true): Promise<number> => {
    const engine = new FakeEngine(handshake)
    const pem = {
      key: readFileSync(pathOf(`${name}.key`)),
      cert: readFileSync(pathOf(`${name}.pem`)),
      ca: readFileSync(pathOf('ca.pem')),
    }
    const secured = https.createServer(
      { ...pem, requestCert, rejectUnauthorized: requestCert },
      (request, response) => engine.server.emit('request', request, response),
    )
    return listen(secured)
  }
  const createEndpoint = (port: number, overrides: object = {}): Endpoint =>
    endpoint.parse({
      kind: 'tls',
      host: '127.0.0.1',
      port,
      ca: pathOf('ca.pem'),
      cert: pathOf('client.pem'),
      key: pathOf('client.key'),
      ...overrides,
    })
  const deps: TransportDeps = {
    homeDir: folder,
    dataDir: folder,
    env: {},
    platform: process.platform,
    log: () => {},
    startDemo: () => Promise.reject(new Error('no demo')),
  }
  const test = (target: Endpoint) => testConnection(target, { hops: [] }, deps, new AbortController().signal)

  it('connects with valid files and expands ~ in paths', async () => {
    const port = await startEngine('server')
    expect(await test(createEndpoint(port, { ca: '~/ca.pem' }))).toMatchObject({
      via: 'tls',
      nodeName: 'fake',
    })
  })
  it('reports the earliest certificate expiry', async () => {
    const target = createEndpoint(await startEngine('server'))
    if (target.kind !== 'tls') throw new Error('no TLS')
    const link = await openTlsConnection(target, deps, new AbortController().signal)
    const days = (Date.parse(link.certificateUntil ?? '') - Date.now()) / 86_400_000
    link.close()
    expect(Math.round(days)).toBe(2)
  })
  it('connects without a client certificate unless the server requires one', async () => {
    const none = { cert: '', key: '' }
    expect(await test(createEndpoint(await startEngine('server', false), none))).toMatchObject({
      nodeName: 'fake',
    })
    await expect(test(createEndpoint(await startEngine('server'), none))).rejects.toMatchObject({
      code: 'tls.mismatch',
      message: expect.stringContaining('requires a client certificate'),
    })
  })
  it('rejects a server certificate from another CA', async () => {
    const target = createEndpoint(await startEngine('server'), { ca: pathOf('otherca.pem') })
    await expect(test(target)).rejects.toMatchObject({ code: 'tls.mismatch' })
  })
  it('rejects a server certificate for a different hostname', async () => {
    const target = createEndpoint(await startEngine('stranger'))
    await expect(test(target)).rejects.toMatchObject({
      code: 'tls.mismatch',
      message: expect.stringContaining('different hostname'),
    })
  })
  it('reports a rejected client certificate', async () => {
    const target = createEndpoint(await startEngine('server'), {
      cert: pathOf('impostor.pem'),
      key: pathOf('impostor.key'),
    })
    await expect(test(target)).rejects.toMatchObject({ code: 'tls.mismatch' })
  })
  it('reports tls.mismatch for a plain HTTP server', async () => {
    const target = createEndpoint(await listen(http.createServer((_, response) => response.end('{}'))))
    await expect(test(target)).rejects.toMatchObject({
      code: 'tls.mismatch',
      message: expect.stringContaining('does not use TLS'),
    })
  })
  it('reports tls.mismatch before the attempt times out if the handshake stalls', async () => {
    const target = createEndpoint(await listen(net.createServer(() => {})))
    await expect(test(target)).rejects.toMatchObject({
      code: 'tls.mismatch',
      message: expect.stringContaining('did not complete the TLS handshake'),
    })
  })
  it('fails before connecting if the certificate does not match the key', async () => {
    await expect(test(createEndpoint(1, { key: pathOf('impostor.key') }))).rejects.toMatchObject({
      code: 'tls.mismatch',
    })
  })
  it('fails before connecting if a file is missing or not PEM', async () => {
    await expect(test(createEndpoint(1, { ca: pathOf('none.pem') }))).rejects.toMatchObject({
      code: 'tls.fileUnreadable',
      field: 'endpoint.ca',
    })
    await expect(test(createEndpoint(1, { key: pathOf('ext') }))).rejects.toMatchObject({
      code: 'tls.fileUnreadable',
      field: 'endpoint.key',
    })
  })
  it('reports docker.unreachable if nothing is listening', async () => {
    await expect(test(createEndpoint(1))).rejects.toMatchObject({ code: 'docker.unreachable' })
  })
})
