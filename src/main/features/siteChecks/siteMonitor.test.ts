import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { sampleNode, sampleService, sampleState } from '#testing/state/samples.ts'
import { observeSites } from '../alerts/observeRecovery.ts'
import { siteFindings } from '#core/state/health/siteFindings.ts'
import { checkSite } from './checkSite.ts'
import { listSites } from './listSites.ts'
import type { CertificateHistory } from './lostCertificate.ts'
import type { ProbeResult } from './probeSite.ts'
import { CHECK_INTERVAL_MS, POLLS_PER_INTERVAL, SiteMonitor } from './siteMonitor.ts'
import { addInterval, type SiteInterval } from './siteIntervals.ts'
import { readRouteFacts } from '#shared/network/traefikSettings.ts'
import type { Service } from '#shared/model/swarm/service.ts'

const { signal } = new AbortController()
/** This address belongs to no node, which simulates a load balancer in front of the swarm. */
const address = '203.0.113.9'
const ok = { kind: 'answer', address, code: 200, isPlain404: false, certificate: null } as const
const unavailable = () => Promise.reject(new Error('unavailable'))

const labels = {
  'traefik.http.routers.web.rule': 'Host(`a.test`)',
  'traefik.http.routers.web.service': 'web',
  'traefik.http.services.web.loadbalancer.server.port': '80',
}
const notFound = { ...ok, code: 404, isPlain404: true }

function withCertificate(ageDays: number, daysLeft: number): ProbeResult {
  const inDays = (days: number) => new Date(Date.now() + days * 86_400_000)
  const names = { trusted: true, subject: 'a.test', issuer: 'CA', fingerprint: '' }
  return { ...ok, certificate: { ...names, validFrom: inDays(-ageDays), validTo: inDays(daysLeft) } }
}

function startMonitor(
  saved: Record<string, string> = {},
  count = 1,
  service: Partial<Service> = {},
  proxy: Partial<Service> = {},
  certificates: Record<string, CertificateHistory> = {},
) {
  const state = sampleState({
    nodes: [sampleNode({})],
    services: [
      ...Array.from({ length: count }, (_, index) =>
        sampleService({
          id: `web${index || ''}`,
          name: `web${index || ''}`,
          labels,
          networks: ['edge'],
          ...service,
        }),
      ),
      sampleService({
        id: 'edge',
        name: 'edge',
        image: 'traefik:v3.7',
        networks: ['edge'],
        ...proxy,
        ports: [{ target: 80, published: 80, protocol: 'tcp', mode: 'host' }],
      }),
    ],
  })
  const sites = listSites(state)
  let response: ProbeResult = ok
  let now = 0
  let intervals: SiteInterval[] = []
  const network = { isOnline: true, requests: 0, stallMs: 0, lacksIpv6: false }
  const probe = async (): Promise<ProbeResult> => {
    network.requests += 1
    if (network.stallMs === 0) return response
    await new Promise((resolve) => setTimeout(resolve, network.stallMs))
    return { kind: 'stalled', address }
  }
  const monitor = new SiteMonitor({
    intervalMs: CHECK_INTERVAL_MS,
    workingAddresses: { read: () => ({ ...saved }), write: (next) => void Object.assign(saved, next) },
    certificates: { read: () => certificates, write: (next) => void Object.assign(certificates, next) },
    isReachable: async () => network.isOnline,
    onInterval: (_, interval) => void (intervals = addInterval(intervals, interval)),
    check: (site, history) =>
      checkSite(
        site,
        state,
        { probe, failsOverIpv6: async () => network.lacksIpv6, engine: unavailable, host: unavailable },
        signal,
        history,
      ),
  })
  const read = () => ({ ...state, sites: sites.map((site) => monitor.describe(site)) })
  const respond = async (result: ProbeResult, seconds = 120) => {
    response = result
    for (const end = now + seconds * 1000; now < end; now += 5000) await monitor.poll(sites, signal, now)
    monitor.save()
    return siteFindings(read()).map(({ kind, cause, link }) => `${kind} ${cause} ${link?.id}`)
  }
  const moveClock = (seconds: number) => void (now += seconds * 1000)
  const readRecord = () =>
    intervals.map(({ since, until, down }) => `${since / 1000}-${until / 1000} ${down?.cause ?? 'up'}`)
  return { network, read, respond, monitor, sites, moveClock, readRecord }
}

test('checks once a minute, and reports a failure after 30 more seconds', async () => {
  const { respond, network } = startMonitor()
  await respond(ok, 120)
  expect(network.requests).toBe(2)
  expect(await respond({ ...ok, code: 500 }, 30)).toEqual([])
  expect(await respond({ ...ok, code: 500 }, 5)).toEqual(['siteDown service web'])
  expect(await respond(ok, 60)).toEqual([])
})

test('checks a starting site more often, so that its first result is not outdated for long', async () => {
  const { respond, network } = startMonitor({}, 1, { health: 'starting', running: 0 })
  await respond(notFound, 60)
  expect(network.requests).toBe(4)
})

test.each([
  ['has not been checked', true, ok, 0],
  ['works', true, ok, 120],
  ['has failed once', true, { ...ok, code: 502 }, 5],
  ['has a confirmed failure', false, { ...ok, code: 502 }, 120],
  ['has always responded with 404', false, notFound, 120],
])('expects a site that %s to be up: %s', async (_, expected, response, seconds) => {
  const { monitor, sites, respond } = startMonitor()
  await respond(response, seconds)
  expect(sites.map((site) => monitor.isExpectedUp(site))).toEqual([expected])
})

test.each<[ProbeResult, ...string[]]>([
  [{ kind: 'noRecord' }, 'siteDown dns web'],
  [{ kind: 'silent', address: '203.0.113.10' }, 'siteDown dns web'],
  [{ kind: 'refused', address }, 'siteDown proxy edge'],
  [{ kind: 'stalled', address }, 'siteDown service web'],
  [{ ...ok, code: 302, isRedirectLoop: true }, 'siteDown service web'],
  [notFound, 'siteDown route web'],
  [withCertificate(91, -1), 'siteDown certificate web'],
  [withCertificate(80, 10), 'siteCertificate certificate web'],
  [withCertificate(3, 3)],
  [{ ...ok, code: 401 }],
  [{ kind: 'clientCertificate', address }],
  [{ kind: 'dns' }],
  [{ kind: 'offline' }],
])('names the cause of result %#', async (result, ...findings) => {
  const { respond } = startMonitor()
  await respond(ok)
  expect(await respond(result)).toEqual(findings)
})

test('reports neither a failure nor a recovery while Swarmdeck is offline', async () => {
  const { respond, network, read } = startMonitor()
  await respond(ok)
  expect(observeSites('web', read())).toBe('ok')
  network.isOnline = false
  expect(await respond({ kind: 'silent', address })).toEqual([])
  expect(observeSites('web', read())).toBe('unknown')
  await respond({ ...ok, code: 500 })
  expect(await respond({ kind: 'noRecord' })).toEqual(['siteDown service web'])
})

test('only warns about a name that has never resolved', async () => {
  const { respond, read } = startMonitor()
  expect(await respond({ kind: 'noRecord' })).toEqual([])
  expect(read().sites).toMatchObject([{ state: 'pending', text: 'No DNS record' }])
})

test('blames the proxy if all of its sites lose their routes', async () => {
  const { respond } = startMonitor({}, 5)
  await respond(ok)
  expect(await respond(notFound)).toEqual(['siteDown proxy edge'])
})

const withArgs = (...Args: string[]) =>
  readRouteFacts({ TaskTemplate: { ContainerSpec: { Image: 'traefik:v3.7', Args } } })
const withLabel = (key: string, value: string) => ({ labels: { ...labels, [`traefik.http.${key}`]: value } })

test.each<[string, Partial<Service>, ...string[]]>([
  ['name no port', withLabel('services.web.loadbalancer.server.port', '')],
  ['lacks the label traefik.enable', {}, '--providers.swarm.exposedByDefault=false'],
  ['container labels', { labels: {}, hasContainerRouters: true }],
  ['must be in backticks', withLabel('routers.web.rule', "Host('a.test')")],
  ['the entry point https', withLabel('routers.web.entrypoints', 'https')],
  ['share no network', { networks: ['other'] }],
])('reports a new site with the mistake "%s"', async (mistake, service, ...args) => {
  const proxy = withArgs('--providers.swarm', '--entryPoints.web.address=:80', ...args)
  const { respond, read } = startMonitor({}, 1, service, proxy)
  expect(await respond(notFound)).toEqual(['siteDown route web'])
  expect(siteFindings(read())[0]?.because).toContain(mistake)
})

test('skips excluded and stopped services, and limits the number of checks', () => {
  const many = {
    'swarmdeck.check': Array.from({ length: 30 }, (_, index) => `http://a.test/${index}`).join(),
  }
  const services = [
    sampleService({
      id: 'off',
      labels: { 'swarmdeck.check': 'false', 'traefik.http.routers.a.rule': 'Host(`a.test`)' },
    }),
    sampleService({ id: 'stopped', labels: many, mode: { kind: 'replicated', replicas: 0 } }),
    ...Array.from({ length: 12 }, (_, index) => sampleService({ id: String(index), labels: many })),
  ]
  const checked = listSites(sampleState({ services })).filter(({ skipped }) => skipped === null)
  expect(checked).toHaveLength(200)
  expect([...new Set(checked.map(({ service }) => service.id))].join('')).toBe('0123456789')
})

test("does not mistake Traefik's 404 for a recovery after Swarmdeck restarts", async () => {
  const saved = {}
  const first = startMonitor(saved)
  expect(await first.respond(notFound)).toEqual([])
  await first.respond(ok)
  const { respond, read } = startMonitor(saved)
  await respond(notFound, 5)
  expect(observeSites('web', read())).toBe('unknown')
  expect(await respond(notFound)).toEqual(['siteDown route web'])
  expect(await respond(ok)).toEqual([])
})

test('reports a failure that a deploy has confirmed on the next poll', async () => {
  const { respond, monitor, sites } = startMonitor()
  await respond(ok, 5)
  for (const site of sites) monitor.expectFailure(site)
  expect(await respond({ ...ok, code: 500 }, 5)).toEqual(['siteDown service web'])
})

// The 16 s case simulates a cluster behind a bastion host, where each check times out twice: first through
// SSH, then over a direct connection.
test.each([
  [1, 8000],
  [200, 8000],
  [200, 16_000],
])('reports %i sites that time out after %i ms within three minutes', async (count, stallMs) => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const { monitor, sites, network, read } = startMonitor({}, count)
  await monitor.poll(sites, signal)
  network.stallMs = stallMs
  setInterval(() => void monitor.poll(sites, signal), CHECK_INTERVAL_MS / POLLS_PER_INTERVAL)
  // The alert must fire within 180 seconds. Allow 160 seconds for the checks, which leaves 20 seconds to
  // publish the result, evaluate the alert rules and group the alerts.
  await vi.advanceTimersByTimeAsync(160_000)
  expect(siteFindings(read())).toHaveLength(count)
})

test.each<ProbeResult>([
  { kind: 'silent', address },
  { ...ok, code: 503 },
])('waits for the first task of a new site, but reports any other lack of tasks ($kind)', async (failure) => {
  const start = (health: Service['health']) =>
    startMonitor({}, 1, { running: 0, health, labels: { 'swarmdeck.check': 'http://a.test:81' } })
  const { respond, read } = start('starting')
  expect(await respond(failure)).toEqual([])
  expect(read().sites).toMatchObject([{ state: 'pending', text: expect.stringMatching(/^No \w+ tasks$/) }])
  await respond(ok)
  expect(await respond(failure)).toEqual(['siteDown service web'])
  expect(await start('degraded').respond(failure)).toEqual(['siteDown service web'])
})

test('warns about IPv6 next to the address, without a finding', async () => {
  const { respond, network, read } = startMonitor()
  network.lacksIpv6 = true
  expect(await respond(ok)).toEqual([])
  expect(read().sites).toMatchObject([{ state: 'up', cause: 'dns', text: 'Does not work over IPv6' }])
})

test('a lost certificate is an outage, also if it was lost while Swarmdeck was closed', async () => {
  const [saved, certificates] = [{}, {}]
  const validTo = new Date(Date.now() + 365 * 86_400_000)
  const names = { subject: 'TRAEFIK DEFAULT CERT', issuer: '', fingerprint: '' }
  const fallback = { ...ok, certificate: { ...names, trusted: false, validTo } }
  const { respond } = startMonitor(saved, 1, {}, {}, certificates)
  expect(await respond(fallback)).toEqual([])
  await respond(withCertificate(1, 80))
  const restarted = startMonitor(saved, 1, {}, {}, certificates)
  expect(await restarted.respond(fallback)).toEqual(['siteDown certificate web'])
  expect(await restarted.respond(withCertificate(1, 80))).toEqual([])
})

describe('the record', () => {
  const failing = { ...ok, code: 500 }

  test('has an outage from its first failed check to its recovery', async () => {
    const { respond, readRecord } = startMonitor()
    await respond(ok, 120)
    await respond(failing, 120)
    await respond(ok, 120)
    expect(readRecord()).toEqual(['0-120 up', '120-270 Responds with 500', '270-330 up'])
  })

  test('counts an unconfirmed failure neither as up nor as down, also before a later outage', async () => {
    const { respond, readRecord } = startMonitor()
    await respond(ok, 60)
    await respond(failing, 30)
    await respond(ok, 60)
    await respond(failing, 35)
    expect(readRecord()).toEqual(['0-60 up', '90-150 up', '150-180 Responds with 500'])
  })

  test.each([
    ['uptime', ok, ['0-60 up', '3720-3780 up']],
    ['an outage', failing, ['0-90 Responds with 500', '3720-3780 Responds with 500']],
  ])('does not continue %s through an hour without polls', async (_, result, expected) => {
    const { respond, readRecord, moveClock } = startMonitor()
    await respond(result, 120)
    moveClock(3600)
    await respond(result, 120)
    expect(readRecord()).toEqual(expected)
  })

  test('does not join a check that ran through a sleep with the next one', async () => {
    const { monitor, sites, readRecord } = startMonitor()
    await Promise.all([monitor.poll(sites, signal, 0), monitor.poll(sites, signal, 3_600_000)])
    await monitor.poll(sites, signal, 3_605_000)
    expect(readRecord()).toEqual([])
  })

  test('continues an outage whose cause changes just before the recovery', async () => {
    const { respond, readRecord } = startMonitor()
    await respond(failing, 90)
    await respond({ kind: 'refused', address }, 5)
    await respond(ok, 30)
    expect(readRecord()).toEqual(['0-90 Responds with 500', '90-105 No response on port 80'])
  })

  test('continues after a late poll', async () => {
    const { respond, readRecord, moveClock } = startMonitor()
    await respond(ok, 30)
    moveClock(20)
    await respond(ok, 30)
    expect(readRecord()).toEqual(['0-60 up'])
  })

  test('continues at once after the clock was set back', async () => {
    const { respond, readRecord, moveClock } = startMonitor()
    moveClock(3600)
    await respond(ok, 30)
    moveClock(-3630)
    await respond(ok, 120)
    expect(readRecord()).toEqual(['0-60 up'])
  })

  test.each<[string, ProbeResult]>([
    ['DNS fails on this computer', { kind: 'dns' }],
    ['this computer is offline', { kind: 'silent', address }],
    ['the address is not allowed', { kind: 'blocked' }],
  ])('has a gap in an outage while %s', async (_, result) => {
    const { respond, readRecord, network } = startMonitor()
    await respond(failing, 60)
    network.isOnline = false
    await respond(result, 120)
    await respond(ok, 120)
    expect(readRecord()).toEqual(['0-30 Responds with 500', '210-270 up'])
  })

  test('has no uptime for a route that has never worked', async () => {
    const { respond, readRecord } = startMonitor()
    await respond(notFound)
    expect(readRecord()).toEqual([])
  })

  test('has no uptime while Traefik requests a lost certificate again', async () => {
    const certified = { addresses: [address], setup: ['another authority'], changedAt: 0 }
    const { respond, readRecord } = startMonitor({}, 1, {}, {}, { 'web http://a.test': certified })
    const names = { subject: 'TRAEFIK DEFAULT CERT', issuer: '', fingerprint: '' }
    await respond({ ...ok, certificate: { ...names, trusted: false, validTo: new Date(4e12) } })
    expect(readRecord()).toEqual([])
  })
})
