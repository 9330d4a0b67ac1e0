// Runs and previews swarm actions against a fake Docker daemon, on a connection named prod.
import { onTestFinished } from 'vitest'
import { action, type ActionInput } from '#shared/actions/index.ts'
import { type ActionPreview } from '#shared/state/operation.ts'
import { sampleState } from '../state/samples.ts'
import type { AcceptedAction, StepStatus } from '#core/actions/acceptedAction.ts'
import { toolsWith, type AllTools } from '../actions/actionDepsFixture.ts'
import { previewAction, runAction } from '../actions/runAction.ts'
import { fakeSwarm, type FakeSwarm, type FakeSwarmOptions } from '../engine/fakeSwarm.ts'

const { signal } = new AbortController()

/** Starts a fake swarm that is closed automatically when the test ends. */
export async function createTestSwarm(options: FakeSwarmOptions = {}): Promise<FakeSwarm> {
  const fake = await fakeSwarm(options)
  onTestFinished(() => fake.close())
  return fake
}

/** A fake store of unlock keys. By default it is empty, and reports `swarm1` as the last connected swarm. */
export const keysWith = (overrides: Partial<AllTools['unlockKeys']>): AllTools['unlockKeys'] => ({
  ...toolsWith({}).unlockKeys,
  forget: () => Promise.reject(new Error('unexpected call to forget')),
  lastSwarm: () => 'swarm1',
  ...overrides,
})
const toolsOf = (swarm: FakeSwarm, overrides: Partial<AllTools>): AllTools =>
  toolsWith({
    connection: { id: 'c1', name: 'prod' },
    connectedEngine: async () => swarm.engine,
    unlockKeys: keysWith({}),
    clusterState: () => Promise.reject(new Error('no cluster state is available')),
    ...overrides,
  })

export const run = (
  swarm: FakeSwarm,
  input: ActionInput,
  overrides: Partial<AllTools> = {},
): Promise<AcceptedAction> =>
  runAction(action.parse(input), { engine: swarm.engine, tools: toolsOf(swarm, overrides), signal })
export const preview = (
  swarm: FakeSwarm,
  input: ActionInput,
  overrides: Partial<AllTools> = {},
): Promise<ActionPreview> =>
  previewAction(action.parse(input), { engine: swarm.engine, tools: toolsOf(swarm, overrides), signal })

/** Runs the steps of an accepted action and returns all of their status updates. */
export async function follow(
  swarm: FakeSwarm,
  accepted: AcceptedAction,
  stopSignal: AbortSignal = signal,
): Promise<StepStatus[]> {
  if (accepted.follow.kind !== 'steps') throw new Error(`followed as ${accepted.follow.kind}`)
  const statuses: StepStatus[] = []
  const tools = { engine: async () => swarm.engine, state: () => sampleState({}) }
  for await (const status of accepted.follow.run(tools, stopSignal)) statuses.push(status)
  return statuses
}

export const texts = ({ consequences }: Pick<ActionPreview, 'consequences'>): string[] =>
  consequences.map(({ text }) => text)
export const updates = (swarm: FakeSwarm) => swarm.postsTo('/swarm/update')
