// Maps each node in a backup to a node of the current swarm, and rewrites references to the old nodes.
import { readAppRecord, toAppRecordLabel } from '#shared/apps/appStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import type { ClusterDefinition } from '#shared/state/clusterDefinition.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { eligibleNodes, labelKeyOf, meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import { labelsOf } from '../apps/index.ts'
import { pinConstraints } from '../backups/index.ts'
import { withConstraints } from '../storage/index.ts'
import { isImageConstraint } from '#shared/swarm/imageConstraint.ts'
import { constraintsOf } from '#shared/services/dockerSpec.ts'

export type OldNode = Pick<SwarmNode, 'id' | 'hostname' | 'role' | 'architecture' | 'labels'>
export type NodeMapping = ReadonlyArray<{ readonly from: OldNode; readonly to: SwarmNode }>
type Choices = Readonly<Record<string, string>>

/** An old node with the constraints of each service that depends on it. */
export type NodeToReplace = OldNode & { readonly needs?: ReadonlyArray<readonly string[]> }

export const needsManager = (constraint: string): boolean =>
  /^\s*node\.role\s*(?:==\s*manager|!=\s*worker)\s*$/i.test(constraint)

/** A service that asks for a manager usually reads the swarm's API, which a worker does not serve. */
export const mustKeep = (constraint: string, nodes: ReadonlyMap<string, SwarmNode>): boolean =>
  needsManager(constraint) && eligibleNodes(nodes.values(), [constraint]).length > 0

/** Scores the constraints that the node does not meet. The need for a manager outweighs all others. */
export const weighUnmet = (node: SwarmNode, constraints: readonly string[]): number =>
  constraints
    .filter((each) => !meetsConstraints(node, [each]))
    .reduce((sum, each) => sum + (needsManager(each) ? 1e6 : /^\s*node\.role/i.test(each) ? 1.5 : 1), 0)

/** Returns the constraints of the services that have data on the node, or that select it by name or label. */
export function findNodeNeeds(
  node: OldNode,
  specs: readonly RawSpec[],
  { data }: Pick<ClusterDefinition, 'data'>,
): string[][] {
  const withData = new Set(
    data
      .filter(({ nodeId, dataId }) => nodeId === node.id && !dataId.startsWith('share:'))
      .flatMap(({ services }) => services),
  )
  const identity = { ...node, os: '', engineLabels: {} }
  return specs.flatMap((spec) => {
    const constraints = placementOf(spec)
    const selectors = constraints.filter((each) => /^\s*node\.(?:id|hostname|labels\..+?)\s*==/i.test(each))
    const isSelected = selectors.length > 0 && meetsConstraints(identity, selectors)
    return constraints.length > 0 && (isSelected || withData.has(spec.Name)) ? [constraints] : []
  })
}

/**
 * Proposes a replacement for each old node. Of the nodes that best meet its services' constraints, prefers the
 * same ID or hostname, and otherwise spreads the old nodes over the nodes with the same architecture and role.
 * @param earlier the choices from an unfinished restore, which take precedence
 */
export function proposeMapping(
  old: readonly NodeToReplace[],
  nodes: Iterable<SwarmNode>,
  earlier: Choices,
): NodeMapping {
  const available = eligibleNodes(nodes, []).sort((a, b) => a.hostname.localeCompare(b.hostname))
  const chosen: Array<NodeMapping[number]> = []
  const replacedBy = (node: SwarmNode): OldNode[] =>
    chosen.filter(({ to }) => to === node).map(({ from }) => from)
  const findBestFits = (from: NodeToReplace): SwarmNode[] => {
    const scores = available.map((to) => {
      const others = replacedBy(to)
      const mapping = [from, ...others].map((each) => ({ from: each, to }))
      const labels = Object.fromEntries([from, ...others, to].flatMap((each) => Object.entries(each.labels)))
      const constraints = (from.needs ?? []).flat().map((each) => mapConstraints(each, mapping))
      return weighUnmet({ ...to, labels }, constraints)
    })
    const best = Math.min(...scores)
    return available.filter((_, index) => scores[index] === best)
  }
  for (const from of old) {
    const fits = findBestFits(from)
    const to =
      available.find(({ id }) => id === earlier[from.id]) ??
      fits.find(({ id }) => id === from.id) ??
      fits.find(({ hostname }) => hostname === from.hostname)
    if (to !== undefined) chosen.push({ from, to })
  }
  return old.flatMap((from) => {
    const match = chosen.find((each) => each.from === from)
    if (match !== undefined) return match
    // Prefer a node that already has the labels, because the restore cannot add a label that is in use.
    const labelNeeds = (from.needs ?? []).flat().filter((each) => labelKeyOf(each) !== null)
    const [to] = findBestFits(from).sort(
      (a, b) =>
        Number(b.architecture === from.architecture) - Number(a.architecture === from.architecture) ||
        weighUnmet(a, labelNeeds) - weighUnmet(b, labelNeeds) ||
        Number(b.role === from.role) - Number(a.role === from.role) ||
        replacedBy(a).length - replacedBy(b).length,
    )
    if (to === undefined) return []
    chosen.push({ from, to })
    return { from, to }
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
 * Restricts a service to the nodes with its data. For a single node, drops the constraints that the node does not
 * meet, except for `mustKeep`. Constraints have no OR operator, so allowing several nodes requires excluding all
 * the others.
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
      ...constraintsOf(spec).filter(
        (each) => isImageConstraint(each) || (mustKeep(each, nodes) && !meetsConstraints(first, [each])),
      ),
    ])
  const others = eligibleNodes(nodes.values(), placementOf(spec)).filter(
    ({ id }) => !dataNodes.some((node) => node.id === id),
  )
  return replaceConstraints(spec, [...constraintsOf(spec), ...others.map(({ id }) => `node.id!=${id}`)])
}
