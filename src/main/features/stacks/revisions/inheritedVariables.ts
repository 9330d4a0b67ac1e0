// When the user opens the files of an earlier revision, the variables saved with that revision apply too.
// Their values may be secret, so the main process adds them and never sends them to the renderer. A value
// sent by the renderer overrides the saved value.
import { AppError } from '../../../../shared/errors.ts'
import type { StackCheck, StackSource } from '../../../../shared/model/swarm/stack.ts'
import { dotEnvOf } from '../../../core/compose/load/loadFiles.ts'
import type { RevisionTable, StoredRevision } from './revisionTable.ts'
import type { VariableStore } from '../stackTools.ts'
import { splitEnvFile } from './stripSecretsFromFiles.ts'

export interface RevisionStores {
  readonly revisions: Pick<RevisionTable, 'get' | 'listNewer'>
  readonly variables: Pick<VariableStore, 'get' | 'getKnown'>
}

export interface SourceWithInheritedVariables {
  /** Includes the revision's variables if they are still available. */
  readonly source: StackSource
  readonly lost: LostVariables | null
  /** Variables that got their value from a newer revision, because the swarm keeps only the newest values. */
  readonly borrowed?: readonly string[]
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
  const { id, number } = stored.revision
  const inherited = Object.entries(variables.getKnown(id)).filter(([name]) => names.includes(name))
  const env = { ...Object.fromEntries(inherited), ...source.env }
  if (hasAllValues(stored, variables)) return { source: { ...rest, env }, lost: null }

  const newer = revisions
    .listNewer(id)
    .map((each) => ({ ...each.document.source, env: variables.getKnown(each.revision.id) }))
  const newerValues = new Map(
    newer.toReversed().flatMap((each) => [...dotEnvOf(each), ...Object.entries(each.env)]),
  )
  const borrowed = new Set<string>()
  const missing = new Set(names)
  const files = rest.files.map((file) => {
    const withheld = new Set(
      Object.entries(document.withheld ?? {}).find(([path]) => path === file.path)?.[1],
    )
    if (withheld.size === 0) return file
    const newerLines = new Map(
      newer
        .toReversed()
        .flatMap((each) => each.files.filter(({ path }) => path === file.path))
        .flatMap((each) => splitEnvFile(each, true))
        .flatMap(({ name, text, isComment }) => (isComment ? [] : [[name, text] as const])),
    )
    // In an `env_file`, a name without a value gets the value of the variable.
    const lines = file.text.split('\n').map((line) => {
      const name = line.trim()
      if (!withheld.has(name) || Object.hasOwn(source.env, name)) return line
      if (newerLines.has(name)) borrowed.add(name)
      else missing.add(name)
      return newerLines.get(name) ?? line
    })
    return { ...file, text: lines.join('\n') }
  })
  const filledDotEnv = dotEnvOf({ ...rest, files })
  for (const name of missing) {
    const value = newerValues.get(name)
    if (Object.hasOwn(env, name) || (borrowed.has(name) && filledDotEnv.has(name))) missing.delete(name)
    else if (value !== undefined) {
      env[name] = value
      borrowed.add(name)
      missing.delete(name)
    }
  }
  return {
    source: { ...rest, files, env },
    lost: { revision: number, names: [...missing] },
    ...(borrowed.size > 0 && { borrowed: [...borrowed] }),
  }
}

export const hasAllValues = (
  { revision, document }: StoredRevision,
  variables: RevisionStores['variables'],
): boolean =>
  Object.keys(document.withheld ?? {}).length === 0 && variables.get(revision.id, document.variables) !== null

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
