import { beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import type { Client } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { pause } from '#shared/util/pause.ts'
import { fakeHost, openInstance, reportVersion, waitForEnd } from '#testing/alwaysOnHost/hostFixture.ts'
import { openLinkedApps, until, windowOf } from '#testing/alwaysOnHost/linkedApps.ts'
import { startFastClock } from '#testing/fastClock.ts'
import * as configs from '#core/docker/api/internalConfigs.ts'
import { HostConnection } from '../hostConnection.ts'
import { readRules } from '../ruleHandover.ts'

beforeAll(startFastClock)

const when = { kind: 'schedule', words: 'yearly', cron: '0 3 1 7 *', timeZone: 'UTC' } as const
const listOn = async (client: Client, id: string) => (await readRules(client, id)).rules.map(({ on }) => on)
const waitForDisconnect = (client: Client) =>
  until(client.connections.watch(), ([first]) => first?.glance.link.state === 'idle')

/** Without background work, the host ignores stop orders, like an older build. */
async function open(deps?: Parameters<typeof openLinkedApps>[0]) {
  const apps = await openLinkedApps({ ...deps, speed: 1 })
  onTestFinished(() => void vi.restoreAllMocks())
  const { laptop, host, connectionId, remoteId, service } = apps
  const { client } = laptop
  const draft = {
    name: 'Scale',
    on: true,
    when,
    actions: [{ kind: 'service.scale', service, replicas: 2 } as const],
  }
  const { id } = await client.automation.add({ ...draft, connectionId })
  const move = async () =>
    waitForEnd(client, (await client.actions.run({ connectionId, action: { kind: 'alwaysOn.move' } })).id)
  await move()
  const both = async () => ({
    here: await listOn(client, connectionId),
    there: await listOn(host.client, remoteId),
  })
  return { ...apps, id, draft, move, both }
}

it('returns the rules of a dead host, which runs no overdue rule when it starts again', async () => {
  const { window, laptop, host, id, cut, connectionId, remoteId, waitForState } = await open()
  const { rules } = host.app.transferSource()
  rules.import({ ...rules.export(id)!, nextAt: new Date(0).toISOString() })
  await cut()
  expect(await window.alwaysOn.planForget()).toMatchObject({ ruleCount: 1, consequences: [{ tone: 'ok' }] })
  expect(await window.alwaysOn.forget()).toEqual({ isPending: false })
  expect(await laptop.client.automation.get({ id })).toMatchObject({ on: true, connectionId })
  await waitForState('none')
  await laptop.app.close()

  const list = vi.spyOn(configs, 'listInternalConfigs').mockRejectedValue(new AppError('timeout', 'Slow.'))
  const { client } = await openInstance({ homeDir: host.snapshot(), worksInBackground: true })
  await client.services.list({ connectionId: remoteId })
  await pause(20_000, new AbortController().signal)
  list.mockRestore()
  await waitForDisconnect(client)
  expect(await client.automation.get({ id })).toMatchObject({ on: false, last: null })
})

it('stops a running host that this computer cannot reach', async () => {
  const { window, host, cut, both } = await open({ host: { worksInBackground: true } })
  await cut()
  await window.alwaysOn.forget()
  await waitForDisconnect(host.client)
  expect(await both()).toEqual({ here: [true], there: [false] })
})

it('does not stop a colleague’s host', async () => {
  const { window, engine, draft, cut } = await open()
  const { client: other } = await openInstance({ worksInBackground: true })
  const { id } = await other.connections.add({
    name: 'prod',
    endpoint: { kind: 'local', socket: engine.socketPath },
  })
  await cut()
  await window.alwaysOn.forget()
  await other.automation.add({ ...draft, connectionId: id, when: { ...when, cron: '* * * * *' } })
  await until(other.automation.watch({ connectionId: id }), ({ runs }) => runs[0]?.outcome === 'done')
})

it('sets a running host’s heartbeat, stops it with the rules, and can use the host again', async () => {
  const { window, host, laptop, connectionId, remoteId, both, restore, move, waitForState } = await open()
  await window.heartbeat.set({ url: 'http://127.0.0.1:1/ping' })
  expect(await window.heartbeat.get()).toMatchObject({ isOnHost: true })
  await host.client.automation.followLabels({ connectionId: remoteId, on: true })
  expect(await window.alwaysOn.forget()).toEqual({ isPending: false })
  expect(await both()).toEqual({ here: [true], there: [false] })
  expect(await host.client.heartbeat.get()).toBeNull()
  expect((await readRules(host.client, remoteId)).followsLabels).toBe(false)
  expect((await readRules(laptop.client, connectionId)).followsLabels).toBe(true)
  await restore('clusterUnreachable')
  await move()
  await waitForState('connected')
  expect(await both()).toEqual({ here: [], there: [true] })
})

it('keeps the host connected while it runs an operation', async () => {
  const { window, host, remoteId, service, both } = await open()
  const running = { connectionId: remoteId, state: 'running', target: { name: service } }
  const actions = {
    ...host.client.actions,
    watch: vi.fn().mockImplementation(async function* () {
      yield { operations: [running] }
    }),
  }
  connectTo({ ...host.client, actions })
  expect(await window.alwaysOn.forget()).toEqual({ isPending: true })
  expect(await both()).toEqual({ here: [true], there: [false] })
  await host.client.cluster.info({ connectionId: remoteId })
})

function connectTo(client: Client): void {
  vi.spyOn(HostConnection.prototype, 'connect').mockResolvedValue({
    host: { address: '', close: async () => {} },
    remote: fakeHost(client),
  })
}

it('warns about an older version, and stops it after a restart, once the cluster is connected', async () => {
  const { window, laptop, host, connectionId, remoteId, cut, restore, waitForState } = await open()
  await reportVersion(host, '0.1.0')
  await restore('outdated')
  await cut()
  await window.connections.disconnect({ id: connectionId })
  expect(JSON.stringify(await window.alwaysOn.planForget())).toMatch(/prod is not connected.*another version/)
  expect(await window.alwaysOn.forget()).toEqual({ isPending: true })
  await waitForState('none')
  connectTo(host.client)
  const { client } = await openInstance({
    homeDir: laptop.snapshot(),
    host: 'desktop',
    worksInBackground: true,
  })
  await client.connections.connect({ id: connectionId })
  await waitForDisconnect(host.client)
  expect(await listOn(host.client, remoteId)).toEqual([false])
})

it('stops a running host of an older version at once, and returns its rules', async () => {
  const { window, host, restore, both } = await open()
  await reportVersion(host, '0.1.0')
  await restore('outdated')
  expect(await window.alwaysOn.forget()).toEqual({ isPending: false })
  expect(await both()).toEqual({ here: [true], there: [false] })
})

it('turns the rules off for a second person who forgets the host, but not after a new move', async () => {
  const { window, laptop, id, connectionId, cut, restore, move } = await open()
  await cut()
  const colleague = windowOf(await openInstance({ homeDir: laptop.snapshot() }))
  await colleague.services.list({ connectionId })
  await window.alwaysOn.forget()
  await colleague.alwaysOn.forget()
  expect(await colleague.automation.get({ id })).toMatchObject({
    on: false,
    problem: { code: 'hostForgotten' },
  })
  await restore()
  await move()
  expect((await window.alwaysOn.planForget()).consequences).toMatchObject([{ tone: 'ok' }])
})

it('leaves a read-only cluster to the host, and does not move a rule that returned turned off', async () => {
  const { window, connectionId, both, restore } = await open()
  await window.connections.update({ id: connectionId, readOnly: true })
  expect(await window.alwaysOn.forget()).toEqual({ isPending: false })
  expect(await both()).toEqual({ here: [false], there: [true] })
  await restore()
  expect(await window.alwaysOn.plan()).toMatchObject([{ staying: [{ name: 'Scale' }] }])
})

it('follows the host’s rules without an open page, and does not duplicate a local rule', async () => {
  const { window, laptop, host, draft, connectionId, remoteId, cut, both } = await open()
  await laptop.client.automation.add({ ...draft, connectionId })
  await host.client.automation.add({ ...draft, name: 'Spare', on: false, connectionId: remoteId })
  await pause(5000, new AbortController().signal)
  await cut()
  await window.alwaysOn.forget()
  expect((await both()).here).toEqual([true, false])
})

it('refuses to switch from a dead host to a server without its rules', async () => {
  const { cut, restore } = await open()
  await cut()
  connectTo((await openInstance()).client)
  await expect(restore()).rejects.toThrow('does not have the rules of server')
})
