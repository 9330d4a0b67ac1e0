import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { isFailure } from '../alerts/workCheck.ts'
import type { AutomationDeps } from './deps.ts'
import { checkRule } from './ruleChecks.ts'
import { AppError } from '#shared/errors.ts'
import type { StackBranchStatus } from '../stacks/autoDeploy/branchChanges.ts'
import { stub } from '#testing/stub.ts'
import { testAutomation, testCaller } from '#testing/automation/automationFixture.ts'

const MINUTE_MS = 60_000

type Fixture = Awaited<ReturnType<typeof testAutomation>>
let automation: Fixture['automation']
let ruleStore: Fixture['ruleStore']
let started: Fixture['started']
let finish: Fixture['finish']
let id: string
let isStackStopped = false
let stack: 'broken' | 'repaired' | 'removed'
let branchState: StackBranchStatus | Error

beforeEach(async () => {
  stack = 'broken'
  const commits = () =>
    branchState instanceof Error ? Promise.reject(branchState) : Promise.resolve(branchState)
  ;({ automation, ruleStore, started, finish } = await testAutomation({
    commits,
    hasStack: () => stack !== 'removed',
    hasDeployRecovered: () => stack === 'repaired',
    isStackStopped: () => isStackStopped,
  }))
  vi.useFakeTimers({ toFake: ['Date'] })
  const actions = [{ kind: 'stack.deployNewest', stack: 'shop' } as const]
  const draft = { connectionId: 'c1', name: 'Follow', on: true, overlap: 'skip', actions } as const
  id = automation.rules.add({ ...draft, when: { kind: 'commit' } }, testCaller).id
})
afterEach(() => void vi.useRealTimers())

const matches = (head: string, more: Partial<StackBranchStatus> = {}): StackBranchStatus => ({
  head: head.repeat(40),
  commits: [],
  deployedAt: '2020-01-01T00:00:00.000Z',
  rolledBackAt: null,
  isStuck: false,
  ...more,
})
const differs = (head: string, more: Partial<StackBranchStatus> = {}): StackBranchStatus =>
  matches(head, {
    commits: [{ commit: head.repeat(40), subject: 'Redirect www', by: 'mia', at: '' }],
    ...more,
  })

async function check(next: StackBranchStatus | Error, afterMinutes = 1): Promise<void> {
  vi.setSystemTime(Date.now() + afterMinutes * MINUTE_MS)
  branchState = next
  await automation.followed()[0]?.check(new AbortController().signal, false)
}
const inOneSecond = (): string => new Date(Date.now() + 1000).toISOString()
const outcomes = (): string[] => ruleStore.runs('c1', 10).map(({ outcome }) => outcome)
const blocked = new AppError('stack.blocked', 'It would remove shop_worker.')
const unresolved = new AppError('image.unresolved', 'The registry is unreachable.')

it('is blocked, without an alert, while its stack is removed', async () => {
  stack = 'removed'
  await check(matches('1'))
  expect(ruleStore.find(id)?.rule.problem).toMatchObject({ code: 'stackMissing' })
  await check(matches('1'), 120)
  expect(checkRule(stub<AutomationDeps>({ ruleStore }), ruleStore.find(id)!.rule, Infinity)).toEqual([])
  stack = 'repaired'
  await check(matches('1'))
  expect(ruleStore.find(id)?.rule.problem).toBeNull()
})

it('deploys a commit again after a force push resets the branch to it', async () => {
  await check(matches('1'))
  expect(started).toHaveLength(0)
  for (const head of ['2', '3', '2']) {
    await check(differs(head))
    await finish()
  }
  expect(outcomes()).toEqual(['done', 'done', 'done'])
  expect(ruleStore.latestRun(id)?.why).toBe('commit 2222222 “Redirect www” by mia')
})

it.each([
  ['deployed manually', () => matches('2', { deployedAt: inOneSecond() })],
  ['reverted', () => matches('3')],
])('keeps the alert for a blocked commit until it is %s', async (_, resolved) => {
  await check(differs('2'))
  await finish(blocked)
  await check(differs('2'), 120)
  expect([started.length, automation.failures('c1').filter(isFailure).length]).toEqual([1, 1])
  await check(resolved())
  expect([started.length, automation.failures('c1').filter(isFailure).length]).toEqual([1, 0])
})

it('keeps the alert for a failed deploy when an unrelated commit follows', async () => {
  await check(differs('2'))
  await finish({ state: 'failed' })
  await check(matches('3', { deployedAt: null }))
  expect([started.length, automation.failures('c1').filter(isFailure).length]).toEqual([1, 1])
})

it('retries a failed image lookup after five minutes', async () => {
  await check(differs('2'))
  await finish(unresolved)
  await check(differs('2'), 4)
  expect(started).toHaveLength(1)
  await check(differs('2'), 1)
  expect(started).toHaveLength(2)
})

it('doubles the delay up to an hour, and starts over with a new commit', async () => {
  for (const head of ['2', '3']) {
    const earlier = started.length
    await check(differs(head))
    for (const [index, minutes] of [5, 10, 20, 40, 60, 60].entries()) {
      await finish(unresolved)
      await check(differs(head), minutes - 1)
      expect(started).toHaveLength(earlier + index + 1)
      await check(differs(head), 1)
      expect(started).toHaveLength(earlier + index + 2)
    }
    await finish(unresolved)
  }
})

it('does not undo a rollback with a retry', async () => {
  await check(differs('2'))
  await finish(unresolved)
  const rolledBackAt = inOneSecond()
  await check(differs('2', { rolledBackAt }), 60)
  expect(started).toHaveLength(1)
  await check(differs('3', { rolledBackAt }))
  expect(started).toHaveLength(2)
})

it('lets a newer commit replace a running deploy only if the deploy is stuck', async () => {
  await check(differs('2'))
  await check(differs('3'))
  await check(matches('2', { isStuck: true, deployedAt: null }))
  expect(outcomes()).toEqual(['running'])
  await check(differs('3', { isStuck: true }))
  expect(ruleStore.runs('c1', 10)).toMatchObject([
    { outcome: 'running', commit: '3'.repeat(40) },
    { outcome: 'skipped', code: 'cancelled' },
  ])
})

it('checks again after losing a race with another deploy', async () => {
  await check(differs('2'))
  await finish(new AppError('engine.conflict', 'shop_web changed since the plan was made.'))
  expect([outcomes(), automation.failures('c1').filter(isFailure)]).toEqual([['skipped'], []])
  await check(differs('2'))
  expect(started).toHaveLength(2)
})

it('reports an unreachable repository, and raises an alert after an hour', async () => {
  const unreachable = new AppError('git.failed', 'git.example could not be read.')
  await check(unreachable)
  expect(ruleStore.find(id)?.rule.problem?.code).toBe('repository')
  expect(automation.failures('c1').filter(isFailure)).toEqual([])
  await check(unreachable, 60)
  expect(automation.failures('c1').filter(isFailure)).toMatchObject([{ because: unreachable.message }])
  await check(matches('1'))
  expect(ruleStore.find(id)?.rule.problem).toBeNull()
})

it('skips a commit once while the stack is stopped, and deploys it after the start', async () => {
  isStackStopped = true
  await check(differs('2'))
  await finish(new AppError('stack.stopped', 'The stack shop is stopped.'))
  await check(differs('2'), 120)
  expect([outcomes(), automation.failures('c1').filter(isFailure)]).toEqual([['skipped'], []])
  isStackStopped = false
  await check(differs('2'))
  await finish()
  expect(outcomes()).toEqual(['done', 'skipped'])
})

it.each([
  ['broken', [{ text: 'The newest commit of shop is not deployed' }]],
  ['repaired', [{ state: 'ok' }]],
  ['removed', []],
] as const)('reports a failed deploy whose stack is %s', async (state, expected) => {
  await check(differs('2'))
  await finish(blocked)
  stack = state
  await check(matches('2', { deployedAt: null }))
  expect(automation.failures('c1').filter(({ about }) => about === `rule ${id}`)).toMatchObject(expected)
})
