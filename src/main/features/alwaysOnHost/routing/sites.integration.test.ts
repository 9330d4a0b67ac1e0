import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { expect, it } from 'vitest'
import { openLinkedApps } from '#testing/alwaysOnHost/linkedApps.ts'
import { createActivityStore } from '../../activity/activityStore.ts'
import { createUptimeStore } from '../../siteChecks/uptimeStore.ts'

it('shows the host’s record and its activity at that time, or this computer’s while the host is away', async () => {
  const { window, host, laptop, connectionId, cut, waitForState } = await openLinkedApps()
  const { swarmId } = await window.cluster.info({ connectionId })
  const since = Date.now() - 3_600_000
  const until = new Date(since).toISOString()
  for (const [name, { app }] of Object.entries({ host, laptop })) {
    using database = new DatabaseSync(join(app.home, 'data', 'swarmdeck.db'), { timeout: 5000 })
    const record = createUptimeStore(database)
    for (const site of ['a.test', `${name}.test`])
      record.add(swarmId, site, { since, until: since + 60_000, down: { cause: name, stack: null } })
    record.save()
    const event = {
      type: 'service',
      action: 'update',
      actorId: '',
      actorName: name,
      text: '',
      tone: 'idle',
    } as const
    createActivityStore(database).add(swarmId, [{ ...event, id: name, at: until, attributes: {} }])
  }
  const read = async () => [
    (await window.sites.uptime({ connectionId })).at(-1)?.site,
    (await window.sites.outages({ connectionId, site: 'a.test' }))[0]?.causes[0],
    (await window.cluster.events({ connectionId, until })).at(-1)?.actorName,
  ]
  expect(await read()).toEqual(['host.test', 'host', 'host'])
  await cut()
  await waitForState('unreachable')
  expect(await read()).toEqual(['laptop.test', 'laptop', 'laptop'])
})

it('lists the activity until a time, with the gap that includes it', async () => {
  const { window, host, connectionId, remoteId, service } = await openLinkedApps()
  const { swarmId } = await window.cluster.info({ connectionId })
  using database = new DatabaseSync(join(host.app.home, 'data', 'swarmdeck.db'), { timeout: 5000 })
  const hoursAgo = (hours: number) => Date.now() - hours * 3_600_000
  createActivityStore(database).markWatched(swarmId, hoursAgo(9000), hoursAgo(8999))
  createActivityStore(database).markWatched(swarmId, hoursAgo(8997), Date.now())
  const until = new Date(hoursAgo(8998)).toISOString()
  expect((await window.cluster.events({ connectionId, until })).map(({ action }) => action)).toEqual([
    'begin',
    'gap',
  ])

  await host.client.actions.run({ connectionId: remoteId, action: { kind: 'service.restart', service } })
  const readActions = async (time: string) =>
    (await window.actions.audit({ connectionId, until: time })).map(({ what }) => what)
  expect(await readActions(new Date().toISOString())).toContain('service.restart')
  expect(await readActions(until)).toEqual([])
})
