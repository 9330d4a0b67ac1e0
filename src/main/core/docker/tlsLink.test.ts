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
import { endpoint, type Endpoint } from '../../../shared/model/connection.ts'
import type { LinkDeps } from '../endpoints/linkDeps.ts'
import { FakeEngine, handshake } from '../../../testing/engine/fakeEngine.ts'
import { openTls } from './tlsLink.ts'
import { testConnection } from './testConnection.ts'

const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-tls-'))
const at = (name: string): string => join(folder, name)
const openssl = (...words: string[]): void =>
  void execFileSync('openssl', words, { cwd: folder, stdio: 'ignore' })
const hasOpenssl = (() => {
  try {
    execFileSync('openssl', ['version'], { stdio: 'ignore' })
    return true
  } catch {
    return false
  }
})()

function authority(name: string): void {
  openssl(
    'req',
    '-x509',
    '-newkey',
    'ec',
    '-pkeyopt',
    'ec_paramgen_curve:P-256',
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
function certificate(name: string, ca: string, names: string): void {
  openssl(
    'req',
    '-newkey',
    'ec',
    '-pkeyopt',
    'ec_paramgen_curve:P-256',
    '-nodes',
    '-subj',
    `/CN=${name}`,
    '-keyout',
    `${name}.key`,
    '-out',
    `${name}.csr`,
  )
  writeFileSync(at('ext'), `subjectAltName=${names}`)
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

describe.skipIf(!hasOpenssl)('a TLS connection', () => {
  beforeAll(() => {
    for (const name of ['ca', 'otherca']) authority(name)
    certificate('server', 'ca', 'IP:127.0.0.1')
    certificate('stranger', 'ca', 'DNS:elsewhere.example')
    certificate('client', 'ca', 'DNS:client')
    certificate('impostor', 'otherca', 'DNS:client')
  })
  afterAll(() => rmSync(folder, { recursive: true }))
  const servers: net.Server[] = []
  afterEach(() => {
    for (const server of servers.splice(0)) server.close()
  })

  async function listening(server: net.Server): Promise<number> {
    servers.push(server.listen(0, '127.0.0.1'))
    await once(server, 'listening')
    const address = server.address()
    return typeof address === 'object' && address ? address.port : 0
  }
  const engineAs = (name: string, requestCert = true): Promise<number> => {
    const engine = new FakeEngine(handshake)
    const pem = {
      key: readFileSync(at(`${name}.key`)),
      cert: readFileSync(at(`${name}.pem`)),
      ca: readFileSync(at('ca.pem')),
    }
    const secured = https.createServer(
      { ...pem, requestCert, rejectUnauthorized: requestCert },
      (request, response) => engine.server.emit('request', request, response),
    )
    return listening(secured)
  }
  const to = (port: number, more: object = {}): Endpoint =>
    endpoint.parse({
      kind: 'tls',
      host: '127.0.0.1',
      port,
      ca: at('ca.pem'),
      cert: at('client.pem'),
      key: at('client.key'),
      ...more,
    })
  const deps: LinkDeps = {
    homeDir: folder,
    dataDir: folder,
    env: {},
    platform: process.platform,
    log: () => {},
    startDemo: () => Promise.reject(new Error('no demo')),
  }
  const test = (target: Endpoint) => testConnection(target, { hops: [] }, deps, new AbortController().signal)

  it('connects with valid files and expands ~ in paths', async () => {
    const port = await engineAs('server')
    expect(await test(to(port, { ca: '~/ca.pem' }))).toMatchObject({ via: 'tls', nodeName: 'fake' })
  })
  it('reports the earliest certificate expiry', async () => {
    const target = to(await engineAs('server'))
    if (target.kind !== 'tls') throw new Error('no TLS')
    const link = await openTls(target, deps, new AbortController().signal)
    const days = (Date.parse(link.certificateUntil ?? '') - Date.now()) / 86_400_000
    link.close()
    expect(Math.round(days)).toBe(2)
  })
  it('connects without a client certificate unless the server requires one', async () => {
    const none = { cert: '', key: '' }
    expect(await test(to(await engineAs('server', false), none))).toMatchObject({ nodeName: 'fake' })
    await expect(test(to(await engineAs('server'), none))).rejects.toMatchObject({
      code: 'tls.mismatch',
      message: expect.stringContaining('requires a client certificate'),
    })
  })
  it('rejects a server certificate from another CA', async () => {
    const target = to(await engineAs('server'), { ca: at('otherca.pem') })
    await expect(test(target)).rejects.toMatchObject({ code: 'tls.mismatch' })
  })
  it('rejects a server certificate for a different hostname', async () => {
    const target = to(await engineAs('stranger'))
    await expect(test(target)).rejects.toMatchObject({
      code: 'tls.mismatch',
      message: expect.stringContaining('different hostname'),
    })
  })
  it('reports a rejected client certificate', async () => {
    const target = to(await engineAs('server'), { cert: at('impostor.pem'), key: at('impostor.key') })
    await expect(test(target)).rejects.toMatchObject({ code: 'tls.mismatch' })
  })
  it('reports tls.mismatch for a plain HTTP server', async () => {
    const target = to(await listening(http.createServer((_, response) => response.end('{}'))))
    await expect(test(target)).rejects.toMatchObject({
      code: 'tls.mismatch',
      message: expect.stringContaining('does not use TLS'),
    })
  })
  it('reports tls.mismatch before the attempt times out if the handshake stalls', async () => {
    const target = to(await listening(net.createServer(() => {})))
    await expect(test(target)).rejects.toMatchObject({
      code: 'tls.mismatch',
      message: expect.stringContaining('did not complete the TLS handshake'),
    })
  })
  it('fails before connecting if the certificate does not match the key', async () => {
    await expect(test(to(1, { key: at('impostor.key') }))).rejects.toMatchObject({ code: 'tls.mismatch' })
  })
  it('fails before connecting if a file is missing or not PEM', async () => {
    await expect(test(to(1, { ca: at('none.pem') }))).rejects.toMatchObject({
      code: 'tls.fileUnreadable',
      field: 'endpoint.ca',
    })
    await expect(test(to(1, { key: at('ext') }))).rejects.toMatchObject({
      code: 'tls.fileUnreadable',
      field: 'endpoint.key',
    })
  })
  it('reports docker.unreachable if nothing is listening', async () => {
    await expect(test(to(1))).rejects.toMatchObject({ code: 'docker.unreachable' })
  })
})
