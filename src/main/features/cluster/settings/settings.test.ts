import { describe, expect, it } from 'vitest'
import { action, type ActionInput } from '#shared/actions/index.ts'
import { swarmSettings } from '#shared/model/swarm/swarm.ts'
import { createTestSwarm, preview, run, texts, updates } from '#testing/cluster/swarmActionFixture.ts'
import { formatPeriod, settingsOf } from './swarmSettings.ts'
import { startingSpec } from '#testing/engine/swarmObjects.ts'

const initial = swarmSettings.parse(settingsOf(startingSpec()))

describe('changing the settings', () => {
  it('preserves all other fields, including unknown ones', async () => {
    const swarm = await createTestSwarm()
    const settings = {
      ...initial,
      taskHistory: 3,
      heartbeatSeconds: 7,
      snapshotInterval: 500,
      keepOldSnapshots: 2,
    }
    const accepted = await run(swarm, { kind: 'swarm.settings', settings, from: initial })
    expect(swarm.spec).toEqual({
      ...startingSpec(),
      Orchestration: { TaskHistoryRetentionLimit: 3, FutureField: [1, null] },
      Raft: { SnapshotInterval: 500, KeepOldSnapshots: 2, ElectionTick: 10, HeartbeatTick: 1 },
      Dispatcher: { HeartbeatPeriod: 7e9, AlsoNew: true },
    })
    expect(updates(swarm)[0]?.query.toString()).toBe('version=10')
    expect(accepted.follow).toEqual({ kind: 'nothing', detail: '4 settings changed' })
    expect(accepted.undo).toEqual({ kind: 'swarm.settings', settings: initial, from: settings })
  })

  it('writes a certificate lifetime of years in whole nanoseconds', async () => {
    const swarm = await createTestSwarm()
    await run(swarm, {
      kind: 'swarm.settings',
      settings: { ...initial, certificateSeconds: 5 * 365 * 86_400 },
      from: initial,
    })
    expect(swarm.spec).toMatchObject({ CAConfig: { NodeCertExpiry: 157_680_000_000_000_000 } })
  })

  it('keeps concurrent changes to other settings and rejects conflicting ones', async () => {
    const swarm = await createTestSwarm()
    swarm.spec = { ...startingSpec(), Orchestration: { TaskHistoryRetentionLimit: 9 } }
    await run(swarm, { kind: 'swarm.settings', settings: { ...initial, heartbeatSeconds: 7 }, from: initial })
    expect(swarm.spec).toMatchObject({
      Orchestration: { TaskHistoryRetentionLimit: 9 },
      Dispatcher: { HeartbeatPeriod: 7e9 },
    })
    const both: ActionInput = {
      kind: 'swarm.settings',
      settings: { ...initial, taskHistory: 2 },
      from: initial,
    }
    const expectedError = {
      code: 'engine.conflict',
      message: 'The task history limit changed in the meantime: it was 5 and is now 9.',
    }
    await expect(run(swarm, both)).rejects.toMatchObject(expectedError)
    await expect(preview(swarm, both)).rejects.toMatchObject(expectedError)
    expect(updates(swarm)).toHaveLength(1)
  })

  it('rereads the settings and reapplies the change after a version conflict', async () => {
    const swarm = await createTestSwarm()
    let once = true
    swarm.intercept = ({ path }) => {
      if (path === '/swarm/update' && once) {
        once = false
        swarm.version += 1
        swarm.spec = { ...startingSpec(), Labels: { by: 'another' } }
      }
      return undefined
    }
    await run(swarm, { kind: 'swarm.settings', settings: { ...initial, taskHistory: 3 }, from: initial })
    expect(swarm.spec).toMatchObject({
      Labels: { by: 'another' },
      Orchestration: { TaskHistoryRetentionLimit: 3 },
    })
    expect(updates(swarm).map(({ query }) => query.get('version'))).toEqual(['10', '11'])
  })

  it('keeps the options of an existing external CA, and can be undone if Docker adds the root certificate', async () => {
    const old = { Protocol: 'cfssl', URL: 'https://old.example/', CACert: 'PEM', Options: { a: 'b' } }
    const swarm = await createTestSwarm({
      spec: { ...startingSpec(), CAConfig: { NodeCertExpiry: 7776e12, ExternalCAs: [old] } },
    })
    const from = { ...initial, externalCas: [{ protocol: 'cfssl' as const, url: old.URL, caCert: 'PEM' }] }
    const added = { protocol: 'cfssl' as const, url: 'https://new.example/', caCert: '' }
    swarm.intercept = ({ path }) => {
      if (path === '/swarm' && updates(swarm).length > 0) {
        const filled = { Protocol: 'cfssl', URL: added.url, CACert: 'FILLED IN' }
        const spec = { ...startingSpec(), CAConfig: { NodeCertExpiry: 7776e12, ExternalCAs: [old, filled] } }
        return { body: { ID: 'swarm1', Version: { Index: 11 }, Spec: spec } }
      }
      return undefined
    }
    const accepted = await run(swarm, {
      kind: 'swarm.settings',
      settings: { ...from, externalCas: [...from.externalCas, added] },
      from,
    })
    expect(updates(swarm)[0]?.body).toMatchObject({
      CAConfig: { ExternalCAs: [old, { Protocol: 'cfssl', URL: added.url, CACert: '' }] },
    })
    expect(accepted.undo).toMatchObject({
      settings: { externalCas: [{ url: old.URL }] },
      from: { externalCas: [{ url: old.URL }, { url: added.url, caCert: 'FILLED IN' }] },
    })
  })

  it('offers no undo if the previous value is out of range', async () => {
    const swarm = await createTestSwarm({
      spec: { ...startingSpec(), Dispatcher: { HeartbeatPeriod: 1000 } },
    })
    const from = { ...initial, heartbeatSeconds: 1e-6 }
    const accepted = await run(swarm, {
      kind: 'swarm.settings',
      settings: { ...initial, heartbeatSeconds: 5 },
      from,
    })
    expect(accepted.undo).toBeNull()
    expect(action.safeParse(accepted.action).success).toBe(true)
  })

  it('previews the effect of each change', async () => {
    const swarm = await createTestSwarm()
    const shown = await preview(swarm, {
      kind: 'swarm.settings',
      settings: { ...initial, taskHistory: 2, heartbeatSeconds: 1, certificateSeconds: 86_400 * 30 },
      from: initial,
    })
    expect(shown.consequences).toEqual([
      {
        tone: 'hold',
        text: '2 stopped tasks will be kept for each replica.',
        detail: 'Previously 5. Older tasks and their logs will be removed.',
      },
      {
        tone: 'warn',
        text: 'Nodes will send a heartbeat every 1 second.',
        detail: 'Previously 5 seconds. With such a short interval, a busy node may be marked as down.',
      },
      {
        tone: 'hold',
        text: 'New node certificates will be valid for 30 days.',
        detail: 'Previously 90 days. Each node will keep its current certificate until the next renewal.',
      },
    ])
    expect(texts(await preview(swarm, { kind: 'swarm.settings', settings: initial, from: initial }))).toEqual(
      ['Nothing will change.'],
    )
  })

  it('reports the error if Docker rejects the change', async () => {
    const message = 'rpc error: code = InvalidArgument desc = minimum certificate expiry time is: 1h0m0s'
    const swarm = await createTestSwarm({
      intercept: ({ path }) => (path === '/swarm/update' ? { status: 400, body: { message } } : undefined),
    })
    await expect(
      run(swarm, { kind: 'swarm.settings', settings: { ...initial, certificateSeconds: 3600 } }),
    ).rejects.toMatchObject({ code: 'engine.invalid', message: expect.stringContaining('1h0m0s') })
  })
})

it.each([
  { kind: 'swarm.autolock', on: true },
  { kind: 'swarm.rotateToken', role: 'worker' },
  { kind: 'swarm.rotateUnlockKey' },
  { kind: 'swarm.rotateCa' },
  { kind: 'swarm.settings', settings: initial },
] satisfies ActionInput[])('$kind fails with swarm.none outside a swarm', async (input) => {
  const swarm = await createTestSwarm({ state: 'inactive' })
  await expect(run(swarm, input)).rejects.toMatchObject({ code: 'swarm.none' })
  await expect(preview(swarm, input)).rejects.toMatchObject({ code: 'swarm.none' })
})

it.each([
  [86_400 * 90, '90 days'],
  [86_400, '24 hours'],
  [3600, '1 hour'],
  [90, '90 seconds'],
  [60, '1 minute'],
  [0.5, '0.5 seconds'],
])('formats %d seconds as %s', (seconds, text) => {
  expect(formatPeriod(seconds)).toBe(text)
})
