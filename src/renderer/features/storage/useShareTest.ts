// Tests a network share and streams the test's progress. Leaving the page stops the test.
import { useCallback, useEffect, useRef, useState } from 'react'
import type { AppErrorData } from '#shared/errors.ts'
import type { Share, ShareTest } from '#shared/model/data/networkShare.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'

export interface ShareTestRun {
  readonly testedShare: Share | null
  readonly test: ShareTest | null
  readonly running: boolean
  /** True if the user stopped the test early. Some nodes then have no result. */
  readonly stopped: boolean
  readonly error: AppErrorData | null
  readonly start: (input: {
    readonly share: Share
    readonly password: string
    readonly profile: string | undefined
    readonly image: string
    readonly createFolder?: boolean
  }) => void
  readonly stop: () => void
  /** Stops the test and discards its result. */
  readonly reset: () => void
}

type TestState = Omit<ShareTestRun, 'start' | 'stop' | 'reset'>
const idle: TestState = { testedShare: null, test: null, running: false, stopped: false, error: null }

export function useShareTest(connectionId: string): ShareTestRun {
  const client = useClient()
  const [state, setState] = useState<TestState>(idle)
  const abortControllerRef = useRef<AbortController | null>(null)
  useEffect(() => () => abortControllerRef.current?.abort(), [])
  const start = useCallback<ShareTestRun['start']>(
    ({ share, password, profile, image, createFolder }) => {
      abortControllerRef.current?.abort()
      const controller = new AbortController()
      abortControllerRef.current = controller
      setState({ ...idle, testedShare: share, running: true })
      const input = {
        connectionId,
        share,
        password,
        image,
        ...(profile === undefined ? {} : { profile }),
        ...(createFolder === true ? { createFolder } : {}),
      }
      const updates = client.volumes.test(input, { signal: controller.signal })
      void consumeProgress(
        updates,
        (test) => setState({ testedShare: share, test, running: !test.ended, stopped: false, error: null }),
        (error) => setState((before) => ({ ...before, running: false, error })),
        controller.signal,
      )
    },
    [client, connectionId],
  )
  const stop = useCallback(() => {
    abortControllerRef.current?.abort()
    setState((before) => ({ ...before, running: false, stopped: true }))
  }, [])
  const reset = useCallback(() => {
    abortControllerRef.current?.abort()
    setState(idle)
  }, [])
  return { ...state, start, stop, reset }
}

async function consumeProgress(
  updates: AsyncIterable<ShareTest>,
  onProgress: (test: ShareTest) => void,
  onError: (error: AppErrorData) => void,
  signal: AbortSignal,
): Promise<void> {
  try {
    for await (const test of updates) {
      if (signal.aborted) return
      onProgress(test)
    }
  } catch (error) {
    if (!signal.aborted) onError(errorData(error))
  }
}
