import { expect, onTestFinished, test, vi } from 'vitest'
import type { Service } from '#shared/model/swarm/service.ts'
import { sampleService, sampleState } from '#testing/state/samples.ts'
import { runSiteGuard } from '#core/actions/siteCheckAfterDeploy.ts'
import { guardDeploy, type RollBack } from './checkSitesAfterDeploy.ts'
import { listSites } from './listSites.ts'
import type { ProbeResult } from './probeSite.ts'

const { signal } = new AbortController()
const address = '10.0.0.1'
const answer = (code: number): ProbeResult => ({
  kind: 'answer',
  address,
  code,
  isPlain404: code === 404,
  certificate: null,
})
const unavailable = () => Promise.reject(new Error('unavailable'))
const labels = {
  'traefik.http.routers.web.rule': 'Host(`a.test`)',
  'traefik.http.services.web.loadbalancer.server.port': '80',
}
const relabeled = { labels: { ...labels, 'traefik.http.routers.web.middlewares': 'x' } }
const publish = (published: number): Partial<Service> => ({
  ports: [{ target: 80, published, protocol: 'tcp', mode: 'host' }],
})

interface Deploy {
  /** Returns the site's response at the given number of seconds after the deploy converged. */
  readonly respond: (seconds: number, url: string) => ProbeResult
  /** Like `respond`, but for requests before the deploy. The first request is at 0 seconds. */
  readonly before?: (seconds: number) => ProbeResult
  readonly isExpectedUp?: boolean
  readonly runningBefore?: number
  readonly web?: Partial<Service>
  /** If set, the deploy updates the proxy instead. */
  readonly proxy?: Partial<Service>
  /** Another service of the deploy, which has no site. */
  readonly backend?: (seconds: number) => Partial<Service>
  readonly isRepair?: boolean
  /** When the site's tasks start to crash, in seconds after the deploy converged. */
  readonly crashAt?: number
  readonly refreshMs?: number
  readonly isOffline?: boolean
  readonly rollBack?: RollBack
}

async function deploy({
  respond,
  before = () => answer(200),
  isExpectedUp = true,
  runningBefore = 1,
  web,
  proxy,
  backend,
  isRepair = false,
  crashAt = Infinity,
  refreshMs = 17_000,
  isOffline = false,
  rollBack,
}: Deploy) {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  let convergedAt: number | null = null
  const startedAt = Date.now()
  const seconds = () => (Date.now() - (convergedAt ?? startedAt)) / 1000
  const readView = async () => {
    const isDeployed = convergedAt !== null
    const app = sampleService({
      id: 'web',
      labels,
      networks: ['edge'],
      running: isDeployed ? 1 : runningBefore,
      desired: 1,
      ...(isDeployed && web),
    })
    const edge = sampleService({
      id: 'edge',
      name: 'edge',
      image: 'traefik:v3.7',
      networks: ['edge'],
      ...publish(80),
      ...(isDeployed && proxy),
    })
    const state = sampleState({ services: [app, edge] })
    const others = backend
      ? [sampleService({ id: 'api', name: 'api', desired: 1, ...backend(seconds()) })]
      : []
    const monitorMs = new Map([['web', 3000]])
    return { state, services: [proxy ? edge : app, ...others], sites: listSites(state), monitorMs }
  }
  const prepared = guardDeploy(
    {
      readView,
      unchanged: [],
      isRepair,
      findCrash: async ([service]) =>
        service && seconds() >= crashAt ? { service: 'web', detail: 'web is crashing' } : undefined,
      tools: {
        probe: async ({ url }) => (convergedAt === null ? before(seconds()) : respond(seconds(), url)),
        engine: unavailable,
        host: unavailable,
      },
      readRefreshDelayMs: async () => refreshMs,
      isReachable: async () => !isOffline,
      isExpectedUp: () => isExpectedUp,
      onLeftBroken: () => {},
      prepareRollback: rollBack ? async () => rollBack : null,
    },
    signal,
  )
  const readResult = async () => {
    const guard = await prepared
    const secondsBefore = seconds()
    convergedAt = Date.now()
    for (const updates = runSiteGuard(guard, String, signal); ;) {
      const { done, value } = await updates.next()
      if (done === true) return { ...value, secondsBefore, seconds: seconds() }
    }
  }
  const result = readResult()
  await vi.runAllTimersAsync()
  return result
}

const after = (limit: number, first: number, then: number) => (seconds: number) =>
  answer(seconds < limit ? first : then)
const overlapping = (state: Service['update']['state']): Partial<Service> => ({
  running: 2,
  update: { state, message: '', startedAt: null, completedAt: null },
})
const alternate = () => {
  let count = 0
  return () => answer(count++ % 2 === 0 ? 200 : 500)
}
const stalled = (): ProbeResult => ({ kind: 'stalled', address })
const refused = (): ProbeResult => ({ kind: 'refused', address })

test.each<[string, Deploy]>([
  ['new labels that Traefik reads late', { web: relabeled, refreshMs: 60_000, respond: after(60, 200, 404) }],
  [
    'a new task that fails while the old one still responds',
    { web: { running: 2 }, respond: after(15, 200, 500) },
  ],
  [
    'an old task that outlasts the monitor period',
    { web: overlapping('completed'), respond: after(14, 200, 500) },
  ],
  [
    'an old task without a monitor period',
    { web: overlapping('rollback_completed'), refreshMs: 1000, respond: after(1, 200, 500) },
  ],
  [
    'an old task behind a virtual IP',
    {
      web: { ...overlapping('completed'), labels: { ...labels, 'traefik.swarm.lbswarm': 'true' } },
      refreshMs: 1000,
      respond: after(9, 200, 500),
    },
  ],
  [
    'an old task to which the site keeps a connection',
    { backend: (now) => ({ running: now < 9 ? 2 : 1 }), refreshMs: 1000, respond: after(9, 200, 500) },
  ],
  ['one broken task of two', { respond: alternate() }],
  ['a site that hangs', { respond: stalled }],
  ['a proxy that stops listening', { proxy: {}, respond: refused }],
  ['a proxy that no longer publishes its port', { proxy: { ports: [] }, respond: refused }],
])('fails for %s', async (_, change) => {
  expect(await deploy(change)).toMatchObject({ state: 'failed' })
})

test.each<[string, Deploy, string | undefined]>([
  ['an earlier failure', { before: () => answer(500), respond: () => answer(500) }, undefined],
  ['a removed route', { web: { labels: {} }, respond: () => answer(404) }, undefined],
  [
    'a stopped proxy',
    { proxy: { ...publish(81), mode: { kind: 'replicated', replicas: 0 } }, respond: refused },
    undefined,
  ],
  ['a slow start with 503', { respond: after(100, 503, 200) }, 'The site check passed'],
  ['a slow start', { respond: after(100, 502, 200) }, 'The site check passed'],
  [
    'a task that Traefik finds late',
    { refreshMs: 60_000, respond: after(60, 404, 200) },
    'The site check passed',
  ],
  [
    'a moved port',
    { proxy: publish(81), respond: (_, url) => (url.endsWith(':81') ? answer(200) : refused()) },
    'The site check passed',
  ],
  ['a lost connection', { isOffline: true, respond: stalled }, 'Could not verify http://a.test'],
  ['a proxy that it did not change', { respond: refused }, 'Could not verify http://a.test'],
])('does not blame a deploy for %s', async (_, change, detail) => {
  expect((await deploy(change)).detail).toBe(detail)
})

test.each([answer(502), answer(503), answer(404), stalled()])(
  'checks a site whose task was replaced just before the deploy ($kind $code)',
  async (outdated) => {
    const before = (seconds: number) => (seconds < 17 ? outdated : answer(200))
    expect(await deploy({ before, respond: () => answer(500) })).toMatchObject({ state: 'failed' })
  },
)

test.each([
  [0, answer(500), true],
  [0, refused(), true],
  [0, answer(502), false],
  [20, answer(502), true],
])(
  'delays the deploy by %i s for %j if the site is expected to be up: %s',
  async (delay, probe, isExpectedUp) => {
    const respond = () => probe
    expect(await deploy({ before: respond, respond, isExpectedUp })).toEqual({
      secondsBefore: delay,
      seconds: 0,
    })
  },
)

test('does not delay the deploy of a service that has no running task', async () => {
  const respond = () => answer(502)
  expect((await deploy({ before: respond, respond, runningBefore: 0 })).secondsBefore).toBe(0)
})

test.each([
  [6, 4000],
  [32, 30_000],
  [40, 300_000],
])('retries for %i s before the deploy if Traefik refreshes every %i ms', async (seconds, refreshMs) => {
  const respond = () => answer(502)
  expect((await deploy({ before: respond, respond, refreshMs })).secondsBefore).toBe(seconds)
})

test('waits for Traefik only if its labels have changed', async () => {
  const respond = () => answer(200)
  expect((await deploy({ respond, web: { labels: { ...labels, team: 'shop' } } })).seconds).toBe(0)
  expect((await deploy({ respond, web: relabeled, refreshMs: 1000 })).seconds).toBe(3)
})

test('waits for an old task only while requests can reach it', async () => {
  const fast = { respond: () => answer(200), refreshMs: 1000 }
  expect((await deploy({ ...fast, web: overlapping('completed') })).seconds).toBe(0)
  expect((await deploy({ ...fast, backend: (now) => ({ running: now < 1 ? 2 : 1 }) })).seconds).toBe(1)
})

test.each([
  [500, 500, 'failed', /failed before the deploy, and still responded with 500/],
  [500, 200, 'converged', /passed/],
  [502, 404, 'converged', /Could not verify/],
])('after a failed deploy, checks a site that goes from %i to %i', async (first, then, state, detail) => {
  const change = { before: () => answer(first), respond: () => answer(then), rollBack: async () => ['web'] }
  expect(await deploy({ ...change, isRepair: true })).toMatchObject({
    state,
    detail: expect.stringMatching(detail),
  })
})

test.each<[string, Deploy, RegExp]>([
  ['has no route', { crashAt: 7, respond: () => answer(404) }, /404 afterward. web is crashing$/],
  ['responds again', { crashAt: 2, respond: after(5, 404, 200) }, /not stay up. web is crashing$/],
  ['responds at once', { crashAt: 0, respond: () => answer(200) }, /not stay up. web is crashing$/],
])('names a crashing service whose site %s', async (_, change, detail) => {
  expect(await deploy(change)).toMatchObject({ state: 'failed', detail: expect.stringMatching(detail) })
  expect(await deploy({ ...change, rollBack: async () => ['web'] })).toMatchObject({ state: 'rolledBack' })
})

test('reports a rollback that did not help or did not complete', async () => {
  const respond = () => answer(500)
  expect((await deploy({ respond, rollBack: async () => ['web'] })).detail).toMatch(/Rolled back web, but/)
  expect(
    await deploy({ respond, rollBack: () => Promise.reject(new Error('web was changed.')) }),
  ).toMatchObject({
    state: 'failed',
    detail: expect.stringMatching(/did not complete: web was changed$/),
  })
})

test('a deploy fails if a site loses its certificate, but Traefik gets time for a new authority', async () => {
  const validTo = new Date(Date.now() + 86_400_000)
  const serve = (matchesHost: boolean) => (): ProbeResult => ({
    kind: 'answer',
    address,
    code: 200,
    isPlain404: false,
    certificate: { trusted: false, matchesHost, subject: '', issuer: 'CA', fingerprint: '', validTo },
  })
  const lost = { before: serve(true), respond: serve(false) }
  expect(await deploy({ ...lost, proxy: { running: 1 } })).toMatchObject({
    state: 'failed',
    detail: expect.stringContaining('had no valid certificate afterward'),
  })
  const web = { labels: { ...labels, 'traefik.http.routers.web.tls.certresolver': 'other' } }
  expect(await deploy({ ...lost, web })).toMatchObject({ state: 'converged', isUnverified: true })
  for (const respond of [serve(true), serve(false)])
    expect(await deploy({ before: respond, respond })).toMatchObject({ detail: 'The site check passed' })
})
