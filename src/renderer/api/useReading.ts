// Collects data from every node: on mount, periodically, and after actions that change it.
import { useEffect, useState } from 'react'
import type { AppErrorData } from '../../shared/errors.ts'
import type { Client } from '../../shared/contract/index.ts'
import { useApi, useClient } from './ApiProvider.tsx'
import { useOperations } from './cluster.ts'
import { errorData, wireOpen } from './followStream.ts'
import type { LiveValue } from './liveValue.ts'
import type { WireStatus } from './wireStatus.ts'
import { pause } from '../../shared/util/pause.ts'

export interface Reading<T> {
  /** The last complete result, or a partial result during the first scan. Null until the first response. */
  readonly reading: T | null
  readonly isReading: boolean
  readonly error: AppErrorData | null
  readonly again: () => void
}

export interface ReadingOptions<T> {
  readonly connectionId: string
  /** Must be referentially stable. */
  readonly read: (client: Client, signal: AbortSignal) => AsyncIterable<T>
  /** The prefix of the action kinds that invalidate the data, such as `volume.`. */
  readonly changedBy: string
  /** Null disables polling. */
  readonly everyMs: number | null
}

export function useReading<T extends { readonly ended: boolean }>({
  connectionId,
  read,
  changedBy,
  everyMs,
}: ReadingOptions<T>): Reading<T> {
  const client = useClient()
  const { wire } = useApi()
  const [round, setRound] = useState(0)
  const [held, setHeld] = useState<Omit<Reading<T>, 'again'>>({ reading: null, isReading: true, error: null })
  const changes = useOperations()
    .filter(
      (each) =>
        each.connectionId === connectionId && each.endedAt !== null && each.action.kind.startsWith(changedBy),
    )
    .map(({ id }) => id)
    .join()
  // Only an effect dependency: a manual refresh or a finished action triggers a new scan.
  const occasion = `${round} ${changes}`
  useEffect(() => {
    const stop = new AbortController()
    const begin = (): void => setHeld((before) => ({ ...before, isReading: true }))
    const see = (next: T): void =>
      setHeld(({ reading }) => ({ reading: shown(reading, next), isReading: !next.ended, error: null }))
    const fail = (error: AppErrorData): void => setHeld((before) => ({ ...before, isReading: false, error }))
    const open = (signal: AbortSignal): AsyncIterable<T> => read(client, signal)
    void keepReading({ occasion, wire, read: open, everyMs, begin, see, fail }, stop.signal)
    return () => stop.abort()
  }, [client, wire, read, everyMs, occasion])
  return { ...held, again: () => setRound((before) => before + 1) }
}

/** Keeps the previous result until the next is complete, so that rows do not disappear during a refresh. */
export function shown<T extends { readonly ended: boolean }>(before: T | null, next: T): T {
  if (before === null || !before.ended || next.ended) return next
  return before
}

interface Keeping<T> {
  readonly occasion: string
  readonly wire: LiveValue<WireStatus>
  readonly read: (signal: AbortSignal) => AsyncIterable<T>
  readonly everyMs: number | null
  readonly begin: () => void
  readonly see: (reading: T) => void
  readonly fail: (error: AppErrorData) => void
}

/** Scans once if `intervalMs` is null, and otherwise until `signal` aborts. */
async function keepReading<T>(
  { wire, read, everyMs, begin, see, fail }: Keeping<T>,
  signal: AbortSignal,
): Promise<void> {
  for (;;) {
    await wireOpen(wire, signal)
    if (signal.aborted) return
    begin()
    try {
      for await (const reading of read(signal)) {
        if (signal.aborted) return
        see(reading)
      }
    } catch (error) {
      if (signal.aborted) return
      fail(errorData(error))
    }
    if (everyMs === null) return
    await pause(everyMs, signal)
  }
}
