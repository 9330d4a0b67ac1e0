import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { backupAt } from '#testing/backups/backupFixture.ts'
import { MemoryStorage } from '#testing/backups/memoryStorage.ts'
import {
  checkDestinations,
  describeLastBackup,
  type ActiveRule,
  type RuleBackupState,
} from './destinationChecks.ts'
import { createDestinationMonitor, MONITOR_INTERVAL_MS } from './storage/destinationMonitor.ts'
import type { StoredDestination } from './storage/destinationStore.ts'
import { sampleNode, sampleState } from '#testing/state/samples.ts'

const { signal } = new AbortController()
const place = {
  kind: 's3',
  url: 'https://s3.test',
  region: 'r',
  bucket: 'vault',
  folder: '',
  accessKey: 'KEY1',
} as const
const OUTAGE = new AppError('backup.destinationRefused', 'https://s3.test is not responding.')
const since = '2026-01-02T03:00:00.000Z'
const FAILED = { state: 'failed', cause: 'It broke', since } as const
const yesterday = backupAt('2026-01-01T03:00:00.000Z', { destination: 'offsite' })

beforeEach(() => void vi.useFakeTimers({ now: new Date('2026-01-02T05:00:00Z') }))
afterEach(() => void vi.useRealTimers())

const ruleWith = (backup: RuleBackupState, index: number): ActiveRule => ({
  id: `r${index}`,
  name: 'Nightly',
  due: [],
  failed: null,
  backup,
  actions: [{ kind: 'backup.create', sources: [], destination: 'offsite', meanwhile: 'run' }],
})

function setup(error: AppError | null, lacksPassphrase = false) {
  const world = { error, isSettling: false }
  const saved: StoredDestination = {
    name: 'offsite',
    place,
    encrypted: false,
    seenAt: since,
    problem: error?.toData() ?? null,
  }
  const recordProblem = (_: string, each: AppError | null): void =>
    void (saved.problem = each?.toData() ?? null)
  const open = vi.fn<() => Promise<MemoryStorage>>(async () => {
    recordProblem('', world.error)
    if (world.error !== null) throw world.error
    return new MemoryStorage()
  })
  const monitor = createDestinationMonitor({
    destinationStore: { list: () => [saved] },
    destinations: { find: () => saved, recordProblem },
    backupStore: { open, list: async () => [] },
    isSettling: () => world.isSettling,
  })
  setInterval(() => monitor.check(signal), MONITOR_INTERVAL_MS)
  const check = (...states: RuleBackupState[]) =>
    checkDestinations({
      rules: states.map(ruleWith),
      destinations: [saved],
      state: null,
      stored: [yesterday],
      isDown: (each) => monitor.isDown(each, 0),
      lacksPassphrase: () => lacksPassphrase,
    })[0]
  return { saved, world, open, monitor, check }
}
const pass = (minutes: number) => vi.advanceTimersByTimeAsync(minutes * 60_000)

test('a dead destination and its failed rule are one alert, which ends when the backup has succeeded', async () => {
  const { world, check } = setup(OUTAGE)
  const because = 'The S3 server of “offsite” is not responding. Last good backup: 26 hours ago.'
  const about = check(FAILED)?.about
  expect(check(FAILED)).toMatchObject({ text: 'Backup failed', because })
  await pass(3)
  expect(check({ state: 'ok' })).toMatchObject({ about, text: 'Backups cannot be stored', because })
  world.error = null
  await pass(3)
  expect(check({ state: 'unknown' })).toEqual({ about, state: 'unknown' })
  expect(check({ state: 'ok' })).toEqual({ about, state: 'ok' })
})

test('a failed backup does not hide a missing passphrase', () => {
  expect(setup(null, true).check(FAILED)).toMatchObject({
    text: 'The backup passphrase of offsite is missing',
  })
})

test('removing the failed rule is not a recovery', () => {
  const { check } = setup(null)
  expect(check({ state: 'ok' })?.about).not.toBe(check({ state: 'ok' }, FAILED)?.about)
})

test('a network that returns late after a wake is not an outage', async () => {
  const { world, check } = setup(OUTAGE)
  for (const isSettling of [false, true, false]) {
    world.isSettling = isSettling
    await pass(1.5)
    expect(check()).toMatchObject({ state: 'unknown' })
  }
})

test('a destination that never responds is down', async () => {
  const { open, check } = setup(null)
  open.mockReturnValue(new Promise(() => {}))
  await pass(35)
  expect(check()).toMatchObject({ because: expect.stringContaining('is not responding') })
})

test('does not repeat a rejected login before the regular check', async () => {
  const { open, monitor } = setup(new AppError('ssh.authFailed', 'No.'))
  await pass(20)
  await expect(monitor.assertWritable('offsite', signal)).rejects.toThrow('rejected the login')
  expect(open).not.toHaveBeenCalled()
})

test('the last good backup is of the data that failed, and is not damaged', () => {
  const newer = [backupAt(since, { dataId: 'other' }), backupAt(since, { fileProblem: 'missing' })]
  expect(describeLastBackup([...newer, yesterday], { state: null, isListed: true, dueSince: since })).toBe(
    'Last good backup: 26 hours ago.',
  )
})

test('the backups of the failed run are not called the last good backup', () => {
  const options = { state: null, isListed: true, dueSince: since }
  expect(describeLastBackup([backupAt(since)], options)).toBe('Other data was saved 2 hours ago.')
  expect(describeLastBackup([], options)).toBe('Last good backup: none.')
})

test('lists a new destination at once, and names no last backup until then', async () => {
  const { saved, open, check } = setup(null)
  saved.seenAt = null
  expect(check(FAILED)).toMatchObject({ because: 'It broke.' })
  await pass(1)
  expect(open).toHaveBeenCalledOnce()
})

test.each([
  [['new'], '2 hours'],
  [['new', 'old'], '26 hours'],
])('with the nodes %s, the last good backup is %s old', (hostnames, age) => {
  const state = {
    ...sampleState({ nodes: hostnames.map((id) => sampleNode({ id, hostname: id })) }),
    synced: true,
  }
  const on = (node: string, at: string) => backupAt(at, { node, dataId: node, service: null })
  const backups = [on('new', since), on('old', yesterday.createdAt)]
  expect(describeLastBackup(backups, { state, isListed: true, dueSince: since })).toContain(age)
})
