// @module-tag linux
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import type { OperationStep } from '#shared/state/operation.ts'
import { describeInterruptedRecovery } from './describeInterruptedRecovery.ts'

const restore = { kind: 'swarm.restore', backup: 'b1' } as const
const folder = '/var/lib/docker/swarm.before-restore-20260131T100000Z'
/**
 * Builds the journal steps for a restore that has already replaced the swarm data. `state` applies to the
 * last step.
 */
const journaledSteps = (
  state: OperationStep['state'],
  backupFolder: string | null = folder,
): OperationStep[] => [
  {
    title: 'Put it in place, with the engine of node4 down',
    state: 'done',
    detail: '',
    facts: { previousFolder: backupFolder ?? undefined },
  },
  { title: 'Wait for the engine of node4', state: state === 'waiting' ? 'running' : 'done', detail: '' },
  { title: '', state, detail: '', facts: { newLeader: 'node4' } },
]

describe('an interrupted restore', () => {
  it('rolls back automatically if the node was not the leader yet', () => {
    const { detail, log } = describeInterruptedRecovery({ action: restore, steps: journaledSteps('waiting') })
    expect(detail).toBe(
      'Any changes to node4 will be rolled back automatically within a few minutes. If the node becomes the leader of the restored swarm before then, it will not roll back',
    )
    expect(log[0]).toBe(
      'If node4 has become the leader or was rebooted, restore the previous state manually:',
    )
    expect(log[2]).toContain('test -d swarm.before-restore-20260131T100000Z')
  })

  it('needs no action if the node is already the leader', () => {
    expect(describeInterruptedRecovery({ action: restore, steps: journaledSteps('done') })).toEqual({
      detail: 'node4 is the leader',
      log: [],
    })
  })

  it('explains how to continue or roll back if the outcome is unknown', () => {
    const root = mkdtempSync(join(tmpdir(), 'a docker root '))
    try {
      const before = 'swarm.before-restore-20260131T100000Z'
      const { detail, log } = describeInterruptedRecovery({
        action: restore,
        steps: journaledSteps('running', join(root, before)),
      })
      expect(detail).toBe('It is not known whether node4 is the leader')
      expect(log[0]).toContain('open the Cluster page and force a new cluster on node4')
      expect(log[2]).toBe('sudo systemctl stop docker.socket docker.service')
      for (const [name, content] of [
        ['swarm', 'restored'],
        [before, 'present'],
      ] as const) {
        mkdirSync(join(root, name))
        writeFileSync(join(root, name, 'wal'), content)
      }
      const moving = (log[3] ?? '').replace(/^sudo /, '')
      execFileSync('sh', ['-c', moving])
      expect(readFileSync(join(root, 'swarm', 'wal'), 'utf8')).toBe('present')
      expect(readdirSync(root).sort()).toEqual(['swarm', 'swarm.restored-20260131T100000Z'])
      // Run the command again, as if the restore had already been rolled back. It must fail and leave the
      // swarm directory unchanged.
      expect(() => execFileSync('sh', ['-c', moving])).toThrow('Command failed')
      expect(readFileSync(join(root, 'swarm', 'wal'), 'utf8')).toBe('present')
    } finally {
      rmSync(root, { recursive: true, force: true })
    }
  })

  it('explains how to leave the restored swarm if the node was in no swarm before', () => {
    expect(
      describeInterruptedRecovery({ action: restore, steps: journaledSteps('running', null) }).log.at(-1),
    ).toBe('docker swarm leave --force')
  })
})

// The remaining tests use the wording of released journals, which have no facts.
it.each(['Decrypt the node key on node4', 'Open the key of node4 with the unlock key'])(
  'an interrupted forced new cluster warns that the key may be unencrypted after "%s"',
  (title) => {
    const decrypt: OperationStep = { title, state: 'done', detail: '' }
    const forcing: OperationStep = { title: 'Make node4 the only manager', state: 'running', detail: '' }
    const action = { kind: 'swarm.forceNew' } as const
    expect(describeInterruptedRecovery({ action, steps: [decrypt, forcing] }).log.at(-1)).toBe(
      'Until then, the manager’s key may be stored unencrypted on its disk.',
    )
    expect(describeInterruptedRecovery({ action, steps: [forcing] }).log).toHaveLength(1)
  },
)

it.each([
  'Docker is running outside the swarm; its swarm data is still on disk',
  'Its engine runs in no swarm yet, with all it knew on its disk',
])('gives the manual command after "%s"', (detail) => {
  const steps: OperationStep[] = [
    { title: 'Start the engine of node4 in no swarm', state: 'done', detail },
    { title: 'Make node4 the only manager', state: 'running', detail: 'Forcing a new cluster on node4' },
  ]
  const { log } = describeInterruptedRecovery({ action: { kind: 'swarm.forceNew' }, steps })
  expect(log[0]).toContain('on node4: docker swarm init --force-new-cluster.')
})

it.each([
  ['Not started', `The previous swarm data was moved to ${folder}`],
  ['Not begun', `Done; what was there is kept as ${folder}`],
])('recognizes a step that was skipped as "%s", and the previous data folder', (skipped, replaced) => {
  const steps: OperationStep[] = [
    { title: 'Replace the swarm data', state: 'done', detail: replaced },
    { title: 'Make node4 the only manager', state: 'skipped', detail: skipped },
  ]
  const { detail, log } = describeInterruptedRecovery({ action: restore, steps })
  expect(detail).toMatch(/^Any changes to node4 will be rolled back/)
  expect(log[2]).toContain('test -d swarm.before-restore-20260131T100000Z')
})
