// For tests: actions on the swarm, asked of a stand-in engine through the connection prod.
import { onTestFinished } from 'vitest'
import { action, type ActionInput } from '../../shared/actions/index.ts'
import { type ActionPreview } from '../../shared/model/operation.ts'
import { sampleState } from '../state/samples.ts'
import type { Accepted, StepSighting } from '../../main/core/actions/accepted.ts'
import { toolsWith, type AllTools } from '../actions/toolsFixture.ts'
import { previewAction, runAction } from '../actions/runAction.ts'
import { fakeSwarm, type FakeSwarm, type FakeSwarmOptions } from '../engine/fakeSwarm.ts'

const { signal } = new AbortController()

/** An engine that is closed with the test. */
export async function made(scene: FakeSwarmOptions = {}): Promise<FakeSwarm> {
  const fake = await fakeSwarm(scene)
  onTestFinished(() => fake.close())
  return fake
}

/** Where nothing else is given, no key is kept; the connection led to swarm1 before. */
export const keysWith = (given: Partial<AllTools['unlockKeys']>): AllTools['unlockKeys'] => ({
  ...toolsWith({}).unlockKeys,
  forget: () => Promise.reject(new Error('the user did not ask for that')),
  lastSwarm: () => 'swarm1',
  ...given,
})
const toolsOf = (given: Partial<AllTools>): AllTools =>
  toolsWith({
    connection: { id: 'c1', name: 'prod' },
    unlockKeys: keysWith({}),
    picture: () => Promise.reject(new Error('there is no picture')),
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

/** Everything that is seen until it ends. */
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
/** The changes of the swarm object that were sent. */
export const updates = (on: FakeSwarm) => on.postsTo('/swarm/update')
