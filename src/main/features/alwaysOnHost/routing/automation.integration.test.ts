import { expect, it, vi } from 'vitest'
import type { Client } from '#shared/contract/index.ts'
import { firstOf } from '#shared/util/streams.ts'
import { openInstance } from '#testing/alwaysOnHost/hostFixture.ts'
import { openLinkedApps, until, windowOf } from '#testing/alwaysOnHost/linkedApps.ts'
import { stub } from '#testing/stub.ts'
import { HostRules } from './hostRules.ts'

const when = { kind: 'schedule', words: 'daily at 03:00', cron: '0 3 * * *', timeZone: 'UTC' } as const
const listRules = async (client: Client, connectionId: string) =>
  (await firstOf(client.automation.watch({ connectionId }))).rules

async function open() {
  const apps = await openLinkedApps()
  const { connectionId, service } = apps
  const actions = [{ kind: 'service.scale', service, replicas: 2 } as const]
  return {
    ...apps,
    draft: { connectionId, name: 'Nightly', on: true, when, actions },
    here: () => listRules(apps.laptop.client, connectionId),
    there: () => listRules(apps.host.client, apps.remoteId),
  }
}

it('creates a rule on the host, and runs, edits and removes it there', async () => {
  const { window, draft, connectionId, here, there } = await open()
  const { id } = await window.automation.add(draft)
  expect(await here()).toEqual([])
  await window.automation.add({ ...draft, name: 'Own', on: false, runOn: 'local' })
  const run = await window.automation.run({ id })
  const { rules, runs } = await until(window.automation.watch({ connectionId }), (all) => all.runs.length > 0)
  expect(rules.map((rule) => [rule.name, rule.host, rule.connectionId])).toEqual([
    ['Nightly', 'server', connectionId],
    ['Own', undefined, connectionId],
  ])
  expect(runs).toMatchObject([{ id: run.id, ruleId: id }])
  await window.automation.change({ id, to: { overlap: 'wait' } })
  await window.automation.change({ id, to: { on: false } })
  expect(await there()).toMatchObject([{ overlap: 'wait', on: false }])
  await window.automation.remove({ id })
  expect(await there()).toEqual([])
})

it('keeps a rule here if it needs this computer, and refuses such an edit on the host', async () => {
  const { window, laptop, draft, connectionId, here } = await open()
  await laptop.client.backups.saveDestination({
    name: 'disk',
    isNew: true,
    place: { kind: 'folder', path: laptop.app.home },
  })
  const actions = [{ kind: 'backup.create' as const, sources: [], destination: 'disk' }]
  expect(await window.automation.localReason({ connectionId, when, actions })).toContain(
    '“disk” is on this computer',
  )
  await window.automation.add({ ...draft, actions })
  expect(await here()).toHaveLength(1)
  const { id } = await window.automation.add({ ...draft, on: false })
  await expect(window.automation.change({ id, to: { actions } })).rejects.toThrow(
    'server cannot run this rule',
  )
})

it('lists the host’s rules after a restart without the host, and uses this computer only on request', async () => {
  const { window, laptop, draft, connectionId, cut, here } = await open()
  const { id } = await window.automation.add({ ...draft, on: false })
  await cut()
  const restarted = windowOf(await openInstance({ homeDir: laptop.snapshot() }))
  expect(await listRules(restarted, connectionId)).toMatchObject([{ id, host: 'server' }])
  await expect(window.automation.run({ id })).rejects.toThrow('server is unreachable')
  await expect(window.automation.add(draft)).rejects.toThrow('server is unreachable')
  await window.automation.add({ ...draft, runOn: 'local' })
  expect(await here()).toHaveLength(1)
})

it('never enables a rule twice, even after a lost response', async () => {
  const { window, host, draft, cut, restore, there } = await open()
  const { add } = host.app.handlers.automation
  vi.spyOn(host.app.handlers.automation, 'add').mockImplementationOnce((...request) =>
    add(...request).finally(() => void cut()),
  )
  const local = { ...draft, runOn: 'local' } as const
  await expect(window.automation.add(draft)).rejects.toMatchObject({ code: 'rpc.disconnected' })
  await expect(window.automation.add(local)).rejects.toThrow('may already have this rule')
  await restore()
  const { id } = await window.automation.add(draft)
  expect(await there()).toHaveLength(1)
  await expect(window.automation.add(local)).rejects.toThrow('already does this on server')
  await window.automation.change({ id, to: { on: false } })
  await window.automation.add(local)
  await expect(window.automation.change({ id, to: { on: true } })).rejects.toThrow(
    'already does this on this computer',
  )
})

it('follows autoscaler labels on the host only', async () => {
  const { window, laptop, host, connectionId, remoteId } = await open()
  const follows = async (client: Client, id: string) =>
    (await firstOf(client.automation.watch({ connectionId: id }))).followsLabels
  await laptop.client.automation.followLabels({ connectionId, on: true })
  for (const on of [true, false]) {
    await window.automation.followLabels({ connectionId, on })
    expect([await follows(laptop.client, connectionId), await follows(host.client, remoteId)]).toEqual([
      false,
      on,
    ])
  }
})

it('lends the host’s rights neither to a named token nor to a read-only connection', async () => {
  const { window, laptop, draft, connectionId } = await open()
  const { id } = await window.automation.add(draft)
  const { windowHandlers, context } = laptop.app
  await expect(
    windowHandlers.automation.remove({ id }, { ...context, caller: stub({ access: {} }) }),
  ).rejects.toThrow('does not exist')
  await window.connections.update({ id: connectionId, readOnly: true })
  await expect(window.automation.add(draft)).rejects.toThrow('read-only')
  await expect(window.automation.run({ id })).rejects.toThrow('read-only')
})

it('points the host’s backup rules at a moved volume, or names the rules that it could not update', async () => {
  const refresh = vi.spyOn(HostRules.prototype, 'refresh')
  const { window, host, draft, connectionId, remoteId, cut, there } = await open()
  const sources = [{ kind: 'volume', volume: 'old', node: 'node1' } as const]
  const actions = [{ kind: 'backup.create', destination: 'disk', sources } as const]
  const { id } = await host.client.automation.add({ ...draft, connectionId: remoteId, actions })
  await window.automation.change({ id, to: { name: 'Data' } })
  const hostRules = refresh.mock.contexts.find((each) => each instanceof HostRules)
  const move = (from: string) =>
    hostRules?.followMove(connectionId, { from, to: `${from}2`, nodes: [], isOldInUse: false })
  expect(await move('old')).toEqual([])
  expect(await there()).toMatchObject([{ actions: [{ sources: [{ volume: 'old2' }] }] }])
  await hostRules?.refresh(connectionId)
  await cut()
  expect(await move('old2')).toEqual([expect.stringMatching(/on server were not updated.*Edit “Data”/)])
  expect(await move('other')).toEqual([])
})
