// Finds the nodes, services and stacks that the problems are about, so that their cards agree with the list.
import type { ProblemRow } from '#shared/state/problem.ts'

export type Severity = ProblemRow['severity']
/** The keys are a kind and a reference, as in `stack shop`. A reference is an ID or a name. */
export type Severities = ReadonlyMap<string, Severity>

export function listSeverities(rows: readonly ProblemRow[]): Severities {
  const severities = new Map<string, Severity>()
  const add = (kind: string, reference: string, severity: Severity): void => {
    const key = `${kind} ${reference}`
    if (severities.get(key) !== 'critical') severities.set(key, severity)
  }
  for (const { problems, affected } of rows) {
    for (const { id, isDown } of affected) add('service', id, isDown === true ? 'critical' : 'degraded')
    for (const { key, link, concerns, services = [], nodes = [], severity } of problems) {
      for (const { kind, id } of [link ?? [], concerns ?? []].flat()) add(kind, id, severity)
      // An app's failed deploy names the app only in its key.
      if (key.startsWith('deploy ')) add('service', key.slice('deploy '.length), severity)
      for (const name of services) add('service', name, severity)
      for (const name of nodes) add('node', name, severity)
    }
  }
  return severities
}

export function findWorstSeverity(severities: Severities, keys: readonly string[]): Severity | null {
  const found = keys.flatMap((key) => severities.get(key) ?? [])
  return found.includes('critical') ? 'critical' : (found[0] ?? null)
}
