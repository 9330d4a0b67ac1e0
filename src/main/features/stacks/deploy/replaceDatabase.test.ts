import { expect, it } from 'vitest'
import { MemorySwarm, specOf, volume } from '#testing/engine/memorySwarm.ts'
import { stub } from '#testing/stub.ts'
import { runToEnd } from '#core/actions/steps.ts'
import type { PendingPlan } from '../plan/pendingPlans.ts'
import { parseLiveService } from '../model/readLiveSwarm.ts'
import { runDeploySteps } from './deploySteps.ts'

it.each([
  ['postgres:17', ['stop old', 'exit old', 'start new on node3']],
  ['web:1', ['start new on node3', 'stop old']],
])('orders the renaming of a service with the image %s', async (image, expected) => {
  const swarm = new MemorySwarm()
  const options = { image, mounts: [volume('data', { Target: '/var/lib/postgresql/data' })] }
  const old = swarm.add('old', options)
  // Docker lists the task of a removed service until its container has exited.
  const tasks = [...swarm.tasks]
  swarm.on('stop old', () => void swarm.tasks.push(...tasks))
  swarm.on('exit old', () => void (swarm.tasks = swarm.tasks.filter((each) => !tasks.includes(each))))
  const pending = stub<PendingPlan>({
    plan: stub<PendingPlan['plan']>({ stack: 'shop', items: [], folders: [] }),
    networks: [],
    listedNetworks: [],
    objects: [],
    folders: [],
    fills: [],
    services: [{ key: 'new', name: 'new', spec: specOf('new', options), live: null, changes: true, image }],
    removed: [parseLiveService(old)],
    removedFirst: new Set(),
  })
  const { tools, signal } = swarm.context({ stacks: stub({ revisions: { list: () => [] } }) })
  await swarm.settle(runToEnd(runDeploySteps(pending, tools, swarm.steps, signal)))
  expect(swarm.events.slice(0, expected.length)).toEqual(expected)
})
