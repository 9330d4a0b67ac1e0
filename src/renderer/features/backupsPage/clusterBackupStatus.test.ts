import { expect, test } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { BackupSummary, DataWithBackups } from '#shared/storage/backupOverview.ts'
import { backupRule, dataWithBackups, destinationState } from '#testing/renderer/backupFixtures.ts'
import { stub } from '#testing/stub.ts'
import { getClusterBackupStatus, type BackupStatusInput } from './clusterBackupStatus.ts'

const day = (number: number): string => `2026-01-0${number}T03:00:00.000Z`
const backedUp = (createdAt: string, more: Partial<BackupSummary> = {}): DataWithBackups =>
  dataWithBackups({
    state: 'backedUp',
    copies: [
      {
        createdAt,
        node: 'node1',
        bytes: 1,
        storedBytes: 1,
        encrypted: true,
        destination: 'disk',
        path: 'a',
        ...more,
      },
    ],
  })
const statusOf = (
  data: DataWithBackups[],
  more: Partial<BackupStatusInput> = {},
  destinations = [destinationState()],
) =>
  getClusterBackupStatus({
    overview: { data, destinations },
    rules: [],
    definitions: [],
    isRunning: false,
    ...more,
  })

test('a backup of data that is no longer used is not “No backups yet”', () => {
  expect(statusOf([{ ...backedUp(day(1)), state: 'unused' }])).toMatchObject({
    kind: 'none',
    hasUnused: true,
  })
  expect(statusOf([dataWithBackups()])).toMatchObject({ kind: 'none', hasUnused: false })
})

test('data without any backup is not a problem until backups have started', () => {
  const ofAnotherSwarm = { ...backedUp(day(1)), state: 'unused', cluster: 'old' } as const
  expect(statusOf([dataWithBackups(), ofAnotherSwarm]).kind).toBe('none')
  expect(statusOf([dataWithBackups({ name: 'media' }), backedUp(day(1))])).toMatchObject({
    kind: 'problem',
    text: 'No backup: media',
  })
})

test('reports the age of the least recent backup, the passed tests and the next enabled rule', () => {
  const data = [
    { ...backedUp(day(2)), lastTest: { at: day(2), passed: true, detail: '' } },
    backedUp(day(1), { earlierTest: { at: day(1), passed: true, detail: '' } }),
    dataWithBackups({ state: 'excluded' }),
  ]
  const rules = [
    backupRule({ id: 'off', on: false, isFailing: true }),
    backupRule({ id: 'later', nextAt: day(9) }),
    backupRule(),
  ]
  expect(statusOf(data, { rules })).toMatchObject({
    kind: 'backedUp',
    at: day(1),
    total: 2,
    tested: 1,
    lacks: 'stack files and secrets',
    nextRule: { id: 'r1' },
  })
})

test('reports the unsaved folder of a container, but not before other problems', () => {
  const folder = dataWithBackups({ name: '/opt/blog', containers: ['blog'] })
  expect(statusOf([folder, backedUp(day(1))])).toMatchObject({ text: 'No backup: /opt/blog' })
  expect(statusOf([folder, { ...backedUp(day(1)), state: 'damaged' }])).toMatchObject({
    text: 'Damaged: uploads',
  })
})

test('only a failure is red, and new data that a rule covers is not a warning', () => {
  const data = [backedUp(day(1)), dataWithBackups({ name: 'media', isScheduled: true })]
  expect(statusOf(data)).toMatchObject({ status: 'idle', text: 'First backup scheduled: media' })
  data.push(dataWithBackups({ name: 'wiki' }))
  expect(statusOf(data)).toMatchObject({ status: 'warn', text: 'No backup: wiki' })
  data.push({ ...backedUp(day(1)), state: 'damaged' })
  expect(statusOf(data)).toMatchObject({ status: 'bad' })
})

test('reports damaged older backups', () => {
  const copies = [...backedUp(day(2)).copies, ...backedUp(day(1), { fileProblem: 'missing' }).copies]
  expect(statusOf([{ ...backedUp(day(2)), copies }])).toMatchObject({
    status: 'warn',
    text: 'Older backups are damaged: uploads',
  })
})

test('reports the cause before its effects, and ignores the destinations of other clusters', () => {
  const data = [{ ...backedUp(day(1)), state: 'outOfDate' } as const]
  const rules = [backupRule({ isFailing: true })]
  const problem = new AppError('backup.destinationRefused', 'The disk is full.').toData()
  expect(statusOf(data, { rules }, [destinationState({ problem })])).toMatchObject({
    text: 'disk is unavailable',
  })
  expect(statusOf(data, { rules }, [destinationState({ name: 'other', problem })])).toMatchObject({
    text: 'The rule “Nightly” failed',
  })
  expect(statusOf(data)).toMatchObject({ status: 'warn', text: 'Out of date: uploads' })
})

test('is neither good nor empty without the always-on host, but still shows a known problem', () => {
  const kindOf = (data: DataWithBackups[]) =>
    statusOf([], { overview: { data, destinations: [], missingHost: 'node1' } }).kind
  expect(kindOf([])).toBe('unknown')
  expect(kindOf([{ ...backedUp(day(1)), state: 'unknown' }])).toBe('unknown')
  expect(kindOf([{ ...backedUp(day(1)), state: 'damaged' }])).toBe('problem')
})

test('an old definition of a cluster without data is out of date unless it has a schedule', () => {
  const definitions: BackupStatusInput['definitions'] = [
    stub({ createdAt: day(1), stack: null, format: 1, missingCount: 0, destination: 'disk' }),
  ]
  expect(statusOf([], { definitions })).toMatchObject({ text: 'Out of date' })
  expect(statusOf([], { definitions, rules: [backupRule({ nextAt: day(9) })] }).kind).toBe('backedUp')
})
