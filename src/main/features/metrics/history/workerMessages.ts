// Messages between the main thread and the history worker.
import type { HistoryRange } from './resolutions.ts'
import type { HistoryData } from './historyStore.ts'
import type { Batch, Subject } from './series.ts'

export interface HistoryWorkerData {
  readonly path: string
  readonly maxBytes: number
}

export type ToHistory =
  | { readonly kind: 'add'; readonly batch: Batch }
  | {
      readonly kind: 'read'
      readonly id: number
      readonly connectionId: string
      readonly subject: Subject
      readonly range: HistoryRange
    }
  | { readonly kind: 'writes'; readonly writes: boolean }
  | { readonly kind: 'forget'; readonly connectionId: string }
  | { readonly kind: 'close' }

export type FromHistory =
  | { readonly kind: 'ready' }
  | { readonly kind: 'past'; readonly id: number; readonly past: HistoryData }
  | { readonly kind: 'failed'; readonly id: number; readonly text: string }
  /** The file is unusable. The in-memory history still works. */
  | { readonly kind: 'trouble'; readonly text: string }
