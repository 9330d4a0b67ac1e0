import { describe, expect, it } from 'vitest'
import type { BackupSummary } from '#shared/storage/backupOverview.ts'
import { sampleNode, sampleService } from '#testing/shared/samples.ts'
import { initialRestoreOptions } from './initialRestoreOptions.ts'

const at = '2026-01-01T00:00:00.000Z'
const backup = (path: string, more: Partial<BackupSummary> = {}): BackupSummary => ({
  destination: 'disk',
  path,
  createdAt: at,
  node: 'node2',
  bytes: 1,
  storedBytes: 1,
  encrypted: false,
  ...more,
})
const data = {
  name: 'uploads',
  kind: 'volume' as const,
  copies: [backup('only')],
  node: 'node2',
  state: 'backedUp' as const,
  cluster: null,
}
const node = (hostname: string, more: Parameters<typeof sampleNode>[0] = {}) =>
  sampleNode({ id: hostname, hostname, role: 'worker', ...more })
const running = sampleService({ desired: 1, running: 1 })
const down = sampleService({ desired: 1, running: 0, constraints: ['node.hostname==node2'] })

describe('the restore dialog defaults', () => {
  it('select the newest backup without known problems, even if an older backup was tested', () => {
    const copies = [
      backup('missing', { fileProblem: 'missing' }),
      backup('failed', { tested: { at, passed: false, detail: '' } }),
      backup('emptied', { undersized: true }),
      backup('elsewhere', { withoutData: true }),
      backup('torn', { inconsistent: true }),
      backup('untested'),
      backup('tested', { tested: { at, passed: true, detail: '' } }),
    ]
    expect(initialRestoreOptions({ ...data, copies }, [], []).backup?.path).toBe('untested')
  })

  it('select the node that holds the data, and do not move a running service', () => {
    const nodes = [node('node1'), node('node2')]
    expect(initialRestoreOptions(data, [running], nodes)).toMatchObject({ node: 'node2', move: false })
  })

  it('select an active worker and move the service if the original node is lost', () => {
    const nodes = [
      node('node1', { role: 'manager' }),
      node('node2', { state: 'down' }),
      node('node3', { availability: 'drain' }),
      node('node4'),
    ]
    const lost = { ...data, node: null, state: 'unreached' as const }
    expect(initialRestoreOptions(lost, [down], nodes)).toMatchObject({ node: 'node4', move: true })
  })

  it('do not switch a service to the backup of an old copy', () =>
    expect(initialRestoreOptions({ ...data, isOld: true }, [down], []).move).toBe(false))

  it('do not move a service whose data is on a network share', () =>
    expect(initialRestoreOptions({ ...data, share: 'nas:/data' }, [down], []).move).toBe(false))
})
