// Tests the default alert rules in outages, with real SSH and a real disk.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { contract } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { firstOf } from '#shared/util/streams.ts'
import { keychain } from '#testing/appFixture.ts'
import { connectTestApp, type LabApp } from '#testing/lab/labApp.ts'
import type { Message } from '../../../src/main/features/alerts/alertMessage.ts'

const FIVE_MINUTES = { timeout: 300_000, interval: 1_000 }

describe.skipIf(!canStartLab)('alerts in an outage, on the lab', { timeout: 900_000 }, () => {
  let lab: FreshLab
  let deck: LabApp
  let homeDir: string
  const messages: Message[] = []
  const fetch: typeof globalThis.fetch = async (url, request) => {
    messages.push(await new Request(url, request).json())
    return new Response('ok')
  }
  const start = async () => {
    deck = await connectTestApp(
      () => lab.ssh('node1'),
      () => [],
      true,
      { homeDir, secrets: keychain, fetch },
    )
  }
  const client = () => localClient(contract, deck.app.handlers, deck.context.caller)
  const listProblems = async () =>
    (await firstOf(client().problems.watch({ connectionId: deck.connectionId }))).flatMap(
      (row) => row.problems,
    )
  const takeMessages = async () => {
    await expect.poll(() => messages, FIVE_MINUTES).not.toEqual([])
    return messages.splice(0)
  }

  beforeAll(async () => {
    lab = await freshLab({ hosts: 1, managers: 1 })
    await lab.lab('disk', '32m')
    homeDir = mkdtempSync(join(lab.folder, 'disk', 'home-'))
    await start()
    await client().alerts.addChannel({ kind: 'webhook', name: 'Chat', target: 'http://127.0.0.1:9/' })
  })
  afterAll(async () => {
    await deck.close()
    await lab.down()
  })

  it('reports a swarm that is locked after a power cut, also across a restart', async () => {
    await deck.runToEnd({ kind: 'swarm.autolock', on: true, keepKey: true })
    await lab.lab('kill', 'node1')
    await lab.lab('start', 'node1')
    const alert = { severity: 'critical', text: 'lab is locked' }
    expect(await takeMessages()).toMatchObject([{ state: 'firing', alerts: [alert] }])

    await deck.close()
    await start()
    // An alert resolves a minute after its problem has gone.
    await delay(90_000)
    expect(messages).toEqual([])
    expect(await listProblems()).toMatchObject([alert])

    expect(await deck.runToEnd({ kind: 'swarm.unlock' })).toMatchObject({ state: 'converged' })
    expect(await takeMessages()).toMatchObject([{ state: 'resolved', alerts: [alert] }])
    expect(await listProblems()).toEqual([])
  })

  it('reports a full disk under the data folder', async () => {
    const filler = join(homeDir, 'filler')
    const fill = () => expect(() => writeFileSync(filler, Buffer.alloc(32 << 20))).toThrow('ENOSPC')
    fill()
    const alert = { because: expect.stringContaining('disk is full') }
    expect(await takeMessages()).toMatchObject([{ state: 'firing', alerts: [alert] }])
    expect(await listProblems()).toMatchObject([alert])
    rmSync(filler)
    expect(await takeMessages()).toMatchObject([{ state: 'resolved', alerts: [alert] }])

    await deck.close()
    fill()
    await expect(start()).rejects.toMatchObject({ hint: expect.stringContaining('Free up space') })
    rmSync(filler)
    await start()
  })

  it('sends nothing after the user has taken the server out of its swarm', async () => {
    const { rules } = await client().alerts.rules()
    await client().alerts.saveRule({ ...rules.find(({ id }) => id === 'away')!, minutes: 0 })
    expect(await deck.runToEnd({ kind: 'swarm.leave', force: true, typedName: 'lab' })).toMatchObject({
      state: 'converged',
    })
    await delay(90_000)
    expect(messages).toEqual([])
  })
})
