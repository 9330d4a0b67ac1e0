// Streams log lines into a buffer. Selecting another log or another time range restarts the stream.
import { useEffect, useMemo, useState } from 'react'
import { useApi } from '#api/ApiProvider.tsx'
import { useLiveValue } from '#api/clusterHooks.ts'
import type { LogBuffer } from './logBuffer.ts'
import type { LogRange } from './logRange.ts'
import { LogSource, type LogStatus, type LogTarget } from './logSource.ts'

export interface LogStream extends LogStatus {
  readonly buffer: LogBuffer
  readonly completeFrom: number | null
  readonly retry: () => void
}

/** Callers must memoize `target`, because a new object restarts the stream. */
export function useLogStream(connectionId: string, target: LogTarget, range: LogRange): LogStream {
  const { client, transportStatus } = useApi()
  const [attempt, setAttempt] = useState(0)
  const source = useMemo(
    () => ({
      attempt,
      log: new LogSource({ logs: client.logs, transportStatus, connectionId, target, range }),
    }),
    [client, transportStatus, connectionId, target, range, attempt],
  )
  useEffect(() => source.log.start(), [source])
  const status = useLiveValue(source.log.status)
  const { buffer, completeFrom } = source.log
  return { ...status, buffer, completeFrom, retry: () => setAttempt((now) => now + 1) }
}
