// Collects data from every node. A scan runs when the component mounts, at an interval, and after any
// action that changes the data.
import { useEffect, useState } from 'react'
import type { AppErrorData } from '#shared/errors.ts'
import type { Client } from '#shared/contract/index.ts'
import { useApi, useClient } from './ApiProvider.tsx'
import { useOperations } from './clusterHooks.ts'
import { errorData, waitForTransport } from './keepStreamOpen.ts'
import type { LiveValue } from './liveValue.ts'
import type { TransportStatus } from './transportStatus.ts'
import { pause } from '#shared/util/pause.ts'

export interface NodeScan<T> {
  /** The last complete result, or a partial result during the first scan. Null until the first response. */
  readonly reading: T | null
  readonly isReading: boolean
  readonly error: AppErrorData | null
  readonly refresh: () => void
}

export interface NodeScanOptions<T> {
  readonly connectionId: string
  /** Must be referentially stable. */
  readonly read: (client: Client, signal: AbortSignal) => AsyncIterable<T>
  /** A prefix such as `volume.`, or several. Any action whose `kind` starts with one invalidates the data. */
  readonly changedBy: string | readonly string[]
  /** A new value starts a new scan. */
  readonly refreshKey?: string
  /** Null disables polling. */
  readonly intervalMs: number | null
}

export function useNodeScan<T extends { readonly ended: boolean }>({
  connectionId,
  read,
  changedBy,
  refreshKey = '',
  intervalMs,
}: NodeScanOptions<T>): NodeScan<T> {
  const client = useClient()
  const { transportStatus } = useApi()
  const [refreshCount, setRefreshCount] = useState(0)
  const [state, setState] = useState<Omit<NodeScan<T>, 'refresh'>>({
    reading: null,
    isReading: true,
    error: null,
  })
  const finishedActionIds = useOperations()
    .filter(
      (each) =>
        each.connectionId === connectionId &&
        each.endedAt !== null &&
        [changedBy].flat().some((prefix) => each.action.kind.startsWith(prefix)),
    )
    .map(({ id }) => id)
    .join()
  // This value changes after a manual refresh or a finished action. The effect then reruns and starts a new
  // scan.
  const trigger = `${refreshCount} ${refreshKey} ${finishedActionIds}`
  useEffect(() => {
    const stop = new AbortController()
    const onStart = (): void => setState((previous) => ({ ...previous, isReading: true }))
    const onResult = (next: T): void =>
      setState(({ reading }) => ({
        reading: pickVisibleResult(reading, next),
        isReading: !next.ended,
        error: null,
      }))
    const fail = (error: AppErrorData): void =>
      setState((previous) => ({ ...previous, isReading: false, error }))
    const open = (signal: AbortSignal): AsyncIterable<T> => read(client, signal)
    void runScanLoop(
      { trigger, transportStatus, read: open, intervalMs, onStart, onResult, fail },
      stop.signal,
    )
    return () => stop.abort()
  }, [client, transportStatus, read, intervalMs, trigger])
  return { ...state, refresh: () => setRefreshCount((previous) => previous + 1) }
}

/** Keeps the previous result until the next is complete, so that rows do not disappear during a refresh. */
export function pickVisibleResult<T extends { readonly ended: boolean }>(previous: T | null, next: T): T {
  if (previous === null || !previous.ended || next.ended) return next
  return previous
}

interface ScanLoopOptions<T> {
  readonly trigger: string
  readonly transportStatus: LiveValue<TransportStatus>
  readonly read: (signal: AbortSignal) => AsyncIterable<T>
  readonly intervalMs: number | null
  readonly onStart: () => void
  readonly onResult: (reading: T) => void
  readonly fail: (error: AppErrorData) => void
}

/** Scans once if `intervalMs` is null, and otherwise until `signal` aborts. */
async function runScanLoop<T>(
  { transportStatus, read, intervalMs, onStart, onResult, fail }: ScanLoopOptions<T>,
  signal: AbortSignal,
): Promise<void> {
  for (;;) {
    await waitForTransport(transportStatus, signal)
    if (signal.aborted) return
    onStart()
    try {
      for await (const reading of read(signal)) {
        if (signal.aborted) return
        onResult(reading)
      }
    } catch (error) {
      if (signal.aborted) return
      fail(errorData(error))
    }
    if (intervalMs === null) return
    await pause(intervalMs, signal)
  }
}
