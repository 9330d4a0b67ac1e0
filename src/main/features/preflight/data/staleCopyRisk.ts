import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { classifyMount } from '#shared/storage/classifyMount.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import type { SpecChange } from '#core/actions/proposal.ts'
import { findCurrentCopy, type DataMove } from '#core/state/health/dataFacts.ts'
import { nodeNames, summarizeSpec, type DataLocation } from '../../services/index.ts'
import type { LocationRisk } from './dataRisk.ts'
import type { LocalData, NodeReader } from './inspectLocalData.ts'

interface StaleCopyDeps extends NodeReader {
  readonly nodes: ReadonlyMap<string, SwarmNode>
  readonly moves: readonly DataMove[]
}

/**
 * Detects a constraint change that lets the service run on a node with an outdated copy of its data. This can
 * happen if the data was moved and an older stack file is then deployed. The change itself restarts no tasks,
 * but the next task could start with the outdated data.
 */
export async function findStaleCopyRisk(
  { name, before, after }: SpecChange,
  location: DataLocation,
  data: readonly LocalData[],
  { nodes, moves, readVolumes }: StaleCopyDeps,
): Promise<LocationRisk | null> {
  if (data.length === 0 || location.nodes.length === 0) return null
  const [currentConstraints, nextConstraints] = [
    summarizeSpec(before).constraints,
    summarizeSpec(after).constraints,
  ]
  const newlyEligible = [...nodes.values()].filter(
    (node) =>
      !location.nodes.includes(node.id) &&
      meetsConstraints(node, nextConstraints) &&
      !meetsConstraints(node, currentConstraints),
  )
  if (newlyEligible.length === 0) return null
  const volumes = data.flatMap(({ source, path }) => (path === null ? source : []))
  const ids = newlyEligible.map(({ id }) => id)
  const found = volumes.length === 0 ? null : await readVolumes(volumes, ids)
  const hasVolume = ({ id }: SwarmNode) =>
    found?.get(id)?.some(({ name: source, options }) => {
      const facts = { type: 'volume', source, target: '', driver: options['driver'], options }
      return volumes.includes(source) && classifyMount(facts) === 'local'
    })
  // A host folder often exists on every node, so only a recorded move shows that it holds old data.
  const wasLeft = (node: SwarmNode) => data.some((each) => findCurrentCopy(moves, name, node, each) !== null)
  const stale = newlyEligible.filter((node) => hasVolume(node) || wasLeft(node)).map(({ id }) => id)
  if (stale.length === 0) return null
  return {
    service: name,
    volumes: data.map(({ source }) => source),
    text: `${name} could later move to ${nodeNames(stale, nodes)} and use the old data there.`,
    detail: `The service’s current data is on ${nodeNames(location.nodes, nodes)}. Keep the constraint ${currentConstraints.join(', ')}.`,
    // A pipeline's file lacks a pin that was added in Swarmdeck, and its deploy must still succeed.
    ...(!newlyEligible.some(wasLeft) && { isUncertain: true }),
  }
}
