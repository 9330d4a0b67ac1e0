// Evaluates placement constraints the same way as SwarmKit's constraint package.
import type { SwarmNode } from '../model/swarm/node.ts'
import { STOPPED_CONSTRAINT } from '../model/swarm/stoppedService.ts'

type NodeFacts = Pick<
  SwarmNode,
  'id' | 'hostname' | 'role' | 'os' | 'architecture' | 'labels' | 'engineLabels'
>

/** Constraints that Swarmdeck cannot evaluate, such as `node.ip`, are treated as met. */
export const meetsConstraints = (node: NodeFacts, constraints: readonly string[]): boolean =>
  constraints.every((constraint) => compileConstraint(constraint)(node))

/** The ready, active nodes that meet every constraint. */
export function eligibleNodes(nodes: Iterable<SwarmNode>, constraints: readonly string[]): SwarmNode[] {
  return [...nodes].filter(
    (node) => node.state === 'ready' && node.availability === 'active' && meetsConstraints(node, constraints),
  )
}

/** Returns the label key of a `node.labels.*` constraint, or null for other constraints. */
export const labelKeyOf = (constraint: string): string | null =>
  /^node\.labels\.(.+?)\s*(?:==|!=)/i.exec(constraint)?.[1] ?? null

const parseConstraint = (
  constraint: string,
): readonly [key: string, operator: string, wanted: string] | null => {
  const match = /^(.+?)\s*(==|!=)\s*(.*)$/.exec(constraint.trim())
  return match === null ? null : [match[1] ?? '', match[2] ?? '', match[3] ?? '']
}

/** Formats a constraint for display: `node.labels.disk==ssd` → `disk = ssd`. */
export function constraintLabel(constraint: string): string {
  const parsed = parseConstraint(constraint)
  if (parsed === null) return constraint
  const [key, operator, expected] = parsed
  const name = key.replace(/^(?:node\.labels|engine\.labels|node\.platform|node)\./i, '')
  return `${name} ${operator === '==' ? '=' : '≠'} ${expected}`
}

/** The node's value for the constraint's key, or an empty string if it has none. */
export function constraintValue(node: SwarmNode, constraint: string): string {
  const parsed = parseConstraint(constraint)
  return (parsed === null ? null : valuesOf(node, parsed[0]))?.[0] ?? ''
}

/** Parses a constraint once, so that it can be tested against many nodes. */
export function compileConstraint(constraint: string): (node: NodeFacts) => boolean {
  const parsed = parseConstraint(constraint)
  if (parsed === null) return () => true
  const [key, operator] = parsed
  // Label keys are case-sensitive, but values are not.
  const expected = parsed[2].trim().toLowerCase()
  return (node) => {
    const values = valuesOf(node, key)
    if (values === null) return true
    return values.some((value) => value.toLowerCase() === expected) === (operator === '==')
  }
}

/** Returns the node's value for a constraint key, followed by any aliases. Null if the key is not supported. */
function valuesOf(node: NodeFacts, key: string): readonly string[] | null {
  const lower = key.toLowerCase()
  if (lower.startsWith('node.labels.')) return [node.labels[key.slice('node.labels.'.length)] ?? '']
  if (lower.startsWith('engine.labels.')) return [node.engineLabels[key.slice('engine.labels.'.length)] ?? '']
  switch (lower) {
    case 'node.id':
      return [node.id]
    case 'node.hostname':
      return [node.hostname]
    case 'node.role':
      return [node.role]
    case 'node.platform.os':
      return [node.os]
    case 'node.platform.arch':
      return architectureAliases(node.architecture)
    default:
      return null
  }
}

/** Returns both the kernel's and Go's name for an architecture, such as `x86_64` and `amd64`. */
export function architectureAliases(architecture: string): readonly string[] {
  const pairs: Readonly<Record<string, string>> = {
    x86_64: 'amd64',
    amd64: 'x86_64',
    aarch64: 'arm64',
    arm64: 'aarch64',
  }
  const other = pairs[architecture]
  return other === undefined ? [architecture] : [architecture, other]
}

/** Whether the node meets the service's constraints, apart from the one that stops a global service. */
export const mayRunWhenStarted = (
  { constraints }: { readonly constraints: readonly string[] },
  node: SwarmNode,
): boolean =>
  meetsConstraints(
    node,
    constraints.filter((each) => each !== STOPPED_CONSTRAINT),
  )
