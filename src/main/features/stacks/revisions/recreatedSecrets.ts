import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import type { StoredRevision } from './revisionTable.ts'

/**
 * A revision refers to secrets by name. If a later deploy created one of them again, its value may differ. This is not
 * an error, because a stack that is removed and deployed again usually gets the same values.
 */
export function findRecreatedSecrets(
  target: StoredRevision,
  history: readonly StoredRevision[],
): PlanFinding[] {
  const { number } = target.revision
  const created = history
    .filter(({ revision }) => revision.number > number)
    .flatMap(({ document }) => document.plan?.items ?? [])
    .flatMap(({ kind, verb, name }) => (kind === 'secret' && verb === 'create' ? name : []))
  return [...new Set(created)]
    .filter((name) => Object.values(target.document.digests).some((fields) => `secrets.${name}` in fields))
    .map((name) => ({
      severity: 'warning',
      code: 'plan.secretRecreated',
      message: `The secret ${name} was created again after revision ${number}, and keeps its current value.`,
      hint: 'If the value has changed, rotate the secret to the earlier value.',
      item: null,
      place: null,
    }))
}
