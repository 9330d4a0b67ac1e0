import type { Accepted } from './accepted.ts'

export interface Pin {
  /** Of the service. */
  readonly id: string
  readonly name: string
  /** Ids of the nodes with its data; empty if it may run anywhere. */
  readonly nodes: readonly string[]
  /** Added to the spec; empty if the service's own constraints are enough. */
  readonly constraints: readonly string[]
}

/** Survives a crash, so that the next start removes the constraints. Errors: `store.failed`. */
export interface PinJournal {
  get(serviceId: string): Pin | null
  add(pin: Pin): void
  remove(serviceId: string): void
  /** Removes the pin in the background, once the service runs. Does nothing if there is no pin. */
  releaseLater(serviceId: string): void
}

/** Errors: `store.failed`. */
export interface NotedTasks {
  note(task: { readonly id: string; readonly name: string; readonly from: number; readonly to: number }): void
  forget(serviceId: string): void
  /** Keeps stopped services on their nodes. */
  readonly pins?: PinJournal | undefined
}

export type Kept = Pick<Accepted, 'warnings' | 'ended'>

export interface SeenVolume {
  readonly name: string
  /** The stack that made it, or null. */
  readonly stack: string | null
  /** The driver under `driver`; passwords left out. */
  readonly options: Readonly<Record<string, string>>
  /** Of the options, to compare what they leave out. */
  readonly passwordMark: string
}

/** By the node's id; a node that is not there could not be asked. */
export type SeenVolumes = ReadonlyMap<string, readonly SeenVolume[]>
