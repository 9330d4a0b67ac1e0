// Scheduled rules across sleep, restarts and outages.
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { action, type ActionInput } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import { testAutomation, testCaller } from '#testing/automation/automationFixture.ts'
import { Automation } from './automation.ts'
import { createRuleStore } from './ruleStore.ts'

const backup = { kind: 'backup.create', sources: [], destination: 'offsite' } satisfies ActionInput
const restart = { kind: 'service.restart', service: 'job' } as const
const scale = (replicas: number) => ({ kind: 'service.scale', service: 'web', replicas }) as const
const FAILED = { state: 'failed', detail: 'It broke.' } as const

beforeEach(() => void vi.useFakeTimers({ toFake: ['Date'], now: new Date('2026-05-04T02:59:30Z') }))
afterEach(() => void vi.useRealTimers())
const sleep = (hours: number): void => void vi.advanceTimersByTime(hours * 3_600_000)

async function setup() {
  const world = { isConnected: true, isSettling: false, isBackedUp: false, obstacle: null as string | null }
  const {
    deps,
    database,
    automation: first,
    ...fixture
  } = await testAutomation({
    isConnected: () => world.isConnected,
    isSettling: () => world.isSettling,
    backups: {
      findNewestTime: () => new Date().toISOString(),
      isBackedUp: async () => world.isBackedUp,
      findObstacle: async () => world.obstacle,
      describeLastBackup: () => '',
    },
  })
  database.exec('PRAGMA synchronous = OFF')
  let automation = first
  return {
    ...fixture,
    world,
    first,
    run: vi.spyOn(deps, 'run'),
    add: (time: string, actions: ActionInput[], catchUp = true) => {
      const cron = `${time.split(':').toReversed().join(' ')} * * *`
      const when = { kind: 'schedule', words: time, cron, timeZone: 'UTC', catchUp } as const
      const draft = { connectionId: 'c1', name: time, on: true, when, overlap: 'skip' } as const
      return automation.rules.add(
        { ...draft, actions: actions.map((each) => action.parse(each)) },
        testCaller,
      ).id
    },
    pass: async (minutes: number): Promise<void> => {
      for (let step = 0; step < minutes * 4; step += 1) {
        vi.advanceTimersByTime(15_000)
        automation.check(new Date())
        await new Promise((resolve) => setImmediate(resolve))
      }
    },
    startAgain: () => void (automation = new Automation({ ...deps, ruleStore: createRuleStore(database) })),
    backupState: () => automation.active()[0]?.backup,
    ruleFailures: () => automation.failures('c1').filter((each) => !('state' in each)),
  }
}

describe('a scheduled backup', () => {
  test.each([
    ['ok', [backup]],
    ['failed', [restart, backup, restart]],
  ])('is %s after a failure, a manual backup and a restart', async (state, actions) => {
    const { add, pass, finish, world, backupState, startAgain } = await setup()
    add('3:00', actions)
    await pass(1)
    world.obstacle = 'node2 is down.'
    for (const each of actions) await finish(each === backup ? FAILED : undefined)
    await pass(4)
    expect(backupState()?.state).toBe('failed')
    world.isBackedUp = true
    await pass(1)
    world.isBackedUp = false
    startAgain()
    await pass(4)
    expect(backupState()?.state).toBe(state)
  })

  test.each(['failure', 'quit', 'crash'])('is retried quietly after a %s', async (cause) => {
    const { add, pass, finish, first, startAgain, run, backupState, ruleFailures } = await setup()
    add('3:00', [backup])
    await pass(1)
    if (cause === 'quit') first.close()
    if (cause !== 'crash') await finish(FAILED)
    if (cause !== 'failure') {
      sleep(5)
      startAgain()
    }
    for (const minutes of [0.25, 5]) {
      await pass(minutes)
      expect([backupState(), ruleFailures()]).toEqual([{ state: 'unknown' }, []])
    }
    await finish()
    expect(run.mock.calls.map(([, , caller]) => caller.retryingSince)).toEqual([
      undefined,
      '2026-05-04T03:00:00.000Z',
    ])
    expect(backupState()).toEqual({ state: 'ok' })
  })

  test.each([
    [true, 'unknown'],
    [false, 'failed'],
  ])('fails twice (after a sleep: %s), and is %s during its retry', async (hasSlept, state) => {
    const { add, pass, finish, world, backupState } = await setup()
    add('3:00', [backup])
    await pass(1)
    await finish(FAILED)
    await pass(1)
    world.isSettling = hasSlept
    await pass(1)
    await finish(FAILED)
    world.isSettling = false
    await pass(4)
    expect(backupState()?.state).toBe(state)
  })

  test('reports a lasting outage, and stays due through it and a failed manual run', async () => {
    const { add, pass, finish, world, started, backupState, first } = await setup()
    const id = add('3:00', [backup])
    await pass(1)
    world.obstacle = 'node2 is down.'
    await finish(FAILED)
    await pass(3)
    expect(backupState()).toMatchObject({ state: 'failed', cause: 'node2 is down.', destination: 'offsite' })
    first.runNow(id)
    await finish(FAILED)
    sleep(12)
    await pass(1)
    expect(started).toHaveLength(2)
    world.obstacle = null
    await pass(6)
    expect(started).toHaveLength(3)
  })

  test.each([
    ['keeps failing', backup, true, FAILED, 7],
    ['stops services', { ...backup, meanwhile: 'stop' as const }, true, FAILED, 3],
    ['does not catch up', backup, false, FAILED, 1],
    ['is stopped by the user', backup, true, { state: 'stopped' }, 1],
  ] as const)('has limited attempts if it %s', async (_, input, catchUp, result, attempts) => {
    const { add, pass, finish, started, backupState } = await setup()
    add('3:00', [input], catchUp)
    for (let round = 0; round < 11; round += 1) {
      await pass(0.75)
      await finish(result)
      sleep(2)
    }
    expect([started.length, backupState()?.state]).toEqual([attempts, 'failed'])
  })

  test('neither repeats the other actions of its rule nor hides their failure', async () => {
    const { add, pass, finish, started, backupState, ruleFailures } = await setup()
    add('3:00', [restart, backup])
    await pass(1)
    await finish({ state: 'failed', detail: 'The job failed.' })
    await finish(FAILED)
    await pass(1)
    await finish()
    await pass(4)
    expect(started).toMatchObject([restart, backup, backup])
    expect([backupState(), ruleFailures()]).toMatchObject([{ state: 'ok' }, [{ because: 'The job failed.' }]])
  })

  test('is reported instead of retried if its rule stops and starts a service around it', async () => {
    const { add, pass, finish, started, backupState } = await setup()
    add('3:00', [scale(0), backup, scale(1)])
    await pass(1)
    for (const result of [undefined, FAILED, undefined]) await finish(result)
    await pass(5)
    expect([started.length, backupState()?.state]).toEqual([3, 'failed'])
  })

  test('is not skipped because the previous one slept through its time', async () => {
    const { add, pass, finish, started } = await setup()
    add('3:00', [backup])
    await pass(1)
    sleep(30)
    await pass(1)
    await finish()
    await pass(1)
    expect(started).toHaveLength(2)
  })

  test('is overdue if the cluster stays unreachable, until it has succeeded', async () => {
    const { add, pass, world, backupState } = await setup()
    add('3:00', [backup])
    world.isConnected = false
    await pass(5)
    expect(backupState()?.state).toBe('unknown')
    sleep(1)
    expect(backupState()?.state).toBe('overdue')
    world.isConnected = true
    await pass(1)
    expect(backupState()?.state).toBe('unknown')
  })

  test('is overdue if it was missed and does not catch up', async () => {
    const { add, pass, backupState } = await setup()
    add('3:00', [backup], false)
    sleep(5)
    await pass(1)
    expect(backupState()?.state).toBe('overdue')
  })
})

test.each([
  [0, 1],
  [5, 0],
])('a rule without catch-up waits out a wake, but not another sleep of %i hours', async (hours, runs) => {
  const { add, pass, world, started } = await setup()
  add('3:00', [restart], false)
  world.isSettling = true
  await pass(2)
  expect(started).toEqual([])
  sleep(hours)
  world.isSettling = false
  await pass(0.25)
  expect(started).toHaveLength(runs)
})

describe('missed rules', () => {
  test('run one at a time by their latest missed time, before a rule that becomes due meanwhile', async () => {
    const { add, pass, finish, started } = await setup()
    add('7:00', [scale(2)])
    add('20:00', [scale(0)])
    sleep(31)
    add('10:01', [scale(5)], false)
    for (const replicas of [[0], [0, 2], [0, 2, 5]]) {
      await pass(4)
      expect(started).toMatchObject(replicas.map(scale))
      await finish()
    }
  })

  test('wait only briefly for an unrelated rule, and not forever for a related one', async () => {
    const { add, pass, started } = await setup()
    add('3:00', [scale(1)])
    add('4:00', [restart])
    add('5:00', [scale(2)])
    add('6:00', [backup])
    sleep(6)
    await pass(1)
    expect(started).toHaveLength(1)
    await pass(2)
    expect(started).toHaveLength(2)
    await pass(8)
    expect(started).toMatchObject([scale(1), restart, backup])
    sleep(1)
    await pass(3)
    expect(started).toHaveLength(4)
  })
})

test('rules that are on time run in parallel', async () => {
  const { add, pass, started } = await setup()
  add('3:00', [backup])
  add('3:00', [restart])
  await pass(0.5)
  expect(started).toHaveLength(2)
})

describe('after a lost connection', () => {
  const lost = new AppError('link.lost', 'The connection was lost.')

  test.each([
    [scale(0), 4],
    [restart, 1],
  ])('%j has %i attempts', async (input, attempts) => {
    const { add, pass, finish, started, ruleFailures } = await setup()
    add('3:00', [input])
    for (let round = 1; round <= 6; round += 1) {
      await pass(1)
      await finish(lost)
      expect(ruleFailures()).toHaveLength(round < attempts ? 0 : 1)
    }
    expect(started).toHaveLength(attempts)
  })

  test('a repeated rule still runs before a later one', async () => {
    const { add, pass, finish, started } = await setup()
    add('3:00', [scale(0)])
    add('3:01', [scale(2)])
    for (const result of [lost, {}, {}]) {
      await pass(2)
      await finish(result)
    }
    expect(started).toMatchObject([0, 0, 2].map(scale))
  })
})
