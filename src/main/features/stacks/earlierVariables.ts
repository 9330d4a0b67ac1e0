// Files that go on from a deploy: the variables that were given for it stay in main, and hold wherever the page gives none.
import { AppError } from '../../../shared/errors.ts'
import type { StackCheck, StackSource } from '../../../shared/model/stack.ts'
import { dotEnvOf } from '../../core/compose/load/loadFiles.ts'
import type { RevisionTable } from './revisionTable.ts'
import type { KeptVariables } from './stackTools.ts'

/** What is kept of earlier deploys. */
export interface KeptDeploys {
  readonly revisions: Pick<RevisionTable, 'get'>
  readonly variables: Pick<KeptVariables, 'kept'>
}

export interface WithEarlierVariables {
  /** With the variables of then, as far as they are known. */
  readonly source: StackSource
  /** Null where all are known. */
  readonly lost: LostVariables | null
}

/** Variables of a deploy that are no longer known: their names, or null where the revision itself is gone. */
export type LostVariables =
  { readonly revision: number; readonly names: readonly string[] } | { readonly revision: null }

/** What the page gives wins, an empty text too, and so does a value that was written into `.env` since. */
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
 * Before anything is planned, as nothing may stand in for a variable unseen. Errors: `compose.invalid` where the files use one that
 * is lost; of a revision that is gone, one that has no value.
 * @param asked names that the files take values of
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
  const deploy = lost.revision === null ? 'the deploy that the files are from' : `revision ${lost.revision}`
  throw new AppError(
    'compose.invalid',
    `The variables that were given for ${deploy} are no longer known: ${names.join(', ')}.`,
    { hint: 'Open the files of that deploy, and give them again beside the files.' },
  )
}

/** Tells variables that nobody typed here from those that were. */
export const withOrigin = (check: StackCheck, source: StackSource): StackCheck => ({
  ...check,
  variables: check.variables.map((each) =>
    each.from === 'given' && !Object.hasOwn(source.env, each.name) ? { ...each, from: 'revision' } : each,
  ),
})
