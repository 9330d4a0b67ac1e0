// Files opened from a revision inherit its variables. The values stay in the main process, and apply unless
// the renderer overrides them.
import { AppError } from '../../../shared/errors.ts'
import type { StackCheck, StackSource } from '../../../shared/model/stack.ts'
import { dotEnvOf } from '../../core/compose/load/loadFiles.ts'
import type { RevisionTable } from './revisionTable.ts'
import type { KeptVariables } from './stackTools.ts'

export interface KeptDeploys {
  readonly revisions: Pick<RevisionTable, 'get'>
  readonly variables: Pick<KeptVariables, 'kept'>
}

export interface WithEarlierVariables {
  /** Includes the revision's variables if they are still available. */
  readonly source: StackSource
  readonly lost: LostVariables | null
}

/** `revision` is null if the revision itself was deleted, so even the names are unknown. */
export type LostVariables =
  { readonly revision: number; readonly names: readonly string[] } | { readonly revision: null }

/** A value from the renderer takes precedence, even if empty. So does a value that has since changed in `.env`. */
export function withEarlierVariables(
  source: StackSource,
  { revisions, variables }: KeptDeploys,
): WithEarlierVariables {
  const { variablesOf, withoutVariables = [], ...rest } = source
  if (variablesOf === undefined) return { source: rest, lost: null }
  const kept = revisions.get(variablesOf)
  if (kept === null) return { source: rest, lost: { revision: null } }
  const { document } = kept
  const [was, now] = [dotEnvOf(document.source), dotEnvOf(rest)]
  const names = document.variables.filter(
    (name) => !withoutVariables.includes(name) && (!now.has(name) || now.get(name) === was.get(name)),
  )
  const then = variables.kept(kept.revision.id, document.variables)
  const still = Object.entries(then ?? {}).filter(([name]) => names.includes(name))
  const gone = names.filter((name) => !Object.hasOwn(source.env, name))
  return {
    source: { ...rest, env: { ...Object.fromEntries(still), ...source.env } },
    lost: then === null ? { revision: kept.revision.number, names: gone } : null,
  }
}

/**
 * Runs before planning, so that a lost variable is never silently replaced by a default.
 * Errors: `compose.invalid` if the files use a lost variable or, if the revision was deleted, any unset variable.
 */
export function refuseLost(
  lost: LostVariables,
  asked: ReadonlySet<string>,
  { variables }: Pick<StackCheck, 'variables'>,
): void {
  const names =
    lost.revision === null
      ? variables.flatMap(({ name, from }) => (from === 'missing' ? [name] : []))
      : lost.names.filter((name) => asked.has(name))
  if (names.length === 0) return
  const deploy = lost.revision === null ? 'the original deploy' : `revision ${lost.revision}`
  throw new AppError(
    'compose.invalid',
    `The variables of ${deploy} are no longer available: ${names.join(', ')}.`,
    { hint: 'Open that deploy’s files in the editor and enter the variables again.' },
  )
}

export const withOrigin = (check: StackCheck, source: StackSource): StackCheck => ({
  ...check,
  variables: check.variables.map((each) =>
    each.from === 'given' && !Object.hasOwn(source.env, each.name) ? { ...each, from: 'revision' } : each,
  ),
})
