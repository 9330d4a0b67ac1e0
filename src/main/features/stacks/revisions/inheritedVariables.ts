// When the user opens the files of an earlier revision, the variables saved with that revision apply too.
// Their values may be secret, so the main process adds them and never sends them to the renderer. A value
// sent by the renderer overrides the saved value.
import { isDeepStrictEqual } from 'node:util'
import { AppError } from '#shared/errors.ts'
import type { StackCheck, StackSource } from '#shared/model/swarm/stack.ts'
import { dotEnvOf } from '#core/compose/load/loadFiles.ts'
import type { RevisionTable, StoredRevision } from './revisionTable.ts'
import type { VariableStore } from './variableStore.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import { toStackRequests } from './compareRevisions.ts'

export interface RevisionStores {
  readonly revisions: Pick<RevisionTable, 'get'>
  readonly variables: Pick<VariableStore, 'get' | 'getKnown'>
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
      (name !== 'PWD' || source.origin?.folder === document.source.origin?.folder) &&
      (!currentDotEnv.has(name) || currentDotEnv.get(name) === previousDotEnv.get(name)),
  )
  const { id, number } = stored.revision
  const inherited = Object.entries(variables.getKnown(id)).filter(([name]) => names.includes(name))
  const env = { ...Object.fromEntries(inherited), ...source.env }
  if (hasAllValues(stored, variables)) return { source: { ...rest, env }, lost: null }

  // In an `env_file`, a name without a value gets the value of the variable.
  const withheld = Object.entries(document.withheld ?? {}).flatMap(([path, withheldNames]) => {
    const text = rest.files.find((file) => file.path === path)?.text ?? ''
    const lines = new Set(text.split('\n').map((line) => line.trim()))
    return withheldNames.filter((name) => lines.has(name) && !Object.hasOwn(source.env, name))
  })
  const missing = new Set([...names.filter((name) => !Object.hasOwn(env, name)), ...withheld])
  return { source: { ...rest, env }, lost: { revision: number, names: [...missing] } }
}

/** Returns null if the value of a variable that matters is lost. */
export function getSavedVariables(
  { revision, document }: StoredRevision,
  variables: RevisionStores['variables'],
): StackSource['env'] | null {
  const { source, secretFiles, variables: names } = document
  const all = variables.get(revision.id, names)
  if (all !== null || source.readsDotEnv !== false) return all
  // A pipeline's record lacks the values that Docker does not show, such as build arguments. Earlier releases also
  // listed HOME for every bind mount.
  const env = variables.getKnown(revision.id)
  const missing = names.filter((name) => !Object.hasOwn(env, name))
  return isIndependentOf(missing, { ...source, env, kept: secretFiles }) ? env : null
}

/** Whether the files produce the same stack with and without the variables. */
function isIndependentOf(names: readonly string[], source: StackSource): boolean {
  const load = (env: StackSource['env']) => {
    const { file, problems } = loadStack({ ...source, env: { ...env, ...source.env } })
    if (file === null || problems.some(({ severity }) => severity === 'error')) return null
    try {
      // A variable may have selected an optional env file.
      return [toStackRequests(file, 'stack'), file.read.byOthers, file.read.bySecrets]
    } catch (error) {
      if (error instanceof AppError) return null
      throw error
    }
  }
  const unset = load({})
  return (
    unset !== null &&
    isDeepStrictEqual(unset, load(Object.fromEntries(names.map((name) => [name, `lost-${name}`]))))
  )
}

export const hasAllValues = (stored: StoredRevision, variables: RevisionStores['variables']): boolean =>
  Object.keys(stored.document.withheld ?? {}).length === 0 && getSavedVariables(stored, variables) !== null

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
    { hint: `Deploy the files from ${deploy} again, and set these variables.` },
  )
}

export const markInheritedVariables = (check: StackCheck, source: StackSource): StackCheck => ({
  ...check,
  variables: check.variables.map((each) =>
    each.from === 'given' && !Object.hasOwn(source.env, each.name) ? { ...each, from: 'revision' } : each,
  ),
})
