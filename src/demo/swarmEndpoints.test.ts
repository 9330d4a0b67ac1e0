// The demo's /swarm endpoints must respond like a real engine.
import { X509Certificate } from 'node:crypto'
import { request } from 'node:http'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { z } from 'zod'
import type { DemoEngine } from './engine.ts'
import { startDemoEngine } from './engine.ts'

let engine: DemoEngine
beforeEach(async () => {
  engine = await startDemoEngine({ nodes: 5, services: 3, speed: 20, randomEvents: false })
})
afterEach(() => engine.close())

function send(path: string, body?: unknown): Promise<{ status: number; json: unknown }> {
  const method = body === undefined ? 'GET' : 'POST'
  return new Promise((resolve, reject) => {
    const sent = request({ socketPath: engine.socketPath, path: `/v1.45${path}`, method }, (response) => {
      let text = ''
      response.setEncoding('utf8')
      response.on('data', (piece: string) => (text += piece))
      response.on('end', () =>
        resolve({ status: response.statusCode ?? 0, json: text === '' ? null : JSON.parse(text) }),
      )
    })
    sent.on('error', reject)
    sent.end(body === undefined ? undefined : JSON.stringify(body))
  })
}

const tls = z.object({
  TrustRoot: z.string(),
  CertIssuerSubject: z.string(),
  CertIssuerPublicKey: z.string(),
})
const swarmShape = z.object({
  ID: z.string(),
  Version: z.object({ Index: z.number() }),
  Spec: z.looseObject({
    CAConfig: z.looseObject({ ForceRotate: z.number().optional() }),
    EncryptionConfig: z.looseObject({}),
  }),
  TLSInfo: tls,
  RootRotationInProgress: z.boolean(),
  JoinTokens: z.object({ Worker: z.string(), Manager: z.string() }),
})
const swarm = async (): Promise<z.infer<typeof swarmShape>> => swarmShape.parse((await send('/swarm')).json)
const nodes = async () =>
  z
    .array(z.object({ ID: z.string(), Description: z.object({ TLSInfo: tls }) }))
    .parse((await send('/nodes')).json)

async function update(change: Record<string, unknown>, query = '') {
  const { Version, Spec } = await swarm()
  return send(`/swarm/update?version=${Version.Index}${query}`, { ...Spec, ...change })
}

describe('the swarm', () => {
  it('has join tokens in Docker’s format and a valid root certificate', async () => {
    const { JoinTokens, TLSInfo } = await swarm()
    for (const token of [JoinTokens.Worker, JoinTokens.Manager])
      expect(token).toMatch(/^SWMTKN-1-[a-z0-9]{50}-[a-z0-9]{25}$/)
    const root = new X509Certificate(TLSInfo.TrustRoot)
    expect(root.subject).toBe('CN=swarm-ca')
    const key = root.publicKey.export({ type: 'spki', format: 'der' }).toString('base64')
    expect(key).toBe(TLSInfo.CertIssuerPublicKey)
    for (const { Description } of await nodes()) expect(Description.TLSInfo).toEqual(TLSInfo)
  })

  it('appears in /info without its tokens', async () => {
    const { JoinTokens } = await swarm()
    const info = JSON.stringify((await send('/info')).json)
    expect(info).toContain((await swarm()).ID)
    expect(info).not.toContain(JoinTokens.Worker)
  })

  it('rotates one join token without changing the other', async () => {
    const before = (await swarm()).JoinTokens
    expect((await update({}, '&rotateWorkerToken=true')).status).toBe(200)
    const after = (await swarm()).JoinTokens
    expect(after.Worker).not.toBe(before.Worker)
    expect(after.Manager).toBe(before.Manager)
  })

  it('saves spec updates and rejects stale versions and invalid values', async () => {
    const { Version, Spec } = await swarm()
    await update({ Orchestration: { TaskHistoryRetentionLimit: 2 } })
    expect((await swarm()).Spec).toMatchObject({ Orchestration: { TaskHistoryRetentionLimit: 2 } })
    expect(await send(`/swarm/update?version=${Version.Index}`, Spec)).toEqual({
      status: 500,
      json: { message: 'rpc error: code = Unknown desc = update out of sequence' },
    })
    expect(await update({ CAConfig: { NodeCertExpiry: 1000 } })).toMatchObject({
      status: 400,
      json: { message: expect.stringContaining('minimum certificate expiry time is: 1h0m0s') },
    })
    expect(
      (await update({ CAConfig: { ExternalCAs: [{ Protocol: 'bad', URL: 'https://x' }] } })).status,
    ).toBe(400)
    await update({ CAConfig: { ExternalCAs: [{ Protocol: 'cfssl', URL: 'https://x' }] } })
    const { CAConfig } = (await swarm()).Spec
    expect(CAConfig).toMatchObject({ ExternalCAs: [{ CACert: (await swarm()).TLSInfo.TrustRoot }] })
  })

  it('has an unlock key while autolock is on, and a new one after each rotation', async () => {
    const key = async (): Promise<unknown> => (await send('/swarm/unlockkey')).json
    expect(await key()).toEqual({ UnlockKey: '' })
    await update({ EncryptionConfig: { AutoLockManagers: true } })
    const first = await key()
    expect(first).toEqual({ UnlockKey: expect.stringMatching(/^SWMKEY-1-[A-Za-z0-9+/]{43}$/) })
    expect(await key()).toEqual(first)
    await update({}, '&rotateManagerUnlockKey=true')
    expect(await key()).not.toEqual(first)
    expect(await send('/swarm/unlock', { UnlockKey: 'SWMKEY-1-x' })).toEqual({
      status: 409,
      json: { message: 'swarm is not locked' },
    })
    await update({ EncryptionConfig: { AutoLockManagers: false } })
    expect(await key()).toEqual({ UnlockKey: '' })
  })

  it('renews node certificates one by one and then trusts only the new root', async () => {
    // The demo engine uses the system clock, so fake the clock to observe each step.
    vi.useFakeTimers({ toFake: ['Date'] })
    onTestFinished(() => void vi.useRealTimers())
    const before = await swarm()
    await update({ CAConfig: { ...before.Spec.CAConfig, ForceRotate: 1 } })
    const during = await swarm()
    expect(during.RootRotationInProgress).toBe(true)
    expect(during.TLSInfo.TrustRoot).toBe(before.TLSInfo.TrustRoot)
    expect(during.TLSInfo.CertIssuerPublicKey).not.toBe(before.TLSInfo.CertIssuerPublicKey)
    const counts = new Set<number>()
    for (let now = during; now.RootRotationInProgress; now = await swarm()) {
      const issuer = now.TLSInfo.CertIssuerPublicKey
      counts.add(
        (await nodes()).filter(({ Description }) => Description.TLSInfo.CertIssuerPublicKey === issuer)
          .length,
      )
      vi.setSystemTime(Date.now() + 10)
    }
    expect(counts.size).toBeGreaterThan(1)
    const after = await swarm()
    expect(after.TLSInfo.TrustRoot).not.toBe(before.TLSInfo.TrustRoot)
    expect(after.JoinTokens.Worker).not.toBe(before.JoinTokens.Worker)
    for (const { Description } of await nodes()) expect(Description.TLSInfo).toEqual(after.TLSInfo)
  })
})

describe('swarm membership', () => {
  const token = `SWMTKN-1-${'a'.repeat(50)}-${'b'.repeat(25)}`

  it('rejects init and join while in a swarm, and requires force to leave', async () => {
    const alreadyInSwarm = {
      status: 503,
      json: { message: expect.stringContaining('already part of a swarm') },
    }
    expect(await send('/swarm/init', {})).toEqual(alreadyInSwarm)
    expect(await send('/swarm/join', { RemoteAddrs: ['10.0.0.1'], JoinToken: token })).toEqual(alreadyInSwarm)
    expect(await send('/swarm/leave', {})).toEqual({
      status: 503,
      json: { message: expect.stringContaining('participating as a manager') },
    })
    expect((await send('/swarm/leave?force=1', {})).status).toBe(200)
    expect((await send('/info')).json).toMatchObject({
      Swarm: { LocalNodeState: 'inactive', NodeID: '', RemoteManagers: null },
    })
    for (const path of ['/swarm', '/nodes', '/services', '/tasks', '/secrets', '/swarm/unlockkey'])
      expect([path, (await send(path)).status]).toEqual([path, 503])
    expect((await send('/containers/json')).json).toEqual([])
    expect((await send('/swarm/leave?force=1', {})).status).toBe(503)
  })

  it('initializes an empty swarm with one manager', async () => {
    const before = await swarm()
    await send('/swarm/leave?force=1', {})
    expect((await send('/swarm/init', { AdvertiseAddr: '10.20.0.1', AutoLockManagers: true })).status).toBe(
      200,
    )
    expect((await swarm()).ID).not.toBe(before.ID)
    expect(await nodes()).toHaveLength(1)
    expect((await send('/services')).json).toEqual([])
    expect((await send('/tasks')).json).toEqual([])
    expect((await send('/swarm/unlockkey')).json).not.toEqual({ UnlockKey: '' })
  })

  it('cannot join another swarm', async () => {
    await send('/swarm/leave?force=1', {})
    expect(await send('/swarm/join', { RemoteAddrs: ['10.0.0.1'], JoinToken: 'x' })).toEqual({
      status: 500,
      json: { message: 'invalid join token' },
    })
    expect(await send('/swarm/join', { RemoteAddrs: ['10.0.0.1'], JoinToken: token })).toMatchObject({
      status: 503,
      json: { message: expect.stringContaining('dial tcp 10.0.0.1:2377: connect: connection refused') },
    })
  })
})
