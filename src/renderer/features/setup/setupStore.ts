// The state of the setup wizard. The user's changes are shown immediately and saved in the background.
// Changes made while a save is in progress are combined into one request, so typing does not build up a queue.
import type { Client } from '#shared/contract/index.ts'
import type { AppErrorData } from '#shared/errors.ts'
import { AppError } from '#shared/errors.ts'
import type { Setup, SetupChoices } from '#shared/model/setup/setup.ts'
import { errorData, keepStreamOpen } from '#api/keepStreamOpen.ts'
import { liveValue, type LiveValue } from '#api/liveValue.ts'
import type { TransportStatus } from '#api/transportStatus.ts'

export type ChoicesPatch = Partial<SetupChoices>
export type ChoicesUpdate = ChoicesPatch | ((setup: Setup) => ChoicesPatch)

export interface SetupStoreState {
  /** Null until loaded. */
  readonly setup: Setup | null
  /** Set if loading failed. */
  readonly error: AppErrorData | null
  readonly saving: 'saved' | 'saving' | 'refused'
  /** The last save error. The unsaved change stays visible and is retried with the next change. */
  readonly saveError: AppErrorData | null
}

export interface SetupStore extends LiveValue<SetupStoreState> {
  /** Subscribes to updates from the backend. Returns a function that unsubscribes. */
  readonly open: () => () => void
  readonly change: (update: ChoicesUpdate) => void
  /** Resolves once all changes are saved, and rejects if saving fails. */
  readonly waitForSave: () => Promise<void>
  /** Resends the changes that failed to save. */
  readonly retry: () => void
}

export function createSetupStore(
  client: Client,
  transport: LiveValue<TransportStatus>,
  id: string,
): SetupStore {
  const value = liveValue<SetupStoreState>({ setup: null, error: null, saving: 'saved', saveError: null })
  let savedSetup: Setup | null = null
  let pending: ChoicesPatch | null = null
  let inFlight: ChoicesPatch | null = null
  let sending: Promise<void> | null = null

  const publish = (patch: Partial<SetupStoreState> = {}) => {
    const setup =
      savedSetup === null
        ? null
        : { ...savedSetup, choices: { ...savedSetup.choices, ...inFlight, ...pending } }
    value.set({ ...value.get(), ...patch, setup })
  }
  const receiveSetup = (setup: Setup) => {
    // Updates to the setup come from both save responses and the watch stream, so they can arrive out of
    // order. Ignore outdated versions.
    if (savedSetup !== null && setup.updatedAt < savedSetup.updatedAt) return
    savedSetup = setup
    publish({ error: null })
  }
  const takeBatch = (): ChoicesPatch | null => {
    inFlight = pending
    pending = null
    return inFlight
  }
  const send = async (): Promise<void> => {
    for (let batch = takeBatch(); batch !== null; batch = takeBatch()) {
      publish({ saving: 'saving' })
      try {
        const response = await client.setup.change({ id, choices: batch })
        inFlight = null
        receiveSetup(response)
      } catch (error) {
        // Queue the failed changes for a retry. Any changes made in the meantime override them.
        pending = { ...batch, ...takeBatch() }
        inFlight = null
        publish({ saving: 'refused', saveError: errorData(error) })
        return
      }
    }
    publish({ saving: 'saved', saveError: null })
  }
  const startSending = () => {
    sending ??= send().finally(() => {
      sending = null
    })
  }
  return {
    ...value,
    open() {
      const stopWatching = keepStreamOpen({
        transportStatus: transport,
        open: (signal) => client.setup.watch({ id }, { signal }),
        onItem: receiveSetup,
        onError: (error) => publish({ error }),
      })
      const unsubscribe = transport.subscribe(() => {
        if (transport.get().state === 'open' && pending !== null) startSending()
      })
      return () => {
        stopWatching()
        unsubscribe()
      }
    },
    change(update) {
      const { setup } = value.get()
      if (typeof update !== 'function') pending = { ...pending, ...update }
      else if (setup !== null) pending = { ...pending, ...update(setup) }
      publish()
      startSending()
    },
    async waitForSave() {
      await sending
      const { saveError } = value.get()
      if (pending !== null && saveError !== null) throw AppError.fromData(saveError)
    },
    retry() {
      if (pending !== null) startSending()
    },
  }
}
