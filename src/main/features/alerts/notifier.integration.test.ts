// Tests the delivery of alerts to a local webhook, mail server and command.
import { createServer } from 'node:http'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { quietHours } from '#shared/state/alert.ts'
import { channelDraft, UNTIL_RESOLVED, type AlertChannel, type AlertRule } from '#shared/state/alert.ts'
import { sampleService } from '#testing/state/samples.ts'
import { startSmtpServer } from '#testing/alerts/smtpServer.ts'
import { upsertRule } from './alertStore.ts'
import * as email from './channels/email.ts'
import { isQuiet } from './dueMessages.ts'
import {
  MINUTE_MS,
  alertStates,
  alertStore,
  alerts,
  closeAlerts,
  cluster,
  folder,
  nodes,
  openAlerts,
  setClusters,
  setNodesDown,
  store,
} from '#testing/alerts/alertsFixture.ts'

const startTime = Date.now()
beforeEach(openAlerts)
afterEach(closeAlerts)

/** Commands and servers can be slow on a busy machine. */
const poll = <T>(check: () => T) => expect.poll(check, { timeout: 15_000 })
const add = (draft: Parameters<typeof channelDraft.parse>[0]): Promise<AlertChannel> =>
  alerts.addChannel(channelDraft.parse(draft))
/** A group of alerts is sent after this much time has passed without a new alert. */
const GROUP_WAIT_MS = 10_000
const setChannels = (channels: string[]): void =>
  alertStore.updateSettings((before) => {
    const node = before.rules.find(({ id }) => id === 'node')
    const next: AlertRule = { ...node!, channels }
    return { ...before, rules: upsertRule(before.rules, next) }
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
  onTestFinished(() => void server.close())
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
  const delivered = () => [...alertStore.listFiring('a').values()].every(({ told: by }) => by[id])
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
  expect(accepted[2]).toMatchObject({ total: 2 })
})

it('sends one webhook message for an outage and one for its resolution, and keeps the URL secret', async () => {
  const { accepted, refuse: queuedReplies, host, target } = await startFakeChat()
  const page = 'https://deck.example/'
  const { id } = await add({ kind: 'webhook', name: '#ops', target, page })
  expect(JSON.stringify(alerts.rules())).not.toContain('sesame')
  const short = (running: number) => [sampleService({ name: 'web', desired: 3, running })]
  setClusters(cluster('a', 'prod', { nodes: nodes(['w1']), services: short(2) }))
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
    /^\[prod\] w1 is down, and 1 more\n- w1 is down\.\n- web is running 2 of 3 replicas\.\nhttps:.*alerts$/,
  )
  expect(accepted[0]?.content).toBe(accepted[0]?.text)
  await poll(() => [...alertStore.listFiring('a').values()].every(({ told: by }) => by[id])).toBe(true)
  setClusters(cluster('a', 'prod', { nodes: nodes([]), services: short(2) }))
  alerts.evaluate(startTime + 10 * MINUTE_MS)
  setClusters(cluster('a', 'prod', { nodes: nodes([]), services: short(3) }))
  for (const after of [10.5, 11, 11.5, 11.6]) alerts.evaluate(startTime + after * MINUTE_MS)
  await poll(() => accepted).toHaveLength(2)
  expect(accepted[1]).toMatchObject({ state: 'resolved' })
  expect(accepted[1]?.text).toContain(
    '[prod] Resolved: w1 is down, and 1 more\n- w1 is down. It lasted 10 min.\n- web',
  )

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
  setClusters(cluster('a', 'prod', { nodes: nodes([]), services }))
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
  setClusters(cluster('a', 'prod', { nodes: nodes(['w1']) }), cluster('b', 'stage', { nodes: nodes([]) }))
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
  await poll(() => [...alertStore.listFiring('a').values()].every(({ told: by }) => by[id])).toBe(true)

  // The first of two messages is delivered, and the second is rejected.
  setClusters(
    cluster('a', 'prod', { nodes: nodes(['w1', 'w2']) }),
    cluster('b', 'stage', { nodes: nodes(['w3']) }),
  )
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
  const target = `printf '%s\\n' "$(echo $ALERT_TEXT)" >> ${file}`
  const { id } = await add({ kind: 'command', name: 'Notes', target })
  const lines = (): string[] => (existsSync(file) ? readFileSync(file, 'utf8').trim().split('\n') : [])
  return { id, lines }
}
const HOUR_MS = 60 * MINUTE_MS
const isDown = expect.stringMatching(/^\[prod\] w1 is down\. Since .*\d\d:\d\d .+\.$/)

it('sends reminders at the interval of the rule, unless the alert is muted', { tags: 'posix' }, async () => {
  const { id, lines } = await addFileChannel()
  setChannels([id])
  alertStore.updateSettings((before) => ({
    ...before,
    rules: before.rules.map((rule) => ({ ...rule, remindHours: 4 })),
  }))
  const marked = vi.spyOn(alertStore, 'markNotified')
  setNodesDown('w1')
  for (const after of [0, MINUTE_MS, 2 * MINUTE_MS, 3 * HOUR_MS, 4.1 * HOUR_MS, 5 * HOUR_MS]) {
    alerts.evaluate(startTime + after)
    if (after === 2 * MINUTE_MS) await poll(lines).toEqual([isDown])
  }
  const reminded = poll(() => {
    alerts.evaluate(startTime + 5 * HOUR_MS)
    return lines()
  })
  await reminded.toEqual([isDown, expect.stringMatching(/^\[prod\] w1 is down\. Unresolved since/)])
  // A channel gets no further message until its command has exited.
  await poll(() => marked.mock.calls.some(([, , at]) => Date.parse(at ?? '') > startTime + 4 * HOUR_MS)).toBe(
    true,
  )
  alertStore.mute([alertStore.listRecent('a')[0]!.id], UNTIL_RESOLVED)
  alerts.evaluate(startTime + 10 * HOUR_MS)
  setNodesDown()
  alerts.evaluate(startTime + 11 * HOUR_MS)
  const resolved = poll(() => {
    alerts.evaluate(startTime + 12 * HOUR_MS)
    return lines().slice(2)
  })
  await resolved.toEqual([expect.stringContaining('Resolved')])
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
  const inCalifornia = { ...quiet, from: '00:00', timeZone: 'America/Los_Angeles' }
  expect(
    ['01-02T03:00', '01-02T08:00', '01-02T14:30', '07-02T14:30'].map((each) =>
      isQuiet(inCalifornia, { severity: 'degraded' }, Date.parse(`2027-${each}Z`)),
    ),
  ).toEqual([false, true, true, false])
  expect(quietHours.safeParse({ ...quiet, timeZone: 'Mars/Base' }).success).toBe(false)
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
