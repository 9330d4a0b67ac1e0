import { expect, it, onTestFinished, vi } from 'vitest'
import type { Client } from '#shared/contract/index.ts'
import { NO_CLUSTER, UNTIL_RESOLVED } from '#shared/state/alert.ts'
import { firstOf } from '#shared/util/streams.ts'
import { emailEndpoint } from '#testing/alerts/smtpServer.ts'
import { advance, fakePolling, openInstance, type Instance } from '#testing/alwaysOnHost/hostFixture.ts'
import { openLinkedApps, until, windowOf } from '#testing/alwaysOnHost/linkedApps.ts'
import { alertStoreOf, raiseAlert } from '#testing/alwaysOnHost/storedAlerts.ts'
import { Secrets } from '#core/store/secrets.ts'

vi.setConfig({ testTimeout: 30_000 })

const webhook = { kind: 'webhook', name: 'Chat', target: 'https://chat.invalid/hook' } as const
const email = { ...emailEndpoint, name: 'Mail', server: 'mail.invalid' }
const findRule = async ({ alerts }: Client, id: string) =>
  (await alerts.rules()).rules.find((each) => each.id === id)!
const listChannels = async ({ alerts }: Client) => (await alerts.rules()).channels

function collectNews(window: Client): unknown[] {
  const news: unknown[] = []
  const stop = new AbortController()
  onTestFinished(() => stop.abort())
  const read = async () => {
    for await (const notice of window.alerts.news(undefined, { signal: stop.signal })) news.push(notice)
  }
  read().catch(() => {})
  return news
}

it('lists and counts each problem once, and mutes it on every side', async () => {
  const { laptop, host, window, connectionId, remoteId, cut, restore } = await openLinkedApps()
  raiseAlert(laptop, connectionId, 'node w1')
  raiseAlert(host, remoteId, 'automation backup')
  raiseAlert(host, remoteId, 'node w1')
  for (const side of [laptop, host]) raiseAlert(side, NO_CLUSTER, 'heartbeat self')
  const rows = await until(window.alerts.watch({ connectionId }), (all) => all.length > 2)
  expect([rows.length, laptop.app.status().openAlerts]).toEqual([4, 4])
  const failure = rows.find(({ isHostFailure }) => isHostFailure)!
  expect(failure).toMatchObject({ text: 'automation backup', connectionId, host: 'server' })

  await window.alerts.mute({ ids: [failure.id], until: UNTIL_RESOLVED })
  expect([host.app.status().openAlerts, alertStoreOf(laptop).find(1)?.mutedUntil]).toEqual([2, null])

  collectNews(window)
  await cut()
  await expect(window.alerts.mute({ ids: [failure.id], until: null })).rejects.toThrow('unreachable')
  await window.alerts.mute({ ids: [1], until: UNTIL_RESOLVED })
  await restore()
  await expect.poll(() => alertStoreOf(host).find(2)?.mutedUntil).toBe(UNTIL_RESOLVED)
  await window.alerts.mute({ ids: [1], until: null })
  await expect.poll(() => alertStoreOf(host).find(2)?.mutedUntil).toBeNull()
})

it('merges the host’s alerts into the history', async () => {
  const { laptop, host, window, connectionId, remoteId } = await openLinkedApps()
  raiseAlert(laptop, connectionId, 'node w1')
  raiseAlert(host, remoteId, 'node w1')
  raiseAlert(host, remoteId, 'node w2')
  const read = async (filter: { search?: string; until?: string }) =>
    (await window.alerts.history({ connectionId, ...filter })).map(({ text }) => text).sort()
  expect(await read({})).toEqual(['node w1', 'node w2'])
  expect(await read({ search: 'w2' })).toEqual(['node w2'])
  expect(await read({ until: '2020-01-01T00:00:00Z' })).toEqual([])
})

it('lists a webhook that fails on both sides once', async () => {
  const { laptop, host, window, connectionId, remoteId } = await openLinkedApps()
  raiseAlert(laptop, connectionId, `channel ${(await laptop.client.alerts.addChannel(webhook)).id}`)
  raiseAlert(host, remoteId, `channel ${(await host.client.alerts.addChannel(webhook)).id}`)
  raiseAlert(host, remoteId, 'node w1')
  expect(await until(window.alerts.watch({ connectionId }), (all) => all.length > 1)).toHaveLength(2)
})

it('mutes a new local alert that is muted on the host', async () => {
  const { laptop, host, window, connectionId, remoteId } = await openLinkedApps()
  raiseAlert(host, remoteId, 'node w1')
  alertStoreOf(host).mute([1], UNTIL_RESOLVED)
  raiseAlert(laptop, connectionId, 'node w1')
  collectNews(window)
  await expect.poll(() => alertStoreOf(laptop).find(1)?.mutedUntil).toBe(UNTIL_RESOLVED)
})

it('announces a missed failure once, and still lists it after a start with the host down', async () => {
  const { laptop, host, window, connectionId, remoteId, cut, restore } = await openLinkedApps()
  raiseAlert(host, remoteId, 'automation backup', Date.now() - 3_600_000)
  const news = collectNews(window)
  await expect
    .poll(() => news)
    .toMatchObject([
      { connectionId, title: expect.stringMatching(/^\w+: automation backup$/), isMissed: true },
    ])
  await cut()
  const restarted = windowOf(await openInstance({ homeDir: laptop.snapshot() }))
  const later = collectNews(restarted)
  expect(await firstOf(restarted.alerts.watch({ connectionId }))).toMatchObject([{ host: 'server' }])

  alertStoreOf(host).resolve(1, Date.now() - 60_000, true)
  await restore()
  const resolved = { title: expect.stringMatching(/^Resolved in .*: automation backup$/) }
  await expect.poll(() => [news.slice(1), later], { timeout: 10_000 }).toMatchObject([[resolved], [resolved]])
})

it('announces a shared problem once, and again if it returns while the host is away', async () => {
  fakePolling()
  const { laptop, host, window, connectionId, remoteId, cut } = await openLinkedApps()
  raiseAlert(host, remoteId, 'node w1', Date.now() - 60_000)
  const news = collectNews(window)
  await expect.poll(() => news).toHaveLength(1)
  raiseAlert(laptop, connectionId, 'node w1')
  await advance(20)
  await cut()
  alertStoreOf(laptop).resolve(1, Date.now(), true)
  await advance(20)
  raiseAlert(laptop, connectionId, 'node w1')
  await advance(20)
  expect(news).toMatchObject([
    { title: expect.stringMatching(/^\w+: node w1$/) },
    { title: expect.stringMatching(/^Resolved in .*: node w1$/) },
    { title: expect.stringMatching(/^\w+: node w1$/) },
  ])
})

it('sends one message per problem, and reports the outage of the host to its channel', async () => {
  fakePolling()
  const deps = { worksInBackground: true }
  const { engine, laptop, host, window, connectionId, cut, waitForState } = await openLinkedApps({
    laptop: deps,
    host: deps,
  })
  const sentBy = ({ requests }: Instance) => requests.map(({ init }) => init?.body)
  await window.alerts.addChannel({ ...webhook, rules: ['away', 'host'] })
  await window.alerts.saveRule({ ...(await findRule(window, 'away')), minutes: 0 })
  await engine.close()
  await waitForState('clusterUnreachable')
  await until(window.connections.watch(), ([first]) => first?.glance.link.state !== 'connected')
  await advance(30)
  await until(window.alerts.watch({ connectionId }), (all) =>
    all.some(({ ruleId, isHostFailure }) => ruleId === 'away' && isHostFailure === false),
  )
  await advance(120)
  await cut()
  await advance(200)
  expect(sentBy(host)).toEqual([expect.stringContaining('prod is unreachable')])
  expect(sentBy(laptop)).toEqual([expect.stringContaining('The always-on host server is unreachable')])
})

it('lists the host’s failures and outage as problems, and mutes them there', async () => {
  const { host, window, connectionId, remoteId, cut } = await openLinkedApps()
  const waitForRow = (id: string, mutedUntil: string | null = null) =>
    vi.waitFor(async () => {
      const rows = await firstOf(window.problems.watch({ connectionId }))
      expect(rows).toContainEqual(expect.objectContaining({ id, mutedUntil }))
    }, 10_000)
  const entry = { connectionName: '', who: 'ana', via: 'rest', text: '', command: null, detail: '' } as const
  const { audit } = host.app.transferSource().store
  // The alert rule for failed operations is off.
  audit.add({ ...entry, connectionId: remoteId, what: 'image.pull', target: 'redis', outcome: 'failed' })
  await waitForRow('operation redis')
  await window.problems.mute({ connectionId, ids: ['operation redis'], until: UNTIL_RESOLVED })
  expect(await firstOf(host.client.problems.watch({ connectionId: remoteId }))).toContainEqual(
    expect.objectContaining({ id: 'operation redis', mutedUntil: UNTIL_RESOLVED }),
  )
  await cut()
  await waitForRow('self host')
  await window.problems.mute({ connectionId, ids: ['self host'], until: UNTIL_RESOLVED })
  await waitForRow('self host', UNTIL_RESOLVED)
})

it('lists a copied webhook once, and changes it on both sides', async () => {
  const { laptop, host, window } = await openLinkedApps()
  const { id } = await laptop.client.alerts.addChannel(webhook)
  const remote = await host.client.alerts.addChannel(webhook)
  const command = await window.alerts.addChannel({ kind: 'command', name: 'Script', target: 'true' })
  await expect
    .poll(() => listChannels(window))
    .toMatchObject([{ id, host: 'server', isHostOnly: false }, command])

  await window.alerts.saveRule({ ...(await findRule(window, 'node')), minutes: 9 })
  expect(await findRule(host.client, 'node')).toMatchObject({ minutes: 9, channels: [remote.id] })
  expect(await findRule(laptop.client, 'node')).toMatchObject({ minutes: 9, channels: [id, command.id] })

  const quiet = { from: '22:00', to: '07:00' }
  await window.alerts.changeChannel({ id, to: { ...webhook, name: 'Ops', target: '' } })
  await window.alerts.setQuietHours({ id, quiet })
  await expect(
    window.alerts.changeChannel({ id, to: { ...webhook, target: 'http://127.0.0.1/' } }),
  ).rejects.toThrow('cannot reach')
  for (const { client } of [laptop, host])
    expect((await listChannels(client))[0]).toMatchObject({ name: 'Ops', quiet })
  await window.alerts.testChannel({ id })
  expect([laptop.requests.length, host.requests.length]).toEqual([0, 1])
  await window.alerts.removeChannel({ id })
  expect(await listChannels(window)).toEqual([command])
})

it('shows what only the host has, and copies a webhook whose address is entered again', async () => {
  const { host, window } = await openLinkedApps()
  const { id } = await host.client.alerts.addChannel(webhook)
  await host.client.alerts.saveRule({ ...(await findRule(host.client, 'node')), on: false })
  await expect
    .poll(() => window.alerts.rules())
    .toMatchObject({ channels: [{ id, isHostOnly: true }], host: { differingRules: ['node'] } })
  await window.alerts.changeChannel({ id, to: webhook })
  expect(await listChannels(window)).toMatchObject([{ isHostOnly: false }])
})

it('shares an email channel and its password, unless its server is on this computer', async () => {
  const { laptop, host, window } = await openLinkedApps()
  const { id } = await window.alerts.addChannel(email)
  const relay = await window.alerts.addChannel({ ...email, server: 'localhost' })
  await window.alerts.changeChannel({ id, to: { ...email, user: '', password: '', to: ['bo@lab.test'] } })
  const changed = { target: 'bo@lab.test', usable: true }
  expect(await listChannels(host.client)).toMatchObject([changed])
  expect(await listChannels(laptop.client)).toMatchObject([changed, relay])
  expect(await listChannels(window)).toMatchObject([{ id, host: 'server', isHostOnly: false }, relay])
})

it('lists a moved channel once, even if its credentials are lost right after the move', async () => {
  const { laptop, window, connectionId } = await openLinkedApps()
  const { id } = await laptop.client.alerts.addChannel(webhook)
  const { actions } = laptop.client
  const { id: operationId } = await actions.run({ connectionId, action: { kind: 'alwaysOn.move' } })
  await expect
    .poll(() => actions.get({ operationId }), { timeout: 20_000 })
    .toMatchObject({ state: 'converged' })
  vi.spyOn(Secrets.prototype, 'get').mockReturnValue(null)
  await expect.poll(() => listChannels(window)).toMatchObject([{ id, host: 'server' }])
})

it('changes no shared setting while the host is away', async () => {
  const { laptop, window, cut } = await openLinkedApps()
  const { id } = await window.alerts.addChannel(webhook)
  const before = await laptop.client.alerts.rules()
  await cut()
  await expect(window.alerts.removeChannel({ id })).rejects.toThrow('unreachable')
  await expect(window.alerts.addChannel(webhook)).rejects.toThrow('unreachable')
  await expect(window.alerts.removeRule({ id: 'node' })).rejects.toThrow('unreachable')
  await expect(window.alerts.saveRule({ ...(await findRule(window, 'node')), on: false })).rejects.toThrow(
    'unreachable',
  )
  expect(await laptop.client.alerts.rules()).toEqual(before)
  await window.alerts.saveRule({ ...(await findRule(window, 'host')), on: false })
  expect(await findRule(window, 'host')).toMatchObject({ on: false })
})

it('reports a lost webhook address only if the host does not have the webhook', async () => {
  fakePolling()
  const { laptop, window, connectionId } = await openLinkedApps({ laptop: { worksInBackground: true } })
  await window.alerts.addChannel({ ...webhook, rules: [] })
  await window.alerts.addChannel({ ...webhook, name: 'Local', target: 'http://127.0.0.1:9/', rules: [] })
  const address = vi.spyOn(Secrets.prototype, 'get').mockReturnValue(null)
  onTestFinished(() => address.mockRestore())
  await advance(90)
  const alerts = alertStoreOf(laptop)
    .listRecent(connectionId)
    .filter(({ ruleId }) => ruleId === 'channel')
  expect(alerts).toMatchObject([{ text: 'Alerts to Local are not being delivered' }])
})

it('gives copied quiet hours this computer’s time zone, unless they were changed on the host', async () => {
  const { laptop, host, window } = await openLinkedApps()
  const quiet = { from: '22:00', to: '07:00' }
  const { timeZone } = Intl.DateTimeFormat().resolvedOptions()
  for (const [index, onHost] of [{ from: '06:00' }, { timeZone: 'Asia/Thimphu' }, {}].entries()) {
    const channel = { ...webhook, target: `${webhook.target}${index}` }
    await laptop.client.alerts.addChannel({ ...channel, quiet })
    await host.client.alerts.addChannel({ ...channel, quiet: { ...quiet, ...onHost } })
  }
  await window.alerts.addChannel({ ...webhook, quiet })
  await expect
    .poll(async () => (await listChannels(host.client)).map((each) => each.quiet?.timeZone))
    .toEqual([undefined, 'Asia/Thimphu', timeZone, timeZone])

  // The migration runs once, so a later choice of the host's own zone stays.
  const { id } = (await listChannels(host.client))[2]!
  await host.client.alerts.setQuietHours({ id, quiet })
  await window.alerts.addChannel({ ...webhook, target: `${webhook.target}later` })
  expect((await listChannels(host.client))[2]?.quiet?.timeZone).toBeUndefined()
})
