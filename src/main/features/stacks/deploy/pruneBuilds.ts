// Removes the built images that a stack no longer needs from the nodes.
import { buildRepositoryOf, localImageName, parseBuiltImage } from '#shared/apps/localImages.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import { pruneLocalImages } from '../../images/index.ts'
import type { PendingPlan } from '../plan/pendingPlans.ts'
import { readLiveSwarm } from '../model/readLiveSwarm.ts'
import { listKeptImages } from '../sharedHistory/keptImages.ts'
import type { StackActionTools } from '../plan/stackActionTools.ts'
import { labelKeyOf } from '#shared/swarm/constraintMatch.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import { summarizeSpec } from '../../services/index.ts'

/** An image that cannot be removed now is removed after a later deploy. */
export async function pruneBuilds(
  { plan: { stack }, services, swarmId }: PendingPlan,
  tools: StackActionTools,
  steps: StepTools,
  signal: AbortSignal,
): Promise<string[]> {
  const hasNewBuild = services.some(
    ({ spec, live }) =>
      parseBuiltImage(imageOf(spec)) !== null && imageOf(spec) !== imageOf(live?.spec ?? {}),
  )
  if (!hasNewBuild) return []
  const engine = await steps.engine(signal)
  // Services of other stacks count too, because a duplicate shares its images with the original.
  const [live, state] = await Promise.all([
    readLiveSwarm(engine, signal, { configs: [] }),
    tools.clusterState(signal),
  ])
  const name = buildRepositoryOf(stack)
  // Stacks such as `my_app` and `my-app` share a repository.
  const others = [
    ...[...live.services, ...tools.stacks.revisions.newest(swarmId)].filter(
      (each) => each.stack && buildRepositoryOf(each.stack) === name,
    ),
    ...live.services.filter(
      ({ spec }) => parseBuiltImage(imageOf(spec))?.repository === localImageName(name),
    ),
  ].flatMap((each) => each.stack ?? [])
  const kept = await listKeptImages(
    tools.stacks,
    { connectionId: tools.connection.id, swarmId },
    [stack, ...others],
    signal,
  )
  const users = [...live.services, ...(live.oneOffs ?? [])]
  const images = new Set([
    ...kept.map(({ image }) => image),
    ...users.flatMap(({ spec, imageBefore = '' }) => [imageOf(spec), imageBefore]),
  ])
  // Swarm would stop a task whose node loses a label that its service requires.
  const constraints = users.flatMap(({ spec }) => summarizeSpec(spec).constraints)
  const labels = new Set([
    ...[...images].flatMap((image) => parseBuiltImage(image)?.label ?? []),
    ...constraints.flatMap((each) => labelKeyOf(each) ?? []),
  ])
  const retained = { images, labels, names: new Set([localImageName(name)]) }
  const nodeTools = { ...tools, clusterState: async () => state }
  const failedHosts = await pruneLocalImages(engine, nodeTools, { name, retained }, signal)
  return failedHosts.map((host) => `Unused images were not removed from ${host}`)
}
