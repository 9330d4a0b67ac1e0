// The first phase of a plan: turns the file into Docker requests, and reads what they refer to in the swarm, on its
// nodes and in the registries.
import { z } from 'zod'
import { parseBuiltImage } from '#shared/apps/localImages.ts'
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import { stackRequests } from '#core/compose/buildDeployRequests.ts'
import { shouldResolveImage } from '#core/compose/convert/updateSpec.ts'
import { listTasks } from '#core/docker/api/services.ts'
import { parseRecord } from '#core/docker/fieldSchemas.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { publishedPorts } from '../../services/index.ts'
import { planBuiltImages } from './planBuiltImages.ts'
import { findRevisionImages, withImages } from '../revisions/revisionImages.ts'
import { findLiveRevisions } from '../revisions/runningRevisions.ts'
import { withCurrentReplicas } from '../model/autoscaledReplicas.ts'
import type { PlanDeps, PlanOptions } from './createDeployPlan.ts'
import { findDesiredVolumes } from '../model/desiredVolumes.ts'
import { checkSharePasswords } from './findMountProblems.ts'
import { listNetworkNames } from './findNetworkConflicts.ts'
import { findPredecessors } from './findPredecessors.ts'
import { findHeldUpdates, listHeldImages } from './heldImages.ts'
import { lookUpImages } from '../model/lookUpImages.ts'
import { toDockerService } from './planServices.ts'
import { listNodesToFill } from '../folders/planVolumeFiles.ts'
import { listUnpinnedPaths } from './planVolumes.ts'
import type { LiveSwarm } from '../model/readLiveSwarm.ts'

export type ObservedSwarm = Awaited<ReturnType<typeof observeSwarm>>

export async function observeSwarm(deps: PlanDeps, options: PlanOptions) {
  const { engine, logins, signal } = deps
  const { stack, rollbackTarget } = options
  const resolveImage = options.keepImages === true ? 'changed' : options.resolveImage
  const requestsFromFile = stackRequests(options.file, stack, engine.apiVersion)
  const live = await withStartingTasks(deps, stack)
  const held = listHeldImages(requestsFromFile, deps, options)
  const pinnedImages = rollbackTarget
    ? findRevisionImages(rollbackTarget, live, deps.uses())
    : new Map(held.flatMap(({ name, image, isRemoved }) => (isRemoved ? [[name, image]] : [])))
  const heldServices = new Set(held.map(({ name }) => name))
  const scaled = withCurrentReplicas(
    withImages(requestsFromFile, pinnedImages),
    live.services,
    deps.scaledByLoad,
  )
  const passwords = checkSharePasswords(scaled.requests, options.source.env)
  const built = await planBuiltImages(passwords.requests, options, deps, signal)
  const { requests, state } = built
  const nodes = [...state.nodes.values()]
  const builtServices = new Set(
    requests.services.flatMap(({ name, spec }) => (parseBuiltImage(imageOf(spec)) === null ? [] : name)),
  )
  const resolveModeFor = (name: string) =>
    pinnedImages.has(name) || builtServices.has(name)
      ? 'always'
      : heldServices.has(name)
        ? 'changed'
        : resolveImage
  const liveByName = new Map(live.services.map((each) => [each.name, each]))
  const stackServices = live.services.filter((each) => each.stack === stack)
  const ports = requests.services.flatMap(({ name, spec }) => publishedPorts(name, spec))
  const imagesToResolve = requests.services
    .filter(({ name, spec }) =>
      shouldResolveImage(toDockerService(liveByName.get(name)), spec, resolveModeFor(name)),
    )
    .map(({ spec }) => imageOf(spec))
    // The lookup shows whether a held image is outdated, and whether new registry credentials work.
    .concat(resolveImage === 'always' ? held.map(({ tag }) => tag) : [])
  const predecessors = findPredecessors(requests, deps, options)
  const volumeNames = findDesiredVolumes([
    ...requests.services,
    ...stackServices,
    ...predecessors.values(),
  ]).map(({ name }) => name)
  const createsService = requests.services.some(({ name }) => !liveByName.has(name))
  // A routine deploy must not contact every node only for networks that its services already use.
  const checksNetworks =
    volumeNames.length + ports.length > 0 ||
    createsService ||
    listNetworkNames(requests).some((name) => !live.networks.some((each) => each.name === name))
  const [imageLookups, inspection] = await Promise.all([
    lookUpImages(engine, imagesToResolve, logins, signal, deps.imageCache),
    deps.inspect({
      volumes: new Set(volumeNames),
      networks: checksNetworks ? listNetworkNames(requests) : [],
      ports: new Set(ports.map(({ port }) => port)),
      paths: listUnpinnedPaths(requests.services, nodes),
      // A command has no background checks of the nodes.
      checksIpvs: createsService,
      requiredNodeIds: listNodesToFill(requests.services, stackServices, nodes),
    }),
  ])
  const imagesToRenew = new Set<string>()
  if (options.renewCredentials)
    for (const image of new Set(requests.services.map(({ spec }) => imageOf(spec))))
      if (!imageLookups.get(image)?.isLoginRefused && (await logins(image)) !== null) imagesToRenew.add(image)
  return {
    requests,
    record: readProjectRecord(options.source),
    hostnames: Object.fromEntries(
      deps.history.toReversed().flatMap(({ document }) => Object.entries(document.hostnames ?? {})),
    ),
    ports,
    live,
    stackServices,
    predecessors,
    liveRevisions: findLiveRevisions(deps.history, live, stack, deps.scaledByLoad),
    state: withMissingIpvs(state, inspection.withoutIpvs),
    nodes,
    inspection,
    built,
    resolveImage,
    resolveModeFor,
    heldServices,
    imageLookups,
    imagesToRenew,
    findings: {
      passwords: passwords.findings,
      scaled: scaled.findings,
      held: findHeldUpdates(held, imageLookups),
    },
  }
}

const withMissingIpvs = (state: ClusterState, nodeIds: readonly string[] = []): ClusterState =>
  nodeIds.length === 0
    ? state
    : {
        ...state,
        pressures: [...(state.pressures ?? []), ...nodeIds.map((id) => ({ kind: 'noMesh', id }) as const)],
      }

const taskRecord = z.looseObject({ ServiceID: z.string() })

/**
 * Adds tasks that are still starting to the running count from GET /services. Otherwise, a service that is
 * starting would look as if its tasks had exited.
 */
async function withStartingTasks({ engine, live, signal }: PlanDeps, stack: string): Promise<LiveSwarm> {
  const underReplicated = live.services.filter(
    ({ stack: owner, status }) => owner === stack && status.running < status.desired,
  )
  if (underReplicated.length === 0) return live
  const filters = { service: underReplicated.map(({ id }) => id), 'desired-state': ['running', 'ready'] }
  const about = `the tasks of ${stack}`
  const tasks = await listTasks(engine, signal, { filters, about })
  const byService = Map.groupBy(tasks, (task) => parseRecord(taskRecord, task, 'a task').ServiceID)
  return {
    ...live,
    services: live.services.map((service) =>
      underReplicated.includes(service)
        ? { ...service, status: { ...service.status, running: byService.get(service.id)?.length ?? 0 } }
        : service,
    ),
  }
}
