// Rule scheduling and run history, on a real database.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { action, type Action } from '../../../shared/actions/index.ts'
import type { AutomationDraft } from '../../../shared/model/automation.ts'
import type { Operation } from '../../../shared/model/operation.ts'
import { sampleOperation } from '../../../testing/shared/samples.ts'
import { AppError } from '../../../shared/errors.ts'
import { alertBook, type AlertBook } from '../alerts/alertBook.ts'
import { eventually } from '../../../testing/lab/eventually.ts'
import { openStore, type Store } from '../../core/store/store.ts'
import { Automation } from './automation.ts'
import { automationBook, type AutomationBook } from './automationBook.ts'
import type { Labelled, Load, Problem } from './deps.ts'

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
let book: AutomationBook
let begun: Action[]
let ruleIds: Array<string | undefined>
let isLive: boolean
let stalled: string | null
let load: Load | Problem | null
let labelled: Labelled[]
let alerts: AlertBook
let end: (operation: Partial<Operation> | Error) => void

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
  begun = []
  ruleIds = []
  isLive = true
  stalled = null
  alerts = alertBook(store.database)
  load = null
  labelled = []
})
afterEach(() => {
  store.close()
  rmSync(folder, { recursive: true, force: true })
})

/** Simulates a new Swarmdeck process on the same database. */
function program(): Automation {
  book = automationBook(store.database)
  return new Automation({
    book,
    track: (_, run) => run(),
    run: (_, action, { ruleId }) =>
      new Promise((resolve, reject) => {
        begun.push(action)
        ruleIds.push(ruleId)
        end = (how) => {
          if (how instanceof Error) reject(how)
          else
            resolve(
              sampleOperation({
                state: 'converged',
                title: 'Restarting web',
                detail: '2 of 2 run',
                log: [],
                ...how,
              }),
            )
        }
      }),
    isUnderWay: () => false,
    stalled: () => stalled,
    loadOf: () => load,
    labelled: () => labelled,
    isLive: () => isLive,
    alertsAfter: (...asked) =>
      alerts.after(...asked).map((each) => ({ ...each, nodeId: each.text.split(' ')[0] ?? null })),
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

function due(automation: Automation, draft: AutomationDraft = nightly, ago = 0): string {
  const { id, ...rule } = automation.rules.add(draft, caller)
  book.save({ ...rule, id }, new Date(Date.now() - ago))
  return id
}
const outcomes = (): string[] => book.runs('c1', 10).map(({ outcome }) => outcome)

describe('a rule on a schedule', () => {
  it('runs once when it is due, and records the result', async () => {
    const automation = program()
    const id = due(automation)
    automation.check(new Date())
    automation.check(new Date())
    expect(begun).toEqual([restart])
    expect(ruleIds).toEqual([id])
    expect(book.find(id)?.nextAt?.getUTCHours()).toBe(3)
    end({ log: [{ at: '', text: 'web.1 is running' }] })
    await eventually(() => expect(outcomes()).toEqual(['done']))
    expect(book.latest(id)).toMatchObject({
      why: 'schedule',
      detail: '2 of 2 run',
      log: ['Restarting web', 'web.1 is running'],
    })
  })

  it('is not repeated by the next process after a crash during the run', () => {
    const automation = program()
    due(automation)
    automation.check(new Date())
    program().check(new Date())
    expect(begun).toHaveLength(1)
    expect(book.runs('c1', 10)).toMatchObject([{ outcome: 'failed', code: 'interrupted' }])
  })

  it('catches up once on missed runs, or only records them', () => {
    const automation = program()
    due(automation, nightly, 3 * 24 * 3_600_000)
    due(automation, { ...nightly, when: { ...atThree, catchUp: false } }, 3_600_000)
    automation.check(new Date())
    automation.check(new Date())
    expect(begun).toHaveLength(1)
    expect(outcomes().sort()).toEqual(['missed', 'running'])
  })

  it('reports why its job is stalled until the job starts', () => {
    const automation = program()
    const id = due(automation)
    automation.check(new Date())
    stalled = 'No node fits'
    automation.check(new Date())
    expect(book.find(id)?.rule.problem?.text).toBe('The job is stalled. No node fits')
    stalled = null
    automation.check(new Date())
    expect(book.find(id)?.rule.problem).toBeNull()
  })

  it('waits for an unreachable cluster', () => {
    const automation = program()
    const id = due(automation)
    isLive = false
    automation.check(new Date())
    expect(outcomes()).toEqual([])
    expect(book.find(id)?.rule.problem?.text).toContain('Waiting for the cluster')
    isLive = true
    automation.check(new Date())
    expect(book.find(id)?.rule.problem).toBeNull()
    expect(outcomes()).toEqual(['running'])
  })

  it.each([
    ['skip', ['skipped', 'running'], 1],
    ['wait', ['running', 'done'], 2],
  ] as const)('never overlaps with its previous run: %s', async (overlap, then, times) => {
    const automation = program()
    const id = due(automation, { ...nightly, overlap })
    automation.check(new Date())
    const again = (): void => {
      const rule = book.find(id)?.rule
      if (rule !== undefined) book.save(rule, new Date())
      automation.check(new Date())
    }
    again()
    if (overlap === 'wait') {
      end({})
      await eventually(() => expect(outcomes()).toEqual(['done']))
      again()
    }
    expect(outcomes()).toEqual(then)
    expect(begun).toHaveLength(times)
  })

  it.each([
    ['skips an hour', '2026-03-28T23:00Z'],
    ['repeats an hour', '2026-10-24T23:00Z'],
  ])('runs once on the night when the clock %s', (_, from) => {
    const automation = program()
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

  it('follows a corrected clock, and does not run twice if the clock goes back slightly', () => {
    const automation = program()
    const id = due(automation)
    const now = new Date()
    automation.check(now)
    const next = book.find(id)?.nextAt
    const rule = book.find(id)?.rule
    automation.check(new Date(now.getTime() - 20_000))
    expect(book.find(id)?.nextAt).toEqual(next)
    if (rule !== undefined) book.save(rule, new Date(now.getTime() + 40 * 24 * 3_600_000))
    automation.check(now)
    expect(book.find(id)?.nextAt).toEqual(next)
  })
})

it('an alert-triggered rule runs when the alert fires, on the affected nodes', async () => {
  const automation = program()
  const freeSpace = action.parse({ kind: 'image.prune', nodes: ['*'] })
  const when = { kind: 'alert', rule: 'disk' } as const
  const full = (node: string, at = Date.now(), rule = 'disk'): void =>
    alerts.begin('c1', `${rule} ${node}`, { ...found, text: `${node} is full` }, at)
  full('n1')
  const id = automation.rules.add({ ...nightly, when, actions: [freeSpace], overlap: 'wait' }, caller).id
  full('n1', Date.now(), 'disk2')
  automation.check(new Date())
  expect(begun).toEqual([])
  full('n2')
  full('n3')
  automation.check(new Date())
  expect(book.latest(id)).toMatchObject({ why: 'n2 is full; 1 more alert', outcome: 'running' })
  expect(begun).toEqual([{ ...freeSpace, nodes: ['n2', 'n3'] }])
  // An alert that fires during a run is handled afterward.
  full('n4')
  automation.check(new Date())
  end({})
  await eventually(() => expect(outcomes()).toEqual(['done']))
  automation.check(new Date())
  expect(begun.at(-1)).toEqual({ ...freeSpace, nodes: ['n4'] })
  // The same holds if the process is killed first, or if the clock was set back.
  full('n5', Date.now() - 3_600_000)
  automation.check(new Date())
  const next = program()
  next.check(new Date())
  expect(begun.at(-1)).toEqual({ ...freeSpace, nodes: ['n5'] })
  end({})
  await eventually(() => expect(book.isRunning(id)).toBe(false))
  for (const ago of [7_200_000, 7_198_000]) next.check(new Date(Date.now() - ago))
  expect(begun).toHaveLength(3)
})

it('scales by load once per measurement, within the capacity of the nodes', async () => {
  const automation = program()
  const scale: Action = { kind: 'service.scale', service: 'web', replicas: 2 }
  const when = { kind: 'load', figure: 'cpu', target: 50, min: 2, max: 10 } as const
  const { id } = automation.rules.add({ ...nightly, actions: [scale], when }, caller)
  automation.check(new Date())
  let room = 9
  const why = ['node1 has 1 GiB of memory free, web reserves 2 GiB']
  const measured = (at: number, percent: number, replicas: number): Load => ({
    at,
    percent,
    replicas,
    roomFor: (more) => ({ placed: Math.min(more, room), why }),
  })
  load = measured(1, 100, 2)
  automation.check(new Date())
  automation.check(new Date())
  expect(begun).toEqual([{ ...scale, replicas: 4, from: 2 }])
  expect(book.latest(id)).toMatchObject({ why: 'CPU at 100%' })
  expect(() => automation.runNow(id)).toThrow('runs only when the load changes')
  end({})
  await eventually(() => expect(book.isRunning(id)).toBe(false))

  room = 1
  load = measured(2, 100, 4)
  automation.check(new Date())
  expect(begun.at(-1)).toEqual({ ...scale, replicas: 5, from: 4 })
  end({})
  await eventually(() => expect(book.isRunning(id)).toBe(false))
  expect(book.latest(id)?.why).toContain('No node has room for another task: node1 has')
  room = 0
  for (const [at, percent] of [50, 100, 100].entries()) {
    load = measured(3 + at, percent, 5)
    automation.check(new Date())
  }
  expect(begun).toHaveLength(2)
  expect(outcomes()).toEqual(['skipped', 'done', 'done'])
  expect(book.find(id)?.rule.problem?.text).toBe(`No node has room for another task: ${why[0]}`)
  load = measured(6, 50, 5)
  automation.check(new Date())
  expect(book.find(id)?.rule.problem).toBeNull()
  load = { code: 'serviceMissing', text: 'There is no replicated service web' }
  automation.check(new Date())
  expect(book.find(id)?.rule.problem?.code).toBe('serviceMissing')
})

it('creates, updates and removes rules from service labels while that is enabled', () => {
  const automation = program()
  const when = { kind: 'load', figure: 'cpu', target: 60, min: 2, max: 5 } as const
  const names = (): string[] => book.rules('c1').map(({ rule }) => rule.name)
  const own = { kind: 'service.scale', service: 'own', replicas: 2 } as const
  automation.rules.add({ ...nightly, name: 'Mine', actions: [own], when }, caller)
  labelled = [
    { service: 'web', when },
    { service: 'own', when },
  ]
  automation.check(new Date())
  expect(names()).toEqual(['Mine'])
  automation.followLabels('c1', true)
  expect(names().sort()).toEqual(['Mine', 'Scale web between 2 and 5'])
  expect([...automation.scaledByLoad('c1')].sort()).toEqual(['own', 'web'])
  const made = book.rules('c1').find(({ rule }) => rule.fromLabels)?.rule.id ?? ''
  expect(() => automation.rules.change(made, { on: false }, caller)).toThrow('comes from labels')
  expect(() => automation.rules.remove(made)).toThrow('comes from labels')
  labelled = [{ service: 'web', when: { ...when, max: 9 } }]
  automation.check(new Date(Date.now() + 60_000))
  expect(names()).toContain('Scale web between 2 and 9')
  automation.followLabels('c1', false)
  expect(names()).toEqual(['Mine'])
})

it('a one-time rule is removed after it succeeds', async () => {
  const automation = program()
  const id = due(automation, { ...nightly, when: { ...atThree, once: true } })
  automation.check(new Date())
  end({ state: 'failed' })
  await eventually(() => expect(outcomes()).toEqual(['failed']))
  automation.runNow(id)
  end({})
  await eventually(() => expect(book.find(id)).toBeNull())
})

it('a failure is reported until the next run succeeds', async () => {
  const automation = program()
  const id = due(automation)
  automation.check(new Date())
  end(new AppError('engine.notFound', 'There is no service web.'))
  await eventually(() =>
    expect(automation.failures('c1')).toMatchObject([{ because: 'There is no service web.' }]),
  )
  automation.runNow(id)
  expect(() => automation.runNow(id)).toThrow('Restart web is still running.')
  end({})
  await eventually(() => expect(outcomes()).toEqual(['done', 'failed']))
  expect(automation.failures('c1')).toEqual([])
})

it('rejects an action that cannot be repeated', () => {
  const automation = program()
  expect(() =>
    automation.rules.add({ ...nightly, actions: [{ kind: 'service.remove', service: 'web' }] }, caller),
  ).toThrow('cannot run automatically')
})

it('an image rule saves the current image of its service, and keeps it after an edit', () => {
  const { rules } = program()
  const update = action.parse({ kind: 'service.image', service: 'web', image: 'web:1.0' })
  const { id } = rules.add({ ...nightly, actions: [update] }, caller)
  rules.change(id, { actions: [restart, update] }, caller)
  expect(rules.get(id).rule.actions).toEqual([restart, { ...update, lastImage: 'web:0.9' }])
})
