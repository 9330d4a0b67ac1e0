// Finds the services that a change to a node affects, and checks whether they would leave their data behind.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { writtenLocalData, type Service } from '#shared/model/swarm/service.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import type { Proposal } from '#core/actions/proposal.ts'
import { readMountedTasks, readServices, toSpecChange } from '../../services/index.ts'
import { assessData, createAssessmentDeps } from './assessDataLocation.ts'
import type { PreflightContext } from '../check.ts'
import { findNodeMoveRisk } from './dataRisk.ts'

export async function assessNodeChange(
  { after, isRemoved = false, alsoDrained = [] }: NonNullable<Proposal['node']>,
  managesData: boolean,
  currentNodes: ReadonlyMap<string, SwarmNode>,
  context: PreflightContext,
) {
  const { engine, state, isUnattended, signal } = context
  const before = currentNodes.get(after.id) ?? after
  // Treat the other drained nodes as paused. Their own services are assessed when each node is drained.
  const others = new Map(
    [...currentNodes].map(([id, each]) => {
      const isInBatch = id !== after.id && (alsoDrained.includes(id) || alsoDrained.includes(each.hostname))
      return [id, isInBatch ? { ...each, availability: 'pause' as const } : each]
    }),
  )
  const nodes = new Map(others).set(after.id, after)
  // Only a rule's checks apply to services without data, so do not read every spec on a large node.
  const candidates = [...state.services.values()].filter(
    (service) => isUnattended || service.database !== undefined || hasLocalData(service),
  )
  if (candidates.length === 0) return { services: [], nodes, assessments: [] }
  // The next task of a timer is `ready`, and also leaves the node.
  const filters = { node: [after.id], 'desired-state': ['running', 'ready'] }
  const tasks = await readMountedTasks(engine, filters, signal)
  const servicesOnNode = new Set(tasks.map(({ serviceId }) => serviceId))
  const affected = candidates.filter(
    ({ id, running, desired, constraints }) =>
      servicesOnNode.has(id) ||
      // The service may be waiting for this node. Its location must be recorded before the removal deletes
      // the node's task history.
      (isRemoved && running < desired && meetsConstraints(before, constraints)) ||
      meetsConstraints(before, constraints) !== meetsConstraints(after, constraints),
  )
  const specs = await readServices(
    affected.map(({ id }) => id),
    context,
  )
  const services = specs.map((each) => ({ ...toSpecChange(each), mayMove: true }))
  const withData = new Set(managesData ? [] : affected.filter(hasLocalData).map(({ id }) => id))
  const changes = services.filter(({ id }) => withData.has(id))
  // Removing a node deletes its tasks, which showed where the data was.
  const lastLocation = (id: string) => {
    const dataNodes = state.services.get(id)?.reason?.dataNodes
    return dataNodes === undefined ? context.lastLocation(id) : { nodes: dataNodes }
  }
  const deps = { ...createAssessmentDeps(changes, nodes, context), lastLocation }
  const assessments = (await assessData(changes, deps, signal)).map((each) => {
    // Ignore risks that exist even without this change.
    const existingRisk = findNodeMoveRisk(each.change, each.location, each.data, others)
    return { ...each, risks: each.risks.filter(({ text }) => text !== existingRisk?.text) }
  })
  return { services, nodes, assessments }
}

const hasLocalData = ({ mode, data }: Service): boolean =>
  mode.kind === 'replicated' && mode.replicas > 0 && writtenLocalData(data).length > 0
