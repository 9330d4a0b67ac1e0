// Tests losing the local network, using a real SSH connection to a real swarm.
import { setTimeout as delay } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { contract } from '#shared/contract/index.ts'
import type { LinkState } from '#shared/model/connection.ts'
import { isOffline } from '#shared/state/connectionStatus.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { testApp, type TestApp } from '#testing/appFixture.ts'
import { eventually } from '#testing/lab/eventually.ts'

describe.skipIf(!canStartLab)('going offline, on the lab', () => {
  let lab: FreshLab
  let app: TestApp
  let isOnline = false
  beforeAll(async () => {
    lab = await freshLab({ hosts: 1, managers: 1 })
    app = await testApp({ worksInBackground: true, isOnline: () => isOnline })
  })
  afterAll(async () => {
    await app.close()
    await lab.down()
  })

  it('keeps working connections, notifies once about broken connections and reconnects when back online', async () => {
    const client = localClient(contract, app.handlers, app.context.caller)
    const { rules } = await client.alerts.rules(undefined)
    for (const rule of rules)
      if (rule.when.kind === 'away') await client.alerts.saveRule({ ...rule, minutes: 0 })
    for (const name of ['one', 'two']) await client.connections.add({ name, endpoint: lab.ssh('node1') })
    let links: LinkState[] = []
    const notices: unknown[] = []
    void (async () => {
      for await (const all of client.connections.watch(undefined))
        links = all.map(({ glance }) => glance.link)
    })()
    void (async () => {
      for await (const notice of client.alerts.news(undefined)) notices.push(notice)
    })()
    const connectedSince = () => links.map((link) => (link.state === 'connected' ? link.since : null))
    const expectConnected = () => expect(connectedSince()).toEqual([expect.any(String), expect.any(String)])

    // The OS reports that it is offline, but the clusters still respond.
    await eventually(expectConnected)
    const before = connectedSince()
    app.resume()
    await delay(4_000)
    expect(connectedSince()).toEqual(before)

    await lab.lab('cut', 'node1')
    app.resume()
    await eventually(() => expect(links.map(isOffline)).toEqual([true, true]))
    await eventually(() => expect(notices).toHaveLength(1))
    await delay(11_000)
    expect(notices).toMatchObject([{ connectionId: null, title: expect.stringContaining('offline') }])
    expect(app.status()).toMatchObject({ openAlerts: 0, monitoredClusters: 2 })

    // This computer is online again. The clusters are still unreachable, so each now raises an outage alert.
    isOnline = true
    await eventually(() => expect(app.status().openAlerts).toBe(2))
    await lab.lab('heal', 'node1')
    await eventually(expectConnected)
  })
})
