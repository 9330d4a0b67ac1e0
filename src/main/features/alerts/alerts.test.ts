// Tests alerts end to end, from cluster state to notification. Uses a real database, a local webhook and a
// local command.
import { createServer, type Server } from 'node:http'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import {
  channelDraft,
  UNTIL_RESOLVED,
  type AlertChannel,
  type AlertRule,
} from '../../../shared/state/alert.ts'
import type { NodeMetrics, TaskMetrics } from '../../../shared/model/metrics.ts'
import { clusterHealth } from '../../core/state/health/health.ts'
import {
  connected,
  sampleManager,
  sampleNode,
  sampleService,
  sampleState,
} from '../../../testing/state/samples.ts'
import { startSmtpServer } from '../../../testing/alerts/smtpServer.ts'
import { openStore, type Store } from '../../core/store/store.ts'
import { WakeDetector } from '../../core/jobs/wakeDetector.ts'
import { createAlertStore, upsertRule, type AlertStore } from './alertStore.ts'
import { Alerts, type AlertsDeps } from './alerts.ts'
import * as email from './channels/email.ts'
import { findFailures } from './failedOperations.ts'
import { isQuiet } from './notifier.ts'
import type { SelfCheck } from './evaluateRules.ts'
import { previewRule } from './previewRule.ts'
import { buildMessage } from './alertMessage.ts'

let folder = ''
const servers: Server[] = []
let store: Store
let alertStore: AlertStore
let alerts: Alerts
let clusters: ReturnType<AlertsDeps['clusters']> = []
const log = () => {}
/** Commands and servers can be slow on a busy machine. */
const poll = <T>(check: () => T) => expect.poll(check, { timeout: 15_000 })
const MINUTE_MS = 60_000
const startTime = Date.now()

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'alerts-'))
  const secrets = {
    persistent: true,
    reason: null,
    seal: async (secret: string) => Buffer.from(secret),
    open: async (sealed: Uint8Array) => Buffer.from(sealed).toString(),
  }
  store = await openStore({ dataDir: join(folder, 'data'), secrets, log })
  const endpoint = { kind: 'local', socket: '/nowhere' } as const
  store.connections.insert({
    id: 'a',
    name: 'prod',
    readOnly: false,
    endpoint,
    createdAt: new Date().toISOString(),
  })
  alertStore = createAlertStore(store.database)
  alerts = new Alerts({ alertStore, secrets: store.secrets, clusters: () => clusters, log })
})
afterEach(() => {
  for (const server of servers.splice(0)) server.close()
  store.close()
  rmSync(folder, { recursive: true, force: true })
})

const cluster = (id: string, name: string, overrides: Parameters<typeof sampleState>[0]) => {
  const state = { ...sampleState(overrides), link: connected }
  return { id, name, demo: false, state, health: clusterHealth(state), metrics: null, failures: () => [] }
}
const nodes = (down: readonly string[]) => [
  sampleManager('m1', true, true),
  ...['w1', 'w2', 'w3'].map((id) => sampleNode({ id, state: down.includes(id) ? 'down' : 'ready' })),
]
const setNodesDown = (...down: string[]): void => {
  clusters = [cluster('a', 'prod', { nodes: nodes(down) })]
}
const add = (draft: Parameters<typeof channelDraft.parse>[0]): Promise<AlertChannel> =>
  alerts.addChannel(channelDraft.parse(draft))
/** A group of alerts is sent after this much time has passed without a new alert. */
const GROUP_WAIT_MS = 10_000
const alertStates = (): [string, boolean][] =>
  alertStore.listRecent('a').map(({ text, endedAt }) => [text, endedAt !== null])
const setChannels = (channels: string[]): void =>
  alertStore.updateSettings((before) => {
    const node = before.rules.find(({ id }) => id === 'node')
    const next: AlertRule = { ...node!, channels }
    return { ...before, rules: upsertRule(before.rules, next) }
  })

it('fires after the waiting time, keeps firing while a problem flaps, and resolves once it stays away', () => {
  setNodesDown('w1')
  alerts.evaluate(startTime)
  expect(alertStates()).toEqual([])
  alerts.evaluate(startTime + MINUTE_MS)
  expect(alertStates()).toEqual([['w1 is down', false]])
  setNodesDown()
  alerts.evaluate(startTime + 2 * MINUTE_MS)
  setNodesDown('w1')
  alerts.evaluate(startTime + 2.5 * MINUTE_MS)
  setNodesDown()
  alerts.evaluate(startTime + 3 * MINUTE_MS)
  alerts.evaluate(startTime + 3.9 * MINUTE_MS)
  expect(alertStates()).toEqual([['w1 is down', false]])
  alerts.evaluate(startTime + 4 * MINUTE_MS)
  expect(alertStates()).toEqual([['w1 is down', true]])
})

function setPausedService(health: 'paused' | 'crashLooping'): void {
  const update = { state: 'paused', message: '', startedAt: null, completedAt: null } as const
  clusters = [
    cluster('a', 'prod', { nodes: nodes([]), services: [sampleService({ name: 'web', health, update })] }),
  ]
}

it('raises one alert for a rollout that pauses and then crash loops', () => {
  setPausedService('paused')
  alerts.evaluate(startTime)
  setPausedService('crashLooping')
  alerts.evaluate(startTime + 25_000)
  alerts.evaluate(startTime + 5 * MINUTE_MS)
  expect(alertStates()).toEqual([['web is crash looping', false]])
})

it('does not resolve the alert for a paused update if the service gets worse', () => {
  setPausedService('paused')
  for (const minutes of [0, 1]) alerts.evaluate(startTime + minutes * MINUTE_MS)
  setPausedService('crashLooping')
  for (const minutes of [2, 5]) alerts.evaluate(startTime + minutes * MINUTE_MS)
  expect(alertStates()).toContainEqual(['The update of web is paused', false])
})

/** Runs the real polling on fake timers. */
function startPolling(): void {
  vi.useFakeTimers()
  const wake = new WakeDetector(() => true, log)
  // Stop the wake detector's timer, so that the alert timer is the first to run after the simulated sleep.
  wake.close()
  const stop = alerts.start(() => true, wake)
  onTestFinished(() => {
    stop()
    vi.useRealTimers()
  })
}

it('does not count time asleep toward the waiting time', () => {
  startPolling()
  setNodesDown('w1')
  vi.advanceTimersByTime(MINUTE_MS / 2)
  vi.setSystemTime(Date.now() + 60 * MINUTE_MS)
  vi.advanceTimersByTime(MINUTE_MS / 2)
  expect(alertStates()).toEqual([])
  vi.advanceTimersByTime(MINUTE_MS)
  expect(alertStates()).toEqual([['w1 is down', false]])
})

it('shows one offline notification instead of alerts, and restarts the waiting time when back online', async () => {
  startPolling()
  const error = { code: 'link.lost', message: 'No answer.', hint: '', retryable: true } as const
  const link = {
    state: 'reconnecting',
    since: '',
    lastLiveAt: '',
    attempt: 1,
    nextTryAt: null,
    error,
  } as const
  const showUnreachable = (isOffline: boolean): void => {
    const base = cluster('a', 'prod', { nodes: nodes([]) })
    clusters = [{ ...base, isOffline, state: { ...base.state, link } }]
  }
  const stop = new AbortController()
  const news = Readable.from(alerts.watchNotifications(stop.signal)).toArray()
  showUnreachable(false)
  await vi.advanceTimersByTimeAsync(1.5 * MINUTE_MS)
  showUnreachable(true)
  await vi.advanceTimersByTimeAsync(5 * MINUTE_MS)
  showUnreachable(false)
  await vi.advanceTimersByTimeAsync(1.5 * MINUTE_MS)
  stop.abort()
  expect(await news).toMatchObject([{ connectionId: null, title: 'This computer is offline' }])
  expect(alertStates()).toEqual([])
  await vi.advanceTimersByTimeAsync(MINUTE_MS)
  expect(alertStates()).toEqual([['prod is unreachable', false]])
})

it('sends one desktop notification for a problem with Swarmdeck itself, and lists the alert in every cluster', async () => {
  const down = { severity: 'critical', text: 'server is unreachable', because: null, remedy: null } as const
  const checks: Record<'host' | 'heartbeat' | 'downtime', SelfCheck> = {
    host: down,
    heartbeat: null,
    downtime: null,
  }
  const self = () => ({ checks, isOffline: false })
  alerts = new Alerts({ alertStore, secrets: store.secrets, clusters: () => clusters, self, log })
  startPolling()
  setNodesDown()
  const stop = new AbortController()
  const news = Readable.from(alerts.watchNotifications(stop.signal)).toArray()
  await vi.advanceTimersByTimeAsync(3 * MINUTE_MS)
  expect(alertStates()).toEqual([[down.text, false]])
  checks.host = null
  await vi.advanceTimersByTimeAsync(2 * MINUTE_MS)
  stop.abort()
  expect(await news).toMatchObject([
    { connectionId: null, title: down.text },
    { connectionId: null, title: `Resolved: ${down.text}` },
  ])
})

it('does not resolve the alert of a down node that turns out to have left the swarm', () => {
  setNodesDown('w1')
  alerts.evaluate(startTime)
  alerts.evaluate(startTime + MINUTE_MS)
  const [down] = clusters
  const state = {
    ...down!.state,
    pressures: [{ kind: 'lost', id: 'w1', amount: 0, left: 0, hasLeft: true }] as const,
  }
  clusters = [{ ...down!, state, health: clusterHealth(state) }]
  for (const passed of [2, 3, 5]) alerts.evaluate(startTime + passed * MINUTE_MS)
  expect(alertStore.listRecent('a').map(({ endedAt }) => endedAt)).toEqual([null])
})

it('previews how often a rule would have fired, from past alerts and from recorded metrics', async () => {
  setNodesDown('w1')
  alerts.evaluate(startTime)
  alerts.evaluate(startTime + MINUTE_MS)
  setNodesDown()
  alerts.evaluate(startTime + 2 * MINUTE_MS)
  alerts.evaluate(startTime + 3 * MINUTE_MS)
  const { rules } = alertStore.settings()
  const node = rules.find(({ id }) => id === 'node')!
  const cpu = rules.find(({ id }) => id === 'cpu')!
  // These hourly values have two periods above 90%. The second period includes a missing sample and lasts
  // over two hours.
  const values = [10, 95, 10, null, 95, null, 95, 20]
  const past = async () => ({
    times: values.map((_, hour) => hour * 60 * MINUTE_MS),
    cpu: [{ name: '', values }],
    memory: [],
    disk: [],
  })
  const preview = (rule: AlertRule) =>
    previewRule(rule, { alertStore, cluster: clusters[0]!, readHistory: past }, Date.now())
  expect(await preview(node)).toEqual({ day: 1, week: 1, basis: 'past alerts', highest: null })
  expect(await preview({ ...node, only: ['w2'] })).toMatchObject({ day: 0, week: 0 })
  expect(await preview({ ...cpu, only: ['w1'] })).toMatchObject({
    week: 2,
    highest: { name: 'w1', percents: values },
  })
  expect(await preview({ ...cpu, only: ['w1'], minutes: 120 })).toMatchObject({ week: 1 })
})

it('counts and charts a short peak that the weekly averages hide', async () => {
  const quarters = Array.from({ length: 7 * 96 }, (_, index) => index * 15 * MINUTE_MS)
  const minutes = Array.from({ length: 2880 }, (_, index) => 5 * 1440 * MINUTE_MS + index * MINUTE_MS)
  const isPeak = (at: number): boolean => at >= 6.5 * 1440 * MINUTE_MS && at < (6.5 * 1440 + 5) * MINUTE_MS
  const past = async (_: unknown, range: 'twoDays' | 'week') => {
    const times = range === 'week' ? quarters : minutes
    const values = times.map((at) => (range === 'twoDays' && isPeak(at) ? 96 : 40))
    return { times, cpu: [{ name: '', values }], memory: [], disk: [] }
  }
  const cpu = alertStore.settings().rules.find(({ id }) => id === 'cpu')!
  const rule = { ...cpu, only: ['w1'], minutes: 5 }
  const { day, week, highest } = await previewRule(
    rule,
    { alertStore, cluster: clusters[0]!, readHistory: past },
    Date.now(),
  )
  expect([day, week, highest?.percents.filter((percent) => percent === 96).length]).toEqual([1, 1, 1])
})

it('does not fire or resolve other alerts while the cluster is unreachable', () => {
  setNodesDown('w1')
  alerts.evaluate(startTime)
  alerts.evaluate(startTime + MINUTE_MS)
  const [cluster] = clusters
  const error = { code: 'link.lost', message: 'The connection was lost.', hint: '', retryable: true } as const
  const link = {
    state: 'reconnecting',
    since: '',
    lastLiveAt: '',
    attempt: 1,
    nextTryAt: null,
    error,
  } as const
  clusters = [{ ...cluster!, state: { ...cluster!.state, link } }]
  alerts.evaluate(startTime + 2 * MINUTE_MS)
  alerts.evaluate(startTime + 5 * MINUTE_MS)
  expect(alertStates()).toEqual([
    ['prod is unreachable', false],
    ['w1 is down', false],
  ])
})

/**
 * Starts a fake webhook server that enforces the documented limits of Discord and Slack. Tests can queue
 * replies to override its next responses.
 */
async function startFakeChat() {
  const accepted: { text: string; cluster: string; state: string; content: string; total: number }[] = []
  const queuedReplies: { status: number; headers?: Record<string, string>; text: string }[] = []
  const server = createServer((request, response) => {
    const respond = async (): Promise<void> => {
      const body = JSON.parse(await text(request))
      const reply =
        queuedReplies.shift() ??
        (body.content.length > 2000 ? { status: 400, text: 'Must be 2000 or fewer in length.' } : null)
      if (reply === null) accepted.push(body)
      response.writeHead(reply?.status ?? 200, reply?.headers ?? {}).end(reply?.text ?? 'ok')
    }
    void respond()
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  servers.push(server)
  const address = server.address()
  const host = `127.0.0.1:${typeof address === 'object' ? address?.port : 0}`
  return { accepted, refuse: queuedReplies, host, target: `http://${host}/hooks/sesame` }
}

it.each([false, true])('does not resolve a node while it is down again; muted: %s', async (isMuted) => {
  const { accepted, target } = await startFakeChat()
  const { id } = await add({ kind: 'webhook', name: '#ops', target })
  const check = (down: string[], ...minutes: number[]) => {
    setNodesDown(...down)
    for (const after of minutes) alerts.evaluate(startTime + after * MINUTE_MS)
  }
  const delivered = () => [...alertStore.listFiring('a').values()].every(({ told: by }) => id in by)
  check(['w1', 'w2'], 0, 1, 1.5)
  await poll(delivered).toBe(true)
  // The "resolved" message for w1's first outage is delayed, because w2 is still down.
  check(['w2'], 2, 3)
  check(['w1', 'w2'], 3.1, 4.1, 4.5)
  await poll(delivered).toBe(true)
  if (isMuted) alertStore.mute([alertStore.newestId()], UNTIL_RESOLVED)
  check(['w1', 'w2'], 6)
  check([], 10, 11)
  await poll(() => accepted.map(({ state }) => state)).toEqual(['firing', 'firing', 'resolved'])
  expect(accepted[2]).toMatchObject({ total: isMuted ? 2 : 3 })
})

it('sends one webhook message for an outage and one for its resolution, and keeps the URL secret', async () => {
  const { accepted, refuse: queuedReplies, host, target } = await startFakeChat()
  const page = 'https://deck.example/'
  const { id } = await add({ kind: 'webhook', name: '#ops', target, page })
  expect(JSON.stringify(alerts.rules())).not.toContain('sesame')
  const short = (running: number) => [sampleService({ name: 'web', desired: 3, running })]
  clusters = [cluster('a', 'prod', { nodes: nodes(['w1']), services: short(2) })]
  alerts.evaluate(startTime)
  alerts.evaluate(startTime + MINUTE_MS)
  // The rule for missing replicas normally waits five minutes, but fires early because the replicas' node is
  // down.
  alerts.evaluate(startTime + MINUTE_MS + GROUP_WAIT_MS)
  await poll(() => accepted).toHaveLength(1)
  expect(accepted[0]).toMatchObject({
    cluster: 'prod',
    state: 'firing',
    url: 'https://deck.example/#/c/a/alerts',
    alerts: [{ text: 'w1 is down', endedAt: null }, { text: 'web is running 2 of 3 replicas' }],
  })
  expect(accepted[0]?.text).toMatch(
    /^\[prod\] 2 alerts since .*\d\d:\d\d .+\n- w1 is down\n- web is running 2 of 3 replicas\nhttps:.*alerts$/,
  )
  expect(accepted[0]?.content).toBe(accepted[0]?.text)
  await poll(() => [...alertStore.listFiring('a').values()].every(({ told: by }) => id in by)).toBe(true)
  clusters = [cluster('a', 'prod', { nodes: nodes([]), services: short(2) })]
  alerts.evaluate(startTime + 10 * MINUTE_MS)
  clusters = [cluster('a', 'prod', { nodes: nodes([]), services: short(3) })]
  for (const after of [10.5, 11, 11.5, 11.6]) alerts.evaluate(startTime + after * MINUTE_MS)
  await poll(() => accepted).toHaveLength(2)
  expect(accepted[1]).toMatchObject({ state: 'resolved' })
  expect(accepted[1]?.text).toContain('Resolved: 2 alerts\n- w1 is down (10 min)\n- web')

  queuedReplies.push({ status: 403, text: 'no_service' })
  await expect(alerts.test(id)).rejects.toMatchObject({
    code: 'alert.undelivered',
    message: `${host} rejected the message: 403 no_service`,
  })
})

it('truncates a message that is too long for a chat service', async () => {
  const { accepted, target } = await startFakeChat()
  await add({ kind: 'webhook', name: '#ops', target })
  const services = Array.from({ length: 60 }, (_, index) =>
    sampleService({
      name: `a-service-with-quite-a-long-name-${index}`,
      running: 0,
      reason: { plain: 'No node fits: none has the label zone=eu-central', engine: null },
    }),
  )
  clusters = [cluster('a', 'prod', { nodes: nodes([]), services })]
  for (const after of [0, MINUTE_MS, MINUTE_MS + GROUP_WAIT_MS]) alerts.evaluate(startTime + after)
  await poll(() => accepted).toHaveLength(1)
  const [message] = accepted
  const listed = message?.text.match(/^- a-service/gm)?.length ?? 0
  expect(listed).toBeGreaterThan(5)
  expect(message?.text.endsWith(`\n- and ${60 - listed} more`)).toBe(true)
  expect(message?.total).toBe(60)
})

it('honors Retry-After, then resends only the undelivered messages', async () => {
  const { accepted, refuse: queuedReplies, target } = await startFakeChat()
  const { id } = await add({ kind: 'webhook', name: '#ops', target })
  queuedReplies.push({ status: 429, headers: { 'Retry-After': '30' }, text: 'rate_limited' })
  store.connections.insert({
    id: 'b',
    name: 'stage',
    readOnly: false,
    endpoint: { kind: 'local', socket: '/nowhere' },
    createdAt: new Date().toISOString(),
  })
  clusters = [cluster('a', 'prod', { nodes: nodes(['w1']) }), cluster('b', 'stage', { nodes: nodes([]) })]
  const later = (seconds: number) => alerts.evaluate(startTime + MINUTE_MS + seconds * 1000)
  const names = () => accepted.map(({ cluster: name }) => name)
  alerts.evaluate(startTime)
  later(0)
  later(10)
  await poll(() => queuedReplies).toHaveLength(0)
  for (let times = 0; times < 10; times += 1) {
    later(35)
    await new Promise((resolve) => setTimeout(resolve, 20))
  }
  expect(names()).toEqual([])
  // Rate limiting does not count as a delivery failure.
  expect(alertStates()).toEqual([['w1 is down', false]])
  const pollAt = (seconds: number) =>
    poll(() => {
      later(seconds)
      return [names().join(), queuedReplies.length]
    })
  await pollAt(55).toEqual(['prod', 0])
  await poll(() => [...alertStore.listFiring('a').values()].every(({ told: by }) => id in by)).toBe(true)

  // The first of two messages is delivered, and the second is rejected.
  clusters = [
    cluster('a', 'prod', { nodes: nodes(['w1', 'w2']) }),
    cluster('b', 'stage', { nodes: nodes(['w3']) }),
  ]
  later(60)
  later(120)
  queuedReplies.push({ status: 200, text: 'ok' }, { status: 429, headers: { 'Retry-After': '1' }, text: '' })
  await pollAt(130).toEqual(['prod', 0])
  await pollAt(140).toEqual(['prod,stage', 0])
})

/** Lets an alert fire, and returns a function that gives the number of attempts and the reported failure at a time. */
async function alertByEmail(...to: string[]) {
  const { endpoint, recipients, close } = await startSmtpServer({ disabledCommands: ['AUTH', 'STARTTLS'] })
  onTestFinished(close)
  await add({ ...endpoint, name: 'Mail', security: 'none', hasLogin: false, to })
  setNodesDown('w1')
  for (const minutes of [-2, -1]) alerts.evaluate(startTime + minutes * MINUTE_MS)
  const deliveries = vi.spyOn(email, 'sendEmail')
  return async (minutes: number) => {
    alerts.evaluate(startTime + minutes * MINUTE_MS)
    await Promise.allSettled(deliveries.mock.results.map(({ value }): unknown => value))
    await new Promise(setImmediate)
    alerts.evaluate(startTime + minutes * MINUTE_MS)
    const failure = alertStore.listRecent('a').find(({ ruleId }) => ruleId === 'channel')
    return [recipients.length / to.length, failure?.because]
  }
}

it('reports a rejected recipient, and does not send the email to the others again', async () => {
  const attemptsAt = await alertByEmail('ana@lab.test', '550@lab.test')
  for (const minutes of [0, 60])
    expect(await attemptsAt(minutes)).toEqual([1, expect.stringContaining('rejected 550@lab.test')])
})

it('reports a permanent rejection at once, and retries rarely', async () => {
  const attemptsAt = await alertByEmail('550@lab.test')
  for (const minutes of [0, 14])
    expect(await attemptsAt(minutes)).toEqual([1, expect.stringContaining('550')])
  expect(await attemptsAt(16)).toContain(2)
})

it('reports a temporary rejection only if it persists', async () => {
  const attemptsAt = await alertByEmail('451@lab.test')
  for (const [index, minutes] of [0, 2, 5, 10].entries())
    expect(await attemptsAt(minutes)).toEqual([index + 1, undefined])
  expect(await attemptsAt(19)).toEqual([5, expect.stringContaining('451')])
})

it('subscribes a new channel to all or selected rules, and keeps its subscriptions after an edit', async () => {
  const { accepted, target } = await startFakeChat()
  const all = await add({ kind: 'webhook', name: 'all', target: 'http://127.0.0.1:9/old' })
  const one = await add({ kind: 'command', name: 'one', target: 'true', rules: ['node'] })
  const subscriptions = () => alerts.rules().rules.map((rule) => [rule.id, ...rule.channels])
  expect(
    subscriptions().every(
      ([rule, ...alertStates]) =>
        alertStates.includes(all.id) && alertStates.includes(one.id) === (rule === 'node'),
    ),
  ).toBe(true)
  const before = subscriptions()
  const change = { kind: 'webhook', name: '#ops', page: '', rules: null } as const
  await alerts.changeChannel(all.id, { ...change, target })
  await alerts.changeChannel(all.id, { ...change, name: '#on-call', target: '' })
  expect(subscriptions().map((each) => each.toSorted())).toEqual(before.map((each) => each.toSorted()))
  expect(alerts.rules().channels[0]).toMatchObject({ id: all.id, name: '#on-call', usable: true })
  await alerts.test(all.id)
  expect(accepted).toMatchObject([{ state: 'test' }])
})

it('reports a webhook URL that was lost in a restart, without waiting for a delivery to fail', async () => {
  const { id } = await add({ kind: 'webhook', name: '#ops', target: 'http://127.0.0.1:9/x' })
  store.secrets.forget(`alertChannel:${id}`, 0)
  setNodesDown()
  alerts.evaluate(startTime)
  alerts.evaluate(startTime + MINUTE_MS)
  expect(alertStore.listRecent('a')).toMatchObject([
    {
      text: 'Alerts to #ops are not being delivered',
      remedy: expect.stringContaining('enter its address again'),
    },
  ])
})

it('adds the default rules of a later release only once', () => {
  const { rules } = alertStore.settings()
  const known = rules.slice(0, 13).map((rule) => ({ ...rule, channels: ['ops'] }))
  const channels = [{ id: 'ops', name: '', kind: 'command', target: 'true' }]
  store.database
    .prepare('INSERT INTO alert_settings VALUES (1, ?)')
    .run(JSON.stringify({ rules: known, channels }))
  const offered = alertStore.settings().rules
  expect(offered.map(({ id }) => id)).toEqual(rules.map(({ id }) => id))
  expect(offered.every((rule) => rule.channels.includes('ops'))).toBe(true)
  alertStore.updateSettings((before) => ({ ...before, rules: before.rules.slice(0, 13) }))
  expect(alertStore.settings().rules).toHaveLength(13)
})

it('passes the message to a command in an environment variable', { tags: 'posix' }, async () => {
  const out = join(folder, 'said')
  const target = `printf %s "$ALERT_TEXT" > ${out}`
  const { id } = await add({ kind: 'command', name: 'On call', target })
  await alerts.test(id)
  expect(readFileSync(out, 'utf8')).toBe('This is a test alert from Swarmdeck.')
  const bad = await add({ kind: 'command', name: 'Broken', target: 'echo no phone; exit 3' })
  await expect(alerts.test(bad.id)).rejects.toThrow('exited with code 3: no phone')
})

/** Adds a channel that appends each message to a file as one line. */
async function addFileChannel(): Promise<{ readonly id: string; readonly lines: () => string[] }> {
  const file = join(folder, 'notes')
  const target = `printf '%s\\n' "$ALERT_TEXT" >> ${file}`
  const { id } = await add({ kind: 'command', name: 'Notes', target })
  const lines = (): string[] => (existsSync(file) ? readFileSync(file, 'utf8').trim().split('\n') : [])
  return { id, lines }
}
const HOUR_MS = 60 * MINUTE_MS
const isDown = expect.stringMatching(/^\[prod\] w1 is down \(since .*\d\d:\d\d .+\)$/)

it('sends reminders at the interval of the rule, unless the alert is muted', { tags: 'posix' }, async () => {
  const { id, lines } = await addFileChannel()
  setChannels([id])
  alertStore.updateSettings((before) => ({
    ...before,
    rules: before.rules.map((rule) => ({ ...rule, remindHours: 4 })),
  }))
  setNodesDown('w1')
  for (const after of [0, MINUTE_MS, 2 * MINUTE_MS, 3 * HOUR_MS, 4.1 * HOUR_MS, 5 * HOUR_MS]) {
    alerts.evaluate(startTime + after)
    if (after === 2 * MINUTE_MS) await poll(lines).toEqual([isDown])
  }
  const reminded = poll(() => {
    alerts.evaluate(startTime + 5 * HOUR_MS)
    return lines()
  })
  await reminded.toEqual([isDown, expect.stringMatching(/^\[prod\] Still firing: w1 is down/)])
  alertStore.mute([alertStore.listRecent('a')[0]!.id], UNTIL_RESOLVED)
  alerts.evaluate(startTime + 9 * HOUR_MS)
  setNodesDown()
  alerts.evaluate(startTime + 10 * HOUR_MS)
  alerts.evaluate(startTime + 11 * HOUR_MS)
  expect(alertStates()).toEqual([['w1 is down', true]])
  expect(lines()).toHaveLength(2)
})

it('holds back non-critical alerts until quiet hours end', { tags: 'posix' }, async () => {
  const { id, lines } = await addFileChannel()
  setChannels([id])
  const time = (at: number): string => new Date(at).toTimeString().slice(0, 5)
  alerts.setQuietHours(id, { from: time(startTime), to: time(startTime + 2 * HOUR_MS), exceptCritical: true })
  setNodesDown('w1')
  alerts.evaluate(startTime)
  alerts.evaluate(startTime + MINUTE_MS)
  expect(alertStates()).toHaveLength(1)
  alerts.evaluate(startTime + 2.1 * HOUR_MS)
  await poll(lines).toEqual([isDown])
  const quiet = { from: '22:00', to: '07:00', exceptCritical: true }
  const at = (clock: string): number => new Date(`2026-01-31T${clock}:00`).getTime()
  expect(
    ['21:59', '22:00', '03:00', '07:00'].map((each) => isQuiet(quiet, { severity: 'degraded' }, at(each))),
  ).toEqual([false, true, true, false])
  expect(isQuiet(quiet, { severity: 'critical' }, at('03:00'))).toBe(false)
})

it(
  'raises an alert for a failing channel, and delivers once the channel works again',
  { tags: 'posix' },
  async () => {
    const file = join(folder, 'phone')
    const target = `test -e ${file} && printf %s "$ALERT_TEXT" > ${file}`
    const { id } = await add({ kind: 'command', name: 'On call', target })
    setChannels([id])
    setNodesDown('w1')
    alerts.evaluate(startTime)
    alerts.evaluate(startTime + MINUTE_MS)
    await poll(() => {
      alerts.evaluate(startTime + MINUTE_MS + GROUP_WAIT_MS)
      return alertStates()
    }).toEqual([
      ['Alerts to On call are not being delivered', false],
      ['w1 is down', false],
    ])
    writeFileSync(file, '')
    alerts.evaluate(startTime + 3 * MINUTE_MS)
    await poll(() => readFileSync(file, 'utf8')).toEqual(isDown)
    await poll(() => {
      alerts.evaluate(startTime + 4 * MINUTE_MS)
      return alertStates()
    }).toEqual([
      ['w1 is down', false],
      ['Alerts to On call are not being delivered', true],
    ])
  },
)

it('reports task usage relative to its limit, and ignores the metrics of a down node', () => {
  const seen = (state: 'ready' | 'down') => {
    const at = new Date(startTime).toISOString()
    const rates = { diskRead: null, diskWrite: null, networkIn: null, networkOut: null }
    const w1: NodeMetrics = {
      nodeId: 'w1',
      at,
      cpuPercent: 96,
      perCore: [],
      cores: 1,
      load: null,
      memoryUsed: 10,
      memoryTotal: 100,
      swapUsed: null,
      swapTotal: null,
      diskUsed: null,
      diskTotal: null,
      networkIn: null,
      networkOut: null,
      pressure: null,
      uptimeSeconds: null,
    }
    const task: TaskMetrics = {
      taskId: 't1',
      serviceId: 'web',
      nodeId: 'w1',
      cpuPercent: 96,
      throttledPercent: null,
      memoryUsed: 95,
      memoryLimit: 100,
      oomKills: null,
      ...rates,
    }
    const overrides = {
      nodes: [sampleNode({ id: 'w1', state })],
      services: [sampleService({ name: 'web', cpuLimit: 2e9 })],
    }
    const metrics = {
      at,
      paceMs: 5_000,
      nodes: [w1],
      services: [],
      tasks: [task],
      tasksOf: () => [task],
      missing: [],
    }
    clusters = [{ ...cluster('a', 'prod', overrides), metrics }]
    alerts.evaluate(startTime)
    return alertStates().map(([text]) => text)
  }
  const loads = ['cpu', 'serviceCpu', 'serviceMemory']
  alertStore.updateSettings(({ rules, channels }) => ({
    rules: rules.map((rule) => ({ ...rule, on: loads.includes(rule.id), minutes: 0 })),
    channels,
  }))
  expect(seen('down')).toEqual(['web uses 95% of the memory available to it'])
  expect(seen('ready')).toEqual(['w1 uses 96% of its CPU', 'web uses 95% of the memory available to it'])
})

it('keeps an alert about the size of a backup until the cluster state shows that the data is unused', () => {
  const drop = {
    about: 'backup undersized database:db',
    what: 'automation',
    target: 'db',
    text: 'Smaller',
    because: null,
  } as const
  const check = (after: number, synced: boolean, failures: readonly (typeof drop)[]) => {
    const prod = cluster('a', 'prod', { nodes: nodes([]) })
    clusters = [{ ...prod, state: { ...prod.state, synced }, failures: () => failures }]
    for (const minute of [after, after + 1]) alerts.evaluate(startTime + minute * MINUTE_MS)
    return alertStates()
  }
  check(0, true, [drop])
  expect(check(5, false, [])).toEqual([['Smaller', false]])
  expect(check(10, true, [])).toEqual([['Smaller', true]])
})

it('keeps the newest evidence of a failure, and sends it to no channel', () => {
  const failure = {
    about: 'deploy shop',
    what: 'deploy',
    target: 'shop',
    text: 'Failed',
    because: null,
  } as const
  for (const evidence of ['old output', 'new output', undefined]) {
    clusters = [{ ...cluster('a', 'prod', { nodes: nodes([]) }), failures: () => [{ ...failure, evidence }] }]
    alerts.evaluate(startTime)
  }
  const firing = [...createAlertStore(store.database).listFiring('a').values()]
  expect(firing).toMatchObject([{ alert: { evidence: 'new output' } }])
  const message = buildMessage('firing', firing, { cluster: { id: 'a', name: 'prod' }, page: '' })
  expect(JSON.stringify(message)).not.toContain('output')
})

it('alerts on a failed deploy until a later one succeeds', () => {
  const entry = { connectionId: 'a', connectionName: 'prod', who: 'ana', via: 'browser' } as const
  const deploy = (outcome: 'failed' | 'converged' | 'running', target = 'shop') =>
    store.audit.add({
      ...entry,
      what: 'app.deploy',
      target,
      text: 'deploy it',
      command: null,
      outcome,
      detail: 'the build failed',
    })
  const failures = () =>
    findFailures(store.audit.failed('a', new Date(startTime - HOUR_MS).toISOString()), [], [])
  const check = (after: number) => {
    clusters = [{ ...cluster('a', 'prod', { nodes: nodes([]) }), failures }]
    alerts.evaluate(startTime + after * MINUTE_MS)
    return alertStates()
  }
  deploy('failed')
  deploy('failed')
  deploy('converged', 'blog')
  expect(check(0)).toEqual([['Deploying shop failed', false]])
  // A deploy in progress does not resolve the alert.
  deploy('running')
  expect(check(5)).toEqual([['Deploying shop failed', false]])
  deploy('converged')
  check(6)
  expect(check(7)).toEqual([['Deploying shop failed', true]])
})
