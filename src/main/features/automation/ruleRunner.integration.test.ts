// Tests how rules handle failures, how long they wait, and how their state is stored.
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import type { Action } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import type { AutomationDraft } from '#shared/state/automation.ts'
import { MAX_RUNS_PER_RULE } from './ruleStore.ts'
import { testAutomation, testCaller } from '#testing/automation/automationFixture.ts'
import type { Load, RuleBlocker } from './deps.ts'
import { assignLegacyOwners } from './ruleOwners.ts'
import { Runner } from './ruleRunner.ts'

const MINUTE_MS = 60_000
const restart = (service: string): Action => ({ kind: 'service.restart', service })
const hourly = {
  kind: 'schedule',
  words: 'hourly',
  cron: '0 * * * *',
  timeZone: 'UTC',
  catchUp: true,
} as const
const draft: AutomationDraft = {
  connectionId: 'c1',
  name: 'Restart web',
  on: true,
  when: hourly,
  actions: [restart('web')],
  overlap: 'skip',
}

beforeEach(() => void vi.useFakeTimers({ toFake: ['Date'], now: new Date('2026-05-04T07:59:00Z') }))
afterEach(() => void vi.useRealTimers())

async function setup(...args: Parameters<typeof testAutomation>) {
  const fixture = await testAutomation(...args)
  const { automation, ruleStore } = fixture
  return {
    ...fixture,
    add: (fields: Partial<AutomationDraft> = {}) => automation.rules.add({ ...draft, ...fields }, testCaller),
    checkAfter: (minutes: number): void => {
      vi.advanceTimersByTime(minutes * MINUTE_MS)
      automation.check(new Date())
    },
    problemOf: ({ id }: { id: string }) => ruleStore.find(id)?.rule.problem?.code,
    alerts: () => automation.failures('c1').flatMap((each) => ('state' in each ? [] : each.rule?.id)),
  }
}

describe('one rule or action does not block the others', () => {
  it('reports an exception as a problem of the affected rule', async () => {
    let isBroken = true
    const { add, checkAfter, problemOf, alerts, started } = await setup({
      alertsAfter: () => {
        if (isBroken) throw new Error('secret detail')
        return []
      },
    })
    const broken = add({ when: { kind: 'alert', rule: 'disk' } })
    add()
    checkAfter(1)
    expect(started).toHaveLength(1)
    expect(problemOf(broken)).toBe('internal')
    checkAfter(5)
    expect(alerts()).toEqual([broken.id])
    isBroken = false
    checkAfter(1)
    expect(alerts()).toEqual([])
  })

  it('records a run that could not even start, so that the rule can run again', async () => {
    const { add, automation, ruleStore, finish } = await setup({
      track: () => {
        throw new AppError('connection.notFound', 'There is no such connection.')
      },
    })
    const { id } = add()
    automation.runNow(id)
    await finish()
    expect(ruleStore.latestRun(id)?.outcome).toBe('failed')
    expect(ruleStore.isRunning(id)).toBe(false)
  })

  it('continues after an action that timed out, and skips only the job that is still running', async () => {
    const { add, checkAfter, started, finish, ruleStore } = await setup({
      isJobRunning: (_, action) => action.kind === 'service.restart' && action.service === 'job',
    })
    const { id } = add({ actions: ['stuck', 'job', 'web'].map(restart) })
    checkAfter(1)
    await finish({ state: 'failed', error: new AppError('timeout', 'No progress.').toData() })
    await finish()
    expect(started).toEqual([restart('stuck'), restart('web')])
    expect(ruleStore.latestRun(id)).toMatchObject({ outcome: 'failed', code: 'timeout', trigger: 'schedule' })
  })

  it('does not report the last of several actions as the result of the run', async () => {
    const { add, checkAfter, finish, ruleStore } = await setup()
    const { id } = add({ actions: ['web', 'api'].map(restart) })
    checkAfter(1)
    await finish({ detail: 'Updated' })
    await finish({ detail: 'Nothing changed' })
    expect(ruleStore.latestRun(id)).toMatchObject({
      outcome: 'done',
      detail: expect.stringContaining('2 actions'),
    })
  })

  it('cancels a run without starting its remaining actions or raising an alert', async () => {
    const { add, deps, started, ruleStore, alerts } = await setup()
    const runner = new Runner(deps)
    const rule = add({ actions: ['a', 'b'].map(restart) })
    runner.start(rule, { trigger: 'manual', why: 'by hand' }, null)
    expect(await runner.cancel(rule.id, 'A newer commit arrived')).toBe(true)
    expect(ruleStore.runs('c1', 5)).toMatchObject([{ outcome: 'skipped', code: 'cancelled' }])
    expect(started).toHaveLength(1)
    expect(alerts()).toEqual([])
  })
})

describe('waits', () => {
  it('raises no second alert while the cluster is unreachable, and runs once it is reachable again', async () => {
    let isLive = false
    const { add, checkAfter, problemOf, alerts, ruleStore, automation } = await setup({
      isConnected: () => isLive,
    })
    const rule = add()
    checkAfter(1)
    expect([problemOf(rule), alerts()]).toEqual(['clusterUnreachable', []])
    checkAfter(3 * 24 * 60)
    expect(automation.failures('c1')[0]).toEqual({ about: `rule ${rule.id}`, state: 'unknown' })
    isLive = true
    checkAfter(1)
    expect(ruleStore.runs('c1', 5)).toMatchObject([{ outcome: 'running', trigger: 'catchUp' }])
  })

  it('does not react to an alert a day late', async () => {
    let isLive = false
    const raised = { id: 1, since: '2026-05-04T08:00:00.000Z', text: 'node1 is full', nodeId: null }
    const { add, checkAfter, started, ruleStore } = await setup({
      isConnected: () => isLive,
      alertsAfter: (_, __, mark) => (mark.id < raised.id ? [raised] : []),
    })
    add({ when: { kind: 'alert', rule: 'disk' } })
    checkAfter(1)
    checkAfter(24 * 60)
    isLive = true
    checkAfter(1)
    expect(started).toEqual([])
    expect(ruleStore.runs('c1', 5)).toMatchObject([{ outcome: 'failed', code: 'timeout', trigger: 'alert' }])
  })

  it('waits up to a day for the previous run, even if catch-up is off', async () => {
    const { add, checkAfter, problemOf, ruleStore } = await setup({ isJobRunning: () => true })
    const rule = add({ overlap: 'wait', when: { ...hourly, catchUp: false } })
    checkAfter(1)
    checkAfter(30)
    expect([problemOf(rule), ruleStore.runs('c1', 5)]).toEqual(['previousRun', []])
    checkAfter(24 * 60)
    expect(ruleStore.runs('c1', 5)).toMatchObject([{ outcome: 'failed', code: 'timeout' }])
  })

  it('alerts if a job that never finishes makes the rule skip its runs', async () => {
    let isRunning = true
    const { add, checkAfter, alerts } = await setup({ isJobRunning: () => isRunning })
    const { id } = add()
    checkAfter(1)
    checkAfter(60)
    expect(alerts()).toEqual([id])
    isRunning = false
    checkAfter(1)
    expect(alerts()).toEqual([])
  })
})

describe('recording runs', () => {
  it('keeps a long run and its result, no matter how many runs are skipped meanwhile', async () => {
    const { add, checkAfter, started, finish, alerts, ruleStore, database } = await setup()
    database.exec('PRAGMA synchronous = OFF')
    const { id } = add({ when: { ...hourly, cron: '* * * * *' } })
    for (let minute = 0; minute < MAX_RUNS_PER_RULE + 5; minute += 1) checkAfter(1)
    expect(started).toHaveLength(1)
    await finish({ state: 'failed' })
    checkAfter(1)
    expect(alerts()).toEqual([id])
    expect(ruleStore.runsOf([id], 2 * MAX_RUNS_PER_RULE)).toHaveLength(MAX_RUNS_PER_RULE + 1)
  })

  it('does not record the result of a removed rule in the run that reuses its id', async () => {
    const { add, deps, automation, ruleStore } = await setup()
    const runner = new Runner(deps)
    const removed = add()
    const runId = runner.start(removed, { trigger: 'manual', why: 'by hand' }, null)
    automation.rules.remove(removed.id)
    const { id } = add()
    expect(automation.runNow(id).id).toBe(runId)
    await runner.cancel(removed.id, 'Stopped')
    expect(ruleStore.latestRun(id)?.outcome).toBe('running')
  })

  it('saves a result again if the database was not writable', async () => {
    vi.useFakeTimers({ toFake: ['Date', 'setTimeout'] })
    const { add, automation, database, finish, ruleStore } = await setup()
    const { id } = add()
    automation.runNow(id)
    database.exec('PRAGMA query_only = ON')
    await finish()
    database.exec('PRAGMA query_only = OFF')
    expect(ruleStore.isRunning(id)).toBe(true)
    vi.advanceTimersByTime(MINUTE_MS)
    expect(ruleStore.latestRun(id)?.outcome).toBe('done')
  })
})

it('fails the run if a conflict occurs after the deploy has started', async () => {
  const { add, automation, finish, alerts } = await setup()
  const { id } = add({ when: { kind: 'commit' }, actions: [{ kind: 'stack.deployNewest', stack: 'shop' }] })
  automation.runNow(id)
  await finish({ state: 'failed', error: new AppError('engine.conflict', 'The secret differs.').toData() })
  expect(alerts()).toEqual([id])
})

it('refuses a schedule that is never due', async () => {
  const { add } = await setup()
  const everyOtherSunday = { unit: 'days', count: 14, start: '2026-05-03T03:00:00.000Z' } as const
  expect(() => add({ when: { ...hourly, cron: '0 3 * * 1', interval: everyOtherSunday } })).toThrow(
    expect.objectContaining({ code: 'input.invalid' }),
  )
})

it('keeps the alert of a failed run while the next run is in progress', async () => {
  const { add, checkAfter, finish, alerts, ruleStore, automation } = await setup()
  const { id } = add()
  checkAfter(1)
  const error = new AppError('operation.failed', 'It exited.', { details: { exitCode: 3 } }).toData()
  await finish({ state: 'failed', error })
  expect(ruleStore.latestRun(id)).toMatchObject({ code: 'actionFailed', exitCode: 3 })
  checkAfter(60)
  const isFailing = () => automation.stateOf(automation.rules.get(id)).isFailing
  expect([alerts(), isFailing()]).toEqual([[id], true])
  await finish()
  expect([alerts(), isFailing()]).toEqual([[], false])
})

it('alerts at once if the alert that a rule waits for was removed', async () => {
  let alertRules = [{ id: 'custom', name: 'Custom' }]
  const { add, checkAfter, problemOf, alerts } = await setup({ alertRules: () => alertRules })
  const rule = add({ when: { kind: 'alert', rule: 'custom' } })
  alertRules = []
  checkAfter(1)
  expect([problemOf(rule), alerts()]).toEqual(['alertRuleMissing', [rule.id]])
})

it('does not scale without current metrics, and alerts if that lasts', async () => {
  let load: Load | RuleBlocker = { code: 'staleData', text: 'No metrics' }
  const { add, checkAfter, problemOf, alerts, started } = await setup({ loadOf: () => load })
  const rule = add({
    when: { kind: 'load', figure: 'cpu', target: 60, min: 1, max: 10 },
    actions: [{ kind: 'service.scale', service: 'web', replicas: 1 }],
  })
  checkAfter(0)
  expect(problemOf(rule)).toBeUndefined()
  checkAfter(3)
  expect([problemOf(rule), alerts()]).toEqual(['staleData', []])
  checkAfter(15)
  expect(alerts()).toEqual([rule.id])
  load = { at: Date.now(), percent: 2, replicas: 10, checkCapacity: (placed) => ({ placed, reasons: [] }) }
  checkAfter(0)
  expect([problemOf(rule), started]).toEqual([undefined, []])
})

it('warns before a token expires, then disables its rules before they run', async () => {
  let isExpired = false
  let expiresAt = '2026-06-01T00:00:00.000Z'
  const { add, checkAfter, problemOf, alerts, started, ruleStore } = await setup({
    tokens: () => [{ id: 't1', name: 'mia', expiresAt, isExpired }],
  })
  const rule = add()
  ruleStore.save({ ...rule, tokenId: 't1' }, new Date(Date.now() + MINUTE_MS))
  checkAfter(0)
  expect(alerts()).toEqual([])
  expiresAt = '2026-05-04T08:00:00.000Z'
  checkAfter(0)
  expect([ruleStore.find(rule.id)?.rule.on, alerts()]).toEqual([true, [rule.id]])
  isExpired = true
  checkAfter(1)
  expect(ruleStore.find(rule.id)?.rule.on).toBe(false)
  expect([problemOf(rule), alerts(), started]).toEqual(['tokenExpired', [rule.id], []])
})

describe('data stored before rules had codes and owners', () => {
  async function withStoredRules(...args: Parameters<typeof setup>) {
    const fixture = await setup(...args)
    const problem = {
      text: 'Waiting for the cluster, which is out of reach',
      since: '2026-05-04T03:00:00.000Z',
    }
    for (const by of ['mia', 'expired', 'ada'])
      fixture.database
        .prepare('INSERT INTO automation_rules (id, connection_id, next_at, document) VALUES (?, ?, ?, ?)')
        .run(
          by,
          'c1',
          '2026-05-04T09:00:00.000Z',
          JSON.stringify({ ...draft, id: by, by, fromLabels: false, problem }),
        )
    return fixture
  }

  it('reads a stored problem that has no code, and clears it when the rule works', async () => {
    const { checkAfter, problemOf, alerts } = await withStoredRules()
    expect(problemOf({ id: 'ada' })).toBe('unknown')
    vi.advanceTimersByTime(3 * MINUTE_MS)
    expect(alerts()).toHaveLength(3)
    checkAfter(0)
    expect(alerts()).toEqual([])
  })

  it('matches the creator to a valid token by name, once', async () => {
    const tokens = [
      { id: 't1', name: 'mia', expiresAt: null, isExpired: false },
      { id: 't2', name: 'expired', expiresAt: '2026-01-01T00:00:00.000Z', isExpired: true },
    ]
    const { deps, ruleStore } = await withStoredRules({ tokens: () => tokens })
    assignLegacyOwners(deps)
    tokens.push({ id: 't3', name: 'ada', expiresAt: null, isExpired: false })
    assignLegacyOwners(deps)
    const owners = Object.fromEntries(ruleStore.rules().map(({ rule }) => [rule.id, rule.tokenId]))
    expect(owners).toEqual({ mia: 't1', expired: null, ada: null })
  })
})

it('a rule that Swarmdeck turned off stays a problem until it is turned on', async () => {
  const { add, automation, ruleStore } = await setup()
  const rule = add()
  const problem = { code: 'tokenRevoked', text: 'Disabled', since: new Date().toISOString() } as const
  ruleStore.save({ ...rule, on: false, problem }, null)
  automation.rules.change(rule.id, { name: 'Renamed' }, testCaller)
  expect(automation.failures('c1')).toMatchObject([{ text: 'The rule “Renamed” was disabled' }])
  automation.rules.change(rule.id, { on: true }, testCaller)
  expect(automation.failures('c1')[0]).toMatchObject({ state: 'ok' })
})
