// Checks whether changes to service specs would put data at risk in the current cluster. Previews show the
// results, and actions use them to block unsafe changes.
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { ActionContext } from '../../core/actions/defineAction.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { retryDuringElection } from '../../core/state/leaderElection.ts'
import { listNodes } from '../../core/state/read/nodes.ts'
import { assessData, mayAffectData, type Assessment, type AssessmentDeps } from './assessDataRisks.ts'
import { maxTasksPerNode, replicaCount } from './dataRisk.ts'
import type { SpecChange } from '../../core/actions/actionTools.ts'

type Nodes = ReadonlyMap<string, SwarmNode>

export interface AssessmentContext extends ActionContext, Pick<AssessmentDeps, 'lastLocation'> {
  readonly state: ClusterState | null
}

export interface AssessedAction {
  readonly assessments: readonly Assessment[]
  readonly nodes: Nodes
}

export const NO_ASSESSMENT: AssessedAction = { assessments: [], nodes: new Map() }

export async function assessChanges(
  all: readonly SpecChange[],
  context: AssessmentContext,
): Promise<AssessedAction> {
  const changes = all.filter(mayAffectData)
  if (changes.length === 0) return NO_ASSESSMENT
  const nodes = await readNodes(context)
  const deps = createAssessmentDeps(context, nodes)
  const assessments = await assessData(changes, deps, context.signal)
  // A service cannot be pinned (constrained to the nodes that have its data) if those nodes cannot hold all
  // of its replicas: the rest would stay pending. Assess such services again without the constraint.
  const unpinnable = assessments.filter(
    ({ change: { isPinned, after }, location }) =>
      isPinned === true && (replicaCount(after) ?? 0) > maxTasksPerNode(after) * location.nodes.length,
  )
  const unpinned = unpinnable.map(({ change }) => ({ ...change, isPinned: false }))
  const rest = assessments.filter((each) => !unpinnable.includes(each))
  return { assessments: [...rest, ...(await assessData(unpinned, deps, context.signal))], nodes }
}

export async function readNodes({ engine, signal }: AssessmentContext): Promise<Nodes> {
  const nodes = await retryDuringElection(() => listNodes(engine, signal), signal)
  return new Map(nodes.map((node) => [node.id, node]))
}

export const createAssessmentDeps = (
  { engine, tools, signal, lastLocation }: AssessmentContext,
  nodes: Nodes,
): AssessmentDeps => ({
  engine,
  nodes,
  lastLocation,
  readVolumes: (names, nodeIds) => tools.findVolumes(names, nodeIds, signal),
})
