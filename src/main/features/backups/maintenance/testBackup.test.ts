// @module-tag posix
import { beforeEach, expect, test, vi } from 'vitest'
import { AppError } from '../../../../shared/errors.ts'
import { toolsWith } from '../../../../testing/actions/actionDepsFixture.ts'
import { backupAt } from '../../../../testing/backups/backupFixture.ts'
import { FakeDataSwarm } from '../../../../testing/backups/fakeDataSwarm.ts'
import { toTar } from '../../../../testing/backups/fakeNode.ts'
import { runToEnd } from '../../../core/actions/steps.ts'
import type { ScopedBackups, StoredBackup } from '../backupTypes.ts'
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
  const copies = { ...toolsWith({}).copies, find: async () => backup, read, recordLoad, prune }
  return { backup, context: swarm.context({ copies }) }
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
])('a rule that has written a backup with %j reports “%s”', async (changes, message, prunes) => {
  const { backup, context } = setUp({ ruleId: 'nightly', ...changes })
  const deps = { tools: context.tools, steps: swarm.steps }
  const notes = runToEnd(testAndPruneBackups(backup, { testVolumes: true }, deps, context.signal))
  expect(await notes.then(String, String)).toContain(message)
  expect(prune).toHaveBeenCalledTimes(prunes)
})
