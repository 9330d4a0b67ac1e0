// Swarm actions receive join tokens and unlock keys, so those are scrubbed from all results and errors.
import type { ActionKind, ActionOf } from '#shared/actions/index.ts'
import type { FollowPlan, StepStatus } from '#core/actions/acceptedAction.ts'
import type { ActionDefinition } from '#core/actions/defineAction.ts'
import { redactSwarmSecrets, withoutSecrets } from '#core/docker/redactSecrets.ts'
import type { ClusterTools } from './clusterTools.ts'

export const defineSwarmAction = <Kind extends ActionKind>(
  definition: ActionDefinition<ActionOf<Kind>, ClusterTools>,
): ActionDefinition<ActionOf<Kind>, ClusterTools> => ({
  ...definition,
  preview: (request, context) => definition.preview(request, context).catch(rethrow),
  run: async (request, context) => {
    const accepted = await definition.run(request, context).catch(rethrow)
    return {
      ...accepted,
      warnings: accepted.warnings.map(redactSwarmSecrets),
      follow: scrubFollow(accepted.follow),
    }
  },
})

const rethrow = (error: unknown): never => {
  throw withoutSecrets(error)
}

const scrubFollow = (follow: FollowPlan): FollowPlan =>
  follow.kind === 'steps'
    ? { kind: 'steps', run: (tools, signal) => scrubStatuses(follow.run(tools, signal)) }
    : follow

async function* scrubStatuses(statuses: AsyncIterable<StepStatus>): AsyncGenerator<StepStatus> {
  try {
    for await (const status of statuses) {
      yield {
        ...status,
        detail: redactSwarmSecrets(status.detail),
        log: status.log.map(redactSwarmSecrets),
        steps: status.steps.map((step) => ({ ...step, detail: redactSwarmSecrets(step.detail) })),
      }
    }
  } catch (error) {
    throw withoutSecrets(error)
  }
}
