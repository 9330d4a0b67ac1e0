// Checks that the nodes can get a service's image.
import { withTimeout } from '../../../shared/util/withTimeout.ts'
import { imageOf } from '../../core/compose/convert/updateSpec.ts'
import { parseImage } from '../../core/docker/imageReference.ts'
import { inspectImage } from '../../core/docker/api/images.ts'
import type { ProposedService } from '../../core/actions/proposal.ts'
import { classifyPullFailure } from '../../core/images/pullFailure.ts'
import { findEligibleNodes, replicaCount } from '../services/index.ts'
import { forEachService, warning, type Facts } from './check.ts'

const NODE_TIMEOUT_MS = 4000
const MAX_NODES = 20

export const checkImage = forEachService(async (service, facts) => {
  const { name, before, after, lookup = null } = service
  const image = imageOf(after)
  const isNewImage = before === null || imageOf(before) !== image
  if (lookup === null || lookup.warning === null) return null
  const { missing, failure } = lookup
  const hasCredentials =
    before !== null && parseImage(imageOf(before)).registry === parseImage(image).registry
  const unresolved = (hint: string) => warning('plan.imageUnresolved', name, lookup.warning ?? '', hint)
  if (lookup.isLoginRefused === true)
    return unresolved(
      `${hasCredentials ? 'The service will keep its current credentials.' : 'The service will be deployed without these credentials.'} Log in again under Settings ▸ Registries.`,
    )
  // A registry gives the same response for a private image and a missing repository, and the service may have
  // credentials that Swarmdeck cannot read.
  if (missing === undefined || (failure?.kind !== 'missing' && hasCredentials)) {
    if (parseImage(image).digest !== null) return null
    return unresolved(
      classifyPullFailure(lookup.warning)?.remedy ??
        'Check the image name and the registry. If the image is private, log in under Settings ▸ Registries.',
    )
  }
  if (await isOnAnyNode(service, image, facts))
    return parseImage(image).digest === null
      ? unresolved('Push the image, so that every node can run it.')
      : null
  const problem = warning(
    'plan.imageMissing',
    name,
    `The tasks of ${name} cannot start: ${missing}.`,
    failure?.kind === 'missing'
      ? 'Check the image name and tag, or push the image.'
      : 'Check the image name and tag, or push the image. If it is private, log in under Settings ▸ Registries.',
  )
  const replacesTasks =
    isNewImage && replicaCount(after) !== 0 && (await facts.readRunningTasks(service)).length > 0
  return failure?.kind === 'missing' && replacesTasks
    ? { ...problem, harm: { kind: 'outage', code: 'image.unresolved' } }
    : problem
})

/** A node that Swarmdeck cannot reach counts only if one of its tasks runs the image. */
async function isOnAnyNode({ name, after }: ProposedService, image: string, facts: Facts): Promise<boolean> {
  const nodes = findEligibleNodes(name, after, [...facts.state.nodes.values()]).map(({ id }) => id)
  for (const task of facts.state.tasks.values())
    if (task.image === image && task.phase === 'running' && nodes.includes(task.nodeId ?? '')) return true
  const signal = withTimeout(facts.signal, NODE_TIMEOUT_MS)
  const inspect = async (id: string) =>
    inspectImage(await (await facts.nodeHost(id, signal)).engine(signal), image, signal, { noTimeout: true })
  return Promise.any(nodes.slice(0, MAX_NODES).map(inspect)).then(
    () => true,
    () => false,
  )
}
