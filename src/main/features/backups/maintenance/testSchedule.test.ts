import { expect, test } from 'vitest'
import { backupAt } from '#testing/backups/backupFixture.ts'
import type { StoredBackup } from '../backupTypes.ts'
import { findExpiredBackups, getInheritedFields } from './retention.ts'
import { findCurrentTest, isTestDue, type TestOptions } from './testSchedule.ts'

const timeOf = (hours: number): string => new Date(Date.UTC(2026, 0, 1) + hours * 3_600_000).toISOString()
const passedAt = (hours: number) => ({ at: timeOf(hours), passed: true, detail: '' })
const inRepository = (repository: string) => ({ restic: { repository, passwordHash: '', snapshotBytes: 1 } })

/** Runs a rule 30 times, and returns the runs that tested their backup. Each run takes an hour at most. */
function simulate(everyHours: number, copies: number, days: number): number[] {
  const keep = { copies, days }
  const testedRuns: number[] = []
  let series: StoredBackup[] = []
  for (let run = 0; run < 30; run += 1) {
    // The start times vary, so that a backup can expire during a run.
    const hours = run * everyHours - (run % 2) / 4
    let added = backupAt(timeOf(hours), { ruleId: 'a', ...getInheritedFields(series) })
    if (isTestDue(added, [added, ...series], { keep, testVolumes: true })) {
      added = { ...added, tested: passedAt(hours + 0.1) }
      testedRuns.push(run)
    }
    const all = [added, ...series]
    const expired = findExpiredBackups(all, 'a', keep, new Date(timeOf(hours + 0.5)))
    series = all.filter((each) => !expired.includes(each))
    expect(findCurrentTest(series)?.passed, `run ${run}`).toBe(true)
  }
  return testedRuns
}

test.each([
  { everyHours: 24, copies: 7, days: 0, interval: 7 },
  { everyHours: 24, copies: 30, days: 0, interval: 7 },
  { everyHours: 24, copies: 3, days: 0, interval: 3 },
  { everyHours: 24, copies: 1, days: 0, interval: 1 },
  { everyHours: 24, copies: 1, days: 3, interval: 3 },
  { everyHours: 1, copies: 24, days: 0, interval: 24 },
])(
  'a tested backup always exists, and no needless test runs: %j',
  ({ everyHours, copies, days, interval }) => {
    const expected = Array.from({ length: Math.ceil(30 / interval) }, (_, index) => index * interval)
    expect(simulate(everyHours, copies, days)).toEqual(expected)
  },
)

test('only a rule tests backups, and it tests volumes only on request', () => {
  const isDue = (change: Partial<StoredBackup>, options: TestOptions): boolean =>
    isTestDue(backupAt(timeOf(0), { ruleId: 'a', kind: 'postgres', ...change }), [], options)
  expect(isDue({}, {})).toBe(true)
  expect([
    isDue({}, { testEveryDays: 0 }),
    isDue({ ruleId: undefined }, {}),
    isDue({ kind: 'volume' }, {}),
  ]).toEqual([false, false, false])
})

test.each<[string, Partial<StoredBackup>, boolean]>([
  ['is intact', {}, false],
  ['is in another repository', inRepository('old'), true],
  ['is a full backup', { restic: undefined }, true],
  ['is at another destination', { destination: 'other' }, true],
  ['has lost its file', { fileProblem: 'missing' }, true],
  ['has an inconsistent database', { inconsistent: true }, true],
  ['failed its test', { tested: { ...passedAt(1), passed: false } }, true],
])('if the tested backup %s', (_, change, isDue) => {
  const added = backupAt(timeOf(24), { ruleId: 'a', ...inRepository('current'), earlierTest: passedAt(1) })
  const earlier = backupAt(timeOf(0), {
    ruleId: 'a',
    ...inRepository('current'),
    tested: passedAt(1),
    ...change,
  })
  expect(isTestDue(added, [added, earlier], { testVolumes: true })).toBe(isDue)
})
