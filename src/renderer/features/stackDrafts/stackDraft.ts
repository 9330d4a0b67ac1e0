// Stores drafts of stack files. The copy in memory survives navigation. A second copy in session storage
// survives a reload, but has its secrets removed.
import { z } from 'zod'
import { mayBeSecret } from '../../../shared/access/mayBeSecret.ts'
import type { Operation } from '../../../shared/state/operation.ts'
import { stackSource, type StackFile, type StackSource } from '../../../shared/model/stack.ts'

const stackDraft = z.object({
  /** The stack name that the user entered, which may not be valid yet. */
  name: z.string(),
  source: stackSource,
  /**
   * A hash of `source` at the time editing started. The draft has edits if `source` now has a different hash.
   */
  begun: z.string(),
  /** The ID of the operation that deploys this version of the draft. */
  operation: z.string().optional(),
})
export interface StackDraft {
  readonly name: string
  readonly source: StackSource
  readonly begun: string
  readonly operation?: string | undefined
}

const drafts = new Map<string, StackDraft>()
const storageKey = (key: string): string => `swarmdeck.stackDraft.${key}`

/** Pass null as `stack` for a stack that has not been deployed yet. */
export const draftKey = (connectionId: string, stack: string | null): string =>
  `${connectionId}/${stack ?? '+new'}`

export function readDraft(key: string): StackDraft | null {
  const inMemory = drafts.get(key)
  if (inMemory !== undefined) return inMemory
  const text = sessionStorage.getItem(storageKey(key))
  if (text === null) return null
  try {
    const parsed = stackDraft.safeParse(JSON.parse(text))
    return parsed.success ? parsed.data : null
  } catch {
    return null
  }
}

/** Larger drafts stay in memory only, because writing them on every keystroke would slow down typing. */
const MAX_STORED_CHARS = 1_000_000
const sizeOf = (source: StackSource): number => source.files.reduce((sum, file) => sum + file.text.length, 0)

export function saveDraft(key: string, draft: StackDraft): void {
  drafts.set(key, draft)
  sessionStorage.removeItem(storageKey(key))
  if (sizeOf(draft.source) > MAX_STORED_CHARS) return
  try {
    sessionStorage.setItem(
      storageKey(key),
      JSON.stringify({ ...draft, source: toStorableSource(draft.source) }),
    )
  } catch {
    // Storage is full. The draft is still in memory.
  }
}

const restoreListeners = new Set<(key: string) => void>()

/** Restores a discarded draft and notifies any open editor. */
export function restoreDraft(key: string, draft: StackDraft): void {
  saveDraft(key, draft)
  for (const listener of restoreListeners) listener(key)
}

/** Returns a function that unsubscribes. */
export function onRestored(listener: (key: string) => void): () => void {
  restoreListeners.add(listener)
  return () => void restoreListeners.delete(listener)
}

export function deleteDraft(key: string): void {
  drafts.delete(key)
  sessionStorage.removeItem(storageKey(key))
}

/**
 * Moves a draft to another storage key. For a new stack, this adds the stack's name to the key when the first
 * deploy starts.
 */
export function moveDraft(from: string, to: string): void {
  const draft = readDraft(from)
  if (draft !== null && from !== to) saveDraft(to, draft)
  if (from !== to) deleteDraft(from)
}

const fingerprints = new WeakMap<StackSource, string>()

/** Hashes the source. The hash is cached, because sources are immutable and this function runs on every render. */
export function fingerprint(source: StackSource): string {
  const hash = fingerprints.get(source) ?? hashOf(source)
  fingerprints.set(source, hash)
  return hash
}

function hashOf(source: StackSource): string {
  let hash = 5381
  const add = (text: string): void => {
    // To keep typing fast, hash only every 97th character of very large files. Most edits are still detected,
    // because they change the file's length.
    const step = text.length > MAX_STORED_CHARS ? 97 : 1
    for (let index = 0; index < text.length; index += step) hash = (hash * 33 + text.charCodeAt(index)) | 0
  }
  for (const file of source.files) {
    add(`\u0000${file.path}\u0000${file.encoding}\u0000${file.text.length}\u0000`)
    add(file.text)
  }
  add(JSON.stringify([source.compose, source.env, source.profiles, source.withoutVariables]))
  return `${source.files.length}.${hash >>> 0}`
}

/**
 * Whether the draft can be discarded: its deploy succeeded, or the deploy failed and there are no edits to
 * lose.
 */
export function isDeployed(
  draft: StackDraft,
  operations: readonly Pick<Operation, 'id' | 'state'>[],
): boolean {
  if (draft.operation === undefined) return false
  const state = operations.find(({ id }) => id === draft.operation)?.state
  return state === 'converged' || (state !== 'running' && !isDirty(draft))
}

export const isDirty = (draft: StackDraft): boolean => fingerprint(draft.source) !== draft.begun

/**
 * This check is deliberately broad. If it flags a harmless value, the user only has to enter that value again
 * after a reload.
 */
const isSensitive = (name: string, value?: string): boolean => mayBeSecret(name, value) || /key/i.test(name)

/**
 * Returns a copy for session storage, without the files and variables that may contain secrets. After a
 * reload, validation reports them as missing.
 *
 * Normally, only the secret values are removed from `.env`. If a service loads it through `env_file`, the
 * whole file is removed, because validation would not notice individual missing values.
 */
export function toStorableSource(source: StackSource): StackSource {
  const files = source.files.flatMap((file) => toStorableFile(source, file) ?? [])
  const safeVariables = Object.entries(source.env).filter(([name, value]) => !isSensitive(name, value))
  // List the removed variables in `withoutVariables`. Otherwise, they would silently get their values from
  // the last deploy.
  const removedVariables = Object.keys(source.env).filter(
    (name) => !safeVariables.some(([each]) => each === name),
  )
  return {
    ...source,
    files: files.length === 0 ? source.files.filter((file) => isCompose(source, file.path)) : files,
    env: Object.fromEntries(safeVariables),
    ...(source.variablesOf === undefined
      ? {}
      : { withoutVariables: [...(source.withoutVariables ?? []), ...removedVariables] }),
  }
}

export const isCompose = (source: StackSource, path: string): boolean => source.compose.includes(path)

function toStorableFile(source: StackSource, file: StackFile): StackFile | null {
  if (isCompose(source, file.path)) return file
  const texts = source.files.filter((each) => isCompose(source, each.path)).map((each) => each.text)
  const name = baseName(file.path)
  if (isSensitive(file.path) || texts.some((text) => getSecretsSection(text).includes(name))) return null
  const folder = file.path.slice(0, file.path.lastIndexOf('/') + 1)
  const isReferenced = texts.some(
    (text) => text.includes(name) || (folder !== '' && text.includes(folder.slice(0, -1))),
  )
  const text = file.path.endsWith('.env') ? redactEnvFile(file.text) : file.text
  if (text !== file.text) return isReferenced || file.path !== '.env' ? null : { ...file, text }
  return isReferenced || file.path.endsWith('.env') ? file : null
}

/** Replaces `NAME=secret` with `NAME`. Multiline values are always removed, because they may be private keys. */
const redactEnvFile = (text: string): string =>
  text.replace(
    /^([\s#]*(?:export\s+)?([^\s=:#'"]+))[^\S\n]*[=:][^\S\n]*((["'])(?:(?!\4)[^\\]|\\[^])*\4.*|.*)$/gm,
    (line, prefix: string, name: string, value: string) =>
      value !== '' && (value.includes('\n') || isSensitive(name, value.replace(/^["']/, ''))) ? prefix : line,
  )

const baseName = (path: string): string => path.slice(path.lastIndexOf('/') + 1)

/** Returns the text of the top-level `secrets:` block. */
function getSecretsSection(text: string): string {
  const start = /^["']?secrets["']?\s*:/m.exec(text)
  if (start === null) return ''
  const rest = text.slice(start.index)
  const end = /\n[^\s#}]/.exec(rest)
  return end === null ? rest : rest.slice(0, end.index)
}
