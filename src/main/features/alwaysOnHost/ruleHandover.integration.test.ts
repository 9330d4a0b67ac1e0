// Tests moving a cluster between two app instances. The move is interrupted at each request that writes data
// to the always-on host.
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { readRules } from './ruleHandover.ts'
import {
  advance,
  attach,
  fakePolling,
  lostConnection,
  openInstance,
  reportVersion,
  waitForEnd,
  type Instance,
} from '#testing/alwaysOnHost/hostFixture.ts'
import { firstOf } from '#shared/util/streams.ts'

const WEBHOOK = 'https://chat.invalid/hook-secret'
const HEARTBEAT = 'https://monitor.invalid/ping-secret'
const desktopDeps = { host: 'desktop', worksInBackground: true } as const
const quiet = { from: '22:00', to: '07:00', exceptCritical: true }

async function setUp() {
  fakePolling()
  const [desktop, host] = await Promise.all([openInstance(desktopDeps), openInstance()])
  const addCluster = async ({ app, client }: Instance) =>
    (
      await client.connections.add({
        name: 'prod',
        endpoint: { kind: 'local', socket: join(app.home, 'none') },
      })
    ).id
  const [connectionId, remoteId] = await Promise.all([addCluster(desktop), addCluster(host)])
  const { alerts, automation, heartbeat, connections } = desktop.client
  await connections.connect({ id: connectionId }).catch(() => {})
  const rule = { connectionId, on: true, actions: [{ kind: 'service.restart' as const, service: 'web' }] }
  const when = { kind: 'figure', figure: 'disk', over: 70 } as const
  await alerts.saveRule({ id: 'custom', name: 'Custom', on: true, when, minutes: 1, only: [], channels: [] })
  await alerts.addChannel({ kind: 'webhook', name: 'Chat', target: WEBHOOK, quiet })
  await automation.add({ ...rule, name: 'A', when: { kind: 'alert', rule: 'custom' } })
  await automation.add({ ...rule, name: 'B', when: { kind: 'alert', rule: 'disk' } })
  await automation.add({ ...rule, name: 'Off', on: false, when: { kind: 'alert', rule: 'node' } })
  await automation.followLabels({ connectionId, on: true })
  await heartbeat.set({ url: HEARTBEAT })
  const link = await attach(desktop, host)

  const stateOf = async ({ client }: Instance, id: string) => {
    const { rules, followsLabels } = await readRules(client, id)
    return {
      rules: Object.fromEntries(rules.map(({ name, on }) => [name, on])),
      followsLabels,
      hasHeartbeat: (await client.heartbeat.get()) !== null,
    }
  }
  const start = ({ client } = desktop) =>
    client.actions.run({ connectionId, action: { kind: 'alwaysOn.move' } })
  return {
    desktop,
    host,
    link,
    connectionId,
    start,
    move: async (on = desktop) => waitForEnd(on.client, (await start(on)).id),
    /** Returns the state of the desktop app and of the host. */
    state: (on = desktop) => Promise.all([stateOf(on, connectionId), stateOf(host, remoteId)]),
    /**
     * Runs `act` once at `point`. For example, `alwaysOn.takeRule after 2` means after the second `takeRule`
     * request.
     */
    at: (point: string, act: () => unknown) => {
      const counts = new Map<string, number>()
      link.intercept = (method, moment) => {
        const key = `${method} ${moment}`
        counts.set(key, (counts.get(key) ?? 0) + 1)
        return `${key} ${counts.get(key)}` === point ? act() : undefined
      }
    },
    moveAlerts: async ({ client } = desktop) =>
      (await firstOf(client.alerts.watch({ connectionId }))).filter(
        ({ ruleName, endedAt }) => ruleName === 'Automation failed' && endedAt === null,
      ),
  }
}

/**
 * Advances time to the next check of the always-on host, and waits for the operations that the check starts.
 */
async function recover({ client }: Instance): Promise<void> {
  await advance(35)
  for (const { id } of (await firstOf(client.actions.watch())).operations) await waitForEnd(client, id)
}

const EVERYTHING = { rules: { A: true, B: true, Off: false }, followsLabels: true, hasHeartbeat: true }
const NOTHING = { rules: {}, followsLabels: false, hasHeartbeat: false }
const NOT_MOVED = [EVERYTHING, NOTHING]
const MOVED = [NOTHING, EVERYTHING]

it('treats an alert rule with an earlier default name as unedited', async () => {
  const { desktop, host } = await setUp()
  const rule = (await desktop.client.alerts.rules()).rules.find(({ id }) => id === 'away')!
  await host.client.alerts.saveRule({ ...rule, name: 'Cluster out of reach', channels: [] })
  expect(await desktop.client.alwaysOn.plan()).toMatchObject([{ alertRules: ['Custom'], keptAlertRules: [] }])
  await desktop.client.alerts.saveRule({ ...rule, minutes: 20 })
  expect(await desktop.client.alwaysOn.plan()).toMatchObject([
    { alertRules: ['Cluster unreachable', 'Custom'], keptAlertRules: [] },
  ])
})

describe('alert channels', () => {
  it('are copied once with their secrets and alert rules, and also remain on this computer', async () => {
    const { desktop, host, move, state } = await setUp()
    const { alerts, alwaysOn, actions } = desktop.client
    const [disk, node] = ['disk', 'node'].map(async (id) =>
      (await alerts.rules()).rules.find((each) => each.id === id)!,
    )
    await alerts.saveRule({ ...(await disk!), minutes: 20 })
    await host.client.alerts.saveRule({ ...(await node!), minutes: 30, channels: [] })
    await alerts.addChannel({ kind: 'command', name: 'Script', target: 'true' })
    await alerts.addChannel({ kind: 'webhook', name: 'Loopback', target: 'http://127.0.0.1:9/' })
    const plan = await alwaysOn.plan()
    expect(plan).toMatchObject([
      {
        channels: ['Chat'],
        localChannels: [{ name: 'Desktop notifications' }, { name: 'Script' }, { name: 'Loopback' }],
        alertRules: ['Disk filling', 'Custom'],
        keptAlertRules: ['Node down'],
        notifies: true,
        heartbeat: 'moves',
      },
    ])
    const operations = [await move(), await move()]
    expect(operations).toMatchObject([{ state: 'converged' }, { state: 'converged' }])
    expect(await state()).toEqual(MOVED)

    const { rules, channels } = await host.client.alerts.rules()
    expect(channels).toMatchObject([{ name: 'Chat', usable: true, quiet }])
    const id = channels[0]!.id
    expect(Object.fromEntries(rules.map((rule) => [rule.id, rule]))).toMatchObject({
      automation: { channels: [id] },
      custom: { channels: [id] },
      disk: { minutes: 20 },
      node: { minutes: 30, channels: [id] },
    })
    await host.client.alerts.testChannel({ id })
    await host.client.heartbeat.test()
    expect(host.requests.map(({ url }) => url)).toEqual([WEBHOOK, HEARTBEAT])
    expect((await alerts.rules()).channels).toHaveLength(3)
    const audits = [await actions.audit({ limit: 50 }), await host.client.actions.audit({ limit: 50 })]
    expect(JSON.stringify([plan, operations, audits, desktop.app.logged, host.app.logged])).not.toContain(
      '-secret',
    )
  })

  it('are flagged as missing in the plan if nobody would be notified', async () => {
    const { client } = (await setUp()).desktop
    for (const { id } of (await client.alerts.rules()).channels) await client.alerts.removeChannel({ id })
    expect(await client.alwaysOn.plan()).toMatchObject([
      { channels: [], alertRules: ['Custom'], notifies: false },
    ])
  })
})

it('does not move a rule whose trigger is disabled on the host, or overwrite the host’s heartbeat', async () => {
  const { host, move, state } = await setUp()
  const disk = (await host.client.alerts.rules()).rules.find(({ id }) => id === 'disk')!
  await host.client.alerts.saveRule({ ...disk, on: false })
  await host.client.heartbeat.set({ url: 'https://other.invalid/' })
  expect(await move()).toMatchObject({ state: 'failed' })
  expect(await state()).toEqual([
    { rules: { B: true }, followsLabels: false, hasHeartbeat: true },
    { ...EVERYTHING, rules: { A: true, Off: false } },
  ])
  expect(await host.client.heartbeat.get()).toMatchObject({ host: 'other.invalid' })
})

it('removes local items only after the host confirms that it has them', async () => {
  const { desktop, host, at, move, state } = await setUp()
  at('heartbeat.set after 1', async () => {
    const [remote] = await host.client.connections.list()
    await host.client.connections.remove({ id: remote!.id })
    await host.client.heartbeat.remove()
  })
  expect(await move(desktop)).toMatchObject({ state: 'failed' })
  expect(await state()).toEqual(NOT_MOVED)
})

describe('an interruption', () => {
  // The same code recovers from crashes and lost connections, so most interruption points test only one of
  // the two.
  it.each([
    ['a lost connection', 'connections.test before 1', NOT_MOVED],
    ['a lost connection', 'alerts.saveRule after 1', NOT_MOVED],
    ['a crash', 'alerts.addChannel after 1', NOT_MOVED],
    ['a crash', 'alwaysOn.takeRule before 1', MOVED],
    ['a crash', 'alwaysOn.takeRule after 1', MOVED],
    ['a lost connection', 'alwaysOn.takeRule after 1', MOVED],
    ['a lost connection', 'automation.followLabels after 1', MOVED],
    ['a crash', 'heartbeat.set after 1', MOVED],
  ])('by %s at %s leaves each rule in one place', async (interruption, point, expected) => {
    const { desktop, host, link, connectionId, at, move, state, moveAlerts } = await setUp()
    let homeDir: string | undefined
    at(point, () => {
      if (interruption === 'a crash') homeDir = desktop.snapshot()
      link.error = lostConnection
    })
    expect(await move()).toMatchObject({ state: 'failed', error: { code: 'rpc.disconnected' } })
    let current = desktop
    if (homeDir !== undefined) {
      await desktop.app.close()
      current = await openInstance({ ...desktopDeps, homeDir })
      await current.client.connections.connect({ id: connectionId }).catch(() => {})
    }
    // Clearing the list of operations must not delete their recovery state.
    const { operations } = await firstOf(current.client.actions.watch())
    expect(operations).toHaveLength(1)
    await current.client.actions.clear({ operationIds: operations.map(({ id }) => id) })

    await advance(15)
    const [here, there] = await state(current)
    expect(Object.keys(here.rules)).toEqual(['A', 'B', 'Off'])
    expect(['A', 'B'].filter((name) => here.rules[name] && there.rules[name])).toEqual([])
    expect(await moveAlerts(current)).toHaveLength(expected === MOVED ? 1 : 0)

    link.error = null
    await recover(current)
    expect(await state(current)).toEqual(expected)
    await advance(70)
    expect(await moveAlerts(current)).toEqual([])
    expect(await move(current)).toMatchObject({ state: 'converged' })
    expect(await state(current)).toEqual(MOVED)
    expect((await host.client.alerts.rules()).channels).toHaveLength(1)
  })
})

describe('an unresolved move', () => {
  async function interrupt(point: string) {
    const context = await setUp()
    const { desktop, link, connectionId, at, move } = context
    at(point, () => (link.error = lostConnection))
    await move()
    for (const { id, name } of (await readRules(desktop.client, connectionId)).rules)
      if (name !== 'Off') await desktop.client.automation.change({ id, to: { on: true } })
    return context
  }

  it('keeps a rule that the user re-enabled on this computer, unless the host already runs it', async () => {
    const { desktop, link, start, state } = await interrupt('alwaysOn.takeRule after 1')
    await expect(start()).rejects.toMatchObject({ code: 'engine.conflict' })
    link.error = null
    await recover(desktop)
    const [here, there] = await state()
    for (const name of ['A', 'B'])
      expect([here.rules[name], there.rules[name]].filter((on) => on !== undefined)).toEqual([true])
  })

  it('waits for the update of an older host, and reports that instead of an outage', async () => {
    const { desktop, host, link, connectionId, at, move, state, moveAlerts } = await setUp()
    at('alwaysOn.takeRule before 1', () => (link.error = lostConnection))
    await move()
    const update = await reportVersion(host, '0.4.0')
    link.error = null
    await advance(200)
    expect(await moveAlerts()).toMatchObject([{ because: expect.stringContaining('Update the host.') }])
    const alerts = await firstOf(desktop.client.alerts.watch({ connectionId }))
    expect(alerts.map(({ ruleId }) => ruleId)).not.toContain('host')
    expect((await desktop.client.app.background()).alwaysOn).toMatchObject({ reachable: true })
    const { id } = await desktop.client.actions.run({
      connectionId,
      action: { kind: 'alwaysOn.move', resume: true },
    })
    expect(await waitForEnd(desktop.client, id)).toMatchObject({ error: { code: 'host.otherVersion' } })
    expect((await state())[1]).toEqual(NOTHING)

    update()
    await recover(desktop)
    expect(await state()).toEqual(MOVED)
  })

  it('is abandoned by Forget host, which turns the rules on again', async () => {
    const { desktop, link, at, move, state } = await setUp()
    at('alwaysOn.takeRule before 1', () => (link.error = lostConnection))
    await move()
    await desktop.client.alwaysOn.forget()
    expect(await state()).toEqual(NOT_MOVED)
  })

  it('is abandoned once the host is forgotten and the rules are enabled again', async () => {
    const { desktop, state, moveAlerts } = await interrupt('alwaysOn.takeRule before 1')
    await desktop.client.alwaysOn.detach()
    await advance(80)
    expect([await state(), await moveAlerts()]).toEqual([NOT_MOVED, []])
  })
})

describe.each([
  ['alerts.addChannel before 1', 'stopped', NOT_MOVED],
  ['alwaysOn.takeRule after 1', 'converged', MOVED],
])('at %s', (point, outcome, expected) => {
  it.each(['a stop', 'quitting'])(`%s ends the move as ${outcome}`, async (how) => {
    const { desktop, at, start, state } = await setUp()
    const reached = Promise.withResolvers<void>()
    const released = Promise.withResolvers<void>()
    at(point, () => {
      reached.resolve()
      return released.promise
    })
    const { id } = await start()
    await reached.promise
    expect(desktop.app.status().runningWork).toHaveLength(1)
    await expect(start()).rejects.toMatchObject({ code: 'engine.conflict' })
    const ended =
      how === 'quitting'
        ? desktop.app.close()
        : desktop.client.actions.detach({ operationId: id }).then(() => waitForEnd(desktop.client, id))
    // Unlike the other steps, the rule transfer cannot be canceled. Release the host's response so that the
    // transfer can finish.
    if (expected === MOVED) released.resolve()
    await ended
    const current = how === 'quitting' ? await openInstance({ homeDir: desktop.app.home }) : desktop
    expect(await state(current)).toEqual(expected)
    const entries = await current.client.actions.audit({ limit: 50 })
    expect(
      entries.filter((each) => each.what === 'alwaysOn.move' && each.outcome !== 'refused'),
    ).toMatchObject([{ outcome }])
  })
})
