// Plans the changes to a stack's services by comparing each desired spec with the current spec in Docker.
import type { PlanItem, StackPlan } from '#shared/model/swarm/stack.ts'
import { isUpdateInProgress } from '#shared/model/swarm/service.ts'
import { formatDuration } from '#shared/text/units.ts'
import { withObjectIds } from '#core/compose/convert/secretsAndConfigs.ts'
import { shouldResolveImage, serviceRequest } from '#core/compose/convert/updateSpec.ts'
import type { StackRequests } from '#core/compose/buildDeployRequests.ts'
import { parseImage } from '#core/docker/imageReference.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import {
  canonicalizeSpec,
  digestsOf,
  diffFields,
  findEligibleNodes,
  forceUpdate,
  hasOutdatedPlacement,
  type LocalBuilds,
  restartsTasks,
  restartStuckUpdate,
  serviceFields,
  type FieldDigests,
  type NetworkNames,
} from '../../services/index.ts'
import type { Proposal } from '#core/actions/proposal.ts'
import type { DesiredService } from '../model/desiredObjects.ts'
import { stableStringify, withPath } from '#shared/util/json.ts'
import { imageOf, type ServiceSpec } from '#shared/services/dockerSpec.ts'
import { isStoppedSpec, toStartedSpec } from '#core/state/read/stoppedSpec.ts'
import { pluralize } from '#core/actions/previewText.ts'
import { hasNewerCredentials, keepsCredentials } from '../model/serviceRegistryCredentials.ts'
import { type LiveService, networkNames, type LiveSwarm } from '../model/readLiveSwarm.ts'
import type { LookedUpImage } from '../model/lookUpImages.ts'
import { withSameBuild } from '../build/sameBuild.ts'
import { getRedeployEffect } from '../model/redeployImpact.ts'
import type { UpdateFacts } from './sites.ts'
import { omitDefaults, withUpdateDefaults } from './updateDefaults.ts'

export type ComparedService = DesiredService & PlannedService

interface PlanServicesInput extends UpdateFacts {
  readonly requests: StackRequests
  readonly imageLookups: ReadonlyMap<string, LookedUpImage>
  readonly deployed: FieldDigests
  readonly resolveModeFor: (service: string) => StackPlan['resolveImage']
  /** Whether a service was last deployed with these registry credentials. Null if unknown. */
  readonly hasCredentials: (id: string, credentials: string) => boolean | null
  readonly isUnattended?: boolean | undefined
  /** Services that use these images always receive the current registry credentials. */
  readonly imagesToRenew?: ReadonlySet<string>
  readonly builds?: LocalBuilds | undefined
}

export function planServices({
  requests,
  live,
  imageLookups,
  deployed,
  resolveModeFor,
  state,
  record,
  images,
  hostnames,
  hasCredentials,
  isUnattended = false,
  imagesToRenew = new Set(),
  builds = new Map(),
}: PlanServicesInput): ComparedService[] {
  const liveTasks = Map.groupBy(
    [...state.tasks.values()].filter(
      ({ phase }) => phase === 'running' || phase === 'starting' || phase === 'pending',
    ),
    ({ serviceId }) => serviceId,
  )
  const tasks = new Map([...liveTasks].map(([id, { length }]) => [id, length]))
  const idsOf = (objects: LiveSwarm['secrets']): Record<string, string> =>
    Object.fromEntries(objects.map(({ name, id }) => [name, id]))
  const ids = { secrets: idsOf(live.secrets), configs: idsOf(live.configs) }
  const nodes = [...state.nodes.values()]
  const facts = { record, state, live, images, hostnames }
  return requests.services.map(({ key, name, spec: requested }) => {
    const existing = live.services.find((each) => each.name === name) ?? null
    const image = imageOf(requested)
    const resolveImage = resolveModeFor(name)
    // Ignore the lookup result if this service does not need a digest. The lookup may have been made for
    // another service with the same image.
    const imageLookup = shouldResolveImage(toDockerService(existing), requested, resolveImage)
      ? (imageLookups.get(image) ?? null)
      : null
    const hasSameTag =
      existing !== null &&
      imageOf(existing.spec).includes('@') &&
      !shouldResolveImage(toDockerService(existing), requested, 'changed')
    const reusesImage = hasSameTag && resolveImage === 'changed'
    const request = serviceRequest(toDockerService(existing), requested, resolveImage, imageLookup)
    const isSameDigest =
      existing !== null && image.includes('@') && imageOf(request.body) === imageOf(existing.spec)
    const keepsPlatforms = reusesImage || (isSameDigest && imageLookup?.failure !== undefined)
    const resolved = keepsPlatforms ? withPlatformsOf(existing.spec, request.body) : request.body
    const body = withSameBuild(existing?.spec ?? {}, resolved)
    const isRebuilt = existing !== null && builds.get(existing.id) === 'rebuilt'
    const forced = isRebuilt ? forceUpdate(existing.spec, body) : body
    const service = { key, name, spec: forced, live: existing }
    const desired = withUpdateDefaults(service, facts)
    const spec = restartStuckUpdate(existing?.spec ?? {}, desired, liveTasks.get(existing?.id ?? '') ?? [])
    const context = {
      networks: networkNames(live.networks),
      tasks,
      nodes: findEligibleNodes(name, spec, nodes).length,
    }
    const mustRenew = imagesToRenew.has(image)
    const isSameRegistry = parseImage(imageOf(spec)).registry === parseImage(image).registry
    const loginLookup =
      imageLookup ?? (reusesImage && isSameRegistry ? (imageLookups.get(image) ?? null) : null)
    const renewsCredentials = mustRenew || hasNewerCredentials(existing, image, loginLookup, hasCredentials)
    const current = state.services.get(existing?.id ?? '')
    // Docker keeps an update paused even if it has replaced every task.
    const isPauseOver =
      existing?.status.paused === true &&
      current?.health === 'running' &&
      current.update.state === existing.status.update
    // Unlike a job, a finished service runs again only if it changes.
    const isFinished = current?.health === 'complete' && existing?.status.runs === null
    const plan = (renews: boolean): PlannedService =>
      planService(
        name,
        withObjectIds(spec, ids),
        existing,
        deployed[name],
        context,
        renews,
        isUnattended
          ? existing !== null && isFailedJob(existing, state)
          : !(isPauseOver || isFinished) || renews,
      )
    const defersCredentials =
      hasOutdatedPlacement(current, liveTasks.get(current?.id ?? '') ?? []) && !plan(false).item.restarts
    const change = plan(renewsCredentials && !defersCredentials)
    const rebuild = isRebuilt && { isRebuilt, note: `${image} has a new build. ${change.item.note}` }
    const fields = omitDefaults(change.item.fields, service, facts)
    return {
      ...change,
      item: { ...change.item, fields, ...rebuild },
      key,
      name,
      spec,
      live: existing,
      image,
      // Check the image in `spec`, not the one in the stack file. Without a registry lookup, `spec` may keep
      // an image that a user set manually.
      keepsLogin: defersCredentials || (!mustRenew && keepsCredentials(existing, imageOf(spec), loginLookup)),
      defersCredentials: defersCredentials && renewsCredentials,
      lookup: imageLookup,
      reusesImage,
      canKeepImage: hasSameTag && imageLookup?.failure !== undefined && !image.includes('@'),
    }
  })
}

export const collectDigests = (services: readonly ComparedService[]): FieldDigests =>
  Object.fromEntries(services.map(({ name, digests }) => [name, digests]))

/** The Docker CLI drops the platforms of a kept image. Together with new credentials, that restarts the tasks. */
function withPlatformsOf(current: ServiceSpec, spec: ServiceSpec): ServiceSpec {
  const platforms = current.TaskTemplate?.Placement?.Platforms
  return platforms === undefined
    ? spec
    : withPath(spec, ['TaskTemplate', 'Placement', 'Platforms'], platforms)
}

/**
 * An automatic deploy reruns a failed job even if it is unchanged. Otherwise, the deploy could report success
 * although a database migration, for example, never completed.
 */
function isFailedJob({ id, status }: LiveService, { services, tasks }: ClusterState): boolean {
  if (status.runs === null || status.running > 0 || services.get(id)?.health === 'complete') return false
  const newest = [...tasks.values()]
    .filter(({ serviceId }) => serviceId === id)
    .toSorted((a, b) => b.createdAt.localeCompare(a.createdAt))[0]
  return newest?.phase === 'failed'
}

/** Converts a plan's services into input for the preflight. */
export function proposeDeploy(
  desired: readonly DesiredService[],
  items: readonly PlanItem[],
  removed: readonly { readonly id: string }[],
): Proposal {
  const restarting = new Set(items.filter(({ restarts }) => restarts).map(({ name }) => name))
  return {
    removedIds: removed.map(({ id }) => id),
    services: desired.map(
      ({ name, spec, live, lookup = null, reusesImage = false, canKeepImage = false, ...each }) => ({
        id: live?.id ?? null,
        name,
        before: live?.spec ?? null,
        after: spec,
        restarts: restarting.has(name),
        partOf: each.partOf ?? 'deploy',
        lookup,
        reusesImage,
        canKeepImage,
        unfilledVolumes: each.unfilledVolumes,
        project: each.project,
        predecessor: each.predecessor,
      }),
    ),
  }
}

export const toDockerService = (live: LiveService | null | undefined) =>
  live === null || live === undefined
    ? null
    : { ID: live.id, Version: { Index: live.version }, Spec: live.spec }

export function planOrphanedService(
  { id, name }: LiveService,
  prune: boolean,
  state: ClusterState,
): PlanItem {
  const tasks = [...state.tasks.values()].filter(
    ({ serviceId, phase }) => serviceId === id && (phase === 'running' || phase === 'starting'),
  ).length
  return {
    kind: 'service',
    name,
    id,
    verb: prune ? 'remove' : 'leave',
    restarts: false,
    tasks: prune ? tasks : 0,
    fields: [],
    fieldCount: 0,
    note: prune ? 'No longer in the file' : 'Not in the file; will not be removed',
  }
}

export interface ServicePlanContext {
  readonly networks: NetworkNames
  /** The number of running, starting or pending tasks, by service ID. */
  readonly tasks: ReadonlyMap<string, number>
  /** The number of eligible nodes, which is the task count of a global service. */
  readonly nodes: number
}

export interface PlannedService {
  readonly item: PlanItem
  readonly digests: FieldDigests[string]
  readonly changes: boolean
}

/**
 * Lists the changed fields of a service, and works out whether its tasks restart.
 * @param deployed hashes of the field values from the last deploy, used to detect manual changes
 * @param renewsCredentials if true, updates the service's registry credentials, even if nothing else changed
 * @param redeploysUnchanged whether to redeploy an unchanged service, for example to rerun a job
 */
export function planService(
  name: string,
  desired: ServiceSpec,
  live: LiveService | null,
  deployed: FieldDigests[string] | undefined,
  context: ServicePlanContext,
  renewsCredentials = false,
  redeploysUnchanged = true,
): PlannedService {
  const after = canonicalizeSpec(desired, context.networks)
  const fieldsAfter = serviceFields(after)
  const digests = digestsOf(fieldsAfter)
  const count = countTasks(after, context)
  if (live === null) {
    const { fields, count: fieldCount } = diffFields(new Map(), fieldsAfter, undefined)
    const note = count === 1 ? '1 task will start' : `${count} tasks will start`
    return {
      item: {
        kind: 'service',
        name,
        id: null,
        verb: 'create',
        restarts: false,
        tasks: count,
        fields,
        fieldCount,
        note,
      },
      digests,
      changes: true,
    }
  }
  const before = canonicalizeSpec(live.spec, context.networks)
  const { fields, count: fieldCount } = diffFields(
    serviceFields(toStartedSpec(before)),
    fieldsAfter,
    deployed,
  )
  const changes = stableStringify(before) !== stableStringify(after)
  const base = { kind: 'service', name, id: live.id, fields, fieldCount } as const
  if (!changes) {
    const effect = getRedeployEffect(live.status, count)
    if (effect !== null && redeploysUnchanged)
      return { item: { ...base, verb: 'update', restarts: true, ...effect }, digests, changes: true }
    const noRestart = { restarts: false, tasks: 0 } as const
    return renewsCredentials && effect === null && !isUpdateInProgress(live.status.update)
      ? { item: { ...base, ...noRestart, verb: 'update', note: credentialsNote }, digests, changes: true }
      : { item: { ...base, ...noRestart, verb: 'leave', note: '' }, digests, changes }
  }
  if (isStoppedSpec(before)) {
    const note = count === 0 ? 'No tasks will run' : `${pluralize(count, 'task')} will start`
    return { item: { ...base, verb: 'update', restarts: false, tasks: count, note }, digests, changes }
  }
  const running = context.tasks.get(live.id) ?? countTasks(before, context)
  // Swarm keeps a task if either its placement or its registry credentials change, but not if both do.
  const [from, to] = [before, after].map((spec: ServiceSpec) =>
    stableStringify(spec.TaskTemplate?.Placement ?? {}),
  )
  const restarts = restartsTasks(before, after) || (renewsCredentials && from !== to)
  const addedTasks = Math.max(0, count - running)
  return {
    item: {
      ...base,
      verb: 'update',
      restarts,
      tasks: restarts ? Math.max(count, running) : addedTasks,
      note: restarts ? restartNote(after, count) : inPlaceNote(before, after, count, running),
    },
    digests,
    changes,
  }
}

/** Changing only the registry credentials does not restart tasks that have already pulled their image. */
const credentialsNote = 'Only the registry credentials will change; no tasks will restart'

function countTasks(spec: ServiceSpec, { nodes }: ServicePlanContext): number {
  const mode = spec.Mode ?? {}
  if ('Global' in mode || 'GlobalJob' in mode) return nodes
  if ('ReplicatedJob' in mode) return mode.ReplicatedJob?.TotalCompletions || 1
  return mode.Replicated?.Replicas ?? 0
}

function restartNote(after: ServiceSpec, count: number): string {
  if (count === 0) return 'No tasks will run'
  const policy = after.UpdateConfig
  const parallelism = policy === undefined ? 1 : (policy?.Parallelism ?? 0)
  const delay = policy?.Delay ?? 0
  const orderNote = policy?.Order === 'start-first' ? 'start-first' : 'stop-first'
  const pace =
    count === 1
      ? 'The task will restart'
      : parallelism === 0 || parallelism >= count
        ? 'All tasks will restart at once'
        : `Tasks will restart ${parallelism} at a time`
  return `${pace}${delay > 0 && count > 1 ? `, ${formatDuration(delay)} apart` : ''} (${orderNote})`
}

function inPlaceNote(before: ServiceSpec, after: ServiceSpec, count: number, running: number): string {
  const hasPlacementChanged =
    stableStringify(before.TaskTemplate?.Placement ?? null) !==
    stableStringify(after.TaskTemplate?.Placement ?? null)
  if (count > running)
    return `${count - running} more ${count - running === 1 ? 'task' : 'tasks'} will start; existing tasks will keep running`
  if (count < running)
    return `${running - count} ${running - count === 1 ? 'task' : 'tasks'} will stop; any other tasks will keep running`
  return hasPlacementChanged
    ? 'Tasks will move only if their node no longer matches the placement rules'
    : 'Updated in place; no tasks will restart'
}
