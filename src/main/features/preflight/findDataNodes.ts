// Finds the nodes on which another task of a service would see the service's local data.
import { AppError } from '../../../shared/errors.ts'
import { meetsConstraints } from '../../../shared/swarm/constraintMatch.ts'
import type { RawService, RawSpec } from '../../core/state/read/rawService.ts'
import { mountsOf, summarizeSpec } from '../services/index.ts'
import { assessData, createAssessmentDeps } from './assessDataLocation.ts'
import type { PreflightContext } from './check.ts'

/** Returns null if any node will do. Throws AppError `data.atRisk` if the location is unknown. */
export async function findDataNodes({ ID: id, Spec }: RawService, context: PreflightContext) {
  const { constraints, localVolumes, hostPaths, readOnlyPaths = [] } = summarizeSpec(Spec)
  const sources = [...localVolumes, ...hostPaths, ...readOnlyPaths]
  if (sources.length === 0) return null
  const locate = async (before: RawSpec) => {
    const change = {
      id,
      name: Spec.Name,
      before,
      after: { ...before, Mode: { Replicated: {} } },
      restarts: true,
    }
    const deps = createAssessmentDeps([change], context.state.nodes, context)
    return (await assessData([change], deps, context.signal))[0]?.location
  }
  // If no task has run, the nodes are searched as for a stopped service, and also for read-only volumes.
  const Mounts = mountsOf(Spec).flatMap((each) =>
    sources.includes(each.Source) ? { ...each, ReadOnly: false } : [],
  )
  const TaskTemplate = { ...Spec.TaskTemplate, ContainerSpec: { Mounts } }
  const location =
    (await locate(Spec)) ?? (await locate({ ...Spec, TaskTemplate, Mode: { Replicated: { Replicas: 0 } } }))
  if (location === undefined) return null
  if (location.nodes.length > 0 && location.isAmbiguous !== true) return location.nodes
  const allowed = [...context.state.nodes.values()].filter((node) => meetsConstraints(node, constraints))
  if (allowed.length <= 1) return null
  const cause = location.isAmbiguous ? 'Several nodes have a copy' : 'Not all nodes could be searched'
  throw new AppError('data.atRisk', `${cause}, so it is unknown which node has the data of ${Spec.Name}.`, {
    hint: 'Add a placement constraint for that node to the service, and deploy it.',
  })
}
