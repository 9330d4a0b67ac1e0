// Predicts how an action changes services that have volumes, and assesses the risk of data loss.
import type { Action, ActionOf } from '../../../shared/actions/index.ts'
import { readPreviewMark } from '../../../shared/apps/appPreviews.ts'
import { readAppRecord } from '../../../shared/apps/appStateLabels.ts'
import { meetsConstraints } from '../../../shared/swarm/constraintMatch.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { Service } from '../../../shared/model/service.ts'
import { findService, labelsOf, predictAppSpec, type AppAction } from '../apps/index.ts'
import { planAppDetach, findDatabase } from '../databases/index.ts'
import { getNode } from '../../core/state/read/nodes.ts'
import {
  imageOf,
  rawService,
  readService,
  type RawService,
  type RawSpec,
} from '../../core/state/read/rawService.ts'
import { listRawServices } from '../../core/state/read/rawServices.ts'
import { listObjects } from '../../core/state/read/secretsAndConfigs.ts'
import { mergeLabels, readNode } from '../nodes/index.ts'
import { planRotation } from '../secrets/index.ts'
import {
  assessChanges,
  assessData,
  canonicalizeSpec,
  createAssessmentDeps,
  applyEdits,
  findNodeMoveRisk,
  mountsOf,
  loadSpecNames,
  NO_ASSESSMENT,
  readMountedTasks,
  readNodes,
  restartsTasks,
  specForRestart,
  writableVolumes,
  type AssessedAction,
  type AssessmentContext,
} from '../services/index.ts'
import type { SpecChange } from '../../core/actions/actionTools.ts'
import { scaledTo } from '../storage/index.ts'

type NodeAction = ActionOf<'node.drain' | 'node.availability' | 'node.remove' | 'node.labels' | 'node.role'>
type ServiceAction = ActionOf<
  'service.scale' | 'service.image' | 'service.edit' | 'service.restart' | 'service.rollback' | 'task.replace'
>
type RestartingAction = ActionOf<
  | 'cluster.rebalance'
  | 'volume.mount'
  | 'volume.unmount'
  | 'secret.rotate'
  | 'config.rotate'
  | 'database.add'
  | 'database.attach'
  | 'database.detach'
  | 'database.remove'
>

export async function assessDataLossRisk(
  action: Action,
  context: AssessmentContext,
): Promise<AssessedAction> {
  if (isServiceAction(action)) return assessChanges(await findServiceChanges(action, context), context)
  if (isAppAction(action)) return assessChanges(await findAppChanges(action, context), context)
  if (isNodeAction(action)) return assessNodeChange(action, context)
  if (!isRestartingAction(action)) return NO_ASSESSMENT
  const servicesWithData = await findServicesWithData(context)
  if (servicesWithData.length === 0) return NO_ASSESSMENT
  const restarted = new Set(await findRestartedServices(action, context))
  const affectedServices = servicesWithData.filter(({ id, name }) => restarted.has(id) || restarted.has(name))
  // Assess the current specs, which still include any volume that the action unmounts. That volume is at risk
  // too: if the restart moves the service to another node, mounting the volume again would give it an empty
  // one.
  return assessChanges(await readNoOpChanges(affectedServices, true, context), context)
}

/** Returns the names or IDs of the services that the action restarts. */
async function findRestartedServices(
  action: RestartingAction,
  context: AssessmentContext,
): Promise<readonly string[]> {
  const { engine, signal } = context
  if (action.kind === 'cluster.rebalance') return action.services
  if (action.kind === 'volume.mount' || action.kind === 'volume.unmount') return [action.service]
  if (action.kind === 'database.add' || action.kind === 'database.attach') return [action.app]
  if (action.kind === 'database.detach' || action.kind === 'database.remove') {
    const database = await findDatabase(action.service, context)
    return (await planAppDetach(database, context)) === null ? [] : [database.record.app]
  }
  const objects = await listObjects(engine, action.kind === 'secret.rotate' ? 'secret' : 'config', signal)
  return planRotation(action, objects).affected.map(({ id }) => id)
}

const isRestartingAction = (action: Action): action is RestartingAction =>
  /^(?:cluster\.rebalance|volume\.(?:un)?mount|(?:secret|config)\.rotate|database\.(?:add|attach|detach|remove))$/.test(
    action.kind,
  )
const isServiceAction = (action: Action): action is ServiceAction =>
  /^(?:service\.(?:scale|image|edit|restart|rollback)|task\.replace)$/.test(action.kind)
const isAppAction = (action: Action): action is AppAction =>
  /^app\.(?:deploy|switch|beside|settle|settings)$/.test(action.kind)
const isNodeAction = (action: Action): action is NodeAction =>
  action.kind === 'node.availability'
    ? action.availability === 'drain'
    : /^node\.(?:drain|remove|labels|role)$/.test(action.kind)

async function findServiceChanges(action: ServiceAction, context: AssessmentContext): Promise<SpecChange[]> {
  const { engine, state, signal } = context
  // An image update by an automation rule may find no new image, so skip the assessment here. If the image
  // does change, the action calls `guardData` itself.
  if (action.kind === 'service.image' && context.tools.caller.ruleId !== undefined) return []
  const cachedService =
    state?.services.get(action.service) ??
    [...(state?.services.values() ?? [])].find(({ name }) => name === action.service)
  if (cachedService?.data.written.length === 0) return []
  const service = await readService(engine, action.service, signal)
  const { Spec: before, PreviousSpec: previous } = service
  if (action.kind === 'service.restart')
    return [{ ...toNoOpChange(service, true), after: specForRestart(service), isPinned: true }]
  if (action.kind === 'task.replace') return [{ ...toNoOpChange(service, true), isPinned: true }]
  if (action.kind === 'service.scale')
    return [{ ...toNoOpChange(service, false), after: scaledTo(before, action.replicas), isPinned: true }]
  if (action.kind === 'service.image')
    return [toNoOpChange(service, action.newest !== undefined || action.image !== imageOf(before))]
  const after: RawSpec =
    action.kind === 'service.edit'
      ? applyEdits(before, action.changes, await loadSpecNames(engine, action.changes, signal))
      : (previous ?? before)
  return [toSpecChange(service, after)]
}

async function findAppChanges(action: AppAction, context: AssessmentContext): Promise<SpecChange[]> {
  const service = await findService(context.engine, action.app, context.signal)
  if (service === null || writableVolumes(mountsOf(service.Spec)).length === 0) return []
  const labels = labelsOf(service.Spec)
  // Skip an app's preview deployments, because their data is disposable.
  if (readAppRecord(labels) === null || readPreviewMark(labels) !== null) return []
  return [toSpecChange(service, await predictAppSpec(action, service.Spec, context))]
}

function toSpecChange(service: RawService, after: RawSpec): SpecChange {
  const restarts = restartsTasks(
    canonicalizeSpec(service.Spec, new Map()),
    canonicalizeSpec(after, new Map()),
  )
  return { ...toNoOpChange(service, restarts), after }
}

const toNoOpChange = ({ ID: id, Spec: spec }: RawService, restarts: boolean): SpecChange => ({
  id,
  name: spec.Name,
  before: spec,
  after: spec,
  restarts,
})

async function assessNodeChange(action: NodeAction, context: AssessmentContext): Promise<AssessedAction> {
  const { engine, signal } = context
  const servicesWithData = await findServicesWithData(context)
  if (servicesWithData.length === 0) return NO_ASSESSMENT
  const before = await readNodes(context)
  const node = await getNode(engine, action.node, signal)
  const changed = await predictNode(action, node, context)
  // The other nodes in this batch are also being drained, so they cannot take over tasks. Treat them as
  // paused. Their own services are assessed separately, when each node is drained.
  const batchNodes = new Set('together' in action ? action.together : [])
  const others = new Map(
    [...before].map(([id, each]) => {
      const isInBatch = id !== node.id && (batchNodes.has(id) || batchNodes.has(each.hostname))
      return [id, isInBatch ? { ...each, availability: 'pause' as const } : each]
    }),
  )
  const nodes = new Map(others).set(node.id, changed)
  const tasks = await readMountedTasks(engine, { node: [node.id], 'desired-state': ['running'] }, signal)
  const servicesOnNode = new Set(tasks.map(({ serviceId }) => serviceId))
  // A service with missing replicas may be waiting for this node to return. Include it, so that the location
  // of its data is recorded before the removal deletes the node's task history.
  const mayWaitForNode = ({ running, desired, constraints }: Service): boolean =>
    action.kind === 'node.remove' && running < desired && meetsConstraints(node, constraints)
  const affected = servicesWithData.filter(
    (service) =>
      servicesOnNode.has(service.id) ||
      mayWaitForNode(service) ||
      meetsConstraints(node, service.constraints) !== meetsConstraints(changed, service.constraints),
  )
  const changes = await readNoOpChanges(affected, false, context)
  const assessments = (await assessData(changes, createAssessmentDeps(context, nodes), signal)).map(
    (each) => {
      // Ignore risks that exist even without this change.
      const existingRisk = findNodeMoveRisk(each.change, each.location, each.volumes, others)
      return { ...each, risks: each.risks.filter(({ text }) => text !== existingRisk?.text) }
    },
  )
  return { assessments, nodes }
}

async function predictNode(
  action: NodeAction,
  node: SwarmNode,
  { engine, signal }: AssessmentContext,
): Promise<SwarmNode> {
  if (action.kind === 'node.role') return { ...node, role: action.role }
  if (action.kind !== 'node.labels') return { ...node, availability: 'drain' }
  return { ...node, labels: { ...mergeLabels(await readNode(engine, node.id, signal), action) } }
}

async function findServicesWithData({ state, tools, signal }: AssessmentContext): Promise<Service[]> {
  const { services } = state?.synced === true ? state : await tools.clusterState(signal)
  return [...services.values()].filter(
    ({ mode, data }) =>
      mode.kind === 'replicated' &&
      mode.replicas > 0 &&
      data.localVolumes.some((volume) => data.written.includes(volume)),
  )
}

async function readNoOpChanges(
  services: readonly Service[],
  restarts: boolean,
  { engine, signal }: AssessmentContext,
): Promise<SpecChange[]> {
  if (services.length === 0) return []
  const ids = services.map(({ id }) => id)
  return (await listRawServices(engine, ids, signal)).map((each) =>
    toNoOpChange(rawService.parse(each), restarts),
  )
}
