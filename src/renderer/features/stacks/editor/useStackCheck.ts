// Validates the files as the user types. Requests are debounced, and stale responses are ignored.
import { useEffect, useState } from 'react'
import type { AppErrorData } from '#shared/errors.ts'
import type { StackCheck, StackSource } from '#shared/model/swarm/stack.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'

export interface UseStackCheck {
  /** The most recent result. It matches the current files only if `isCurrent` is true. */
  readonly check: StackCheck | null
  readonly isCurrent: boolean
  readonly error: AppErrorData | null
}

// Large sources are expensive to send, so they use a longer debounce delay.
const DEBOUNCE_MS = 250
const LARGE_DEBOUNCE_MS = 1_500
const LARGE_SOURCE_CHARS = 500_000

interface CheckResult {
  readonly source: StackSource
  readonly check: StackCheck | null
  readonly error: AppErrorData | null
}

export function useStackCheck(source: StackSource): UseStackCheck {
  const client = useClient()
  const [result, setResult] = useState<CheckResult | null>(null)
  useEffect(() => {
    const stop = new AbortController()
    const runCheck = async (): Promise<void> => {
      try {
        const check = await client.stacks.check({ source }, { signal: stop.signal })
        if (!stop.signal.aborted) setResult({ source, check, error: null })
      } catch (error) {
        if (!stop.signal.aborted)
          setResult((last) => ({ source, check: last?.check ?? null, error: errorData(error) }))
      }
    }
    const size = source.files.reduce((sum, file) => sum + file.text.length, 0)
    const timer = setTimeout(
      () => {
        void runCheck()
      },
      size > LARGE_SOURCE_CHARS ? LARGE_DEBOUNCE_MS : DEBOUNCE_MS,
    )
    return () => {
      clearTimeout(timer)
      stop.abort()
    }
  }, [client, source])
  return {
    check: result?.check ?? null,
    isCurrent: result?.source === source,
    error: result?.error ?? null,
  }
}
