import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { NodeCertificate } from '#shared/model/swarm/swarm.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { bodiesByPath, errorResponse, fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { fakeNodeConnections } from '#testing/docker/fakeNodeConnections.ts'
import { parseCertificateDates } from './nodeCertificate.ts'
import { readSystemDetails } from './readSystemDetails.ts'
import { watchCertificates } from './watchCertificates.ts'

const never = new AbortController().signal
const pem = `-----BEGIN CERTIFICATE-----
MIIBdDCCARmgAwIBAgIUX4UvLAalIcfPEACC43lx2ShVXh4wCgYIKoZIzj0EAwIw
DzENMAsGA1UEAwwEbm9kZTAeFw0yNjExMjAxNzQzMzhaFw0yNzAyMTgxNzQzMzha
MA8xDTALBgNVBAMMBG5vZGUwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAARJy4aL
EQdDuys//kamVmEh7aOJsbY9nyJRbVi1mE0QarppVijw/qK36QZ6yHp7RkQ0obVK
na8Q3M9HjyFLYtrRo1MwUTAdBgNVHQ4EFgQUOk7WkE8rGMQvN7eaXk2giP6iHPEw
HwYDVR0jBBgwFoAUOk7WkE8rGMQvN7eaXk2giP6iHPEwDwYDVR0TAQH/BAUwAwEB
/zAKBggqhkjOPQQDAgNJADBGAiEAzh870udRP9qadXXVCLxbVOUJgeigBiyWFunf
Jhi9QEkCIQD7xJnrfmmDuwxksNbYxMTkXFYOU9mKvJ4Tu1EFTKBcVw==
-----END CERTIFICATE-----
`
const dates = { from: '2026-11-20T17:43:38.000Z', until: '2027-02-18T17:43:38.000Z' }
const facts = `now:1769853600
kernel:6.1.0-18-amd64
ipvs:no
uptime:3600.25 7000.00
df:Filesystem     1024-blocks      Used Available Capacity Mounted on
df:/dev/mapper/a disk  1000000   600000    400000      60% /
`
const shellOf = (script: string, asRoot: boolean) => {
  if (!script.startsWith('cat ')) return { stdout: facts }
  return asRoot && script.includes('/data/docker/swarm/certificates/swarm-node.crt')
    ? { stdout: pem }
    : { code: 1 }
}

let engine: FakeEngine
beforeEach(async () => {
  engine = await fakeEngine(
    bodiesByPath({
      '/version': {},
      '/info': {
        KernelVersion: '6.1.0',
        Driver: 'overlay2',
        DockerRootDir: '/data/docker',
        SystemTime: '2026-01-31T10:00:00.123456789Z',
        Containers: 5,
        ContainersRunning: 3,
      },
    }),
  )
})
afterEach(() => engine.close())

describe('readSystemDetails', () => {
  it('returns all system details', async () => {
    const machine = await readSystemDetails(fakeHost({ engine: engine.engine, run: shellOf }), never)
    expect(machine).toMatchObject({
      certificate: dates,
      kernel: '6.1.0',
      ipvs: false,
      storageDriver: 'overlay2',
      dockerRootDir: '/data/docker',
      disk: { totalBytes: 1_024_000_000, freeBytes: 409_600_000 },
      uptimeSeconds: 3600.25,
      containers: { running: 3, total: 5 },
      notes: [],
    })
  })
  it('reports the clock offset', async () => {
    vi.setSystemTime(Date.now())
    const ahead = new Date(Date.now() + 90_000).toISOString()
    engine.stub('/info', { body: { SystemTime: ahead } })
    const { clockOffsetMs } = await readSystemDetails(fakeHost({ engine: engine.engine }), never)
    expect(clockOffsetMs).toBe(90_000)
  })
  it('never reads the private key', async () => {
    const host = fakeHost({ engine: engine.engine, run: shellOf })
    await readSystemDetails(host, never)
    expect(host.ran.map(({ script }) => script).join('\n')).not.toMatch(/\.key\b/)
  })
  it('notes that the certificate needs root', async () => {
    const run = (script: string, asRoot: boolean) => {
      if (asRoot)
        throw new AppError('host.rootNeeded', 'ops@n cannot run commands as root: sudo is not installed.')
      return shellOf(script, asRoot)
    }
    const machine = await readSystemDetails(fakeHost({ engine: engine.engine, run }), never)
    expect(machine).toMatchObject({ certificate: null, kernel: '6.1.0', uptimeSeconds: 3600.25 })
    expect(machine.notes).toEqual(['Certificate: ops@n cannot run commands as root: sudo is not installed.'])
  })
  it.each([true, false])('measures a closed data directory as root, or says why not: %s', async (hasSudo) => {
    const run = (script: string, asRoot: boolean) => {
      if (!script.startsWith('df ')) return asRoot ? { stdout: pem } : { stdout: 'kernel:6.1' }
      if (!hasSudo) throw new AppError('host.rootNeeded', 'sudo needs a password.')
      return { stdout: asRoot ? 'Filesystem\n/dev/sdb 10 9 1 90% /data\n' : '' }
    }
    expect(await readSystemDetails(fakeHost({ engine: engine.engine, run }), never)).toMatchObject(
      hasSudo
        ? { disk: { freeBytes: 1024 }, notes: [] }
        : { disk: null, notes: ['Disk: sudo needs a password.'] },
    )
  })
  it('returns the shell’s details while Docker is down', async () => {
    const host = fakeHost({ engine: new AppError('docker.notRunning', 'It is not running.'), run: shellOf })
    const machine = await readSystemDetails(host, never)
    expect(machine).toMatchObject({
      kernel: '6.1.0-18-amd64',
      storageDriver: null,
      containers: null,
      uptimeSeconds: 3600.25,
    })
    expect(machine.notes[0]).toBe('Docker: It is not running.')
  })
  it('returns Docker’s details if there is no shell', async () => {
    const machine = await readSystemDetails(fakeHost({ engine: engine.engine }), never)
    expect(machine).toMatchObject({
      storageDriver: 'overlay2',
      disk: null,
      uptimeSeconds: null,
      certificate: null,
    })
    expect(machine.notes).toEqual(['Shell access: This machine has no shell.'])
  })
})

it('rejects an invalid certificate file', () => {
  expect(parseCertificateDates(pem, 'x')).toEqual(dates)
  expect(() => parseCertificateDates('-----BEGIN CERTIFICATE-----\nAAAA\n', '/x.crt')).toThrow(
    expect.objectContaining({ code: 'engine.failed', message: '/x.crt is not a valid certificate.' }),
  )
})

describe('node certificates', () => {
  const tls = (root: string, issuer = root) => ({ TrustRoot: root, CertIssuerPublicKey: issuer })
  const node = (id: string, tlsInfo: object) => ({ ID: id, Description: { Hostname: id, TLSInfo: tlsInfo } })
  const read = (links: ReturnType<typeof fakeNodeConnections>, signal: AbortSignal, intervals = {}) =>
    watchCertificates(
      'c1',
      { engine: async () => engine.engine, links, intervals: { signersMs: 50, ...intervals } },
      signal,
    )

  it('are reported as they arrive, with an error for unreachable nodes', async () => {
    engine.stub('/nodes', { body: [node('n2', tls('a')), node('n1', tls('a'))] })
    engine.stub('/swarm', { body: { TLSInfo: tls('a') } })
    const stop = new AbortController()
    const seen: NodeCertificate[][] = []
    const links = fakeNodeConnections({ n1: fakeHost({ engine: engine.engine, run: shellOf }) })
    for await (const all of read(links, stop.signal)) {
      seen.push(all)
      if (all.every(({ until, error }) => until !== null || error !== null)) stop.abort()
    }
    expect(seen[0]).toEqual(
      ['n1', 'n2'].map((id) => ({
        nodeId: id,
        hostname: id,
        currentRoot: true,
        from: null,
        until: null,
        error: null,
      })),
    )
    expect(seen.at(-1)).toMatchObject([
      { nodeId: 'n1', ...dates, error: null },
      { nodeId: 'n2', until: null, error: { code: 'nodeLink.none' } },
    ])
  })
  it('are reread when the issuer changes', async () => {
    engine.stub('/nodes', { body: [node('n1', tls('old'))] })
    engine.stub('/swarm', { body: { TLSInfo: tls('old', 'new') } })
    let reads = 0
    const run = () => ((reads += 1) === 1 ? { stdout: pem } : { code: 1 })
    const links = fakeNodeConnections({ n1: fakeHost({ engine: engine.engine, run }) })
    const stop = new AbortController()
    const seen: NodeCertificate[] = []
    for await (const [certificate] of read(links, stop.signal)) {
      if (certificate) seen.push(certificate)
      if (certificate?.until) engine.stub('/nodes', { body: [node('n1', tls('old', 'new'))] })
      if (certificate?.error) stop.abort()
    }
    expect(seen.find(({ until }) => until !== null)?.currentRoot).toBe(false)
    expect(seen.at(-1)).toMatchObject({ currentRoot: true, error: { code: 'engine.notFound' } })
  })
  it('are reread periodically, and sooner after a failure', async () => {
    engine.stub('/nodes', { body: [node('n1', tls('a'))] })
    engine.stub('/swarm', { body: { TLSInfo: tls('a') } })
    let reads = 0
    // Only the second read succeeds.
    const run = () => ((reads += 1) === 2 ? { stdout: pem } : { code: 1 })
    const links = fakeNodeConnections({ n1: fakeHost({ engine: engine.engine, run }) })
    const seen: string[] = []
    for await (const [certificate] of read(links, never, { failedMs: 50, readMs: 100 })) {
      seen.push(certificate?.error?.code ?? certificate?.until ?? 'not yet')
      if (seen.length === 4) break
    }
    expect(seen).toEqual(['not yet', 'engine.notFound', dates.until, 'engine.notFound'])
    reads = 0
    const renamed = { ID: 'n1', Description: { Hostname: 'renamed', TLSInfo: tls('a') } }
    for await (const [certificate] of read(links, never, { failedMs: 50 })) {
      if (certificate?.hostname === 'renamed') break
      if (certificate?.until) setTimeout(() => engine.stub('/nodes', { body: [renamed] }), 300)
    }
    expect(reads).toBe(2)
  })
  it('are unavailable if the manager cannot list the nodes', async () => {
    engine.stub('/nodes', errorResponse(503, 'The swarm does not have a leader.'))
    await expect(read(fakeNodeConnections(), never).next()).rejects.toMatchObject({ code: 'swarm.noQuorum' })
  })
})
