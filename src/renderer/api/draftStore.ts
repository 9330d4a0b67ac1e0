// Holds unsaved form input and sends it to the backend, which stores it like a password. A draft must never be
// written to the browser's storage.
import type { DraftId, StoredDraft } from '#shared/contract/drafts.ts'
import type { Client } from '#shared/contract/index.ts'
import type { AppErrorData } from '#shared/errors.ts'
import type { Operation } from '#shared/state/operation.ts'
import { errorData } from './keepStreamOpen.ts'
import { liveValue, type LiveValue } from './liveValue.ts'
import type { TransportStatus } from './transportStatus.ts'

/**
 * Identifies a draft and the type of its value. The value is stored as JSON and may come from an older release,
 * so new fields must be optional.
 */
export interface DraftKey<T> extends DraftId {
  /** Never set. It only carries the type. */
  readonly value?: T
}

export interface DraftState<T> {
  readonly isLoaded: boolean
  readonly value: T | null
  /** The ID of the operation that applies the draft. If it succeeds, the draft is deleted. */
  readonly operation: string | null
  /** Increases when the draft is restored, replaced or discarded, so that an open form reloads its fields. */
  readonly version: number
  /** True if the value was typed in an earlier session or in another window. */
  readonly isRestored: boolean
  /** The result of the last save. Null before the first save, and for a viewer, who cannot save drafts. */
  readonly saved: Pick<StoredDraft, 'savedAt' | 'isPersistent'> | null
  readonly error: AppErrorData | null
}

export interface Draft<T> extends LiveValue<DraftState<T>> {
  /** Reads the stored draft. Changes that have not been saved yet take precedence. */
  readonly load: () => Promise<void>
  /** Records the user's input. Null deletes the draft. */
  readonly save: (value: T | null, operation?: string | null) => void
  /** Like `save`, for a value that does not come from the open form. */
  readonly replace: (value: T | null, operation?: string) => void
}

export interface DraftStore {
  readonly open: <T>(key: DraftKey<T>) => Draft<T>
  readonly close: () => void
}

interface DraftDeps {
  readonly client: Client
  readonly operations: LiveValue<readonly Operation[]>
  readonly transportStatus: LiveValue<TransportStatus>
}

/** A crash loses at most this much typing. */
const SAVE_DELAY_MS = 300
/** Large drafts are saved less often, to keep typing fast. */
const CHARS_PER_DELAY_MS = 2000

const EMPTY = { value: null, operation: null, isRestored: false, saved: null, error: null }

/** Never loads and stores nothing. */
export const NO_DRAFT = {
  ...liveValue<DraftState<never>>({ ...EMPTY, isLoaded: false, version: 0 }),
  load: async (): Promise<void> => {},
  save: (): void => {},
  replace: (): void => {},
}

export function createDraftStore(deps: DraftDeps): DraftStore {
  const drafts = new Map<string, Draft<unknown>>()
  const closed = new AbortController()
  return {
    open: <T>({ connectionId, form, subject }: DraftKey<T>) => {
      const name = `${connectionId} ${form} ${subject}`
      const draft = drafts.get(name) ?? createDraft({ connectionId, form, subject }, deps, closed.signal)
      drafts.set(name, draft)
      // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- each form stores only its own type
      return draft as Draft<T>
    },
    close: () => closed.abort(),
  }
}

function createDraft(id: DraftId, deps: DraftDeps, closed: AbortSignal): Draft<unknown> {
  const { client, operations, transportStatus } = deps
  const state = liveValue<DraftState<unknown>>({ ...EMPTY, isLoaded: false, version: 0 })
  const update = (changes: Partial<DraftState<unknown>>): void => state.set({ ...state.get(), ...changes })
  let edits = 0
  let savedEdits = 0
  /** The text that the backend has, as far as this window knows. */
  let savedText: string | null = null
  let timer: ReturnType<typeof setTimeout> | undefined

  async function load(): Promise<void> {
    if (edits !== savedEdits) return
    const editsBefore = edits
    try {
      const stored = await client.drafts.get(id)
      if (edits === editsBefore && (stored?.text ?? null) !== savedText) adopt(stored)
    } catch (error) {
      if (errorData(error).code === 'rpc.disconnected') return load()
    }
    if (!state.get().isLoaded) update({ isLoaded: true })
  }

  function adopt(stored: StoredDraft | null): void {
    const version = state.get().version + 1
    savedText = stored?.text ?? null
    if (stored === null) return update({ ...EMPTY, version })
    const { text, operation, ...saved } = stored
    const value: unknown = JSON.parse(text)
    update({ value, operation, saved, version, isRestored: true, isLoaded: true })
  }

  async function flush(): Promise<void> {
    clearTimeout(timer)
    timer = undefined
    if (edits === savedEdits) return
    const sentEdits = edits
    const { value, operation } = state.get()
    const text = value === null ? null : JSON.stringify(value)
    try {
      const saved =
        text === null
          ? await client.drafts.remove(id).then(() => null)
          : await client.drafts.save({ ...id, text, operation })
      savedEdits = sentEdits
      savedText = text
      if (state.get().value !== null) update({ saved, error: null })
    } catch (thrown) {
      const error = errorData(thrown)
      if (error.code !== 'access.denied' && state.get().value !== null) update({ error })
    }
  }

  function save(value: unknown, operation: string | null = null): void {
    edits += 1
    update({ ...(value === null ? EMPTY : { value, operation }), isLoaded: true })
    if (value === null) return void flush()
    const delayMs = Math.max(SAVE_DELAY_MS, (savedText?.length ?? 0) / CHARS_PER_DELAY_MS)
    timer ??= setTimeout(() => void flush(), delayMs)
  }

  function replace(value: unknown, operation: string | null = null): void {
    edits += 1
    update({ ...EMPTY, value, operation, isLoaded: true, version: state.get().version + 1 })
    void flush()
    forgetIfApplied()
  }

  /** The backend deletes its own copy, also if no window is open. */
  function forgetIfApplied(): void {
    const { operation } = state.get()
    if (operation === null) return
    if (operations.get().find((each) => each.id === operation)?.state === 'converged') adopt(null)
  }

  function onTransportChange(): void {
    if (transportStatus.get().state !== 'open') return
    // A backend that has restarted without a keychain has lost its copy.
    if (state.get().saved?.isPersistent === false) edits += 1
    void flush()
  }

  function onUnload(event: BeforeUnloadEvent): void {
    void flush()
    const { value, error } = state.get()
    if (value !== null && error !== null) event.preventDefault()
  }

  const stops = [operations.subscribe(forgetIfApplied), transportStatus.subscribe(onTransportChange)]
  closed.addEventListener('abort', () => stops.forEach((stop) => stop()))
  window.addEventListener('beforeunload', onUnload, { signal: closed })
  return { get: state.get, subscribe: state.subscribe, load, save, replace }
}
