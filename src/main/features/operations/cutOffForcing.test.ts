// What the next program says of a restore, or of a forced new cluster, that ended with the one before.
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import type { OperationStep } from '../../../shared/model/operation.ts'
import { onlyManagerTitle, outsideDetail, replacedDetail } from '../cluster/forcingWords.ts'
import { leftByForcing } from './cutOffForcing.ts'

const restore = { kind: 'swarm.restore', backup: 'b1' } as const
const folder = '/var/lib/docker/swarm.before-restore-20260131T100000Z'
/** As noted last: the state was put in place, and this became of making node4 the only manager. */
const noted = (state: OperationStep['state'], kept: string | null = folder): OperationStep[] => [
  { title: 'Put it in place, with the engine of node4 down', state: 'done', detail: replacedDetail(kept) },
  { title: 'Wait for the engine of node4', state: state === 'waiting' ? 'running' : 'done', detail: '' },
  { title: onlyManagerTitle('node4'), state, detail: '' },
]

describe('a restore that was cut off', () => {
  it('before the machine could lead is undone there by itself', () => {
    const { detail, log } = leftByForcing({ action: restore, steps: noted('waiting') })
    expect(detail).toBe(
      'node4 is as it was before, or puts that back by itself within some minutes, unless it leads the restored swarm by then',
    )
    expect(log[0]).toBe(
      'If node4 leads it, or was itself restarted meanwhile, what was there before is put back by hand:',
    )
    expect(log[2]).toContain('test -d swarm.before-restore-20260131T100000Z')
  })

  it('after the machine led has nothing left to do', () => {
    expect(leftByForcing({ action: restore, steps: noted('done') })).toEqual({
      detail: 'node4 leads',
      log: [],
    })
  })

  it('in the moment between names the way on, and commands that put back what was there', () => {
    const root = mkdtempSync(join(tmpdir(), 'a docker root '))
    try {
      const before = 'swarm.before-restore-20260131T100000Z'
      const { detail, log } = leftByForcing({
        action: restore,
        steps: noted('running', join(root, before)),
      })
      expect(detail).toBe('Whether node4 leads is not known')
      expect(log[0]).toContain('offers to force a new one on node4')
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
      // Once more, or where the machine has put it back itself, it moves nothing.
      expect(() => execFileSync('sh', ['-c', moving])).toThrow('Command failed')
      expect(readFileSync(join(root, 'swarm', 'wal'), 'utf8')).toBe('present')
    } finally {
      rmSync(root, { recursive: true, force: true })
    }
  })

  it('on a machine that was in no swarm says how it gets out of the restored one', () => {
    expect(leftByForcing({ action: restore, steps: noted('running', null) }).log.at(-1)).toBe(
      'docker swarm leave --force',
    )
  })
})

it('a forced new cluster that was cut off says that the key of the machine may lie open', () => {
  const open: OperationStep = {
    title: 'Open the key of node4 with the unlock key',
    state: 'done',
    detail: '',
  }
  const forcing: OperationStep = { title: onlyManagerTitle('node4'), state: 'running', detail: '' }
  const action = { kind: 'swarm.forceNew' } as const
  expect(leftByForcing({ action, steps: [open, forcing] }).log.at(-1)).toBe(
    'Until then its key may lie open on its disk.',
  )
  expect(leftByForcing({ action, steps: [forcing] }).log).toHaveLength(1)
})

it('one whose engine was started in no swarm for it goes on by hand: its page does not know of the old one', () => {
  const steps: OperationStep[] = [
    { title: 'Start the engine of node4 in no swarm', state: 'done', detail: outsideDetail },
    { title: onlyManagerTitle('node4'), state: 'running', detail: 'Asking node4 to go on alone' },
  ]
  const { log } = leftByForcing({ action: { kind: 'swarm.forceNew' }, steps })
  expect(log[0]).toContain('on node4: docker swarm init --force-new-cluster.')
})
