// Finds the nodes on which another task of a service would see the service's local data.
import { AppError } from '#shared/errors.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import type { RawService, RawSpec } from '#core/state/read/rawService.ts'
import { readCleanMounts, summarizeSpec } from '../../services/index.ts'
import { assessData, createAssessmentDeps } from './assessDataLocation.ts'
import type { PreflightContext } from '../check.ts'

/** Returns null if any node will do. Throws AppError `data.atRisk` if the location is unknown. */
export async function findDataNodes({ ID: id, Spec }: RawService, context: PreflightContext) {
  const { constraints, localVolumes, hostPaths, readOnlyPaths = [] } = summarizeSpec(Spec)
  const local = readCleanMounts(Spec).filter(({ Source }) =>
    [...localVolumes, ...hostPaths, ...readOnlyPaths].includes(Source),
  )
  if (local.length === 0) return null
  const locate = async (before: RawSpec) => {
    const after = { ...before, Mode: { Replicated: {} } }
    const changes = [{ id, name: Spec.Name, before, after, restarts: true }]
    const deps = createAssessmentDeps(changes, context.state.nodes, context)
    return (await assessData(changes, deps, context.signal))[0]?.location
  }
  // If no task has run, the nodes are searched as for a stopped service. Any copy of read-only data will do.
  const isWriter = local.some(({ ReadOnly }) => !ReadOnly)
  const Mounts = isWriter ? local : local.map((each) => ({ ...each, ReadOnly: false }))
  const stopped = { ...Spec, TaskTemplate: { ...Spec.TaskTemplate, ContainerSpec: { Mounts } } }
  const last = await locate(Spec)
  const location = last?.nodes.length
    ? last
    : await locate({ ...stopped, Mode: { Replicated: { Replicas: 0 } } })
  if (location === undefined) return null
  if (location.nodes.length > 0 && !(isWriter && location.isAmbiguous)) return location.nodes
  const allowed = [...context.state.nodes.values()].filter((node) => meetsConstraints(node, constraints))
  if (allowed.length <= 1) return null
  const cause = location.isAmbiguous ? 'Several nodes have a copy' : 'Not all nodes could be searched'
  throw new AppError('data.atRisk', `${cause}, so it is unknown which node has the data of ${Spec.Name}.`, {
    hint: 'Add a placement constraint for that node to the service, and deploy it.',
  })
}
