// Holds the saved setup with unsaved changes applied on top. Changes are sent immediately. While a request is
// in flight, later changes are merged into one batch, so that typing does not build up a queue.
import type { Client } from '../../../shared/contract/index.ts'
import type { AppErrorData } from '../../../shared/errors.ts'
import { AppError } from '../../../shared/errors.ts'
import type { Setup, SetupChoices } from '../../../shared/model/setup.ts'
import { errorData, followStream } from '../../api/followStream.ts'
import { liveValue, type LiveValue } from '../../api/liveValue.ts'
import type { WireStatus } from '../../api/wireStatus.ts'

export type ChoicesPatch = Partial<SetupChoices>
export type Choose = ChoicesPatch | ((setup: Setup) => ChoicesPatch)

export interface SetupPicture {
  /** Null until loaded. */
  readonly setup: Setup | null
  /** Set if loading failed. */
  readonly error: AppErrorData | null
  readonly saving: 'saved' | 'saving' | 'refused'
  /** After a failed save, the change stays visible and is sent again with the next one. */
  readonly refused: AppErrorData | null
}

export interface SetupStore extends LiveValue<SetupPicture> {
  /** Watches the setup until the returned function is called. */
  readonly open: () => () => void
  readonly change: (choose: Choose) => void
  /** Resolves once all changes are saved, and rejects if saving fails. */
  readonly saved: () => Promise<void>
  /** Resends the changes that failed to save. */
  readonly retry: () => void
}

export function createSetupStore(client: Client, wire: LiveValue<WireStatus>, id: string): SetupStore {
  const value = liveValue<SetupPicture>({ setup: null, error: null, saving: 'saved', refused: null })
  let known: Setup | null = null
  let waiting: ChoicesPatch | null = null
  let sent: ChoicesPatch | null = null
  let sending: Promise<void> | null = null

  const show = (part: Partial<SetupPicture> = {}) => {
    const setup = known === null ? null : { ...known, choices: { ...known.choices, ...sent, ...waiting } }
    value.set({ ...value.get(), ...part, setup })
  }
  const accept = (setup: Setup) => {
    // Responses and stream updates can arrive out of order, so keep the newer one.
    if (known !== null && setup.updatedAt < known.updatedAt) return
    known = setup
    show({ error: null })
  }
  const take = (): ChoicesPatch | null => {
    sent = waiting
    waiting = null
    return sent
  }
  const send = async (): Promise<void> => {
    for (let batch = take(); batch !== null; batch = take()) {
      show({ saving: 'saving' })
      try {
        const answer = await client.setup.change({ id, choices: batch })
        sent = null
        accept(answer)
      } catch (error) {
        // Newer changes take precedence over the failed batch.
        waiting = { ...batch, ...take() }
        sent = null
        show({ saving: 'refused', refused: errorData(error) })
        return
      }
    }
    show({ saving: 'saved', refused: null })
  }
  const begin = () => {
    sending ??= send().finally(() => {
      sending = null
    })
  }
  return {
    ...value,
    open() {
      const leave = followStream({
        wire,
        open: (signal) => client.setup.watch({ id }, { signal }),
        onItem: accept,
        onError: (error) => show({ error }),
      })
      const leaveWire = wire.subscribe(() => {
        if (wire.get().state === 'open' && waiting !== null) begin()
      })
      return () => {
        leave()
        leaveWire()
      }
    },
    change(choose) {
      const { setup } = value.get()
      if (typeof choose !== 'function') waiting = { ...waiting, ...choose }
      else if (setup !== null) waiting = { ...waiting, ...choose(setup) }
      show()
      begin()
    },
    async saved() {
      await sending
      const { refused } = value.get()
      if (waiting !== null && refused !== null) throw AppError.fromData(refused)
    },
    retry() {
      if (waiting !== null) begin()
    },
  }
}
