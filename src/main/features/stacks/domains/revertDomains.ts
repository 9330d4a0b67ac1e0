import { isDeepStrictEqual } from 'node:util'
import type { DomainChanges } from '../../../../shared/compose/projectDomains.ts'
import { readProjectRecord } from '../../../../shared/compose/projectRecord.ts'
import type { StackSource } from '../../../../shared/model/swarm/stack.ts'

/** A rollback keeps a project's domains, so an undo has to name the earlier ones. Returns null if none changed. */
export function revertDomains(before: StackSource, after: StackSource): DomainChanges | null {
  const earlier = readProjectRecord(before)?.routes
  if (earlier === undefined) return null
  const later = readProjectRecord(after)?.routes ?? {}
  const changes = Object.keys({ ...earlier, ...later }).flatMap((key) => {
    const { domains = [], port } = earlier[key] ?? {}
    const needsPort = Boolean(port) && later[key]?.port !== port && (later[key] ?? earlier[key])?.isPortFixed
    if (!needsPort && isDeepStrictEqual(domains, later[key]?.domains ?? [])) return []
    return [[key, { domains, ...(needsPort && { port }) }] as const]
  })
  return changes.length === 0 ? null : Object.fromEntries(changes)
}
