// Creates a deploy plan by comparing a stack's files with the current state of the swarm and checking for
// problems. Planning changes nothing in the swarm.
import { randomUUID } from 'node:crypto'
import { z } from 'zod'
import { sortWorstFirst } from '../../../../shared/compose/planSummary.ts'
import type { PlanFinding, PlanItem, StackPlan, StackSource } from '../../../../shared/model/swarm/stack.ts'
import { versionOf } from '../../../../shared/swarm/secretAndConfigVersions.ts'
import { shellLine } from '../../../../shared/text/shellQuote.ts'
import type { ComposeFile } from '../../../core/compose/composeFile.ts'
import { usedObjects } from '../../../core/compose/convert/secretsAndConfigs.ts'
import { shouldResolveImage, imageOf } from '../../../core/compose/convert/updateSpec.ts'
import { type StackRequests, stackRequests } from '../../../core/compose/buildDeployRequests.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { parseRecord } from '../../../core/docker/fieldSchemas.ts'
import { listTasks } from '../../../core/docker/api/services.ts'
import type { ClusterState } from '../../../core/state/clusterState.ts'
import type { ImageUse } from '../../../core/store/imageUsageStore.ts'
import type { RegistryAuthProvider } from '../../../core/images/credentials.ts'
import { findComposeKey } from '../fileSync/findDeclaration.ts'
import { findPortsInUse } from './findPortsInUse.ts'
import { findRetriedServices } from './findRetriedServices.ts'
import { checkSharePasswords } from './findMountProblems.ts'
import {
  findCronjobLabels,
  findDrift,
  findNameConflicts,
  findOrphanedServices,
  findModeChanges,
  findKeptCredentials,
  findKeptImages,
  findLongNames,
  findSharedNames,
  findUncheckedBuilds,
} from './planChecks.ts'
import {
  compareLocalBuilds,
  type LocalBuilds,
  getAssignedPorts,
  portsConflict,
  planHostFolders,
  publishedPorts,
} from '../../services/index.ts'
import type { PendingPlan } from './pendingPlans.ts'
import { findMovedTags, findRevisionImages, withImages } from '../revisions/revisionImages.ts'
import type { LiveSwarm } from './readLiveSwarm.ts'
import type { NodeQuery, NodeInspection } from './inspectNodes.ts'
import { listProjectServices } from './listProjectServices.ts'
import { lookUpImages, type LookedUpImage } from './lookUpImages.ts'
import { planNetworks, toAddressPool } from './planNetworks.ts'
import { findNetworkConflicts, listNetworkNames } from './findNetworkConflicts.ts'
import type { ProjectOnNode } from '../../../../shared/model/swarm/runningProject.ts'
import { planObjects } from './planSecretsAndConfigs.ts'
import { toDockerService, planOrphanedService, planServices, proposeDeploy } from './planServices.ts'
import { findUnusedRelay } from '../../../../shared/network/portRelay.ts'
import { findPortCycles } from '../deploy/movePublishedPort.ts'
import { withCurrentReplicas, type AutoscaledServices } from './autoscaledReplicas.ts'
import type { StoredRevision } from '../revisions/revisionTable.ts'
import { secretFilesOf } from '../revisions/stripSecretsFromFiles.ts'
import { getDeployedDigests, findLiveRevisions } from '../revisions/runningRevisions.ts'
import { planVolumeFiles } from './planVolumeFiles.ts'
import { listUnpinnedPaths, planVolumes } from './planVolumes.ts'
import { findDesiredVolumes } from './desiredVolumes.ts'
import { findVirtualIpProblems } from './findVirtualIpProblems.ts'
import { findOrderProblems } from '../startOrder/findOrderProblems.ts'
import { planMigrations } from '../startOrder/planMigrations.ts'
import {
  CONTAINER_FILES_CODE,
  listRisks,
  runPreflight,
  toPlanFindings,
  type PreflightContext,
} from '../../preflight/index.ts'
import { parseBuiltImage } from '../../../../shared/apps/localImages.ts'
import type { ImageBuild } from '../build/nameBuilds.ts'
import { planBuiltImages } from '../build/planBuiltImages.ts'

export interface PlanOptions {
  readonly connectionId: string
  readonly stack: string
  /** The stack's files with secret values removed, as returned by `toStoredSource`. */
  readonly source: StackSource
  /** The original stack files, including any files that the deploy copies into volumes. */
  readonly files: StackSource['files']
  readonly listings?: StackSource['listings']
  readonly file: ComposeFile
  readonly createFolders?: boolean
  readonly prune: boolean
  readonly resolveImage: StackPlan['resolveImage']
  /** See the contract of `stacks.plan`. */
  readonly keepImages?: boolean | undefined
  /**
   * Whether the files include a secret's value. False in a rollback, because revisions do not store secret
   * values.
   */
  readonly hasSecretValue: (name: string) => boolean
  /**
   * Returns whether `data` matches the value that Swarmdeck last deployed, or null if that value is unknown.
   * Pass either a secret's ID and content, or a service's ID and registry credentials.
   */
  readonly isSameSecret: (id: string, data: string) => boolean | null
  /** In a rollback, the revision to return to. The plan uses that revision's exact image digests. */
  readonly rollbackTarget?: StoredRevision
  readonly isUnattended?: boolean
  readonly renewCredentials?: boolean | undefined
  readonly replacedProject?: ProjectOnNode | undefined
  /** The images that can be built if no node has them. */
  readonly builds?: readonly ImageBuild[]
  /** See the contract of `stacks.plan`. */
  readonly rebuild?: boolean | undefined
  /** Additional warnings and errors to include in the plan, such as warnings from the Compose loader. */
  readonly findings: readonly PlanFinding[]
}

export interface PlanDeps extends Pick<PreflightContext, 'lastLocation' | 'nodeHost'> {
  readonly engine: Engine
  readonly state: ClusterState
  readonly live: LiveSwarm
  readonly logins: RegistryAuthProvider
  /** The stack's revisions, newest first. */
  readonly history: readonly StoredRevision[]
  /** Returns the image history of the swarm's services. */
  readonly uses: () => readonly ImageUse[]
  /** Queries the nodes for volumes and for ports in use. */
  readonly nodes: (options: NodeQuery) => Promise<NodeInspection>
  readonly imageCache: Map<string, LookedUpImage>
  readonly scaledByLoad: AutoscaledServices
}

/**
 * Throws AppError `compose.invalid` if the file cannot be converted to Docker specs. Docker errors are passed on.
 */
export async function createDeployPlan(
  deps: PlanDeps,
  options: PlanOptions,
  signal: AbortSignal,
): Promise<PendingPlan> {
  const { engine, logins, history } = deps
  const { stack, file, source, prune, connectionId, rollbackTarget, replacedProject } = options
  const resolveImage = options.keepImages === true ? 'changed' : options.resolveImage
  const requestsFromFile = stackRequests(file, stack, engine.apiVersion)
  const live = await withStartingTasks(engine, deps.live, stack, signal)
  const pinnedImages =
    rollbackTarget === undefined ? new Map() : findRevisionImages(rollbackTarget, live, deps.uses())
  const scaled = withCurrentReplicas(
    withImages(requestsFromFile, pinnedImages),
    live.services,
    deps.scaledByLoad,
  )
  const passwords = checkSharePasswords(scaled.requests, source.env)
  const built = await planBuiltImages(passwords.requests, options, deps, signal)
  const { requests, state } = built
  const builtServices = new Set(
    requests.services.flatMap(({ name, spec }) => (parseBuiltImage(imageOf(spec)) === null ? [] : name)),
  )
  const resolveModeFor = (name: string) =>
    pinnedImages.has(name) || builtServices.has(name) ? 'always' : resolveImage
  const liveRevisions = findLiveRevisions(history, live, stack, deps.scaledByLoad)
  const liveByName = new Map(live.services.map((each) => [each.name, each]))
  const stackServices = live.services.filter((each) => each.stack === stack)
  const ports = requests.services.flatMap(({ name, spec }) => publishedPorts(name, spec))
  const imagesToResolve = requests.services
    .filter(({ name, spec }) =>
      shouldResolveImage(toDockerService(liveByName.get(name)), spec, resolveModeFor(name)),
    )
    .map(({ spec }) => imageOf(spec))
  const volumeNames = findDesiredVolumes([...requests.services, ...stackServices]).map(({ name }) => name)
  // A routine deploy must not contact every node only for networks that its services already use.
  const checksNetworks =
    volumeNames.length + ports.length > 0 ||
    requests.services.some(({ name }) => !liveByName.has(name)) ||
    listNetworkNames(requests).some((name) => !live.networks.some((each) => each.name === name))
  const [resolvedImages, inspection] = await Promise.all([
    lookUpImages(engine, imagesToResolve, logins, signal, deps.imageCache),
    deps.nodes({
      volumes: new Set(volumeNames),
      networks: checksNetworks ? listNetworkNames(requests) : [],
      ports: new Set(ports.map(({ port }) => port)),
      paths: listUnpinnedPaths(requests.services, [...state.nodes.values()]),
    }),
  ])

  const nodes = [...state.nodes.values()]
  const networks = planNetworks(requests.networks, live.networks, stack, { nodes })
  const lookups = {
    isSame: options.isSameSecret,
    keyOf: (kind: 'secret' | 'config', name: string) => findComposeKey(file, stack, kind, name) ?? name,
  }
  const secrets = planObjects('secret', requests.secrets, live, {
    ...lookups,
    hasValue: options.hasSecretValue,
  })
  const configs = planObjects('config', requests.configs, live, { ...lookups, hasValue: () => true })
  const imagesToRenew = new Set<string>()
  if (options.renewCredentials)
    for (const image of new Set(requests.services.map(({ spec }) => imageOf(spec))))
      if (!resolvedImages.get(image)?.isLoginRefused && (await logins(image)) !== null)
        imagesToRenew.add(image)
  const planWith = (builds?: LocalBuilds) =>
    planServices({
      requests,
      live,
      imageLookups: resolvedImages,
      deployed: getDeployedDigests(liveRevisions),
      resolveModeFor,
      state,
      hasCredentials: options.isSameSecret,
      isUnattended: options.isUnattended,
      imagesToRenew,
      builds,
    })
  const draft = planWith()
  // A rollback must not restart a service only to start a newer build.
  const imageChanges = (rollbackTarget === undefined ? draft.desired : []).flatMap(
    ({ live: existing, spec }) =>
      existing === null ? [] : { id: existing.id, current: imageOf(existing.spec), requested: imageOf(spec) },
  )
  const builds = await compareLocalBuilds(imageChanges, deps, signal)
  const withBuilds = builds.size === 0 ? draft : planWith(builds)
  const services = await planMigrations(withBuilds, options, deps, signal)
  const desiredServices = services.desired.map((each) =>
    rollbackTarget === undefined ? each : { ...each, reusesImage: each.lookup !== null, canKeepImage: false },
  )

  const names = new Set(requests.services.map(({ name }) => name))
  const orphans = stackServices.filter((each) => !names.has(each.name))
  const removed = prune ? orphans : findUnusedRelay(stack, orphans)
  const keptOrphans = orphans.filter((each) => !removed.includes(each))
  const volumePlan = planVolumes({
    stack,
    findings: options.findings,
    desired: desiredServices,
    orphans: keptOrphans,
    live: stackServices,
    nodeVolumes: inspection.volumes,
    hostPaths: inspection.hostPaths,
    standaloneVolumes: inspection.standaloneVolumes,
    allServices: live.services,
    nodes,
  })
  const originalSource = { ...source, files: options.files, listings: options.listings }
  const volumes = planVolumeFiles(
    volumePlan.items,
    desiredServices,
    originalSource,
    nodes,
    inspection.volumes,
  )
  const remaining = live.services.filter(
    ({ name }) => !names.has(name) && !removed.some((each) => each.name === name),
  )
  const portConflictServices = removed.filter((each) =>
    publishedPorts(each.name, each.spec).some((used) => ports.some((port) => portsConflict(used, port))),
  )
  const proposal = proposeDeploy(desiredServices, services.items, removed)
  const projectServices = listProjectServices(
    { services: desiredServices, removed },
    proposal,
    options,
    liveRevisions,
  )
  const { folders, findings: folderFindings } = await planHostFolders(proposal.services ?? [], {
    ...deps,
    state,
    signal,
    // A relative path names a folder on this computer. An empty folder on the node would hide that mistake.
    mayCreate:
      options.createFolders === true && !options.findings.some(({ code }) => code === 'compose.relativeBind'),
    retried: findRetriedServices(history),
  })
  const checked = { ...proposal, projectServices }
  const { problems, existingProblems } = await runPreflight(checked, {
    ...deps,
    state,
    signal,
    // The deploy applies the stricter checks for rules.
    isUnattended: false,
    isPreview: options.isUnattended !== true,
    readVolumes: async () => inspection.volumes,
    lookUpImage: async (image) =>
      (await lookUpImages(engine, [image], logins, signal, deps.imageCache)).get(image) ?? null,
    replacedProject,
    newNetworks: networks.desired.map(toAddressPool),
    otherPorts: [
      ...remaining.flatMap(({ name, spec }) => publishedPorts(name, spec)),
      ...remaining.flatMap(({ name, spec, endpointPorts }) => getAssignedPorts(name, spec, endpointPorts)),
      ...desiredServices.flatMap(({ name, spec, live: existing }) =>
        getAssignedPorts(name, spec, existing?.endpointPorts),
      ),
    ],
  })
  const { dataRisks, outageRisks } = listRisks(problems)
  const unchanged = new Set(services.items.flatMap(({ name, verb }) => (verb === 'leave' ? name : [])))
  // Only for checks whose result cannot be caused by a change to another service.
  const markUnrelated = (each: PlanFinding): PlanFinding =>
    (each.kind ?? 'service') === 'service' && unchanged.has(each.item ?? '')
      ? { ...each, isUnrelated: true }
      : each
  const findings: PlanFinding[] = [
    ...findNetworkConflicts(requests, {
      stack,
      live: live.networks,
      localNetworks: inspection.localNetworks,
      managerId: state.info?.nodeId,
      nodes,
      replacedProject,
    }),
    ...findMissingExternals(requests, live),
    ...findLongNames(requests),
    ...findNameConflicts(desiredServices, stack),
    ...findModeChanges(desiredServices),
    ...built.findings,
    ...networks.findings,
    ...secrets.findings,
    ...configs.findings,
    ...toPlanFindings(problems),
    ...toPlanFindings(existingProblems).map(markUnrelated),
    ...findPortCycles(desiredServices),
    ...findOrderProblems(desiredServices),
    ...services.findings,
    ...findVirtualIpProblems(desiredServices, stack, state),
    ...findPortsInUse({
      desired: desiredServices,
      stackServices: new Set(stackServices.map(({ name }) => name)),
      nodes,
      holders: inspection.holders,
    }),
    ...findSharedNames(desiredServices, stack, live),
    ...findUncheckedBuilds(services, builds),
    ...findKeptCredentials(services.desired),
    ...findKeptImages(services.desired),
    ...passwords.findings,
    ...findCronjobLabels(desiredServices, state).map(markUnrelated),
    ...volumePlan.findings
      .map(markUnrelated)
      .filter(({ relocate }) => !relocate || !problems.some((each) => each.relocate?.name === relocate.name)),
    ...(rollbackTarget === undefined
      ? []
      : findMovedTags(rollbackTarget, requests.services, withBuilds.digests)),
    ...volumes.findings,
    ...findOlderObjects(services.items, live, stack),
    // If the files already have the manual changes, the deploy reverts nothing.
    ...findDrift(liveRevisions).filter(
      ({ item }) => !desiredServices.some(({ name, changes }) => name === item && !changes),
    ),
    ...scaled.findings,
    ...options.findings,
    ...folderFindings,
    ...findOrphanedServices(
      keptOrphans.map(({ name }) => name),
      prune,
    ),
  ]
  const items = [
    ...networks.items,
    ...secrets.items,
    ...configs.items,
    ...volumes.items,
    ...services.items,
    ...orphans.map((each) => planOrphanedService(each, removed.includes(each), state)),
  ]
  return {
    plan: {
      id: randomUUID(),
      connectionId,
      stack,
      items,
      ...(folders.length > 0 && {
        folders: folders.map(({ path, node }) => ({ path, node: node.hostname })),
      }),
      ...(built.builds.length > 0 && {
        builds: built.builds.map((each) => ({
          services: [...each.services],
          image: each.image,
          node: each.node.hostname,
        })),
      }),
      findings: sortWorstFirst(findings),
      blocked: findings.some(({ severity }) => severity === 'error'),
      // Do not offer to change the running service, because this deploy would overwrite that change.
      ...(dataRisks && {
        dataRisks: dataRisks.map(({ service, volumes: names, text, detail }) => ({
          service,
          volumes: names,
          text,
          detail,
        })),
      }),
      ...(outageRisks && { outageRisks }),
      prune,
      resolveImage: options.resolveImage,
      commands: [commandOf({ ...options, resolveImage })],
      revision: liveRevisions.newest?.revision.number ?? null,
      asOf: new Date().toISOString(),
    },
    swarmId: state.info?.swarmId ?? '',
    source,
    secretFiles: secretFilesOf(file, source),
    networks: networks.desired,
    listedNetworks: requests.networks.filter((each) => !networks.desired.includes(each)),
    objects: [...secrets.desired, ...configs.desired],
    services: desiredServices,
    images: { builds: built.builds, needsCopies: built.needsCopies },
    folders,
    fills: volumes.fills,
    removed,
    removedFirst: new Set(portConflictServices.map(({ name }) => name)),
    projectServices: projectServices.map((each) => ({
      ...each,
      hadFilesAtRisk: problems.some(
        ({ code, item, harm }) => code === CONTAINER_FILES_CODE && item === each.name && harm,
      ),
    })),
    digests: services.digests,
  }
}

const commandOf = ({ source, stack, prune, resolveImage }: PlanOptions): string =>
  shellLine([
    'docker',
    'stack',
    'deploy',
    ...source.compose.flatMap((path) => ['-c', path]),
    ...(prune ? ['--prune'] : []),
    ...(resolveImage === 'always' ? [] : ['--resolve-image', resolveImage]),
    stack,
  ])

const taskRecord = z.looseObject({ ServiceID: z.string() })

/**
 * Adds tasks that are still starting to the running count from GET /services. Otherwise, a service that is
 * starting would look as if its tasks had exited.
 */
async function withStartingTasks(
  engine: Engine,
  live: LiveSwarm,
  stack: string,
  signal: AbortSignal,
): Promise<LiveSwarm> {
  const underReplicated = live.services.filter(
    ({ stack: owner, status }) => owner === stack && status.running < status.desired,
  )
  if (underReplicated.length === 0) return live
  const filters = { service: underReplicated.map(({ id }) => id), 'desired-state': ['running', 'ready'] }
  const about = `the tasks of ${stack}`
  const tasks = await listTasks(engine, signal, { filters, about })
  const counts = new Map<string, number>()
  for (const task of tasks) {
    const { ServiceID: id } = parseRecord(taskRecord, task, 'a task')
    counts.set(id, (counts.get(id) ?? 0) + 1)
  }
  return {
    ...live,
    services: live.services.map((service) =>
      underReplicated.includes(service)
        ? { ...service, status: { ...service.status, running: counts.get(service.id) ?? 0 } }
        : service,
    ),
  }
}

/** Warns if the deploy would switch a service from a rotated secret or config back to an older version. */

export function findOlderObjects(
  items: readonly PlanItem[],
  live: Pick<LiveSwarm, 'secrets' | 'configs'>,
  stack: string,
): PlanFinding[] {
  return items.flatMap(({ name: service, fields }) => {
    const uses = fields.flatMap(({ name, now, after }) => {
      const [, kind, object] = /^(secret|config)s\.(.+)$/.exec(name) ?? []
      return kind === undefined || object === undefined ? [] : [{ kind, object, now, after }]
    })
    const dropped = uses.filter(({ after }) => after === null)
    return uses
      .filter(({ now }) => now === null)
      .flatMap(({ kind, object }): PlanFinding[] => {
        const { base, version } = versionOf(object)
        const newer = dropped.find((each) => {
          const previous = versionOf(each.object)
          return each.kind === kind && previous.base === base && previous.version > version
        })
        if (newer === undefined) return []
        // Do not suggest `external: true` for an object that the stack created. That setting would be
        // misleading, because the object would still be removed with the stack.
        const belongsToStack = (kind === 'secret' ? live.secrets : live.configs).some(
          (each) => each.name === newer.object && each.stack === stack,
        )
        return [
          {
            severity: 'warning',
            code: 'plan.olderObject',
            message: `${service} will switch back to an older ${kind}: ${object} instead of ${newer.object}.`,
            hint: `To keep ${newer.object}, set ${belongsToStack ? '' : '“external: true” and '}“name: ${newer.object}” for this ${kind} in the file.`,
            item: service,
            place: null,
          },
        ]
      })
  })
}

const missingFinding = (code: string, message: string, hint: string, item: string): PlanFinding => ({
  severity: 'error',
  code,
  message,
  hint,
  item,
  place: null,
})

export function findMissingExternals(requests: StackRequests, live: LiveSwarm): PlanFinding[] {
  // Like the Docker CLI, ignore objects that are declared but not used by any service.
  const used = requests.services.map(({ spec }) => usedObjects(spec))
  return (['secret', 'config'] as const).flatMap((kind) => {
    const needed = new Set(used.flatMap((each) => each[`${kind}s`]))
    const declared = kind === 'secret' ? requests.externalSecrets : requests.externalConfigs
    const names = declared.filter((name) => needed.has(name))
    const existing = new Set((kind === 'secret' ? live.secrets : live.configs).map(({ name }) => name))
    return names
      .filter((name) => !existing.has(name))
      .map((name) =>
        missingFinding(
          `plan.${kind}Missing`,
          `The external ${kind} ${name} does not exist.`,
          `Create the ${kind} first.`,
          name,
        ),
      )
  })
}
