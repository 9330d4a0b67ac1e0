// Returns the latest item of an RPC stream, which stays open while the component is mounted.
import { useEffect, useState } from 'react'
import type { AppErrorData } from '#shared/errors.ts'
import { useApi } from './ApiProvider.tsx'
import { keepStreamOpen } from './keepStreamOpen.ts'

export interface LatestStreamItem<T> {
  /** null until the first item. */
  readonly value: T | null
  /** The stream's last error. After an error, `value` still holds the last item. */
  readonly error: AppErrorData | null
}

interface StreamState<T> extends LatestStreamItem<T> {
  /** Identifies the source stream, so that values from a previous stream are ignored. */
  readonly source: unknown
}

/** @param open must be stable (use `useCallback`), because a new function opens a new stream. Null opens none. */
export function useLatestStreamItem<T>(
  open: ((signal: AbortSignal) => AsyncIterable<T>) | null,
): LatestStreamItem<T> {
  const { transportStatus } = useApi()
  const [state, setState] = useState<StreamState<T>>({ source: open, value: null, error: null })
  useEffect(
    () =>
      open === null
        ? undefined
        : keepStreamOpen<T>({
            transportStatus,
            open,
            onItem: (value) => setState({ source: open, value, error: null }),
            onError: (error) =>
              setState((previous) => ({
                source: open,
                value: previous.source === open ? previous.value : null,
                error,
              })),
          }),
    [transportStatus, open],
  )
  return state.source === open ? state : { value: null, error: null }
}
