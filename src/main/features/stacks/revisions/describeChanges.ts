import { describeBuild, withoutBuildFields } from '#shared/compose/builtImages.ts'
import type { PlanItem, StackPlan } from '#shared/model/swarm/stack.ts'
import { describeFields, joinFirstFew } from '#shared/services/describeFields.ts'
import { stripStackPrefix } from '#core/compose/export/stackFileKeys.ts'
import type { DesiredService } from '../model/desiredObjects.ts'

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

/** Like `describeChanges`, but names a new build once, as in `web, worker: built from 247865f; db: variable TZ`. */
export function describeDeploy({
  plan,
  services,
}: {
  readonly plan: StackPlan
  readonly services: readonly DesiredService[]
}): string | undefined {
  const build = describeBuild(plan.code)
  const isBuild = ({ name, after }: PlanItem['fields'][number]) => name === 'image' && after === build
  const toKey = (name: string): string => stripStackPrefix(plan.stack, name) ?? name
  const built: string[] = []
  const skipped: string[] = []
  const others = withoutBuildFields(plan).flatMap((item) => {
    if (item.verb !== 'update') return item
    const fields = item.fields.filter((each) => !isBuild(each))
    // A rollback scales a failed migration to 0.
    const isSkipped = services.some(({ name, migration }) => name === item.name && migration === 'skipped')
    if (isSkipped) skipped.push(`${toKey(item.name)} not run`)
    else if (item.fields.some(isBuild)) built.push(toKey(item.name))
    else return item
    return isSkipped || fields.length === 0 ? [] : { ...item, fields }
  })
  const builds = built.length > 0 && `${joinFirstFew(built, ', ')}: ${build}`
  return [builds, describeChanges(plan.stack, others), ...skipped].filter(Boolean).join('; ') || undefined
}
