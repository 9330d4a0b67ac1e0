import { expect, onTestFinished, test, vi } from 'vitest'
import { hostAndPath } from '#shared/network/siteCheckUrls.ts'
import { sampleNode, sampleService, sampleState } from '#testing/state/samples.ts'
import { runSiteGuard, type SiteVerdict } from '#core/actions/siteCheckAfterDeploy.ts'
import { withNewDomains } from './checkNewDomains.ts'
import { listSites } from './listSites.ts'
import type { ProbeResult } from './probeSite.ts'

const answer = (code: number, subject?: string): ProbeResult => ({
  kind: 'answer',
  address: '10.0.0.1',
  code,
  isPlain404: code === 404,
  certificate: subject
    ? { subject, issuer: subject, trusted: false, validTo: new Date(4e12), fingerprint: '' }
    : null,
})
const TRAEFIK = sampleService({
  id: 'traefik',
  name: 'traefik',
  image: 'traefik:v3.7',
  networks: ['edge'],
  ports: [{ published: 443, target: 443, protocol: 'tcp', mode: 'ingress' }],
  running: 1,
  desired: 1,
})
const unavailable = () => Promise.reject(new Error('unavailable'))

async function check(
  respond: (seconds: number) => ProbeResult,
  earlier: SiteVerdict | null = null,
  more = {},
  running = 1,
  crashAt = Infinity,
  repeat?: { unchanged: string[]; requestCertificate: () => Promise<void> },
) {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const startedAt = Date.now()
  const seconds = () => (Date.now() - startedAt) / 1000
  const labels = {
    'traefik.http.routers.web.rule': 'Host(`a.test`)',
    'traefik.http.routers.web.tls.certresolver': 'letsencrypt',
    'traefik.http.services.web.loadbalancer.server.port': '80',
    ...more,
  }
  const services = [
    sampleService({ id: 'web', name: 'web', labels, networks: ['edge'], running, desired: 1 }),
  ]
  const state = sampleState({
    services: [...services, TRAEFIK],
    nodes: [sampleNode({ address: '10.0.0.1' })],
  })
  const address = hostAndPath(listSites(state)[0]?.url ?? '')
  const guard = withNewDomains(
    // oxlint-disable-next-line require-yield
    async function* () {
      return earlier
    },
    repeat ? [] : [address],
    {
      readView: async () => ({ state, services, sites: listSites(state) }),
      unchanged: [],
      repeatedDomains: repeat ? ['a.test'] : [],
      requestCertificate: unavailable,
      ...repeat,
      findCrash: async () =>
        seconds() >= crashAt ? { service: 'web', detail: 'web is crashing' } : undefined,
      readRefreshDelayMs: async () => 1000,
      tools: { probe: async () => respond(seconds()), engine: unavailable, host: unavailable },
    },
  )
  const result = (async () => {
    for (const updates = runSiteGuard(guard, String, new AbortController().signal); ;) {
      const { done, value } = await updates.next()
      if (done === true) return { ...value, seconds: seconds() }
    }
  })()
  await vi.runAllTimersAsync()
  return result
}

const passed = { state: 'converged', detail: 'The site check passed' }

test.each([
  ['nothing', answer(200), 0],
  ['the first task', answer(503), 0.75],
  ['the app', answer(502), 100],
  ['the certificate', answer(200, 'TRAEFIK DEFAULT CERT'), 30],
])('waits for %s', async (_, before, seconds) => {
  expect(await check((now) => (now < seconds ? before : answer(200)))).toEqual({ ...passed, seconds })
})

test.each([
  [answer(502), 'failed', 120, /not responding on port 80/],
  [answer(500), 'converged', 60, /Responds with 500/],
  [answer(200, 'TRAEFIK DEFAULT CERT'), 'converged', 60, /No certificate yet/],
  [{ kind: 'noRecord' } as const, 'converged', 0, /No DNS record/],
])('reports %j', async (probe, state, seconds, detail) => {
  const expected = { state, seconds, isUnverified: true, detail: expect.stringMatching(detail) }
  expect(await check(() => probe)).toEqual(expected)
})

test.each([
  ['a missing certificate', answer(200, 'TRAEFIK DEFAULT CERT'), ['web'], 1, 60],
  ['a service that the deploy changed', answer(200, 'TRAEFIK DEFAULT CERT'), [], 0, 60],
  ['a missing record', { kind: 'noRecord' } as const, ['web'], 0, 0],
  ['a server error', answer(500), ['web'], 0, 0],
])('checks a repeated domain with %s', async (_, probe, unchanged, requests, seconds) => {
  const requestCertificate = vi.fn(async () => {})
  const result = await check(() => probe, null, {}, 1, Infinity, { unchanged, requestCertificate })
  expect(result).toMatchObject({ isUnverified: true, seconds })
  expect(requestCertificate).toHaveBeenCalledTimes(requests)
})

test('does not accept the response of an old task', async () => {
  expect(await check((now) => answer(now < 1 ? 200 : 502), null, {}, 2)).toMatchObject({ state: 'failed' })
})

test('fails if the service crashes while its domain is checked', async () => {
  expect(await check(() => answer(503), null, {}, 1, 7)).toMatchObject({
    state: 'failed',
    detail: 'web is crashing',
  })
})

test('keeps the result of the other sites', async () => {
  const failed = { state: 'failed', detail: 'b.test is down' } as const
  expect(await check(() => answer(200), failed)).toMatchObject(failed)
  const unknown = { state: 'converged', detail: 'Could not verify b.test', isUnverified: true } as const
  expect(await check(() => answer(200), unknown)).toMatchObject(unknown)
})

test('skips a service whose checks are off', async () => {
  const result = await check(() => answer(502), null, { 'swarmdeck.check': 'false' })
  expect(result).toEqual({ state: 'converged', detail: expect.any(String), seconds: 0 })
})

test('does not accept another service’s response for a path', async () => {
  const rule = { 'traefik.http.routers.web.rule': 'Host(`a.test`) && PathPrefix(`/api`)' }
  expect(await check((now) => answer(now < 1 ? 200 : 502), null, rule)).toMatchObject({ state: 'failed' })
})

test.each([
  [0, 'converged', 3, /was not checked, because Traefik restricts access/],
  [9, 'converged', 9, /was not checked/],
  [Infinity, 'failed', 63, /a.test answers without its password/],
])('verifies a password that Traefik asks for after %d seconds', async (from, state, seconds, detail) => {
  const login = {
    'swarmdeck.domains': 'a.test',
    'traefik.http.middlewares.web-login.basicauth.users': 'mia:x',
  }
  expect(await check((now) => answer(now < from ? 200 : 401), null, login)).toEqual({
    state,
    seconds,
    isUnverified: true,
    detail: expect.stringMatching(detail),
  })
})

test('does not pass a domain that cannot be checked', async () => {
  expect(
    await check(() => answer(200), null, { 'traefik.http.routers.web.entrypoints': 'private' }),
  ).toMatchObject({
    isUnverified: true,
    detail: expect.stringContaining('a.test was not checked. The port is unknown'),
  })
})
