import { expect, test, vi } from 'vitest'
import { backupAt } from '#testing/backups/backupFixture.ts'
import { FakeDataSwarm } from '#testing/backups/fakeDataSwarm.ts'
import { fastForward } from '#testing/fastForward.ts'
import { manager } from '#testing/services/swarmFixtures.ts'
import { runToEnd } from '#core/actions/steps.ts'
import { createLoginSteps } from './verifyLogins.ts'

const OUTPUTS = { accepted: {}, rejected: { stdout: 'rejected app\n' }, down: { code: 1 } }

test.each([
  ['postgres', 'accepted', 'accepted', '"done"'],
  ['postgres', 'accepted', 'rejected', 'rejects the current password of app'],
  ['volume', 'accepted', 'rejected', 'rejects the current password of app'],
  ['postgres', 'down', 'rejected', 'rejects the current password of app'],
  ['postgres', 'rejected', 'rejected', 'As before the restore'],
  ['postgres', 'accepted', 'down', 'does not accept connections'],
  ['volume', 'down', 'down', '[]'],
] as const)('restores a %s backup whose login is first %s, then %s', async (kind, before, after, result) => {
  const swarm = new FakeDataSwarm()
  const users = [swarm.addService('db', [], { image: 'postgres:16' }).model]
  const backup = backupAt('2026-01-01T00:00:00.000Z', { kind, service: 'db' })
  const unused = {
    share: null,
    server: null,
    database: null,
    from: null,
    leftShare: null,
    uses: [],
    mounted: [],
  }
  const plan = { ...unused, backup, users, node: manager('node1'), volume: 'data', isInPlace: true }
  const context = swarm.context({ recordRestore: () => {} })
  swarm.node1.onExec = () => OUTPUTS[before]
  const steps = await createLoginSteps(plan, context)
  swarm.node1.onExec = () => {
    vi.advanceTimersByTime(20_000)
    return OUTPUTS[after]
  }
  const outcomes = fastForward(() =>
    Promise.all(steps.map((step) => runToEnd(step.run(swarm.steps, context.signal)))),
  )
  expect(await outcomes.then(JSON.stringify, String)).toContain(result)
})
