// From cluster state to notification, with a real database, a local webhook and a local command.
import { createServer, type Server } from 'node:http'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { channelDraft, untilOver, type AlertChannel, type AlertRule } from '../../../shared/model/alert.ts'
import type { NodeFigures, TaskFigures } from '../../../shared/model/metrics.ts'
import { clusterHealth } from '../../core/state/health/health.ts'
import {
  connected,
  sampleManager,
  sampleNode,
  sampleService,
  sampleState,
} from '../../../testing/state/samples.ts'
import { isWindows } from '../../../testing/platform/platformFixture.ts'
import { openStore, type Store } from '../../core/store/store.ts'
import { WakeWatch } from '../../core/jobs/wakeWatch.ts'
import { alertBook, withRule, type AlertBook } from './alertBook.ts'
import { Alerts, type AlertParts } from './alerts.ts'
import { failuresOf } from './failures.ts'
import { isQuiet } from './messenger.ts'
import type { SelfCheck } from './observe.ts'
import { previewRule } from './preview.ts'

let folder = ''
const servers: Server[] = []
let store: Store
let book: AlertBook
let alerts: Alerts
let clusters: ReturnType<AlertParts['clusters']> = []
const log = () => {}
/** Commands and servers can be slow on a busy machine. */
const soon = <T>(look: () => T) => expect.poll(look, { timeout: 15_000 })
const minute = 60_000
const began = Date.now()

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
  book = alertBook(store.database)
  alerts = new Alerts({ book, secrets: store.secrets, clusters: () => clusters, log })
})
afterEach(() => {
  for (const server of servers.splice(0)) server.close()
  store.close()
  rmSync(folder, { recursive: true, force: true })
})

const cluster = (id: string, name: string, part: Parameters<typeof sampleState>[0]) => {
  const state = { ...sampleState(part), link: connected }
  return { id, name, demo: false, state, health: clusterHealth(state), figures: null, failures: () => [] }
}
const nodes = (down: readonly string[]) => [
  sampleManager('m1', true, true),
  ...['w1', 'w2', 'w3'].map((id) => sampleNode({ id, state: down.includes(id) ? 'down' : 'ready' })),
]
const show = (...down: string[]): void => {
  clusters = [cluster('a', 'prod', { nodes: nodes(down) })]
}
const add = (draft: Parameters<typeof channelDraft.parse>[0]): Promise<AlertChannel> =>
  alerts.addChannel(channelDraft.parse(draft))
/** Alerts that fire together are sent once no more have fired for this long. */
const calm = 10_000
const told = (): [string, boolean][] => book.latest('a').map(({ text, endedAt }) => [text, endedAt !== null])
const tells = (channels: string[]): void =>
  book.change((before) => {
    const node = before.rules.find(({ id }) => id === 'node')
    const next: AlertRule = { ...node!, channels }
    return { ...before, rules: withRule(before.rules, next) }
  })

it('fires after the waiting time, keeps firing while a problem flaps, and resolves once it stays away', () => {
  show('w1')
  alerts.look(began)
  expect(told()).toEqual([])
  alerts.look(began + minute)
  expect(told()).toEqual([['w1 is down', false]])
  show()
  alerts.look(began + 2 * minute)
  show('w1')
  alerts.look(began + 2.5 * minute)
  show()
  alerts.look(began + 3 * minute)
  alerts.look(began + 3.9 * minute)
  expect(told()).toEqual([['w1 is down', false]])
  alerts.look(began + 4 * minute)
  expect(told()).toEqual([['w1 is down', true]])
})

/** Runs the real polling on fake timers. */
function startPolling(): void {
  vi.useFakeTimers()
  const wake = new WakeWatch(() => true, log)
  // Without its own timer, the alert timer is the first to fire after a sleep.
  wake.close()
  const stop = alerts.start(() => true, wake)
  onTestFinished(() => {
    stop()
    vi.useRealTimers()
  })
}

it('does not count time asleep toward the waiting time', () => {
  startPolling()
  show('w1')
  vi.advanceTimersByTime(minute / 2)
  vi.setSystemTime(Date.now() + 60 * minute)
  vi.advanceTimersByTime(minute / 2)
  expect(told()).toEqual([])
  vi.advanceTimersByTime(minute)
  expect(told()).toEqual([['w1 is down', false]])
})

it('gives one notice instead of alerts while offline, and restarts the waiting time afterward', async () => {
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
  const news = Readable.from(alerts.news(stop.signal)).toArray()
  showUnreachable(false)
  await vi.advanceTimersByTimeAsync(1.5 * minute)
  showUnreachable(true)
  await vi.advanceTimersByTimeAsync(5 * minute)
  showUnreachable(false)
  await vi.advanceTimersByTimeAsync(1.5 * minute)
  stop.abort()
  expect(await news).toMatchObject([{ connectionId: null, title: 'This computer is offline' }])
  expect(told()).toEqual([])
  await vi.advanceTimersByTimeAsync(minute)
  expect(told()).toEqual([['prod is unreachable', false]])
})

it('notifies the desktop once of a problem of Swarmdeck itself, and lists it with every cluster', async () => {
  const down = { severity: 'critical', text: 'server is unreachable', because: null, remedy: null } as const
  const checks: Record<'host' | 'heartbeat' | 'downtime', SelfCheck> = {
    host: down,
    heartbeat: null,
    downtime: null,
  }
  const self = () => ({ checks, isOffline: false })
  alerts = new Alerts({ book, secrets: store.secrets, clusters: () => clusters, self, log })
  startPolling()
  show()
  const stop = new AbortController()
  const news = Readable.from(alerts.news(stop.signal)).toArray()
  await vi.advanceTimersByTimeAsync(3 * minute)
  expect(told()).toEqual([[down.text, false]])
  checks.host = null
  await vi.advanceTimersByTimeAsync(2 * minute)
  stop.abort()
  expect(await news).toMatchObject([
    { connectionId: null, title: down.text },
    { connectionId: null, title: `Resolved: ${down.text}` },
  ])
})

it('does not resolve the alert of a down node that turns out to have left the swarm', () => {
  show('w1')
  alerts.look(began)
  alerts.look(began + minute)
  const [down] = clusters
  const state = {
    ...down!.state,
    strains: [{ kind: 'lost', id: 'w1', amount: 0, left: 0, hasLeft: true }] as const,
  }
  clusters = [{ ...down!, state, health: clusterHealth(state) }]
  for (const passed of [2, 3, 5]) alerts.look(began + passed * minute)
  expect(book.latest('a').map(({ endedAt }) => endedAt)).toEqual([null])
})

it('previews how often a rule would have fired, from past alerts and from recorded metrics', async () => {
  show('w1')
  alerts.look(began)
  alerts.look(began + minute)
  show()
  alerts.look(began + 2 * minute)
  alerts.look(began + 3 * minute)
  const { rules } = book.settings()
  const node = rules.find(({ id }) => id === 'node')!
  const cpu = rules.find(({ id }) => id === 'cpu')!
  // Hourly values with two periods above 90%. The second one spans a gap and lasts over two hours.
  const values = [10, 95, 10, null, 95, null, 95, 20]
  const past = async () => ({
    times: values.map((_, hour) => hour * 60 * minute),
    cpu: [{ name: '', values }],
    memory: [],
    disk: [],
  })
  const preview = (rule: AlertRule) => previewRule(rule, { book, cluster: clusters[0]!, past }, Date.now())
  expect(await preview(node)).toEqual({ day: 1, week: 1, basis: 'past alerts', highest: null })
  expect(await preview({ ...node, only: ['w2'] })).toMatchObject({ day: 0, week: 0 })
  expect(await preview({ ...cpu, only: ['w1'] })).toMatchObject({
    week: 2,
    highest: { name: 'w1', percents: values },
  })
  expect(await preview({ ...cpu, only: ['w1'], minutes: 120 })).toMatchObject({ week: 1 })
})

it('counts and charts a short peak that the weekly averages hide', async () => {
  const quarters = Array.from({ length: 7 * 96 }, (_, index) => index * 15 * minute)
  const minutes = Array.from({ length: 2880 }, (_, index) => 5 * 1440 * minute + index * minute)
  const isPeak = (at: number): boolean => at >= 6.5 * 1440 * minute && at < (6.5 * 1440 + 5) * minute
  const past = async (_: unknown, range: 'lately' | 'week') => {
    const times = range === 'week' ? quarters : minutes
    const values = times.map((at) => (range === 'lately' && isPeak(at) ? 96 : 40))
    return { times, cpu: [{ name: '', values }], memory: [], disk: [] }
  }
  const cpu = book.settings().rules.find(({ id }) => id === 'cpu')!
  const rule = { ...cpu, only: ['w1'], minutes: 5 }
  const { day, week, highest } = await previewRule(rule, { book, cluster: clusters[0]!, past }, Date.now())
  expect([day, week, highest?.percents.filter((percent) => percent === 96).length]).toEqual([1, 1, 1])
})

it('does not fire or resolve other alerts while the cluster is unreachable', () => {
  show('w1')
  alerts.look(began)
  alerts.look(began + minute)
  const [cluster] = clusters
  const error = { code: 'link.lost', message: 'The cable was cut.', hint: '', retryable: true } as const
  const link = {
    state: 'reconnecting',
    since: '',
    lastLiveAt: '',
    attempt: 1,
    nextTryAt: null,
    error,
  } as const
  clusters = [{ ...cluster!, state: { ...cluster!.state, link } }]
  alerts.look(began + 2 * minute)
  alerts.look(began + 5 * minute)
  expect(told()).toEqual([
    ['prod is unreachable', false],
    ['w1 is down', false],
  ])
})

/** A webhook with the documented limits of Discord and Slack. Queued replies override the next responses. */
async function chat() {
  const accepted: { text: string; cluster: string; state: string; content: string; total: number }[] = []
  const refuse: { status: number; headers?: Record<string, string>; text: string }[] = []
  const server = createServer((request, response) => {
    const answer = async (): Promise<void> => {
      const body = JSON.parse(await text(request))
      const refusal =
        refuse.shift() ??
        (body.content.length > 2000 ? { status: 400, text: 'Must be 2000 or fewer in length.' } : null)
      if (refusal === null) accepted.push(body)
      response.writeHead(refusal?.status ?? 200, refusal?.headers ?? {}).end(refusal?.text ?? 'ok')
    }
    void answer()
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  servers.push(server)
  const address = server.address()
  const host = `127.0.0.1:${typeof address === 'object' ? address?.port : 0}`
  return { accepted, refuse, host, target: `http://${host}/hooks/sesame` }
}

it.each([false, true])('does not resolve a node while it is down again; muted: %s', async (isMuted) => {
  const { accepted, target } = await chat()
  const { id } = await add({ kind: 'webhook', name: '#ops', target })
  const check = (down: string[], ...minutes: number[]) => {
    show(...down)
    for (const after of minutes) alerts.look(began + after * minute)
  }
  const delivered = () => [...book.lasting('a').values()].every(({ told: by }) => id in by)
  check(['w1', 'w2'], 0, 1, 1.5)
  await soon(delivered).toBe(true)
  // The end of w1's first outage is held back, because w2 is still down.
  check(['w2'], 2, 3)
  check(['w1', 'w2'], 3.1, 4.1, 4.5)
  await soon(delivered).toBe(true)
  if (isMuted) book.mute([book.newestId()], untilOver)
  check(['w1', 'w2'], 6)
  check([], 10, 11)
  await soon(() => accepted.map(({ state }) => state)).toEqual(['firing', 'firing', 'resolved'])
  expect(accepted[2]).toMatchObject({ total: isMuted ? 2 : 3 })
})

it('sends one webhook message for an outage and one for its resolution, and keeps the URL secret', async () => {
  const { accepted, refuse, host, target } = await chat()
  const page = 'https://deck.example/'
  const { id } = await add({ kind: 'webhook', name: '#ops', target, page })
  expect(JSON.stringify(alerts.rules())).not.toContain('sesame')
  const short = (running: number) => [sampleService({ name: 'web', desired: 3, running })]
  clusters = [cluster('a', 'prod', { nodes: nodes(['w1']), services: short(2) })]
  alerts.look(began)
  alerts.look(began + minute)
  // The rule for missing replicas normally waits five minutes, but these were lost with the node.
  alerts.look(began + minute + calm)
  await soon(() => accepted).toHaveLength(1)
  expect(accepted[0]).toMatchObject({
    cluster: 'prod',
    state: 'firing',
    url: 'https://deck.example/#/c/a/alerts',
    alerts: [{ text: 'w1 is down', endedAt: null }, { text: 'web runs 2 of 3 replicas' }],
  })
  expect(accepted[0]?.text).toMatch(
    /^\[prod\] 2 alerts since .*\d\d:\d\d .+\n- w1 is down\n- web runs 2 of 3 replicas\nhttps:.*alerts$/,
  )
  expect(accepted[0]?.content).toBe(accepted[0]?.text)
  await soon(() => [...book.lasting('a').values()].every(({ told: by }) => id in by)).toBe(true)
  clusters = [cluster('a', 'prod', { nodes: nodes([]), services: short(2) })]
  alerts.look(began + 10 * minute)
  clusters = [cluster('a', 'prod', { nodes: nodes([]), services: short(3) })]
  for (const after of [10.5, 11, 11.5, 11.6]) alerts.look(began + after * minute)
  await soon(() => accepted).toHaveLength(2)
  expect(accepted[1]).toMatchObject({ state: 'resolved' })
  expect(accepted[1]?.text).toContain('Resolved: 2 alerts\n- w1 is down (10 min)\n- web')

  refuse.push({ status: 403, text: 'no_service' })
  await expect(alerts.test(id)).rejects.toMatchObject({
    code: 'alert.undelivered',
    message: `${host} rejected the message: 403 no_service`,
  })
})

it('truncates a message that is too long for a chat service', async () => {
  const { accepted, target } = await chat()
  await add({ kind: 'webhook', name: '#ops', target })
  const services = Array.from({ length: 60 }, (_, index) =>
    sampleService({
      name: `a-service-with-quite-a-long-name-${index}`,
      running: 0,
      reason: { plain: 'No node fits: none has the label zone=eu-central', engine: null },
    }),
  )
  clusters = [cluster('a', 'prod', { nodes: nodes([]), services })]
  for (const after of [0, minute, minute + calm]) alerts.look(began + after)
  await soon(() => accepted).toHaveLength(1)
  const [message] = accepted
  const listed = message?.text.match(/^- a-service/gm)?.length ?? 0
  expect(listed).toBeGreaterThan(5)
  expect(message?.text.endsWith(`\n- and ${60 - listed} more`)).toBe(true)
  expect(message?.total).toBe(60)
})

it('honors Retry-After, then resends only the undelivered messages', async () => {
  const { accepted, refuse, target } = await chat()
  const { id } = await add({ kind: 'webhook', name: '#ops', target })
  refuse.push({ status: 429, headers: { 'Retry-After': '30' }, text: 'rate_limited' })
  store.connections.insert({
    id: 'b',
    name: 'stage',
    readOnly: false,
    endpoint: { kind: 'local', socket: '/nowhere' },
    createdAt: new Date().toISOString(),
  })
  clusters = [cluster('a', 'prod', { nodes: nodes(['w1']) }), cluster('b', 'stage', { nodes: nodes([]) })]
  const later = (seconds: number) => alerts.look(began + minute + seconds * 1000)
  const names = () => accepted.map(({ cluster: name }) => name)
  alerts.look(began)
  later(0)
  later(10)
  await soon(() => refuse).toHaveLength(0)
  for (let times = 0; times < 10; times += 1) {
    later(35)
    await new Promise((resolve) => setTimeout(resolve, 20))
  }
  expect(names()).toEqual([])
  // Rate limiting does not count as a delivery failure.
  expect(told()).toEqual([['w1 is down', false]])
  const tell = (seconds: number) =>
    soon(() => {
      later(seconds)
      return [names().join(), refuse.length]
    })
  await tell(41).toEqual(['prod', 0])
  await soon(() => [...book.lasting('a').values()].every(({ told: by }) => id in by)).toBe(true)

  // The first of two messages is delivered, and the second is rejected.
  clusters = [
    cluster('a', 'prod', { nodes: nodes(['w1', 'w2']) }),
    cluster('b', 'stage', { nodes: nodes(['w3']) }),
  ]
  later(60)
  later(120)
  refuse.push({ status: 200, text: 'ok' }, { status: 429, headers: { 'Retry-After': '1' }, text: '' })
  await tell(130).toEqual(['prod', 0])
  await tell(140).toEqual(['prod,stage', 0])
})

it('subscribes a new channel to all or selected rules, and keeps its subscriptions after an edit', async () => {
  const { accepted, target } = await chat()
  const all = await add({ kind: 'webhook', name: 'all', target: 'http://127.0.0.1:9/old' })
  const one = await add({ kind: 'command', name: 'one', target: 'true', rules: ['node'] })
  const tellsWhom = () => alerts.rules().rules.map((rule) => [rule.id, ...rule.channels])
  expect(
    tellsWhom().every(
      ([rule, ...told]) => told.includes(all.id) && told.includes(one.id) === (rule === 'node'),
    ),
  ).toBe(true)
  const before = tellsWhom()
  const change = { kind: 'webhook', name: '#ops', page: '', rules: null } as const
  await alerts.changeChannel(all.id, { ...change, target })
  await alerts.changeChannel(all.id, { ...change, name: '#on-call', target: '' })
  expect(tellsWhom().map((each) => each.toSorted())).toEqual(before.map((each) => each.toSorted()))
  expect(alerts.rules().channels[0]).toMatchObject({ id: all.id, name: '#on-call', usable: true })
  await alerts.test(all.id)
  expect(accepted).toMatchObject([{ state: 'test' }])
})

it('reports a webhook URL that was lost in a restart before any other alert fires', async () => {
  const { id } = await add({ kind: 'webhook', name: '#ops', target: 'http://127.0.0.1:9/x' })
  store.secrets.forget(`alertChannel:${id}`, 0)
  show()
  alerts.look(began)
  alerts.look(began + minute)
  expect(book.latest('a')).toMatchObject([
    {
      text: 'Alerts to #ops are not being delivered',
      remedy: expect.stringContaining('enter its address again'),
    },
  ])
})

it('adds the default rules of a later release only once', () => {
  const { rules } = book.settings()
  const known = rules.slice(0, 13).map((rule) => ({ ...rule, channels: ['ops'] }))
  const channels = [{ id: 'ops', name: '', kind: 'command', target: 'true' }]
  store.database
    .prepare('INSERT INTO alert_settings VALUES (1, ?)')
    .run(JSON.stringify({ rules: known, channels }))
  const offered = book.settings().rules
  expect(offered.map(({ id }) => id)).toEqual(rules.map(({ id }) => id))
  expect(offered.every((rule) => rule.channels.includes('ops'))).toBe(true)
  book.change((before) => ({ ...before, rules: before.rules.slice(0, 13) }))
  expect(book.settings().rules).toHaveLength(13)
})

it.skipIf(isWindows)('passes the message to a command in an environment variable', async () => {
  const out = join(folder, 'said')
  const target = `printf %s "$ALERT_TEXT" > ${out}`
  const { id } = await add({ kind: 'command', name: 'On call', target })
  await alerts.test(id)
  expect(readFileSync(out, 'utf8')).toBe('This is a test alert from Swarmdeck.')
  const bad = await add({ kind: 'command', name: 'Broken', target: 'echo no phone; exit 3' })
  await expect(alerts.test(bad.id)).rejects.toThrow('exited with code 3: no phone')
})

/** Adds a channel that appends each message to a file as one line. */
async function notes(): Promise<{ readonly id: string; readonly lines: () => string[] }> {
  const file = join(folder, 'notes')
  const target = `printf '%s\\n' "$ALERT_TEXT" >> ${file}`
  const { id } = await add({ kind: 'command', name: 'Notes', target })
  const lines = (): string[] => (existsSync(file) ? readFileSync(file, 'utf8').trim().split('\n') : [])
  return { id, lines }
}
const hour = 60 * minute
const isDown = expect.stringMatching(/^\[prod\] w1 is down \(since .*\d\d:\d\d .+\)$/)

it.skipIf(isWindows)('sends reminders at the interval of the rule, unless the alert is muted', async () => {
  const { id, lines } = await notes()
  tells([id])
  book.change((before) => ({ ...before, rules: before.rules.map((rule) => ({ ...rule, remindHours: 4 })) }))
  show('w1')
  for (const after of [0, minute, 2 * minute, 3 * hour, 4.1 * hour, 5 * hour]) {
    alerts.look(began + after)
    if (after === 2 * minute) await soon(lines).toEqual([isDown])
  }
  const reminded = soon(() => {
    alerts.look(began + 5 * hour)
    return lines()
  })
  await reminded.toEqual([isDown, expect.stringMatching(/^\[prod\] Still firing: w1 is down/)])
  book.mute([book.latest('a')[0]!.id], untilOver)
  alerts.look(began + 9 * hour)
  show()
  alerts.look(began + 10 * hour)
  alerts.look(began + 11 * hour)
  expect(told()).toEqual([['w1 is down', true]])
  expect(lines()).toHaveLength(2)
})

it.skipIf(isWindows)('holds back non-critical alerts until quiet hours end', async () => {
  const { id, lines } = await notes()
  tells([id])
  const time = (at: number): string => new Date(at).toTimeString().slice(0, 5)
  alerts.setQuietHours(id, { from: time(began), to: time(began + 2 * hour), exceptCritical: true })
  show('w1')
  alerts.look(began)
  alerts.look(began + minute)
  expect(told()).toHaveLength(1)
  alerts.look(began + 2.1 * hour)
  await soon(lines).toEqual([isDown])
  const quiet = { from: '22:00', to: '07:00', exceptCritical: true }
  const at = (clock: string): number => new Date(`2026-01-31T${clock}:00`).getTime()
  expect(
    ['21:59', '22:00', '03:00', '07:00'].map((each) => isQuiet(quiet, { severity: 'degraded' }, at(each))),
  ).toEqual([false, true, true, false])
  expect(isQuiet(quiet, { severity: 'critical' }, at('03:00'))).toBe(false)
})

it.skipIf(isWindows)(
  'raises an alert for a failing channel, and delivers once the channel works again',
  async () => {
    const file = join(folder, 'phone')
    const target = `test -e ${file} && printf %s "$ALERT_TEXT" > ${file}`
    const { id } = await add({ kind: 'command', name: 'On call', target })
    tells([id])
    show('w1')
    alerts.look(began)
    alerts.look(began + minute)
    await soon(() => {
      alerts.look(began + minute + calm)
      return told()
    }).toEqual([
      ['Alerts to On call are not being delivered', false],
      ['w1 is down', false],
    ])
    writeFileSync(file, '')
    alerts.look(began + 3 * minute)
    await soon(() => readFileSync(file, 'utf8')).toEqual(isDown)
    await soon(() => {
      alerts.look(began + 4 * minute)
      return told()
    }).toEqual([
      ['w1 is down', false],
      ['Alerts to On call are not being delivered', true],
    ])
  },
)

it('reports task usage relative to its limit, and ignores the metrics of a down node', () => {
  const seen = (state: 'ready' | 'down') => {
    const at = new Date(began).toISOString()
    const rates = { diskRead: null, diskWrite: null, networkIn: null, networkOut: null }
    const w1: NodeFigures = {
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
    const task: TaskFigures = {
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
    const part = {
      nodes: [sampleNode({ id: 'w1', state })],
      services: [sampleService({ name: 'web', cpuLimit: 2e9 })],
    }
    const figures = {
      at,
      paceMs: 5_000,
      nodes: [w1],
      services: [],
      tasks: [task],
      tasksOf: () => [task],
      missing: [],
    }
    clusters = [{ ...cluster('a', 'prod', part), figures }]
    alerts.look(began)
    return told().map(([text]) => text)
  }
  const loads = ['cpu', 'serviceCpu', 'serviceMemory']
  book.change(({ rules, channels }) => ({
    rules: rules.map((rule) => ({ ...rule, on: loads.includes(rule.id), minutes: 0 })),
    channels,
  }))
  expect(seen('down')).toEqual(['web uses 95% of the memory available to it'])
  expect(seen('ready')).toEqual(['w1 uses 96% of its CPU', 'web uses 95% of the memory available to it'])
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
  const failures = () => failuresOf(store.audit.failed('a', new Date(began - hour).toISOString()), [], [])
  const look = (after: number) => {
    clusters = [{ ...cluster('a', 'prod', { nodes: nodes([]) }), failures }]
    alerts.look(began + after * minute)
    return told()
  }
  deploy('failed')
  deploy('failed')
  deploy('converged', 'blog')
  expect(look(0)).toEqual([['Deploying shop failed', false]])
  // A deploy in progress does not resolve the alert.
  deploy('running')
  expect(look(5)).toEqual([['Deploying shop failed', false]])
  deploy('converged')
  look(6)
  expect(look(7)).toEqual([['Deploying shop failed', true]])
})
