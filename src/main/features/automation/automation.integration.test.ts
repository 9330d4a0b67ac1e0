// Rule scheduling and run history, on a real database.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { action, type Action } from '#shared/actions/index.ts'
import type { AutomationDraft } from '#shared/state/automation.ts'
import type { Operation } from '#shared/state/operation.ts'
import { sampleOperation } from '#testing/shared/samples.ts'
import { AppError } from '#shared/errors.ts'
import { createAlertStore, type AlertStore } from '../alerts/alertStore.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { openStore, type Store } from '#core/store/store.ts'
import { Automation } from './automation.ts'
import { createRuleStore, type RuleStore } from './ruleStore.ts'
import type { AutoscaledService, Load, RuleBlocker } from './deps.ts'

const caller = { via: 'browser', user: 'ada' } as const
const found = { ruleName: 'Disk filling', severity: 'degraded', because: '', remedy: '', link: null } as const
const restart: Action = { kind: 'service.restart', service: 'web' }
const atThree = {
  kind: 'schedule',
  words: 'daily at 03:00',
  cron: '0 3 * * *',
  timeZone: 'UTC',
  catchUp: true,
} as const
const nightly: AutomationDraft = {
  connectionId: 'c1',
  name: 'Restart web',
  on: true,
  when: atThree,
  actions: [restart],
  overlap: 'skip',
}

let folder: string
let store: Store
let ruleStore: RuleStore
let started: Action[]
let ruleIds: Array<string | undefined>
let isLive: boolean
let stalled: string | null
let load: Load | RuleBlocker | null
let labeled: AutoscaledService[]
let alerts: AlertStore
let finish: (operation: Partial<Operation> | Error) => void

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'automation-'))
  const never = (): Promise<never> => Promise.reject(new Error('never asked'))
  store = await openStore({
    dataDir: folder,
    secrets: { persistent: false, reason: 'tests', seal: never, open: never },
    log: () => {},
  })
  const endpoint = { kind: 'local', socket: '/var/run/docker.sock' } as const
  store.connections.insert({ id: 'c1', name: 'lab', readOnly: false, endpoint, createdAt: '2026-01-01' })
  started = []
  ruleIds = []
  isLive = true
  stalled = null
  alerts = createAlertStore(store.database)
  load = null
  labeled = []
})
afterEach(() => {
  store.close()
  rmSync(folder, { recursive: true, force: true })
})

/** Simulates a new Swarmdeck process on the same database. */
function startProcess(): Automation {
  ruleStore = createRuleStore(store.database)
  return new Automation({
    ruleStore,
    track: (_, run) => run(),
    run: (_, action, { ruleId }) =>
      new Promise((resolve, reject) => {
        started.push(action)
        ruleIds.push(ruleId)
        finish = (result) => {
          if (result instanceof Error) reject(result)
          else
            resolve(
              sampleOperation({
                state: 'converged',
                title: 'Restarting web',
                detail: '2 of 2 run',
                log: [],
                ...result,
              }),
            )
        }
      }),
    isJobRunning: () => false,
    isStackStopped: () => false,
    hasStack: () => true,
    hasDeployRecovered: () => false,
    getStallReason: () => stalled,
    loadOf: () => load,
    listAutoscaled: () => labeled,
    isConnected: () => isLive,
    isSettling: () => false,
    backups: {
      findNewestTime: () => undefined,
      isBackedUp: async () => false,
      findObstacle: async () => null,
      describeLastBackup: () => 'Last good backup: 2 days ago.',
    },
    alertsAfter: (...args) =>
      alerts.listAfter(...args).map((each) => ({ ...each, nodeId: each.text.split(' ')[0] ?? null })),
    alertRules: () => alerts.settings().rules,
    tokens: () => [],
    audit: () => {},
    imageOf: () => 'web:0.9',
    newestAlertId: () => alerts.newestId(),
    commits: async () => null,
    caller,
    log: () => {},
  })
}

function addDueRule(automation: Automation, draft: AutomationDraft = nightly, agoMs = 0): string {
  const { id, ...rule } = automation.rules.add(draft, caller)
  ruleStore.save({ ...rule, id }, new Date(Date.now() - agoMs))
  return id
}
const outcomes = (): string[] => ruleStore.runs('c1', 10).map(({ outcome }) => outcome)

describe('a rule on a schedule', () => {
  it('runs once when it is due, and records the result', async () => {
    const automation = startProcess()
    const id = addDueRule(automation)
    automation.check(new Date())
    automation.check(new Date())
    expect(started).toEqual([restart])
    expect(ruleIds).toEqual([id])
    expect(ruleStore.find(id)?.nextAt?.getUTCHours()).toBe(3)
    finish({ log: [{ at: '', text: 'web.1 is running' }] })
    await eventually(() => expect(outcomes()).toEqual(['done']))
    expect(ruleStore.latestRun(id)).toMatchObject({
      why: 'schedule',
      detail: '2 of 2 run',
      log: ['Restarting web', 'web.1 is running'],
    })
  })

  it('is not repeated by the next process after a crash during the run', () => {
    const automation = startProcess()
    addDueRule(automation)
    automation.check(new Date())
    startProcess().check(new Date())
    expect(started).toHaveLength(1)
    expect(ruleStore.runs('c1', 10)).toMatchObject([{ outcome: 'failed', code: 'interrupted' }])
  })

  it('catches up once on missed runs, or only records them', () => {
    const automation = startProcess()
    addDueRule(automation, nightly, 3 * 24 * 3_600_000)
    addDueRule(automation, { ...nightly, when: { ...atThree, catchUp: false } }, 3_600_000)
    automation.check(new Date())
    automation.check(new Date())
    expect(started).toHaveLength(1)
    expect(outcomes().sort()).toEqual(['missed', 'running'])
  })

  it('reports why its job is stalled until the job starts', () => {
    const automation = startProcess()
    const id = addDueRule(automation)
    automation.check(new Date())
    stalled = 'No node fits'
    automation.check(new Date())
    expect(ruleStore.find(id)?.rule.problem?.text).toBe('The job is stalled. No node fits')
    stalled = null
    automation.check(new Date())
    expect(ruleStore.find(id)?.rule.problem).toBeNull()
  })

  it('waits for an unreachable cluster', () => {
    const automation = startProcess()
    const id = addDueRule(automation)
    isLive = false
    automation.check(new Date())
    expect(outcomes()).toEqual([])
    expect(ruleStore.find(id)?.rule.problem?.text).toContain('Waiting for the cluster')
    isLive = true
    automation.check(new Date())
    expect(ruleStore.find(id)?.rule.problem).toBeNull()
    expect(outcomes()).toEqual(['running'])
  })

  it.each([
    ['skip', ['skipped', 'running'], 1],
    ['wait', ['running', 'done'], 2],
  ] as const)('never overlaps with its previous run: %s', async (overlap, then, times) => {
    const automation = startProcess()
    const id = addDueRule(automation, { ...nightly, overlap })
    automation.check(new Date())
    const again = (): void => {
      const rule = ruleStore.find(id)?.rule
      if (rule !== undefined) ruleStore.save(rule, new Date())
      automation.check(new Date())
    }
    again()
    if (overlap === 'wait') {
      finish({})
      await eventually(() => expect(outcomes()).toEqual(['done']))
      again()
    }
    expect(outcomes()).toEqual(then)
    expect(started).toHaveLength(times)
  })

  it.each([
    ['skips an hour', '2026-03-28T23:00Z'],
    ['repeats an hour', '2026-10-24T23:00Z'],
  ])('runs once on the night when the clock %s', (_, from) => {
    const automation = startProcess()
    const when = { ...atThree, cron: '30 2 * * *', timeZone: 'Europe/Berlin' }
    vi.useFakeTimers({ toFake: ['Date'], now: new Date(from) })
    onTestFinished(() => void vi.useRealTimers())
    automation.rules.add({ ...nightly, when }, caller)
    for (let step = 0; step < 48; step += 1) {
      vi.advanceTimersByTime(5 * 60_000)
      automation.check(new Date())
    }
    expect(outcomes()).toEqual(['running'])
  })

  it('reschedules after the clock is corrected, and does not run twice if the clock goes back slightly', () => {
    const automation = startProcess()
    const id = addDueRule(automation)
    const now = new Date()
    automation.check(now)
    const next = ruleStore.find(id)?.nextAt
    const rule = ruleStore.find(id)?.rule
    automation.check(new Date(now.getTime() - 20_000))
    expect(ruleStore.find(id)?.nextAt).toEqual(next)
    if (rule !== undefined) ruleStore.save(rule, new Date(now.getTime() + 40 * 24 * 3_600_000))
    automation.check(now)
    expect(ruleStore.find(id)?.nextAt).toEqual(next)
  })
})

it('an alert-triggered rule runs when the alert fires, on the affected nodes', async () => {
  const automation = startProcess()
  const freeSpace = action.parse({ kind: 'image.prune', nodes: ['*'] })
  const when = { kind: 'alert', rule: 'disk' } as const
  const full = (node: string, at = Date.now(), rule = 'disk'): number =>
    alerts.create('c1', `${rule} ${node}`, { ...found, text: `${node} is full` }, at)
  full('n1')
  const id = automation.rules.add({ ...nightly, when, actions: [freeSpace], overlap: 'wait' }, caller).id
  full('n1', Date.now(), 'disk2')
  automation.check(new Date())
  expect(started).toEqual([])
  full('n2')
  full('n3')
  automation.check(new Date())
  expect(ruleStore.latestRun(id)).toMatchObject({ why: 'n2 is full; 1 more alert', outcome: 'running' })
  expect(started).toEqual([{ ...freeSpace, nodes: ['n2', 'n3'] }])
  // An alert that fires during a run is handled afterward.
  full('n4')
  automation.check(new Date())
  finish({})
  await eventually(() => expect(outcomes()).toEqual(['done']))
  automation.check(new Date())
  expect(started.at(-1)).toEqual({ ...freeSpace, nodes: ['n4'] })
  // Backdate the alert, as if the clock had been set back, then restart Swarmdeck. The rule must still run.
  full('n5', Date.now() - 3_600_000)
  automation.check(new Date())
  const next = startProcess()
  next.check(new Date())
  expect(started.at(-1)).toEqual({ ...freeSpace, nodes: ['n5'] })
  finish({})
  await eventually(() => expect(ruleStore.isRunning(id)).toBe(false))
  for (const agoMs of [7_200_000, 7_198_000]) next.check(new Date(Date.now() - agoMs))
  expect(started).toHaveLength(3)
})

it('scales by load once per measurement, within the capacity of the nodes', async () => {
  const automation = startProcess()
  const scale: Action = { kind: 'service.scale', service: 'web', replicas: 2 }
  const when = { kind: 'load', figure: 'cpu', target: 50, min: 2, max: 10 } as const
  const { id } = automation.rules.add({ ...nightly, actions: [scale], when }, caller)
  automation.check(new Date())
  let capacity = 9
  const why = ['node1 has 1 GiB of memory free, web reserves 2 GiB']
  const measured = (at: number, percent: number, replicas: number): Load => ({
    at,
    percent,
    replicas,
    checkCapacity: (more) => ({ placed: Math.min(more, capacity), reasons: why }),
  })
  load = measured(1, 100, 2)
  automation.check(new Date())
  automation.check(new Date())
  expect(started).toEqual([{ ...scale, replicas: 4, from: 2 }])
  expect(ruleStore.latestRun(id)).toMatchObject({ why: 'CPU at 100%' })
  expect(() => automation.runNow(id)).toThrow('runs only when the load changes')
  finish({})
  await eventually(() => expect(ruleStore.isRunning(id)).toBe(false))

  capacity = 1
  load = measured(2, 100, 4)
  automation.check(new Date())
  expect(started.at(-1)).toEqual({ ...scale, replicas: 5, from: 4 })
  finish({})
  await eventually(() => expect(ruleStore.isRunning(id)).toBe(false))
  expect(ruleStore.latestRun(id)?.why).toContain('No node has room for another task: node1 has')
  capacity = 0
  for (const [at, percent] of [50, 100, 100].entries()) {
    load = measured(3 + at, percent, 5)
    automation.check(new Date())
  }
  expect(started).toHaveLength(2)
  expect(outcomes()).toEqual(['skipped', 'done', 'done'])
  expect(ruleStore.find(id)?.rule.problem?.text).toBe(`No node has room for another task: ${why[0]}`)
  load = measured(6, 50, 5)
  automation.check(new Date())
  expect(ruleStore.find(id)?.rule.problem).toBeNull()
  load = { code: 'serviceMissing', text: 'There is no replicated service web' }
  automation.check(new Date())
  expect(ruleStore.find(id)?.rule.problem?.code).toBe('serviceMissing')
})

it('creates, updates and removes rules from service labels while that is enabled', () => {
  const automation = startProcess()
  const when = { kind: 'load', figure: 'cpu', target: 60, min: 2, max: 5 } as const
  const names = (): string[] => ruleStore.rules('c1').map(({ rule }) => rule.name)
  const own = { kind: 'service.scale', service: 'own', replicas: 2 } as const
  automation.rules.add({ ...nightly, name: 'Mine', actions: [own], when }, caller)
  labeled = [
    { service: 'web', when },
    { service: 'own', when },
  ]
  automation.check(new Date())
  expect(names()).toEqual(['Mine'])
  automation.followLabels('c1', true)
  expect(names().sort()).toEqual(['Mine', 'Scale web between 2 and 5'])
  expect([...automation.scaledByLoad('c1')].sort()).toEqual(['own', 'web'])
  const labelRuleId = ruleStore.rules('c1').find(({ rule }) => rule.fromLabels)?.rule.id ?? ''
  expect(() => automation.rules.change(labelRuleId, { on: false }, caller)).toThrow(
    'is managed by the service’s labels',
  )
  expect(() => automation.rules.remove(labelRuleId)).toThrow('is managed by the service’s labels')
  labeled = [{ service: 'web', when: { ...when, max: 9 } }]
  automation.check(new Date(Date.now() + 60_000))
  expect(names()).toContain('Scale web between 2 and 9')
  automation.followLabels('c1', false)
  expect(names()).toEqual(['Mine'])
})

it('a one-time rule is removed after it succeeds', async () => {
  const automation = startProcess()
  const id = addDueRule(automation, { ...nightly, when: { ...atThree, once: true } })
  automation.check(new Date())
  finish({ state: 'failed' })
  await eventually(() => expect(outcomes()).toEqual(['failed']))
  automation.runNow(id)
  finish({})
  await eventually(() => expect(ruleStore.find(id)).toBeNull())
})

it('a failure is reported until the next run succeeds', async () => {
  const automation = startProcess()
  const id = addDueRule(automation)
  automation.check(new Date())
  finish(new AppError('engine.notFound', 'There is no service web.'))
  await eventually(() =>
    expect(automation.failures('c1')[0]).toMatchObject({ because: 'There is no service web.' }),
  )
  automation.runNow(id)
  expect(() => automation.runNow(id)).toThrow('Restart web is still running.')
  finish({})
  await eventually(() => expect(outcomes()).toEqual(['done', 'failed']))
  expect(automation.failures('c1')[0]).toEqual({ about: `rule ${id}`, state: 'ok' })
  automation.rules.change(id, { on: false }, caller)
  expect(automation.failures('c1')).toEqual([])
})

it('rejects an action that cannot be repeated', () => {
  const automation = startProcess()
  expect(() =>
    automation.rules.add({ ...nightly, actions: [{ kind: 'service.remove', service: 'web' }] }, caller),
  ).toThrow('cannot run automatically')
})

it('an image rule saves the current image of its service, and keeps it after an edit', () => {
  const { rules } = startProcess()
  const update = action.parse({ kind: 'service.image', service: 'web', image: 'web:1.0' })
  const { id } = rules.add({ ...nightly, actions: [update] }, caller)
  rules.change(id, { actions: [restart, update] }, caller)
  expect(rules.get(id).rule.actions).toEqual([restart, { ...update, lastImage: 'web:0.9' }])
})

it('a new backup rule includes host folders, but an edit does not add them to a rule from an earlier release', () => {
  const { rules } = startProcess()
  const backup = action.parse({ kind: 'backup.create', sources: [], destination: 'disk' })
  const created = rules.add({ ...nightly, actions: [backup] }, caller)
  const earlier = rules.add({ ...nightly, actions: [backup], keepId: 'earlier' }, caller)
  expect(created.actions).toEqual([{ ...backup, hostFolders: true }])
  for (const { id } of [created, earlier]) rules.change(id, { actions: [restart, backup] }, caller)
  expect([created, earlier].map(({ id }) => rules.get(id).rule.actions[1])).toEqual([
    { ...backup, hostFolders: true },
    backup,
  ])
})
