// Swarm actions receive join tokens and unlock keys, so those are scrubbed from all results and errors.
import type { ActionKind, ActionOf } from '../../../shared/actions/index.ts'
import type { Follow, StepSighting } from '../../core/actions/accepted.ts'
import type { ActionDefinition } from '../../core/actions/define.ts'
import { scrubbed, withoutSecrets } from '../../core/docker/secretTexts.ts'
import type { ClusterTools } from './tools.ts'

export const defineSwarmAction = <Kind extends ActionKind>(
  definition: ActionDefinition<ActionOf<Kind>, ClusterTools>,
): ActionDefinition<ActionOf<Kind>, ClusterTools> => ({
  preview: (wish, asked) => definition.preview(wish, asked).catch(rethrow),
  run: async (wish, asked) => {
    const accepted = await definition.run(wish, asked).catch(rethrow)
    return { ...accepted, warnings: accepted.warnings.map(scrubbed), follow: scrubbedFollow(accepted.follow) }
  },
})

const rethrow = (error: unknown): never => {
  throw withoutSecrets(error)
}

const scrubbedFollow = (follow: Follow): Follow =>
  follow.kind === 'steps'
    ? { kind: 'steps', run: (tools, signal) => scrubbedSightings(follow.run(tools, signal)) }
    : follow

async function* scrubbedSightings(sightings: AsyncIterable<StepSighting>): AsyncGenerator<StepSighting> {
  try {
    for await (const sighting of sightings) {
      yield {
        ...sighting,
        detail: scrubbed(sighting.detail),
        log: sighting.log.map(scrubbed),
        steps: sighting.steps.map((step) => ({ ...step, detail: scrubbed(step.detail) })),
      }
    }
  } catch (error) {
    throw withoutSecrets(error)
  }
}
