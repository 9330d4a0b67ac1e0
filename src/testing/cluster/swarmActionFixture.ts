// Runs and previews swarm actions against a fake Docker daemon, on a connection named prod.
import { onTestFinished } from 'vitest'
import { action, type ActionInput } from '../../shared/actions/index.ts'
import { type ActionPreview } from '../../shared/model/operation.ts'
import { sampleState } from '../state/samples.ts'
import type { Accepted, StepSighting } from '../../main/core/actions/accepted.ts'
import { toolsWith, type AllTools } from '../actions/toolsFixture.ts'
import { previewAction, runAction } from '../actions/runAction.ts'
import { fakeSwarm, type FakeSwarm, type FakeSwarmOptions } from '../engine/fakeSwarm.ts'

const { signal } = new AbortController()

/** The fake is closed when the test ends. */
export async function made(scene: FakeSwarmOptions = {}): Promise<FakeSwarm> {
  const fake = await fakeSwarm(scene)
  onTestFinished(() => fake.close())
  return fake
}

/** By default, no key is saved and the connection's last swarm is swarm1. */
export const keysWith = (given: Partial<AllTools['unlockKeys']>): AllTools['unlockKeys'] => ({
  ...toolsWith({}).unlockKeys,
  forget: () => Promise.reject(new Error('unexpected call to forget')),
  lastSwarm: () => 'swarm1',
  ...given,
})
const toolsOf = (given: Partial<AllTools>): AllTools =>
  toolsWith({
    connection: { id: 'c1', name: 'prod' },
    unlockKeys: keysWith({}),
    picture: () => Promise.reject(new Error('no cluster state is available')),
    ...given,
  })

export const run = (on: FakeSwarm, input: ActionInput, given: Partial<AllTools> = {}): Promise<Accepted> =>
  runAction(action.parse(input), { engine: on.engine, tools: toolsOf(given), signal })
export const preview = (
  on: FakeSwarm,
  input: ActionInput,
  given: Partial<AllTools> = {},
): Promise<ActionPreview> =>
  previewAction(action.parse(input), { engine: on.engine, tools: toolsOf(given), signal })

/** Runs the steps and collects every status update. */
export async function follow(
  on: FakeSwarm,
  accepted: Accepted,
  ending: AbortSignal = signal,
): Promise<StepSighting[]> {
  if (accepted.follow.kind !== 'steps') throw new Error(`followed as ${accepted.follow.kind}`)
  const seen: StepSighting[] = []
  const tools = { engine: async () => on.engine, state: () => sampleState({}) }
  for await (const sighting of accepted.follow.run(tools, ending)) seen.push(sighting)
  return seen
}

export const texts = ({ consequences }: Pick<ActionPreview, 'consequences'>): string[] =>
  consequences.map(({ text }) => text)
export const updates = (on: FakeSwarm) => on.postsTo('/swarm/update')
