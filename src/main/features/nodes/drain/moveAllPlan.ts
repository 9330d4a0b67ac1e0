// Decides which services a drain with `moveTo` moves with their data, and which need the user first.
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { hasMovableData, localData, type Service } from '#shared/model/swarm/service.ts'
import type { ActionPreview } from '#shared/state/operation.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { byName } from '#shared/text/naturalSort.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { formatList } from '#core/actions/previewText.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import { runInSlices } from '#core/jobs/runInSlices.ts'
import { getNode } from '#core/state/read/nodes.ts'
import { readService } from '#core/state/read/rawService.ts'
import { readCleanMounts } from '../../services/index.ts'
import type { NodeTools } from '../nodeTools.ts'
import { readDrainContext } from './drainContext.ts'
import { planDrain } from './drainPlan.ts'
import { assertAvailabilityUnchanged, type DrainAction } from './drainPreview.ts'

export type MoveAllAction = DrainAction & { readonly moveTo: string }
export type MoveAllContext = ActionContext<NodeTools>

export interface MoveAllPlan {
  readonly node: SwarmNode
  readonly target: SwarmNode
  /** One entry for each group of services that share data. */
  readonly moves: ReadonlyArray<{ readonly service: string; readonly preview: ActionPreview }>
  /** What each service needs before the node can be drained, by name. */
  readonly obstacles: ReadonlyMap<string, string>
}

const MAX_PARALLEL_PREVIEWS = 8

export const toMoveAction = (service: string, { id }: SwarmNode) =>
  ({ kind: 'service.move', service, node: id, stackFile: true }) as const

export async function planMoveAll(action: MoveAllAction, context: MoveAllContext): Promise<MoveAllPlan> {
  const { engine, tools, signal } = context
  const drain = await readDrainContext(engine, await tools.clusterState(signal), action, signal)
  const { node } = drain
  assertAvailabilityUnchanged(node, action.from)
  const target = await getNode(engine, action.moveTo, signal)
  const isLeaving = target.id === node.id || drain.together.has(target.id)
  if (isLeaving || target.state !== 'ready' || target.availability !== 'active')
    throw new AppError('input.invalid', `${target.hostname} cannot take over the services.`, {
      field: 'moveTo',
      hint: 'Choose another node that is ready and active.',
    })
  const running = new Map((await runInSlices(planDrain(drain))).moves.map((each) => [each.service.id, each]))
  // A stopped service has no task that would show where its data is.
  const isPinnedHere = ({ constraints }: Service): boolean =>
    drain.nodes.values().every((each) => meetsConstraints(each, constraints) === (each.id === node.id))
  const services = [...drain.services.values()]
    .filter((each) => each.mode.kind === 'replicated')
    .filter((each) => running.has(each.id) || (hasMovableData(each) && isPinnedHere(each)))
    .toSorted((a, b) => byName(a.name, b.name))
  const obstacles = new Map<string, string>()
  const previews = new Map<string, ActionPreview>()
  await forEachConcurrent(services, MAX_PARALLEL_PREVIEWS, async (service) => {
    const { name, data } = service
    const why = running.get(service.id)?.why ?? ''
    const obstacle = await findObstacle(service, node, context)
    const needsData = localData(data).some((each) => data.logsAndCaches?.includes(each) !== true)
    const hasFiles = hasMovableData(service) || data.readOnlyPaths !== undefined
    if (obstacle !== null) obstacles.set(name, obstacle)
    else if (needsData || (why !== '' && hasFiles))
      try {
        previews.set(name, await tools.previewAction(toMoveAction(name, target), context))
      } catch (error) {
        if (!(error instanceof AppError) || signal.aborted) throw error
        obstacles.set(name, `${error.message} ${error.hint}`)
      }
    else if (why !== '') obstacles.set(name, `${why} Change its placement first.`)
  })
  const moves: Array<MoveAllPlan['moves'][number]> = []
  const groupOf = (name: string): readonly string[] => previews.get(name)?.movedServices ?? []
  // Start with the largest groups, because the reader of a folder follows its writer, but not always the reverse.
  for (const { name } of services.toSorted((a, b) => groupOf(b.name).length - groupOf(a.name).length)) {
    const preview = previews.get(name)
    if (preview === undefined || moves.some(({ service }) => groupOf(service).includes(name))) continue
    const staying = groupOf(name).filter((each) => obstacles.has(each))
    if (staying.length === 0) moves.push({ service: name, preview })
    else obstacles.set(name, `It shares data with ${formatList(staying)}, and moves along with that service.`)
  }
  return { node, target, moves, obstacles }
}

/** These services depend on the node itself, so that moving them needs a decision by the user. */
async function findObstacle(
  service: Service,
  { hostname }: SwarmNode,
  { engine, signal }: MoveAllContext,
): Promise<string | null> {
  if (service.entryPoints !== undefined)
    return 'It is a proxy. Move it separately, and point your DNS records to its new node.'
  const ports = service.ports.filter(({ mode }) => mode === 'host')
  if (ports.length > 0)
    return `It publishes a host port on ${hostname}. Move it separately, and point its clients to its new node.`
  const mounts = service.mountsHostPath
    ? readCleanMounts((await readService(engine, service.id, signal)).Spec)
    : []
  return mounts.some(({ Source }) => Source.endsWith('/docker.sock'))
    ? `It uses the Docker socket of ${hostname}. Move it separately, to a node with the same role.`
    : null
}
