// Plans a stack's services by comparing each desired spec with the live one.
import type { PlanItem, StackPlan } from '../../../shared/model/stack.ts'
import { formatDuration } from '../../../shared/text/units.ts'
import { withObjectIds } from '../../core/compose/convert/fileObjects.ts'
import { imageOf, looksUpImage, serviceRequest } from '../../core/compose/convert/updateSpec.ts'
import type { Json, StackRequests } from '../../core/compose/stackRequests.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import {
  canonical,
  digestsOf,
  fieldDiff,
  nodesFor,
  restartsTasks,
  serviceFields,
  type FieldDigests,
  type NetworkNames,
} from '../services/index.ts'
import type { SpecChange } from '../../core/actions/tools.ts'
import type { WantedService } from './heldPlans.ts'
import { at, numberOf, recordOf, stable, textOf } from '../../../shared/util/json.ts'
import { isLoginNewer, keepsLogin } from './keepsLogin.ts'
import { type LiveService, networkNames, type LiveSwarm } from './liveStack.ts'
import type { LookedUpImage } from './lookUpImages.ts'
import { sentAgain } from './sentAgain.ts'

/** @param hasLogin whether Swarmdeck last deployed the service with these credentials, or null if unknown */
export function planServices(
  requests: StackRequests,
  live: LiveSwarm,
  lookedUp: ReadonlyMap<string, LookedUpImage>,
  deployed: FieldDigests,
  resolves: (service: string) => StackPlan['resolveImage'],
  state: ClusterState,
  hasLogin: (id: string, login: string) => boolean | null,
  isUnattended = false,
): { readonly items: PlanItem[]; readonly wanted: WantedService[]; readonly digests: FieldDigests } {
  const tasks = new Map<string, number>()
  for (const { serviceId, phase } of state.tasks.values()) {
    if (phase !== 'running' && phase !== 'starting' && phase !== 'pending') continue
    tasks.set(serviceId, (tasks.get(serviceId) ?? 0) + 1)
  }
  const idsOf = (objects: LiveSwarm['secrets']): Record<string, string> =>
    Object.fromEntries(objects.map(({ name, id }) => [name, id]))
  const ids = { secrets: idsOf(live.secrets), configs: idsOf(live.configs) }
  const nodes = [...state.nodes.values()]
  const planned = requests.services.map(({ key, name, spec: asked }) => {
    const there = live.services.find((each) => each.name === name) ?? null
    const image = imageOf(asked)
    const resolveImage = resolves(name)
    // Ignore a lookup of the same image that was made for another service.
    const found = looksUpImage(engineForm(there), asked, resolveImage) ? (lookedUp.get(image) ?? null) : null
    const { body: spec } = serviceRequest(engineForm(there), asked, resolveImage, found)
    const scene = { networks: networkNames(live.networks), tasks, nodes: nodesFor(name, spec, nodes).length }
    const renews = isLoginNewer(there, image, found, hasLogin)
    const resends = !isUnattended || (there !== null && isFailedJob(there, state))
    const change = serviceItem(name, withObjectIds(spec, ids), there, deployed[name], scene, renews, resends)
    const { changes } = change
    const wanted = {
      key,
      name,
      spec,
      live: there,
      changes,
      image,
      // Use the image in the final spec. Without a lookup, it may be a live image that someone changed manually.
      keepsLogin: keepsLogin(there, imageOf(spec), found),
      ...(found?.failure !== undefined && { lookupError: found.failure.reason }),
    }
    return { change, wanted }
  })
  return {
    items: planned.map(({ change }) => change.item),
    wanted: planned.map(({ wanted }) => wanted),
    digests: Object.fromEntries(planned.map(({ change, wanted }) => [wanted.name, change.digests])),
  }
}

/** A rule runs it again, because the deploy would otherwise succeed without its migration. */
function isFailedJob({ id, standing }: LiveService, { services, tasks }: ClusterState): boolean {
  if (standing.runs === null || standing.running > 0 || services.get(id)?.health === 'complete') return false
  const newest = [...tasks.values()]
    .filter(({ serviceId }) => serviceId === id)
    .toSorted((a, b) => b.createdAt.localeCompare(a.createdAt))[0]
  return newest?.phase === 'failed'
}

/** The updates of a plan, for the check that no service is separated from its data. */
export function specChanges(wanted: readonly WantedService[], items: readonly PlanItem[]): SpecChange[] {
  const restarting = new Set(items.filter(({ restarts }) => restarts).map(({ name }) => name))
  return wanted.flatMap(({ name, spec, live, changes }) =>
    live === null || !changes
      ? []
      : [{ id: live.id, name, before: live.spec, after: spec, restarts: restarting.has(name) }],
  )
}

export const engineForm = (live: LiveService | null | undefined) =>
  live === null || live === undefined
    ? null
    : { ID: live.id, Version: { Index: live.version }, Spec: live.spec }

export function goneItem({ id, name }: LiveService, prune: boolean, state: ClusterState): PlanItem {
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

export interface PlanScene {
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
 * @param deployed the field digests of the last deploy
 * @param renewsLogin update the service for its registry credentials, even if nothing else changed
 * @param resends send an unchanged service if that has an effect; see `getRedeployEffect`
 */
export function serviceItem(
  name: string,
  wanted: Json,
  live: LiveService | null,
  deployed: FieldDigests[string] | undefined,
  scene: PlanScene,
  renewsLogin = false,
  resends = true,
): PlannedService {
  const after = canonical(wanted, scene.networks)
  const fieldsAfter = serviceFields(after)
  const digests = digestsOf(fieldsAfter)
  const count = tasksOf(after, scene)
  if (live === null) {
    const { fields, count: fieldCount } = fieldDiff(new Map(), fieldsAfter, undefined)
    const note = count === 1 ? '1 task starts' : `${count} tasks start`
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
  const before = canonical(live.spec, scene.networks)
  const { fields, count: fieldCount } = fieldDiff(serviceFields(before), fieldsAfter, deployed)
  const changes = stable(before) !== stable(after)
  const base = { kind: 'service', name, id: live.id, fields, fieldCount } as const
  if (!changes) {
    const again = sentAgain(live.standing, count)
    if (again !== null && resends)
      return { item: { ...base, verb: 'update', restarts: true, ...again }, digests, changes: true }
    const still = { restarts: false, tasks: 0 } as const
    return renewsLogin && again === null
      ? { item: { ...base, ...still, verb: 'update', note: loginNote }, digests, changes: true }
      : { item: { ...base, ...still, verb: 'leave', note: '' }, digests, changes }
  }
  const running = scene.tasks.get(live.id) ?? tasksOf(before, scene)
  const restarts = restartsTasks(before, after)
  const more = Math.max(0, count - running)
  return {
    item: {
      ...base,
      verb: 'update',
      restarts,
      tasks: restarts ? Math.max(count, running) : more,
      note: restarts ? restartNote(after, count) : inPlaceNote(before, after, count, running),
    },
    digests,
    changes,
  }
}

/** SwarmKit does not replace a task that has pulled its image when only the credentials change. */
const loginNote = 'Updates only its registry credentials; no tasks restart'

function tasksOf(spec: Json, { nodes }: PlanScene): number {
  const mode = recordOf(spec['Mode'])
  if ('Global' in mode || 'GlobalJob' in mode) return nodes
  if ('ReplicatedJob' in mode) return numberOf(at(mode, 'ReplicatedJob', 'TotalCompletions')) || 1
  return numberOf(at(mode, 'Replicated', 'Replicas'))
}

function restartNote(after: Json, count: number): string {
  if (count === 0) return 'No tasks will run'
  const policy = after['UpdateConfig']
  const parallelism = policy === undefined ? 1 : numberOf(at(policy, 'Parallelism'))
  const delay = numberOf(at(policy, 'Delay'))
  const first =
    textOf(at(policy, 'Order')) === 'start-first' ? 'the new one starts first' : 'the old one stops first'
  const pace =
    count === 1
      ? 'Its task restarts'
      : parallelism === 0 || parallelism >= count
        ? 'All tasks restart at once'
        : `Tasks restart ${parallelism} at a time`
  return `${pace}, ${first}${delay > 0 && count > 1 ? `, ${formatDuration(delay)} apart` : ''}`
}

function inPlaceNote(before: Json, after: Json, count: number, running: number): string {
  const moved =
    stable(at(before, 'TaskTemplate', 'Placement') ?? null) !==
    stable(at(after, 'TaskTemplate', 'Placement') ?? null)
  if (count > running)
    return `${count - running} more ${count - running === 1 ? 'task starts' : 'tasks start'}; the others keep running`
  if (count < running)
    return `${running - count} ${running - count === 1 ? 'task stops' : 'tasks stop'}; the others keep running`
  return moved ? 'Tasks move only if their node no longer matches' : 'Updated in place; no tasks restart'
}
