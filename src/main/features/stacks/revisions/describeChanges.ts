import type { PlanItem } from '../../../../shared/model/swarm/stack.ts'
import { describeFields, joinFirstFew } from '../../../../shared/services/describeFields.ts'
import { stripStackPrefix } from '../../../core/compose/export/stackFileKeys.ts'

const PAST_TENSE = { create: 'created', update: 'updated', replace: 'replaced', remove: 'removed' }

/** Summarizes a revision, as in `checkout: memory 256 → 512 MiB; cache removed`. Undefined if nothing changed. */
export function describeChanges(
  stack: string,
  items: readonly Pick<PlanItem, 'kind' | 'name' | 'verb' | 'fields'>[],
): string | undefined {
  const changes = items
    .toSorted((a, b) => Number(b.kind === 'service') - Number(a.kind === 'service'))
    .flatMap(({ kind, name, verb, fields }) => {
      if (verb === 'leave') return []
      const key = stripStackPrefix(stack, name) ?? name
      if (kind !== 'service') return `${kind} ${key} ${PAST_TENSE[verb]}`
      const changed = verb === 'update' ? fields.filter(({ now, after }) => now !== after) : []
      return changed.length === 0 ? `${key} ${PAST_TENSE[verb]}` : `${key}: ${describeFields(changed)}`
    })
  return joinFirstFew(changes, '; ') || undefined
}
