// Settings: only what was touched is sent, and what others did meanwhile is respected.
import { describe, expect, it } from 'vitest'
import { action, type ActionInput } from '../../../shared/actions/index.ts'
import { swarmSettings } from '../../../shared/model/swarm.ts'
import { made, preview, run, texts, updates } from '../../../testing/cluster/swarmActionFixture.ts'
import { durationInWords, settingsOf } from './swarmSettings.ts'
import { startingSpec } from '../../../testing/engine/swarmObjects.ts'

const was = swarmSettings.parse(settingsOf(startingSpec()))

describe('changing the settings', () => {
  it('touches those only: every other field survives, known or not', async () => {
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

  it('keeps what someone else changed meanwhile, and refuses what both changed', async () => {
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

  it('reads again and re-applies where it came too late', async () => {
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

  it('keeps the options of an external CA that stays, and can be undone where the engine fills in its root', async () => {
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

  it('offers no undo to what could not be asked for here', async () => {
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

  it('tells before what each change means', async () => {
    const on = await made()
    const shown = await preview(on, {
      kind: 'swarm.settings',
      settings: { ...was, taskHistory: 2, heartbeatSeconds: 1, certificateSeconds: 86_400 * 30 },
      from: was,
    })
    expect(shown.consequences).toEqual([
      {
        tone: 'hold',
        text: '2 ended tasks are kept for each replica.',
        detail: 'from 5. Older ones and their logs are removed.',
      },
      {
        tone: 'warn',
        text: 'Nodes report every 1 second.',
        detail: 'from 5 seconds. So short, a busy node is taken for one that is down.',
      },
      {
        tone: 'hold',
        text: 'New node certificates are valid for 30 days.',
        detail: 'from 90 days. Each node gets one at its next renewal; until then it keeps the one it has.',
      },
    ])
    expect(texts(await preview(on, { kind: 'swarm.settings', settings: was, from: was }))).toEqual([
      'Nothing changes.',
    ])
  })

  it('passes on why the engine refuses', async () => {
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
] satisfies ActionInput[])('$kind says of an engine in no swarm that it is in none', async (input) => {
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
])('%d seconds read as %s', (seconds, text) => {
  expect(durationInWords(seconds)).toBe(text)
})
