// Inspects the images on which a project's update defaults depend. Only a service that restarts anyway needs that.
import { parseBuiltImage } from '#shared/apps/localImages.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import { orNull } from '#core/docker/notFound.ts'
import { detectShell, readImageConfig } from '../../images/index.ts'
import { findEligibleNodes } from '../../services/index.ts'
import type { PlannedPull } from '../build/imageWork.ts'
import type { PlanDeps, PlanOptions } from './createDeployPlan.ts'
import type { ObservedSwarm } from './observeSwarm.ts'
import type { ComparedService } from './planServices.ts'
import { isAwaitedDatabase, isSite, takesDefaults, type ImageFacts } from './sites.ts'
import { containerOf, hasPortCheck } from './taskDefaults.ts'

const TIMEOUT_MS = 15_000
const ASSUMED: ImageFacts = { hasShell: true, isAssumed: true }

/** A plan pulls no service's image. It predicts the facts of a missing image, and the deploy plans again once it is there. */
export async function readImageFacts(
  services: readonly ComparedService[],
  observed: ObservedSwarm,
  deps: PlanDeps,
  { rollbackTarget, isPrepared, connection }: PlanOptions,
) {
  const { record, built, requests } = observed
  const images = new Map<string, ImageFacts>()
  const pulls: PlannedPull[] = []
  const deadline = withTimeout(deps.signal, TIMEOUT_MS)
  const inspect = async (image: string, nodes: readonly SwarmNode[], needsShell: boolean) => {
    const label = parseBuiltImage(image)?.label ?? ''
    for (const { id } of nodes.toSorted((a, b) => Number(label in b.labels) - Number(label in a.labels))) {
      const host = await deps.nodeHost(id, deadline)
      if (host.simulated) return { hasShell: true }
      const engine = await host.engine(deadline)
      const config = await orNull(readImageConfig(engine, image, deadline))
      if (config === null) continue
      if (!needsShell || config.check) return config
      return {
        ...config,
        ...(connection?.readOnly ? ASSUMED : { hasShell: await detectShell(engine, image, deadline) }),
      }
    }
    return null
  }
  const read = async (service: ComparedService): Promise<ImageFacts | null> => {
    const { key, name, spec, live, item, lookup } = service
    const requested = requests.services.find((each) => each.name === name)?.spec
    const isDatabase = isAwaitedDatabase(service, observed)
    const needsCheck = (isDatabase || isSite(service, observed)) && !containerOf(requested).Healthcheck?.Test
    const isBuiltWorker = !isSite(service, observed) && record?.builds[key] !== undefined
    const isAffected = isDatabase || takesDefaults(service, observed)
    if (!(needsCheck || isBuiltWorker) || !isAffected || (live && !item.restarts)) return null
    const eligible = findEligibleNodes(name, spec, observed.nodes)
    const node = eligible.find(({ id }) => id === deps.state.info?.nodeId) ?? eligible[0]
    const nodes = record?.builds[key] ? built.reachable : node ? [node] : []
    if (!built.builds.some((each) => each.services.includes(key))) {
      const found = await inspect(imageOf(spec), nodes, needsCheck)
      // A rollback must not wait for a registry.
      if (found || !needsCheck || !node || rollbackTarget || isPrepared || lookup?.failure) return found
      pulls.push({ service: name, image: imageOf(spec), node })
    }
    if (!needsCheck || hasPortCheck(live?.spec) || record?.imageChecks.includes(key)) return null
    return (live && (await inspect(imageOf(live.spec), nodes, true))) ?? ASSUMED
  }
  await Promise.all(
    services.map(async (service) => {
      // Without the facts, the service keeps its settings.
      const facts = await read(service).catch(() => null)
      if (facts) images.set(service.name, facts)
    }),
  )
  deps.signal.throwIfAborted()
  return { images, pulls }
}
