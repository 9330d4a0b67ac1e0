// Parses and evaluates placement constraints. Mirrors constraint.Parse and NodeMatches in swarmkit.
import { rpcError } from '../dockerApiError.ts'
import type { DemoNode } from '../swarmObjectSchemas.ts'

export interface Constraint {
  readonly key: string
  readonly equal: boolean
  readonly value: string
}

const cache = new Map<string, readonly Constraint[]>()

/** @throws DockerApiError with swarmkit's message for an invalid constraint */
export function parseConstraints(texts: readonly string[] | null | undefined): readonly Constraint[] {
  if (!texts || texts.length === 0) return []
  const key = texts.join('\n')
  const cached = cache.get(key)
  if (cached) return cached
  const parsed = texts.map(parse)
  if (cache.size > 5000) cache.clear()
  cache.set(key, parsed)
  return parsed
}

export function satisfies(node: DemoNode, constraints: readonly Constraint[]): boolean {
  return constraints.every((constraint) => {
    const actual = valueOf(node, constraint.key)
    if (actual === undefined) return false
    const same = actual.toLowerCase() === constraint.value.toLowerCase()
    return same === constraint.equal
  })
}

function parse(text: string): Constraint {
  const found = /^\s*([^=!]*?)\s*(==|!=)\s*(.*?)\s*$/.exec(text)
  if (!found) throw rpcError(400, 'Unknown', 'constraint expected one operator from ==, !=')
  const [, key = '', operator, value = ''] = found
  if (!/^[a-z_][a-z0-9\-_.]+$/i.test(key)) throw rpcError(400, 'Unknown', `key '${key}' is invalid`)
  if (!/^[a-z0-9:\-_\s.*()?+[\]\\^$|/]+$/i.test(value))
    throw rpcError(400, 'Unknown', `value '${value}' is invalid`)
  return { key, equal: operator === '==', value }
}

/**
 * Returns the node's value for a constraint key. Returns an empty string if the label is missing. Returns
 * undefined for an unknown key, so the constraint never matches.
 */
function valueOf(node: DemoNode, key: string): string | undefined {
  const lower = key.toLowerCase()
  if (lower === 'node.id') return node.ID
  if (lower === 'node.hostname') return node.Description.Hostname
  if (lower === 'node.ip') return node.Status.Addr
  if (lower === 'node.role') return node.Spec.Role
  if (lower === 'node.platform.os') return node.Description.Platform.OS
  if (lower === 'node.platform.arch') return node.Description.Platform.Architecture
  if (lower.startsWith('node.labels.')) return node.Spec.Labels[key.slice('node.labels.'.length)] ?? ''
  if (lower.startsWith('engine.labels.'))
    return node.Description.Engine.Labels?.[key.slice('engine.labels.'.length)] ?? ''
  return undefined
}
