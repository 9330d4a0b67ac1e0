// Finds the services and volumes that must move to another node together. Rejects a move that would leave
// data behind.
import { randomBytes } from 'node:crypto'
import type { ActionOf } from '../../../../shared/actions/index.ts'
import { isImageConstraint } from '../../../../shared/apps/appStateLabels.ts'
import { AppError } from '../../../../shared/errors.ts'
import type { SwarmNode } from '../../../../shared/model/node.ts'
import { volumeKind } from '../../../../shared/storage/shareOptions.ts'
import { meetsConstraints } from '../../../../shared/swarm/constraintMatch.ts'
import { formatList } from '../../../core/actions/previewText.ts'
import type { ActionContext } from '../../../core/actions/defineAction.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import type { ClusterState } from '../../../core/state/clusterState.ts'
import { getNode } from '../../../core/state/read/nodes.ts'
import { readService, replicasOf, type RawService } from '../../../core/state/read/rawService.ts'
import {
  constraintFor,
  findUnschedulable,
  locateData,
  nodeNames,
  readMountedTasks,
  summarizeSpec,
  proposeStops,
} from '../../services/index.ts'
import { constraintsWithoutPin, withConstraints } from '../temporaryConstraints.ts'
import { readServiceMounts } from '../serviceMounts.ts'
import { inspectVolume, listVolumeContainers } from '../volumeApi.ts'
import { compareLocations } from '../volumeLocation.ts'
import {
  helperName,
  type MovedService,
  type MoveRecord,
  type MoveTools,
  type Side,
} from './moveJournalEntry.ts'

export type MoveAction = ActionOf<'service.move'>
type Context = ActionContext<MoveTools>

export interface MovePlan {
  readonly record: MoveRecord
  readonly requested: RawService
  readonly services: ReadonlyArray<{ readonly raw: RawService; readonly moved: MovedService }>
  readonly nodes: Readonly<Record<Side, SwarmNode>>
}

const conflictError = (message: string, hint: string): AppError =>
  new AppError('engine.conflict', message, { hint })
const nodeError = (message: string): AppError =>
  new AppError('input.invalid', message, { field: 'node', hint: 'Choose another node.' })

/**
 * @param running set this to recheck a move that is in progress. The move keeps its target volume names and
 * is not reported as a conflict with itself.
 */
export async function planMove(
  action: MoveAction,
  context: Context,
  running?: MoveRecord,
): Promise<MovePlan> {
  const { engine, tools, signal } = context
  const [state, requested, target, mounts] = await Promise.all([
    tools.clusterState(signal),
    readService(engine, action.service, signal),
    getNode(engine, action.node, signal),
    readServiceMounts(engine, signal),
  ])
  const id = running?.id ?? randomBytes(6).toString('hex')
  const { Name: name } = requested.Spec
  if (summarizeSpec(requested.Spec).localVolumes.length === 0) throw noVolumeError(name)
  assertMovable(requested, state)
  const source = await locateService(requested, state, context)
  if (source.id === target.id) throw nodeError(`${name}’s data is already on ${target.hostname}.`)
  if (source.state === 'down')
    throw conflictError(
      `${name}’s data is on ${source.hostname}, which is down.`,
      'Start the node, or restore a backup on another node.',
    )
  const nodes = { source, target }
  const describe = (raw: RawService) => ({ raw, moved: describeService(raw, nodes, state, tools) })
  const services = new Map([[requested.ID, describe(requested)]])
  const connect = async (node: SwarmNode) => (await tools.nodeHost(node.id, signal)).engine(signal)
  const engines = { source: await connect(source), target: await connect(target) }

  const volumes: MoveRecord['volumes'] = []
  const isReserved = (volume: string): boolean =>
    mounts.has(volume) || volumes.some((each) => each.target === volume)
  // Services that share a volume must move together. The loop adds such services to `services`, so that later
  // iterations check their volumes too.
  for (const { raw } of services.values()) {
    for (const volume of summarizeSpec(raw.Spec).localVolumes) {
      if (
        volumes.some((each) => each.source === volume) ||
        !(await needsCopy(volume, engines, nodes, signal))
      )
        continue
      const chosen = running?.volumes.find((each) => each.source === volume)
      volumes.push(
        chosen ?? { source: volume, target: await findFreeName(engines.target, volume, isReserved, signal) },
      )
      for (const user of mounts.get(volume) ?? []) {
        if (services.has(user.id)) continue
        const other = await readService(engine, user.id, signal)
        assertMovable(other, state)
        const node = await locateService(other, state, context)
        if (node.id !== source.id)
          throw conflictError(
            `Another volume named ${volume} exists on ${node.hostname}, and the service ${user.name} uses it.`,
            'Give the two volumes different names first.',
          )
        services.set(user.id, describe(other))
      }
    }
  }
  if (volumes.length === 0) throw noVolumeError(name)
  const record: MoveRecord = {
    kind: 'service.move',
    id,
    phase: 'copying',
    keepsCopies: false,
    stackFile: action.stackFile,
    nodes: { source: describeNode(source, state), target: describeNode(target, state) },
    volumes,
    services: [...services.values()].map(({ moved }) => moved),
  }
  assertNotMoving(record, tools)
  await assertNoOtherUsers(engines.source, record, signal)
  await tools.preflight(await proposeStops([...services.keys()], context), context)
  return { record, requested, services: [...services.values()], nodes }
}

const noVolumeError = (service: string): AppError =>
  conflictError(
    `${service} has no local volume to move.`,
    'To run the service on another node, edit its constraints.',
  )

export function assertNotMoving({ id, services }: MoveRecord, { moves }: MoveTools): void {
  const movingService = moves
    .list()
    .flatMap((other) => (other.id === id || other.phase === 'settled' ? [] : other.services))
    .find((service) => services.some((each) => each.id === service.id))
  if (movingService !== undefined)
    throw conflictError(`${movingService.name} is already being moved.`, 'Wait until that move has finished.')
}

function assertMovable({ ID, Spec, UpdateStatus }: RawService, state: ClusterState): void {
  const { Name: name } = Spec
  if (!Spec.Mode.Replicated)
    throw conflictError(
      `${name} is a global service or a job, so it cannot be stopped for the move.`,
      'Remove that service, or unmount the volume from it.',
    )
  if (UpdateStatus?.State === 'updating' || UpdateStatus?.State === 'rollback_started')
    throw conflictError(`${name} is being updated.`, 'Wait until the update has finished.')
  const { hostPaths } = summarizeSpec(Spec)
  if (hostPaths.length > 0)
    throw conflictError(
      `${name} writes to the host path ${formatList(hostPaths)}, which cannot be moved.`,
      'Store the data in a volume instead, or make the mount read-only.',
    )
  const dataNodes = state.services.get(ID)?.withoutData.map(({ node }) => node) ?? []
  if (dataNodes.length > 0)
    throw conflictError(
      `${name} is running without its data, which is on ${nodeNames(dataNodes, state.nodes)}.`,
      'First move the service back to the node that has its data, or restore a backup.',
    )
}

async function locateService(
  { ID, Spec }: RawService,
  { nodes }: ClusterState,
  { engine, tools, signal }: Context,
): Promise<SwarmNode> {
  const tasks = replicasOf(Spec) === 0 ? [] : await readMountedTasks(engine, { service: [ID] }, signal)
  let ids = locateData(tasks)?.nodes
  if (ids === undefined) {
    const { constraints, localVolumes } = summarizeSpec(Spec)
    const allowed = [...nodes.values()]
      .filter((node) => meetsConstraints(node, constraints))
      .map(({ id }) => id)
    const found = await tools.findVolumes(localVolumes, allowed, signal)
    // A node that did not respond stays in the list, because it may have the data.
    ids = allowed.filter((id) => found.get(id)?.some(({ name }) => localVolumes.includes(name)) ?? true)
  }
  if (ids.length > 1)
    throw conflictError(
      `${Spec.Name} may have data on ${nodeNames(ids, nodes)}. Volumes from different nodes cannot be merged.`,
      'Add a placement constraint that restricts the service to the node with the current data. Then move the service.',
    )
  const node = nodes.get(ids[0] ?? '')
  if (node !== undefined) return node
  throw conflictError(
    `${Spec.Name}’s data was not found on any node that the service is allowed to run on.`,
    'Check the service’s constraints, or restore a backup.',
  )
}

function describeService(
  { ID: id, Spec: spec }: RawService,
  { source, target }: MovePlan['nodes'],
  { nodes }: ClusterState,
  tools: MoveTools,
): MovedService {
  const { Name: name } = spec
  const originalConstraints = constraintsWithoutPin(spec, tools.replicaJournal.pins?.get(id) ?? null)
  const retainedConstraints = originalConstraints.filter(
    (each) =>
      isImageConstraint(each) || each.startsWith('node.platform.') || meetsConstraints(target, [each]),
  )
  const targetSpec = withConstraints(
    spec,
    retainedConstraints.filter((each) => !isImageConstraint(each)),
  )
  const [obstacle] = findUnschedulable([{ name, spec: targetSpec }], [target])
  if (obstacle !== undefined)
    throw nodeError(obstacle.message.replace('No node can', `${target.hostname} cannot`))
  if (originalConstraints.some(isImageConstraint) && source.architecture !== target.architecture)
    throw nodeError(
      `${name}’s image was built for ${source.architecture}, but ${target.hostname} is ${target.architecture}.`,
    )
  const constraints = {
    source: originalConstraints,
    target: [...new Set([...retainedConstraints, constraintFor(target, nodes)])],
  }
  return { id, name, replicas: replicasOf(spec) ?? 0, constraints }
}

function describeNode({ id, hostname }: SwarmNode, { nodes }: ClusterState): MoveRecord['nodes'][Side] {
  const isUnique = [...nodes.values()].every((other) => other.id === id || other.hostname !== hostname)
  return { id, hostname, reference: isUnique ? hostname : id }
}

/**
 * Whether the volume's data must be copied to the target node. This function inspects the volume instead of
 * the service spec, because the spec does not show whether an external volume is a network share.
 */
async function needsCopy(
  name: string,
  engines: Readonly<Record<Side, Engine>>,
  { source, target }: MovePlan['nodes'],
  signal: AbortSignal,
): Promise<boolean> {
  const volume = await inspectVolume(engines.source, name, signal)
  if (volume === null)
    throw conflictError(
      `${source.hostname} has no volume named ${name}.`,
      'Start the service so that Docker creates the volume, or unmount the volume.',
    )
  const { Driver: driver, Options: options } = volume
  if (driver === 'local' && Object.keys(options).length === 0) return true
  const kind = volumeKind(driver, options)
  if (kind === 'tmpfs') return false
  if (kind !== 'nfs' && kind !== 'cifs')
    throw conflictError(
      `${name} uses a host folder, a device or a plugin, so it cannot be moved.`,
      'Migrate the data to a plain local volume first.',
    )
  const other = await inspectVolume(engines.target, name, signal)
  if (
    other !== null &&
    compareLocations({ driver, options }, { driver: other.Driver, options: other.Options }) === 'same'
  )
    return false
  throw conflictError(
    `The share ${name} is not set up on ${target.hostname}.`,
    'Create a volume with the same name and options on that node.',
  )
}

/**
 * Returns the volume's current name if it is free on the target node. Otherwise, adds a number, as in
 * `data-2` or `data-3`.
 */
async function findFreeName(
  engine: Engine,
  volume: string,
  isReserved: (name: string) => boolean,
  signal: AbortSignal,
): Promise<string> {
  for (let number = 1; ; number += 1) {
    const name = number === 1 ? volume : `${volume}-${number}`
    if ((number === 1 || !isReserved(name)) && (await inspectVolume(engine, name, signal)) === null)
      return name
  }
}

async function assertNoOtherUsers(
  engine: Engine,
  { id, volumes }: MoveRecord,
  signal: AbortSignal,
): Promise<void> {
  for (const { source: volume } of volumes) {
    const other = (await listVolumeContainers(engine, volume, signal)).find(
      ({ name, running, task, copy }) => running && (copy || !task) && name !== helperName(id, volume),
    )
    if (other !== undefined)
      throw new AppError('volume.inUse', `The container ${other.name} also uses ${volume}.`, {
        hint: 'Stop that container, or wait until it has finished.',
      })
  }
}
