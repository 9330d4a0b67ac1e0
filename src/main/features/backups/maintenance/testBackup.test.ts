// @module-tag posix
import { beforeEach, expect, test, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { pause } from '#shared/util/pause.ts'
import { fastForward } from '#testing/fastForward.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { backupAt } from '#testing/backups/backupFixture.ts'
import { FakeDataSwarm } from '#testing/backups/fakeDataSwarm.ts'
import { toTar } from '#testing/backups/fakeNode.ts'
import { runToEnd } from '#core/actions/steps.ts'
import type { ScopedBackups, StoredBackup } from '../backupTypes.ts'
import * as loading from '../restore/loadBackup.ts'
import { fitsOnDisk } from './guardDiskSpace.ts'
import { testAndPruneBackups } from './testAndPruneBackups.ts'
import { testBackup } from './testBackup.ts'

let swarm: FakeDataSwarm
const recordLoad = vi.fn<ScopedBackups['recordLoad']>()
const prune = vi.fn<ScopedBackups['prune']>()
beforeEach(() => {
  swarm = new FakeDataSwarm()
  recordLoad.mockReset()
  prune.mockReset().mockResolvedValue({ deleted: [], notes: [] })
})

/** A backup without a checksum is damaged. */
function setUp(changes: Partial<StoredBackup>) {
  const backup = backupAt('2026-01-01T00:00:00.000Z', { node: 'node1', sha256: 'intact', ...changes })
  async function* read(): AsyncGenerator<Uint8Array> {
    yield await toTar({ file: 'restored' })
    if (backup.sha256 === '') throw new AppError('backup.damaged', 'The file is damaged.')
  }
  const storedBackups = { ...toolsWith({}).storedBackups, find: async () => backup, read, recordLoad, prune }
  return { backup, context: swarm.context({ storedBackups }) }
}

test.each([
  [{}, /^converged.*can be restored/, 'holds'],
  [{ empty: true }, /is empty/, 'holds'],
  [{ inconsistent: true }, /may be corrupt/, 'holds'],
  [{ sha256: '' }, /^failed/, 'error'],
])(
  'reports and records the test of a backup with %j, and mounts no volume',
  async (changes, message, result) => {
    const action = { kind: 'backup.test', destination: 'nas', copy: 'a', name: 'uploads' } as const
    expect(await swarm.run(() => testBackup(action, setUp(changes).context))).toMatch(message)
    expect(recordLoad.mock.calls.flatMap(([, each]) => Object.keys(each))).toEqual([result])
    expect(swarm.node1.volumes.size).toBe(0)
  },
)

test.each([
  [{ sha256: '' }, 'no older backup was deleted', 0],
  [{ sha256: '', bytes: 2 ** 40 }, 'not tested, because', 1],
  [{ empty: true }, 'the backup is empty', 1],
  [{ onlyDatabase: 'shop' }, 'only the database shop', 1],
])('a rule that has written a backup with %j reports “%s”', async (changes, message, prunes) => {
  const { backup, context } = setUp({ ruleId: 'nightly', ...changes })
  const deps = { tools: context.tools, steps: swarm.steps }
  const notes = runToEnd(testAndPruneBackups(backup, { testVolumes: true }, deps, context.signal))
  expect(await notes.then(String, String)).toContain(message)
  expect(prune).toHaveBeenCalledTimes(prunes)
})

test('a rule reports that the backup was written if the connection breaks during its test', async () => {
  vi.spyOn(loading, 'loadBackup').mockImplementationOnce(async function* () {
    yield { detail: 'Loading' }
    throw new Error('socket hang up')
  })
  const { backup, context } = setUp({ ruleId: 'nightly' })
  const deps = { tools: context.tools, steps: swarm.steps }
  await expect(
    runToEnd(testAndPruneBackups(backup, { testVolumes: true }, deps, context.signal)),
  ).rejects.toMatchObject({ code: 'link.lost', message: expect.stringContaining('was written, but') })
  expect(prune).not.toHaveBeenCalled()
})

test.each([
  ['volume', 4000, 10_000, true, true],
  ['volume', 6000, 10_000, false, true],
  ['volume', 9000, 10_000, false, false],
  ['postgres', 4000, 10_000, false, true],
  ['mysql', 1, 200, false, false],
  ['postgres', 1, undefined, true, true],
  ['postgres', 1000, undefined, false, true],
] as const)(
  'a %s backup of %i MiB with %s MiB free is tested by a rule: %s, by a user: %s',
  (kind, size, free, ...fits) => {
    const backup = { kind, bytes: size * 2 ** 20 }
    expect(
      [true, false].map((isScheduled) => fitsOnDisk(backup, free && free * 2 ** 20, isScheduled)),
    ).toEqual(fits)
  },
)

const df = (volumeKib: number, inodes = 1e6, layerKib = 9e6): string =>
  [layerKib, volumeKib, inodes, inodes].map((free) => `disk 9999999 1 ${free} 1% /\n`).join('')

test.each([
  ['space stays free', [df(9e6)], 'restore tested', 1],
  ['space is low', [df(1e5)], 'not tested, because', 1],
  ['space runs low', [df(9e6), df(1e6)], 'not tested, because', 1],
  ['the disk of the layers runs low', [df(9e6), df(9e6, 1e6, 1e6)], 'not tested, because', 1],
  ['inodes run low', [df(9e6), df(9e6, 100)], 'not tested, because', 1],
  ['space can no longer be measured', [df(9e6), ''], 'could not be measured', 0],
])('if %s during a rule’s test of a dump', async (_, outputs, message, prunes) => {
  swarm.node1.onExec = () => ({ stdout: (outputs.length > 1 ? outputs.shift() : outputs[0]) ?? '' })
  vi.spyOn(loading, 'loadBackup').mockImplementation(async function* (...[, , , , signal]) {
    yield { detail: 'Loading' }
    await pause(5000, signal)
    // An interrupted load can look like a bad dump.
    if (signal.aborted) throw new AppError('host.commandFailed', 'The dump could not be loaded.')
    return { summary: '1 table', expected: [] }
  })
  const { backup, context } = setUp({ ruleId: 'nightly', kind: 'postgres', image: 'postgres:16' })
  const deps = { tools: context.tools, steps: swarm.steps }
  const notes = fastForward(() => runToEnd(testAndPruneBackups(backup, {}, deps, context.signal)))
  expect(await notes.then(String, String)).toContain(message)
  expect(recordLoad.mock.calls[0]?.[1]).toMatchObject(
    message === 'restore tested' ? { holds: '1 table' } : { error: { code: 'operation.failed' } },
  )
  expect([prune.mock.calls.length, swarm.node1.containers.size]).toEqual([prunes, 0])
})
