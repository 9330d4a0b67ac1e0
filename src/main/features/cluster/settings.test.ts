import { describe, expect, it } from 'vitest'
import { action, type ActionInput } from '../../../shared/actions/index.ts'
import { swarmSettings } from '../../../shared/model/swarm.ts'
import { made, preview, run, texts, updates } from '../../../testing/cluster/swarmActionFixture.ts'
import { durationInWords, settingsOf } from './swarmSettings.ts'
import { startingSpec } from '../../../testing/engine/swarmObjects.ts'

const was = swarmSettings.parse(settingsOf(startingSpec()))

describe('changing the settings', () => {
  it('preserves all other fields, including unknown ones', async () => {
    const on = await made()
    const settings = {
      ...was,
      taskHistory: 3,
      heartbeatSeconds: 7,
      snapshotInterval: 500,
      keepOldSnapshots: 2,
    }
    const accepted = await run(on, { kind: 'swarm.settings', settings, from: was })
    expect(on.spec).toEqual({
      ...startingSpec(),
      Orchestration: { TaskHistoryRetentionLimit: 3, FutureField: [1, null] },
      Raft: { SnapshotInterval: 500, KeepOldSnapshots: 2, ElectionTick: 10, HeartbeatTick: 1 },
      Dispatcher: { HeartbeatPeriod: 7e9, AlsoNew: true },
    })
    expect(updates(on)[0]?.query.toString()).toBe('version=10')
    expect(accepted.follow).toEqual({ kind: 'nothing', detail: '4 settings changed' })
    expect(accepted.undo).toEqual({ kind: 'swarm.settings', settings: was, from: settings })
  })

  it('writes a certificate lifetime of years in whole nanoseconds', async () => {
    const on = await made()
    await run(on, {
      kind: 'swarm.settings',
      settings: { ...was, certificateSeconds: 5 * 365 * 86_400 },
      from: was,
    })
    expect(on.spec).toMatchObject({ CAConfig: { NodeCertExpiry: 157_680_000_000_000_000 } })
  })

  it('keeps concurrent changes to other settings and rejects conflicting ones', async () => {
    const on = await made()
    on.spec = { ...startingSpec(), Orchestration: { TaskHistoryRetentionLimit: 9 } }
    await run(on, { kind: 'swarm.settings', settings: { ...was, heartbeatSeconds: 7 }, from: was })
    expect(on.spec).toMatchObject({
      Orchestration: { TaskHistoryRetentionLimit: 9 },
      Dispatcher: { HeartbeatPeriod: 7e9 },
    })
    const both: ActionInput = { kind: 'swarm.settings', settings: { ...was, taskHistory: 2 }, from: was }
    const refusal = {
      code: 'engine.conflict',
      message: 'The task history changed meanwhile: it was 5 when you looked and is 9 now.',
    }
    await expect(run(on, both)).rejects.toMatchObject(refusal)
    await expect(preview(on, both)).rejects.toMatchObject(refusal)
    expect(updates(on)).toHaveLength(1)
  })

  it('rereads and reapplies after a version conflict', async () => {
    const on = await made()
    let once = true
    on.intercept = ({ path }) => {
      if (path === '/swarm/update' && once) {
        once = false
        on.version += 1
        on.spec = { ...startingSpec(), Labels: { by: 'another' } }
      }
      return undefined
    }
    await run(on, { kind: 'swarm.settings', settings: { ...was, taskHistory: 3 }, from: was })
    expect(on.spec).toMatchObject({
      Labels: { by: 'another' },
      Orchestration: { TaskHistoryRetentionLimit: 3 },
    })
    expect(updates(on).map(({ query }) => query.get('version'))).toEqual(['10', '11'])
  })

  it('keeps the options of an existing external CA, and can be undone if Docker fills in the root', async () => {
    const old = { Protocol: 'cfssl', URL: 'https://old.example/', CACert: 'PEM', Options: { a: 'b' } }
    const on = await made({
      spec: { ...startingSpec(), CAConfig: { NodeCertExpiry: 7776e12, ExternalCAs: [old] } },
    })
    const from = { ...was, externalCas: [{ protocol: 'cfssl' as const, url: old.URL, caCert: 'PEM' }] }
    const added = { protocol: 'cfssl' as const, url: 'https://new.example/', caCert: '' }
    on.intercept = ({ path }) => {
      if (path === '/swarm' && updates(on).length > 0) {
        const filled = { Protocol: 'cfssl', URL: added.url, CACert: 'FILLED IN' }
        const spec = { ...startingSpec(), CAConfig: { NodeCertExpiry: 7776e12, ExternalCAs: [old, filled] } }
        return { body: { ID: 'swarm1', Version: { Index: 11 }, Spec: spec } }
      }
      return undefined
    }
    const accepted = await run(on, {
      kind: 'swarm.settings',
      settings: { ...from, externalCas: [...from.externalCas, added] },
      from,
    })
    expect(updates(on)[0]?.body).toMatchObject({
      CAConfig: { ExternalCAs: [old, { Protocol: 'cfssl', URL: added.url, CACert: '' }] },
    })
    expect(accepted.undo).toMatchObject({
      settings: { externalCas: [{ url: old.URL }] },
      from: { externalCas: [{ url: old.URL }, { url: added.url, caCert: 'FILLED IN' }] },
    })
  })

  it('offers no undo if the previous value is out of range', async () => {
    const on = await made({ spec: { ...startingSpec(), Dispatcher: { HeartbeatPeriod: 1000 } } })
    const from = { ...was, heartbeatSeconds: 1e-6 }
    const accepted = await run(on, {
      kind: 'swarm.settings',
      settings: { ...was, heartbeatSeconds: 5 },
      from,
    })
    expect(accepted.undo).toBeNull()
    expect(action.safeParse(accepted.action).success).toBe(true)
  })

  it('previews the effect of each change', async () => {
    const on = await made()
    const shown = await preview(on, {
      kind: 'swarm.settings',
      settings: { ...was, taskHistory: 2, heartbeatSeconds: 1, certificateSeconds: 86_400 * 30 },
      from: was,
    })
    expect(shown.consequences).toEqual([
      {
        tone: 'hold',
        text: '2 stopped tasks are kept for each replica.',
        detail: 'Previously 5. Older tasks and their logs are removed.',
      },
      {
        tone: 'warn',
        text: 'Nodes send a heartbeat every 1 second.',
        detail: 'Previously 5 seconds. With such a short interval, a busy node may be marked as down.',
      },
      {
        tone: 'hold',
        text: 'New node certificates are valid for 30 days.',
        detail: 'Previously 90 days. Each node keeps its current certificate until the next renewal.',
      },
    ])
    expect(texts(await preview(on, { kind: 'swarm.settings', settings: was, from: was }))).toEqual([
      'Nothing changes.',
    ])
  })

  it('reports the error if Docker rejects the change', async () => {
    const message = 'rpc error: code = InvalidArgument desc = minimum certificate expiry time is: 1h0m0s'
    const on = await made({
      intercept: ({ path }) => (path === '/swarm/update' ? { status: 400, body: { message } } : undefined),
    })
    await expect(
      run(on, { kind: 'swarm.settings', settings: { ...was, certificateSeconds: 3600 } }),
    ).rejects.toMatchObject({ code: 'engine.invalid', message: expect.stringContaining('1h0m0s') })
  })
})

it.each([
  { kind: 'swarm.autolock', on: true },
  { kind: 'swarm.rotateToken', role: 'worker' },
  { kind: 'swarm.rotateUnlockKey' },
  { kind: 'swarm.rotateCa' },
  { kind: 'swarm.settings', settings: was },
] satisfies ActionInput[])('$kind fails with swarm.none outside a swarm', async (input) => {
  const on = await made({ state: 'inactive' })
  await expect(run(on, input)).rejects.toMatchObject({ code: 'swarm.none' })
  await expect(preview(on, input)).rejects.toMatchObject({ code: 'swarm.none' })
})

it.each([
  [86_400 * 90, '90 days'],
  [86_400, '24 hours'],
  [3600, '1 hour'],
  [90, '90 seconds'],
  [60, '1 minute'],
  [0.5, '0.5 seconds'],
])('formats %d seconds as %s', (seconds, text) => {
  expect(durationInWords(seconds)).toBe(text)
})
