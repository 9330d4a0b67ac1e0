import { describe, expect, test } from 'vitest'
import type { Backup } from './backupLedger.ts'
import {
  checkHostFolders,
  checkNewBackups,
  checkOldCopies,
  checkOutcome,
  checkPruning,
  checkWrites,
  type History,
  movedBySwarm,
  type Violation,
} from './invariants.ts'
import type { DataCopy, Task } from './lab.ts'
import type { BackupRequest } from './step.ts'
import type { Outcome } from './swarmdeck.ts'

const oldTask: Task = { node: 'node2', volume: 'shop_floating-data', container: 'old', revision: '' }
const newTask: Task = { ...oldTask, container: 'new' }
const movedTask: Task = { ...newTask, node: 'node3' }

/** Builds a set of write IDs, with one ID per letter. */
const writes = (letters: string): Set<string> => new Set(letters)
const outcome = (status: Outcome['status']): Outcome => ({ status, detail: '' })
const violated = (violations: readonly Violation[]): string[] => violations.map(({ invariant }) => invariant)

/**
 * Builds the history of a service that restarts once. The writes `a` and `b` exist beforehand. The old task
 * stores `c`, and the new task stores `d`. Each argument has one letter per write, such as `'abcd'`.
 * @param after the writes that the service has at the end
 * @param anywhere the writes found in the service's volumes on any node
 */
const history = (after: string, anywhere?: string): History => ({
  workload: 'floating',
  taskBefore: oldTask,
  taskAfter: newTask,
  before: writes('ab'),
  during: [
    { id: 'c', task: oldTask },
    { id: 'd', task: newTask },
  ],
  after: writes(after),
  anywhere: anywhere === undefined ? null : writes(anywhere),
})

const backup = (minute: number, changes: Partial<Backup> = {}): Backup => ({
  path: `${minute}.json`,
  workload: 'floating',
  name: oldTask.volume,
  node: oldTask.node,
  createdAt: `2030-01-01T00:0${minute}:00Z`,
  owner: 'manual',
  writes: writes('ab'),
  ...changes,
})
const request = (owner: string, keep = 1): BackupRequest => ({ owner, keep, workloads: ['floating'] })

describe('acknowledged writes', () => {
  test.each([
    ['all are there', 'abcd', []],
    ['an unacknowledged one is there too', 'abcdx', []],
    ['an earlier one is gone', 'bcd', ['writes-survive']],
    ['one from during the action is gone', 'abd', ['writes-survive']],
  ])('%s', (_, after, expected) => {
    expect(violated(checkWrites(history(after), outcome('succeeded'), null))).toEqual(expected)
  })

  test.each([
    ['succeeded', 'ad', []],
    ['succeeded', 'abcd', ['success-is-true']],
    ['succeeded', 'd', ['success-is-true']],
    ['succeeded', 'a', ['success-is-true']],
    ['interrupted', 'ad', []],
    ['interrupted', 'abcd', []],
    ['failed', 'd', ['writes-survive']],
    ['failed', 'abd', ['writes-survive']],
    ['refused', 'ad', ['writes-survive']],
  ] as const)('the restore of a backup with write a %s and left %s', (status, after, expected) => {
    expect(violated(checkWrites(history(after), outcome(status), writes('a')))).toEqual(expected)
  })

  test('after Swarm reschedules the service, a write counts as preserved if any of its volumes contains it', () => {
    expect(checkWrites(history('d', 'abcd'), outcome('failed'), null)).toEqual([])
    expect(violated(checkWrites(history('d', 'd'), outcome('failed'), null))).toEqual(['writes-survive'])
  })

  const moved = { ...history('d'), taskAfter: movedTask }

  test('a service without a placement constraint may move only if its node was killed', () => {
    expect(movedBySwarm(moved, 'node2')).toBe(true)
    expect(movedBySwarm(moved, 'node1')).toBe(false)
    expect(movedBySwarm(moved, undefined)).toBe(false)
    expect(movedBySwarm({ ...moved, workload: 'pinned' }, 'node2')).toBe(false)
    expect(movedBySwarm(history('d'), 'node2')).toBe(false)
  })
})

describe('host folders', () => {
  const current: DataCopy = { node: 'node2', folder: oldTask.volume, fileId: '1', writes: writes('abcd') }
  const outdated: DataCopy = { ...current, node: 'node3', fileId: '2', writes: writes('a') }
  const setAside = (copy: DataCopy): DataCopy => ({ ...copy, folder: '.swarmdeck-before-1' })
  const restored = { ...current, fileId: '3', writes: writes('ad') }
  const moved = { ...current, node: 'node3', fileId: '3' }

  test.each([
    [
      'a restore sets the data aside',
      [restored, setAside({ ...current, writes: writes('abc') }), outdated],
      0,
    ],
    ['a restore deletes the data', [restored, outdated], 1],
    ['a move sets the outdated copy aside', [current, moved, setAside(outdated)], 0],
    ['a move overwrites the outdated copy', [current, moved], 1],
    ['a move deletes its source', [moved, setAside(outdated)], 1],
    ['the outdated copy is emptied', [current, { ...outdated, writes: writes('') }], 1],
  ])('%s', (_, after, count) => {
    expect(checkHostFolders(history('abcd'), [current, outdated], after)).toHaveLength(count)
  })
})

test.each([
  ['has every earlier write', 'succeeded', [backup(1)], []],
  ['lacks an earlier write', 'failed', [backup(1, { writes: writes('a') })], ['backup-restores']],
  ['is missing after a success', 'succeeded', [], ['success-is-true']],
  ['is of an abandoned volume', 'succeeded', [backup(1, { node: 'node3' })], ['success-is-true']],
  ['is missing after a failure', 'failed', [], []],
] as const)('a new backup %s', (_, status, added, expected) => {
  expect(violated(checkNewBackups(history('abcd'), added, request('manual'), outcome(status)))).toEqual(
    expected,
  )
})

test('a backup must not include an old copy', () => {
  const check = (...added: Backup[]) => violated(checkOldCopies(history('abcd'), added, request('manual')))
  expect([check(backup(1)), check(backup(1), backup(2, { node: 'node3' }))]).toEqual([
    [],
    ['backup-restores'],
  ])
})

test.each([
  ['by its own rule', 'nightly', request('nightly'), []],
  ['by a manual backup', 'nightly', request('manual'), ['backups-survive']],
  ['by another rule', 'nightly', request('hourly'), ['backups-survive']],
  ['although its rule keeps two', 'nightly', request('nightly', 2), ['backups-survive']],
  ['although no backup ran', 'manual', undefined, ['backups-survive']],
])('a backup is deleted %s', (_, owner, ran, expected) => {
  const after = [backup(2, { owner: ran?.owner ?? null })]
  expect(violated(checkPruning([backup(1, { owner })], after, ran))).toEqual(expected)
})

test.each([
  ['refused', false, []],
  ['failed', true, []],
  ['failed', false, ['actions-complete']],
  ['stuck', true, ['actions-complete']],
] as const)('an action is %s (failure injected: %s)', (status, hadFailure, expected) => {
  expect(violated(checkOutcome(outcome(status), hadFailure))).toEqual(expected)
})
