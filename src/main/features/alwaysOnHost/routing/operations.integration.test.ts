import { expect, it } from 'vitest'
import { firstOf } from '#shared/util/streams.ts'
import { openLinkedApps, until } from '#testing/alwaysOnHost/linkedApps.ts'

it('lists an operation of the host through an outage, and stops, undoes and clears it there', async () => {
  const { window, host, laptop, connectionId, remoteId, service, cut, restore } = await openLinkedApps({
    speed: 0.01,
  })
  const action = { kind: 'service.scale', service, replicas: 7 } as const
  const { id } = await host.client.actions.run({ connectionId: remoteId, action })
  const iterator = window.actions.watch()[Symbol.asyncIterator]()
  const changes = { [Symbol.asyncIterator]: () => ({ next: () => iterator.next() }) }
  const next = async (state: string) =>
    (await until(changes, ({ operations }) => operations[0]?.state === state)).operations
  expect(await next('running')).toMatchObject([{ id, connectionId, host: 'server' }])
  await cut()
  expect(await next('detached')).toMatchObject([{ detail: expect.stringContaining('server is unreachable') }])
  const undo = { connectionId, action: { ...action, replicas: 1 }, follows: id }
  await expect(window.actions.run(undo)).rejects.toThrow('server is unreachable')
  await restore()
  await window.actions.detach({ operationId: id })
  expect(await host.client.actions.get({ operationId: id })).toMatchObject({ state: 'detached' })
  expect(await window.actions.run(undo)).toMatchObject({ connectionId, host: 'server' })
  expect((await firstOf(laptop.client.actions.watch())).operations).toEqual([])
  await window.actions.clear({ operationIds: [id] })
  await until(changes, ({ removed }) => removed.includes(id))
})

it('merges both audit logs, and keeps the host’s entries while it is away', async () => {
  const { window, connectionId, cut } = await openLinkedApps()
  const entries = await window.actions.audit({ connectionId })
  expect(new Set(entries.map(({ host }) => host))).toEqual(new Set([undefined, 'server']))
  expect(new Set(entries.map(({ id }) => id)).size).toBe(entries.length)
  await cut()
  expect(await window.actions.audit({ connectionId })).toEqual(entries)
})
