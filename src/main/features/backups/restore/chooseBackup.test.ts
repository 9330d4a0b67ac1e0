import { expect, test } from 'vitest'
import { backupAt } from '#testing/backups/backupFixture.ts'
import type { StoredBackup } from '../backupTypes.ts'
import { chooseBackup } from './chooseBackup.ts'

const onDay = (day: number, changes: Partial<StoredBackup> = {}) =>
  backupAt(`2026-01-0${day}T03:00:00.000Z`, { path: `day${day}`, ...changes })
const SMALL = { bytes: 2560 }
const ELSEWHERE = { node: 'node2', dataId: 'volume:uploads@node2' }
const FAILED = { tested: { at: '', passed: false, detail: '' } }

test.each<[string, StoredBackup[], string, number]>([
  ['the expected backup of a steady series', [onDay(3), onDay(2)], 'day3', 1],
  ['the full backup before a drop', [onDay(4, SMALL), onDay(3, SMALL), onDay(2), onDay(1)], 'day2', 2],
  ['a small backup over an empty one', [onDay(3, { ...SMALL, empty: true }), onDay(2, SMALL)], 'day2', 2],
  ['the largest of two drops', [onDay(3, SMALL), onDay(2, { bytes: 90_000 }), onDay(1)], 'day1', 3],
  ['a usable full backup', [onDay(3, SMALL), onDay(2, FAILED), onDay(1)], 'day1', 2],
  ['data that has nearly regrown', [onDay(3, { bytes: 900_000 }), onDay(2, SMALL), onDay(1)], 'day3', 2],
  ['an accepted size', [onDay(3, { ...SMALL, sizeAcceptedAt: onDay(3).createdAt }), onDay(2)], 'day3', 1],
  ['the backup of a lost node', [onDay(3, SMALL), onDay(2, ELSEWHERE)], 'day2', 2],
  ['its own destination', [onDay(3, SMALL), onDay(2, { destination: 'other' })], 'day3', 1],
  ['no empty backup', [onDay(3, SMALL), onDay(2, { empty: true })], 'day3', 1],
  ['its own swarm', [onDay(3, SMALL), onDay(2, { ...ELSEWHERE, swarmId: 'other' })], 'day3', 1],
  ['its own volume', [onDay(3, SMALL), onDay(2, { ...ELSEWHERE, name: 'other' })], 'day3', 1],
])('proposes %s', (_, backups, path, optionCount) => {
  const { backup, options, risk } = chooseBackup(backups[0] ?? onDay(9), backups, { isInUse: () => false })
  expect([backup.path, options.length, risk !== null]).toEqual([path, optionCount, optionCount > 1])
})

test('does not compare the volumes of two replicas, or a backup with a later drop', () => {
  const [small, full] = [onDay(3, SMALL), onDay(2, ELSEWHERE)]
  expect(chooseBackup(small, [small, full], { isInUse: () => true }).options).toEqual([small])
  const early = onDay(1, SMALL)
  expect(chooseBackup(early, [small, onDay(2), early]).options).toEqual([early])
})

test('restores the small backup on request, still shows both, and rejects any other backup', () => {
  const small = onDay(3, SMALL)
  const choose = (path: string) =>
    chooseBackup(small, [small, onDay(2), onDay(1)], { chosen: { 'volume:uploads@node4': path } })
  expect(choose('day3').backup).toBe(small)
  expect(choose('day3').risk?.detail).toMatch(
    /^Restored: 2.5 KiB, from node4 .*03.* Not restored: 976.6 KiB, .*02/,
  )
  expect(() => choose('day1')).toThrow('cannot be used')
})
