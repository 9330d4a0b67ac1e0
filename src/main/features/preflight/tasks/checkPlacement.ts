// Checks that the nodes can run a service's tasks as specified.
import { ignoresStartInterval, type SwarmNode } from '#shared/model/swarm/node.ts'
import { findStartFirstObstacles } from '#shared/swarm/placement.ts'
import { formatDuration } from '#shared/text/units.ts'
import { withPath } from '#shared/util/json.ts'
import { withoutDigest } from '#shared/text/strings.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { ProposedService } from '#core/actions/proposal.ts'
import {
  findEligibleNodes,
  findUnschedulable,
  formatPlacementFailures,
  replicaCount,
  summarizeSpec,
  toPlaceable,
} from '../../services/index.ts'
import { isStoppedSpec } from '#core/state/read/stoppedSpec.ts'
import { forEachService, staysInPlace, warning } from '../check.ts'
import { comparePlatforms } from '#shared/swarm/platforms.ts'
import { listNodes } from '#core/state/read/nodes.ts'

export const checkPlacement = forEachService(async (service, facts) => {
  const { name, after, restarts } = service
  if (isStoppedSpec(after)) return null
  const nodes = [...facts.state.nodes.values()]
  const [problem] = findUnschedulable([{ name, spec: after }], nodes)
  if (problem === undefined) return null
  const mismatch = describePlatformMismatch(service, nodes)
  const cause = mismatch ?? describeMissingPlugin(service, nodes)
  const replacesTasks = async () =>
    restarts && replicaCount(after) !== 0 && (await facts.readRunningTasks(service)).length > 0
  if (cause !== null) {
    const code = mismatch === null ? 'engine.conflict' : 'image.unresolved'
    return { ...problem, ...cause, harm: (await replacesTasks()) ? { kind: 'outage', code } : undefined }
  }
  // A constraint that matches no node is the usual way to stop a global service.
  if (replicaCount(after) === null || !staysInPlace(facts) || !(await replacesTasks())) return problem
  // A script may have labeled or activated a node since the cluster state was read.
  const current = await listNodes(facts.engine, facts.signal)
  if (findEligibleNodes(name, after, current).length > 0) return null
  // The longer message also refuses a service that has this problem already, such as on a paused node.
  const message = `${problem.message} Nothing would replace its running tasks.`
  return { ...problem, message, harm: { kind: 'outage', code: 'engine.conflict' } }
})

/** For a service that no node can run. Returns null unless an image for another platform would fix that. */
function describePlatformMismatch(
  { name, after, buildsImage = false }: ProposedService,
  nodes: readonly SwarmNode[],
) {
  const anyPlatform = withPath(after, ['TaskTemplate', 'Placement', 'Platforms'], undefined)
  const eligible = findEligibleNodes(name, anyPlatform, nodes)
  if (eligible.length === 0) return null
  const { image, needs } = summarizeSpec(after)
  const { built, needed } = comparePlatforms(needs.platforms, eligible)
  return {
    message: `No node can run ${name}: ${buildsImage ? 'its image would be' : `${withoutDigest(image)} is`} built for ${formatList(built)}, but the eligible nodes are ${formatList(needed)}.`,
    hint: buildsImage
      ? 'Choose one of these nodes as the build node.'
      : `Build the image with --platform ${needed.join(',')} and push it, or choose another tag.`,
  }
}

/** For a service that no node can run. Returns null unless a log or volume plugin would fix that. */
function describeMissingPlugin({ name, after }: ProposedService, nodes: readonly SwarmNode[]) {
  const { plugins } = summarizeSpec(after).needs
  const withPlugins = nodes.map((node) => ({ ...node, plugins }))
  if (findEligibleNodes(name, after, withPlugins).length === 0) return null
  return { hint: 'Install the plugin on the nodes (docker plugin install), or choose another driver.' }
}

/** A start-first update hangs if the old task holds a port or resources that the new task needs. */
export const checkStartFirst = forEachService(({ id, name, after, restarts, stopsFirst }, { state }) => {
  if (id === null || !restarts || stopsFirst === true) return null
  if (summarizeSpec(after).update.order !== 'start-first') return null
  const [tasks, nodes] = [[...state.tasks.values()], [...state.nodes.values()]]
  const obstacles = findStartFirstObstacles(toPlaceable(name, after, id), tasks, state.services, nodes)
  if (obstacles === null) return null
  return warning(
    'plan.startFirst',
    name,
    `The update of ${name} cannot finish: with start-first, the old and new tasks must run at the same time, but ${formatPlacementFailures(obstacles)}.`,
    'Set the update order to stop-first.',
  )
})

/** Before version 25, Docker ignores a health check's start interval, and waits for the regular interval. */
export const checkStartInterval = forEachService(({ name, after }, { state }) => {
  const check = after.TaskTemplate?.ContainerSpec?.Healthcheck
  const startInterval = check?.StartInterval ?? 0
  const interval = check?.Interval || 30e9
  if (startInterval === 0 || startInterval >= interval) return null
  const [first, ...others] = findEligibleNodes(name, after, [...state.nodes.values()]).filter(
    ignoresStartInterval,
  )
  if (first === undefined) return null
  const subject =
    others.length === 0 ? `${first.hostname} runs` : `${first.hostname} and ${others.length} more run`
  return warning(
    'plan.startInterval',
    name,
    `${subject} Docker ${first.engineVersion}, which ignores healthcheck.start_interval. Tasks of ${name} will wait ${formatDuration(interval)} for their first health check and show as “starting” until then.`,
    'Set a shorter healthcheck.interval, or update Docker to 25 or later.',
  )
})
