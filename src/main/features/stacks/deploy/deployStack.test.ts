import { expect, it } from 'vitest'
import { toolsWith } from '../../../../testing/actions/actionDepsFixture.ts'
import { MemorySwarm } from '../../../../testing/engine/memorySwarm.ts'
import { stub } from '../../../../testing/stub.ts'
import type { SiteGuard } from '../../../core/actions/siteCheckAfterDeploy.ts'
import type { PendingPlan } from '../plan/pendingPlans.ts'
import { deployPlan } from './deployStack.ts'
import { runDeploySteps } from './deploySteps.ts'

it.each([
  [undefined, 'stack.blocked'],
  [{ role: 'admin', stacks: null }, 'stack.blocked'],
  [{ role: 'admin', stacks: {} }, 'access.denied'],
  [{ role: 'operator', stacks: null }, 'access.denied'],
])('runs a conversion only for a caller who could plan it: %j', async (access, code) => {
  const plan = { blocked: true, findings: [] }
  const deploy = (pending: object) =>
    deployPlan(
      stub({}),
      stub(pending),
      stub({}),
      toolsWith({ caller: stub({ access }) }),
      new AbortController().signal,
    )
  await expect(deploy({ plan, replacement: {} })).rejects.toMatchObject({ code })
  await expect(deploy({ plan })).rejects.toMatchObject({ code: 'stack.blocked' })
})

it.each(['converged', 'failed'] as const)('ends a conversion as %s if its check does', async (state) => {
  const swarm = new MemorySwarm()
  const verify: SiteGuard = async function* () {
    yield 'Waiting'
    return { state, detail: '' }
  }
  const pending = stub<PendingPlan>({
    plan: { stack: 'shop', items: [] },
    networks: [],
    objects: [],
    services: [],
    removed: [],
    replacement: { start: () => ({ steps: [], verify, mayBeDown: () => true }) },
  })
  const { tools, signal } = swarm.context()
  const updates = runDeploySteps(pending, { secrets: {}, configs: {} }, tools, swarm.steps, signal)
  const states = []
  for await (const status of updates) states.push(status.state, status.steps.at(-1)?.state)
  expect(states).toEqual(['running', 'running', state, state === 'failed' ? 'failed' : 'done'])
})
