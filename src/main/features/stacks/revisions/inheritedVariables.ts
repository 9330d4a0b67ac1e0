// When the user opens the files of an earlier revision, the variables saved with that revision apply too.
// Their values may be secret, so the main process adds them and never sends them to the renderer. A value
// sent by the renderer overrides the saved value.
import { AppError } from '../../../../shared/errors.ts'
import type { StackCheck, StackSource } from '../../../../shared/model/swarm/stack.ts'
import { dotEnvOf } from '../../../core/compose/load/loadFiles.ts'
import type { RevisionTable } from './revisionTable.ts'
import type { VariableStore } from '../stackTools.ts'

export interface RevisionStores {
  readonly revisions: Pick<RevisionTable, 'get'>
  readonly variables: Pick<VariableStore, 'get'>
}

export interface SourceWithInheritedVariables {
  /** Includes the revision's variables if they are still available. */
  readonly source: StackSource
  readonly lost: LostVariables | null
}

/**
 * Variables whose saved values are no longer available. If the whole revision was deleted, `revision` is null
 * and even the names of the variables are unknown.
 */
export type LostVariables =
  | { readonly revision: number; readonly names: readonly string[] }
  | { readonly revision: null }

/**
 * Adds the variables that were saved with the revision in `source.variablesOf`. A saved variable is skipped
 * if the renderer sent a value for it, or if its value in `.env` has changed since that revision.
 */
export function withInheritedVariables(
  source: StackSource,
  { revisions, variables }: RevisionStores,
): SourceWithInheritedVariables {
  const { variablesOf, withoutVariables = [], ...rest } = source
  if (variablesOf === undefined) return { source: rest, lost: null }
  const stored = revisions.get(variablesOf)
  if (stored === null) return { source: rest, lost: { revision: null } }
  const { document } = stored
  const [previousDotEnv, currentDotEnv] = [dotEnvOf(document.source), dotEnvOf(rest)]
  const names = document.variables.filter(
    (name) =>
      !withoutVariables.includes(name) &&
      (!currentDotEnv.has(name) || currentDotEnv.get(name) === previousDotEnv.get(name)),
  )
  const storedValues = variables.get(stored.revision.id, document.variables)
  const inherited = Object.entries(storedValues ?? {}).filter(([name]) => names.includes(name))
  const missing = names.filter((name) => !Object.hasOwn(source.env, name))
  return {
    source: { ...rest, env: { ...Object.fromEntries(inherited), ...source.env } },
    lost: storedValues === null ? { revision: stored.revision.number, names: missing } : null,
  }
}

/**
 * Throws AppError `compose.invalid` if the files use a variable whose saved value is lost. Without this check, the
 * deploy would silently use the variable's default. If the revision was deleted, every unset variable counts
 * as lost.
 */
export function assertNoLostVariables(
  lost: LostVariables,
  usedNames: ReadonlySet<string>,
  { variables }: Pick<StackCheck, 'variables'>,
): void {
  const names =
    lost.revision === null
      ? variables.flatMap(({ name, from }) => (from === 'missing' ? [name] : []))
      : lost.names.filter((name) => usedNames.has(name))
  if (names.length === 0) return
  const deploy = lost.revision === null ? 'the original deploy' : `revision ${lost.revision}`
  throw new AppError(
    'compose.invalid',
    `These variables from ${deploy} are no longer available: ${names.join(', ')}.`,
    { hint: `Open the files from ${deploy} in the editor and enter the variables again.` },
  )
}

export const markInheritedVariables = (check: StackCheck, source: StackSource): StackCheck => ({
  ...check,
  variables: check.variables.map((each) =>
    each.from === 'given' && !Object.hasOwn(source.env, each.name) ? { ...each, from: 'revision' } : each,
  ),
})
