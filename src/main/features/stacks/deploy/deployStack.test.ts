import { expect, it, onTestFinished, vi } from 'vitest'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { MemorySwarm } from '#testing/engine/memorySwarm.ts'
import { stub } from '#testing/stub.ts'
import type { SiteGuard } from '#core/actions/siteCheckAfterDeploy.ts'
import type { Step } from '#core/actions/steps.ts'
import type { PendingPlan } from '../plan/pendingPlans.ts'
import { deployPlan, requestLive } from './deployStack.ts'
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

it.each([
  [0, true],
  [2_000, false],
])('reuses the early read under the lock after %i ms: %s', async (delayMs, isReused) => {
  const { engine, signal } = new MemorySwarm().context()
  const clock = vi.spyOn(performance, 'now').mockReturnValue(0)
  onTestFinished(() => clock.mockRestore())
  const getLive = requestLive(engine, stub({ plan: { stack: 'shop' }, services: [] }), signal)
  const early = await getLive()
  clock.mockReturnValue(delayMs)
  expect((await getLive()) === early).toBe(isReused)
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
  const updates = runDeploySteps(pending, tools, swarm.steps, signal)
  const states = []
  for await (const status of updates) states.push(status.state, status.steps.at(-1)?.state)
  expect(states).toEqual(['running', 'running', state, state === 'failed' ? 'failed' : 'done'])
})

it.each([
  { failing: 'record', isWithdrawn: true },
  { failing: 'down', isWithdrawn: false },
])('withdraws the return to Compose if "$failing" fails: $isWithdrawn', async ({ failing, isWithdrawn }) => {
  let hasRecorded = false
  const steps = ['record', 'down'].map((title): Step => ({
    title,
    async *run() {
      yield { detail: '' }
      if (title === failing) throw new Error('The connection was lost.')
      hasRecorded = true
      return { state: 'done', detail: '' }
    },
  }))
  const pending = stub<PendingPlan>({
    plan: { stack: 'shop', items: [] },
    networks: [],
    objects: [],
    services: [],
    removed: [],
    replacement: { start: () => ({ steps, mayBeDown: () => hasRecorded }) },
  })
  const undos: unknown[] = []

  await expect(async () => {
    for await (const { undo } of runDeploySteps(
      pending,
      toolsWith({}),
      stub({}),
      new AbortController().signal,
    ))
      undos.push(undo)
  }).rejects.toThrow('A step failed')

  expect(undos.includes(null)).toBe(isWithdrawn)
})
