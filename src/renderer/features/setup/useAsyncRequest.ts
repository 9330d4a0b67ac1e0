// Tracks whether a request is in progress and whether it failed. An error is kept until the next attempt.
import { useCallback, useState } from 'react'
import type { AppErrorData } from '#shared/errors.ts'
import { errorData } from '#api/keepStreamOpen.ts'

export interface AsyncRequest {
  readonly busy: boolean
  readonly error: AppErrorData | null
  /** Resolves to true on success. Never rejects. */
  readonly run: (work: () => Promise<unknown>) => Promise<boolean>
  readonly clear: () => void
}

export function useAsyncRequest(): AsyncRequest {
  const [busy, setBusy] = useState(false)
  const [error, setError] = useState<AppErrorData | null>(null)
  const run = useCallback(async (work: () => Promise<unknown>) => {
    setBusy(true)
    setError(null)
    try {
      await work()
      return true
    } catch (thrown) {
      setError(errorData(thrown))
      return false
    } finally {
      setBusy(false)
    }
  }, [])
  const clear = useCallback(() => setError(null), [])
  return { busy, error, run, clear }
}
