// Checks that the nodes can get a service's image.
import { withoutDigest } from '#shared/text/strings.ts'
import { optionFix } from '#shared/fix.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { parseImage } from '#core/docker/imageReference.ts'
import { inspectImage } from '#core/docker/api/images.ts'
import { orNull } from '#core/docker/notFound.ts'
import { isSpecChange, type ProposedService, type SpecChange } from '#core/actions/proposal.ts'
import { classifyPullFailure, getPullFixes, isOffline } from '#core/images/pullFailure.ts'
import { findEligibleNodes, maxTasksPerNode, nodeNames, replicaCount } from '../../services/index.ts'
import { forEachService, warning, type Facts, type PreflightProblem } from '../check.ts'
import { isLocalImage } from '#shared/apps/localImages.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'

const NODE_TIMEOUT_MS = 4000
const MAX_NODES = 20
const OUTAGE = { kind: 'outage', code: 'image.unresolved' } as const
const BUILT_IMAGE = {
  cause: 'no registry stores its builds',
  remedy: 'Deploy that commit again to build it.',
}
const CREDENTIALS = { fixes: [optionFix('registryCredentials')] }

export const checkImage = forEachService(async (service, facts) => {
  const problem =
    (isSpecChange(service) ? await checkRegistryFailure(service, facts) : null) ??
    (await checkLookup(service, facts))
  return problem !== null && service.canKeepImage === true
    ? { ...problem, canKeepImage: true, fixes: [...(problem.fixes ?? []), optionFix('keepImages')] }
    : problem
})

/** Docker ignores the tag if the image has a digest. */
export const checkStaleDigest = forEachService(async ({ name, before, after, isRollback }, facts) => {
  const [current, next] = [parseImage(imageOf(before ?? {})), parseImage(imageOf(after))]
  if (isRollback || next.digest === null || next.digest !== current.digest) return null
  if (next.tag === null || current.tag === null || next.tag === current.tag) return null
  const tag = withoutDigest(imageOf(after))
  // Two tags can name the same image, as 1.24 and 1.24.3 do.
  if (parseImage((await facts.lookUpImage(tag))?.image ?? '').digest === next.digest) return null
  const message = `${name} will keep running ${current.tag}, because its digest has not changed.`
  return warning('plan.staleDigest', name, message, `To run ${tag}, remove “@sha256:…” from the image.`)
})

/**
 * Docker stops the old task even if the new task cannot pull its image. An unchanged tag is affected too: a failed
 * lookup drops the digest, and a node that pulled by digest does not have the tag.
 */
async function checkRegistryFailure(service: SpecChange, facts: Facts): Promise<PreflightProblem | null> {
  const { id, name, before, after, isRollback } = service
  const reusesImage = isRollback === true || service.reusesImage === true
  const mayFail = service.lookup ? service.lookup.failure !== undefined : reusesImage && !service.mayMove
  if (!mayFail || !service.restarts || replicaCount(after) === 0) return null
  const image = imageOf(after)
  const { registry, digest } = parseImage(image)
  const history = [...facts.state.tasks.values()].filter(({ serviceId }) => serviceId === id)
  // After a paused update, only the tasks still have the digest.
  const resolved = [
    imageOf(before),
    ...(reusesImage ? [image] : []),
    ...history.flatMap((task) => (task.phase === 'running' ? task.image : [])),
  ].find((each) => parseImage(each).digest !== null && parseImage(each).registry === registry)
  const tasks = resolved === undefined ? [] : await facts.readRunningTasks(service)
  if (resolved === undefined || tasks[0] === undefined) return null

  const currentNodes = [...new Set(tasks.map(({ nodeId }) => nodeId))]
  const dataPin = facts.assessments.find(({ change, needsPin }) => change.id === id && needsPin)
  const nodes = dataPin?.location.nodes ?? listEligibleNodes(service, facts)
  const { present, absent, unknown } = await locateImage(image, nodes, facts)
  if (absent.length + unknown.length === 0) return null
  const lookup = service.lookup ?? (await facts.lookUpImage(image))
  // `missing` also covers a private image that was looked up anonymously, which says nothing about the nodes.
  if (lookup?.failure === undefined || lookup.missing !== undefined) return null
  const { reason, isTimeout } = lookup.failure
  const tag = withoutDigest(image)
  const namesOf = (ids: readonly string[]) => nodeNames(ids, facts.nodes)

  const order = (isRollback ? after.RollbackConfig : after.UpdateConfig)?.Order
  const startsFirst = order === 'start-first' && !service.stopsFirst
  const replicas = replicaCount(after)
  const canStay =
    !service.mayMove &&
    !facts.managesData &&
    currentNodes.every((node) => present.includes(node)) &&
    replicas !== null &&
    replicas + (startsFirst ? 1 : 0) <= currentNodes.length * maxTasksPerNode(after)
  if (canStay)
    return {
      ...warning(
        'plan.imageOnSomeNodes',
        name,
        `${name} will restart on ${namesOf(currentNodes)}, because other nodes may be unable to pull ${tag}.`,
        'To undo this update, roll back with Swarmdeck instead of “docker service rollback”.',
      ),
      pin: { serviceId: id, nodes: currentNodes, runningTask: tasks[0].id },
    }

  const hasRunBefore =
    reusesImage ||
    (digest !== null && history.some((task) => task.image === image && task.phase !== 'failed'))
  // Without internet access, new images are loaded on the nodes by hand.
  const mayBeLoaded = absent.length === 0 && isOffline(reason) && tag !== withoutDigest(resolved)
  const isLacking = hasRunBefore ? present.length + unknown.length === 0 : !mayBeLoaded
  const isOutage = isLacking && !isTimeout && !startsFirst
  const known = classifyPullFailure(reason)
  const explained = isLocalImage(image) ? BUILT_IMAGE : known
  const cause = lookup.isLoginRefused
    ? `${registry} rejected the saved credentials`
    : (explained?.cause ?? `the lookup failed (${reason.replace(/\.$/, '')})`)
  const subject = digest === null ? `the tag ${tag}` : `this build of ${tag}`
  const location = absent.length > 0 ? `is not on ${namesOf(absent)}` : `may not be on ${namesOf(unknown)}`
  const effect = isOutage ? 'would go down' : startsFirst ? 'may fail to update' : 'may go down'
  const remedy = lookup.isLoginRefused
    ? 'Update the registry’s credentials.'
    : (explained?.remedy ?? 'Try again when the registry responds.')
  const problem = warning(
    'plan.imageUnresolved',
    name,
    `${name} ${effect}: ${cause}, and ${subject} ${location}.`,
    hasRunBefore || tag === withoutDigest(resolved)
      ? remedy
      : `${remedy} Until then, keep using ${withoutDigest(resolved)}.`,
  )
  return {
    ...problem,
    ...(lookup.isLoginRefused ? CREDENTIALS : getPullFixes(known)),
    ...(isOutage && { harm: OUTAGE }),
  }
}

async function checkLookup(service: ProposedService, facts: Facts): Promise<PreflightProblem | null> {
  const { name, before, after, lookup = null } = service
  const image = imageOf(after)
  const isNewImage = before === null || imageOf(before) !== image
  if (lookup === null || lookup.warning === null) return null
  const { missing, failure } = lookup
  const hasCredentials =
    before !== null && parseImage(imageOf(before)).registry === parseImage(image).registry
  const unresolved = (hint: string) => warning('plan.imageUnresolved', name, lookup.warning ?? '', hint)
  if (lookup.isLoginRefused === true)
    return {
      ...unresolved(
        hasCredentials
          ? 'The service will keep its current credentials.'
          : 'The service will be deployed without these credentials.',
      ),
      ...CREDENTIALS,
    }
  // A registry gives the same response for a private image and a missing repository, and the service may have
  // credentials that Swarmdeck cannot read.
  if (missing === undefined || (failure?.kind !== 'missing' && hasCredentials)) {
    if (parseImage(image).digest !== null) return null
    const known = classifyPullFailure(lookup.warning)
    return known
      ? { ...unresolved(known.remedy), ...getPullFixes(known) }
      : {
          ...unresolved('Check the image name and the registry. A private image needs credentials.'),
          ...CREDENTIALS,
        }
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
      : 'Check the image name and tag, or push the image. A private image needs credentials.',
  )
  const replacesTasks =
    isNewImage && replicaCount(after) !== 0 && (await facts.readRunningTasks(service)).length > 0
  if (failure?.kind !== 'missing') return { ...problem, ...CREDENTIALS }
  return replacesTasks ? { ...problem, harm: OUTAGE } : problem
}

const listEligibleNodes = ({ name, after }: ProposedService, { state }: Facts): string[] =>
  findEligibleNodes(name, after, [...state.nodes.values()]).map(({ id }) => id)

/** Groups nodes by whether they have the image. In a large swarm, only a sample is inspected and returned. */
async function locateImage(image: string, nodes: readonly string[], facts: Facts) {
  const running = listNodesRunning(image, nodes, facts)
  const result = { present: running, absent: new Array<string>(), unknown: new Array<string>() }
  const sample = nodes.filter((id) => !running.includes(id)).slice(0, MAX_NODES)
  const found = await Promise.all(sample.map((id) => inspectNode(id, image, facts)))
  for (const [index, id] of sample.entries()) result[found[index] ?? 'unknown'].push(id)
  return result
}

/** A node that Swarmdeck cannot reach counts only if one of its tasks runs the image. */
async function isOnAnyNode(service: ProposedService, image: string, facts: Facts): Promise<boolean> {
  const nodes = listEligibleNodes(service, facts)
  if (listNodesRunning(image, nodes, facts).length > 0) return true
  return (await locateImage(image, nodes, facts)).present.length > 0
}

function listNodesRunning(image: string, nodes: readonly string[], { state }: Facts): string[] {
  const tasks = [...state.tasks.values()].filter((task) => task.image === image && task.phase === 'running')
  return nodes.filter((id) => tasks.some(({ nodeId }) => nodeId === id))
}

async function inspectNode(id: string, image: string, facts: Facts) {
  const signal = withTimeout(facts.signal, NODE_TIMEOUT_MS)
  try {
    const engine = await (await facts.nodeHost(id, signal)).engine(signal)
    const found = await orNull(inspectImage(engine, image, signal, { noTimeout: true }))
    return found === null ? 'absent' : 'present'
  } catch {
    return 'unknown'
  }
}
