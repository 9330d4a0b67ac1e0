import { expect, it } from 'vitest'
import { MemorySwarm } from '#testing/engine/memorySwarm.ts'
import { stub } from '#testing/stub.ts'
import type { SiteGuard } from '#core/actions/siteCheckAfterDeploy.ts'
import type { PendingPlan } from '../plan/pendingPlans.ts'
import { parseLiveService } from '../model/readLiveSwarm.ts'
import { runDeploySteps } from './deploySteps.ts'

it.each([
  ['converged', 'converged', 'converged', true],
  ['failed', 'converged', 'failed', false],
  ['converged', 'failed', 'failed', true],
] as const)(
  'checks the sites before (%s) and after (%s) a removal',
  async (before, after, state, isRemoved) => {
    const swarm = new MemorySwarm()
    const pending = stub<PendingPlan>({
      plan: { stack: 'shop', items: [], folders: [] },
      networks: [],
      listedNetworks: [],
      objects: [],
      services: [],
      removed: [parseLiveService(swarm.add('old', { image: 'web:1' }))],
      removedFirst: new Set(),
      removedLast: new Set(['old']),
    })
    const toGuard = (verdict: typeof before): SiteGuard =>
      async function* () {
        yield 'Checking'
        return { state: verdict, detail: '' }
      }
    const { tools, signal } = swarm.context()
    const stacks = { revisions: { list: () => [] } }
    const guarded = { ...tools, stacks, guardSites: async () => toGuard(after) }
    const updates = runDeploySteps(pending, stub(guarded), swarm.steps, signal, {
      siteGuard: toGuard(before),
    })
    const readLastState = async (last = '') => {
      for await (const update of updates) last = update.state
      return last
    }
    expect([await swarm.settle(readLastState()), swarm.events.includes('stop old')]).toEqual([
      state,
      isRemoved,
    ])
  },
)
