// Maps each node in a backup to a node of the current swarm, and rewrites references to the old nodes.
import { isImageConstraint, readAppRecord, toAppRecordLabel } from '../../../shared/apps/appStateLabels.ts'
import { AppError } from '../../../shared/errors.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { eligibleNodes, meetsConstraints } from '../../../shared/swarm/constraintMatch.ts'
import type { RawSpec } from '../../core/state/read/rawService.ts'
import { labelsOf } from '../apps/index.ts'
import { pinConstraints } from '../backups/index.ts'
import { constraintsOf, withConstraints } from '../storage/index.ts'

export type OldNode = Pick<SwarmNode, 'id' | 'hostname' | 'role' | 'architecture' | 'labels'>
export type NodeMapping = ReadonlyArray<{ readonly from: OldNode; readonly to: SwarmNode }>
type Choices = Readonly<Record<string, string>>

/**
 * Proposes a replacement for each node in the backup. Matches by ID or hostname if possible, and otherwise
 * spreads the old nodes over the nodes with the same architecture and role.
 * @param earlier the choices from an unfinished restore, which take precedence
 */
export function proposeMapping(
  old: readonly OldNode[],
  nodes: Iterable<SwarmNode>,
  earlier: Choices,
): NodeMapping {
  const available = eligibleNodes(nodes, []).sort((a, b) => a.hostname.localeCompare(b.hostname))
  const chosen = old.map(
    (from) =>
      available.find(({ id }) => id === earlier[from.id]) ??
      available.find(({ id }) => id === from.id) ??
      available.find(({ hostname }) => hostname === from.hostname),
  )
  return old.flatMap((from, index) => {
    const countUses = (node: SwarmNode): number => chosen.filter((each) => each === node).length
    const to = (chosen[index] ??= available.toSorted(
      (a, b) =>
        Number(b.architecture === from.architecture) - Number(a.architecture === from.architecture) ||
        Number(b.role === from.role) - Number(a.role === from.role) ||
        countUses(a) - countUses(b),
    )[0])
    return to === undefined ? [] : [{ from, to }]
  })
}

/**
 * Applies the user's choices to the proposed mapping. Throws AppError `input.invalid` if a
 * chosen node is unknown, ambiguous or unavailable.
 */
export function applyChoices(
  proposed: NodeMapping,
  choices: Choices,
  nodes: Iterable<SwarmNode>,
): NodeMapping {
  const available = eligibleNodes(nodes, [])
  const createError = (message: string, hint: string) =>
    new AppError('input.invalid', message, { field: 'nodes', hint })
  if (available.length === 0)
    throw createError('No node is ready and active.', 'Add or activate a node first.')
  const unknown = Object.keys(choices).find((key) => !proposed.some(({ from }) => isNode(from, key)))
  if (unknown !== undefined)
    throw createError(
      `${unknown} is not one of the nodes to replace.`,
      'Use the ID or hostname of a node from the backup.',
    )
  return proposed.map(({ from, to }) => {
    const choice = choices[from.id] ?? choices[from.hostname] ?? to.id
    const [match, other] = available.filter((node) => isNode(node, choice))
    if (match !== undefined && other === undefined) return { from, to: match }
    throw createError(
      `${choice} cannot replace ${from.hostname}.`,
      'Choose a node that is ready and active. If several nodes have the same hostname, use the node ID.',
    )
  })
}

export const isNode = ({ id, hostname }: Pick<OldNode, 'id' | 'hostname'>, reference: string): boolean =>
  reference === id || reference.toLowerCase() === hostname.toLowerCase()

/** Replaces an old ID with the new ID, and an old hostname with the new hostname. */
export function mapReference(reference: string, mapping: NodeMapping): string {
  const match = mapping.find(({ from }) => isNode(from, reference))
  if (match === undefined) return reference
  return reference === match.from.id ? match.to.id : match.to.hostname
}

/**
 * Replaces old node IDs and hostnames in every placement constraint in the text. This includes variable
 * defaults, such as `old` in `node.hostname==${NODE:-old}`.
 */
export const mapConstraints = (text: string, mapping: NodeMapping): string =>
  text.replaceAll(
    /(\bnode\.(?:id|hostname)\s*[=!]=\s*(?:\$\{\w+:?-)?)([\w.-]+)/gi,
    (_, prefix: string, reference: string) => prefix + mapReference(reference, mapping),
  )

/**
 * Returns the placement constraints without the image constraint, which limits an app to nodes that have its
 * image. The restore copies the image to the nodes, so that limit is unnecessary.
 */
export const placementOf = (spec: RawSpec): string[] =>
  constraintsOf(spec).filter((each) => !isImageConstraint(each))

/** Returns the same spec if the constraints are unchanged. */
const replaceConstraints = (spec: RawSpec, constraints: readonly string[]): RawSpec =>
  constraints.join() === constraintsOf(spec).join() ? spec : withConstraints(spec, constraints)

export function mapSpec(spec: RawSpec, mapping: NodeMapping): RawSpec {
  const mapped = replaceConstraints(
    spec,
    constraintsOf(spec).map((each) => mapConstraints(each, mapping)),
  )
  const app = readAppRecord(labelsOf(spec))
  if (app === null) return mapped
  const record = {
    ...app,
    buildOn: mapReference(app.buildOn, mapping),
    pinnedTo: mapReference(app.pinnedTo, mapping),
  }
  return { ...mapped, Labels: { ...labelsOf(spec), ...toAppRecordLabel(record) } }
}

/**
 * Restricts a service to the nodes with its data. Constraints have no OR operator, so allowing several
 * nodes requires excluding all the others.
 */
export function pinSpec(
  spec: RawSpec,
  dataNodes: readonly SwarmNode[],
  nodes: ReadonlyMap<string, SwarmNode>,
): RawSpec {
  const [first] = dataNodes
  if (first === undefined) return spec
  if (
    (spec.Mode.Global ?? spec.Mode.GlobalJob) &&
    dataNodes.some((node) => meetsConstraints(node, placementOf(spec)))
  )
    return spec
  if (dataNodes.every(({ id }) => id === first.id))
    return replaceConstraints(spec, [
      ...pinConstraints(first, placementOf(spec), { nodes }),
      ...constraintsOf(spec).filter(isImageConstraint),
    ])
  const others = eligibleNodes(nodes.values(), placementOf(spec)).filter(
    ({ id }) => !dataNodes.some((node) => node.id === id),
  )
  return replaceConstraints(spec, [...constraintsOf(spec), ...others.map(({ id }) => `node.id!=${id}`)])
}
