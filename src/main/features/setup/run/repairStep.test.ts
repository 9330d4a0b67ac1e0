import { expect, it } from 'vitest'
import { createSandboxHost } from '#testing/docker/sandboxHost.ts'
import { stub } from '#testing/stub.ts'
import { repairsOf } from '../automaticFixes.ts'
import { clockFinding } from '../probe/findings/clock.ts'
import { formatRestartWarnings } from '../restartWarnings.ts'
import { createRepairStep } from './repairStep.ts'
import type { RunContext } from './stepHandler.ts'

it.each([
  ['no', [expect.stringMatching(/^fra-1: .*clock may be wrong again/)]],
  ['yes', []],
])(
  'warns about the clock only if it is not synchronized (%s)',
  { tags: 'linux' },
  async (state, expected) => {
    const host = createSandboxHost({ timedatectl: `echo NTPSynchronized=${state}`, date: '', hwclock: '' })
    const findings = [clockFinding({ machineId: 'm1', root: 'root' }, { clockOffsetMs: 95_000 })]
    const check = { machineId: 'm1', state: 'done', step: '', at: null, facts: null, findings } as const
    const [repair] = repairsOf([check], { repairs: {} })
    const spec = { machines: [{ id: 'm1', name: 'fra-1' }] }
    const context = stub<RunContext>({
      spec,
      updateSpec: (changes: object) => Object.assign(spec, changes),
      tools: { host: () => host, markRepaired: () => {} },
      signal: new AbortController().signal,
      report: () => {},
    })
    await createRepairStep(repair!, 'root').run(context)
    expect(host.calls()).toContain('hwclock -w')
    expect(formatRestartWarnings(context.spec)).toEqual(expected)
    expect(formatRestartWarnings({ ...context.spec, machines: [] })).toEqual([])
  },
)
