// Reads a repository shortly after its URL is entered, and again when the branch or folder changes.
import { useMutation, useQuery } from '@tanstack/react-query'
import { useEffect, useEffectEvent, useRef, useState } from 'react'
import type { AppErrorData } from '#shared/errors.ts'
import type { Client } from '#shared/contract/index.ts'
import type { AppSource, RepositoryRefs } from '#shared/model/apps/app.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { isCompleteUrl } from './newAppForm.ts'

const DEBOUNCE_MS = 600

export type RepositoryInspection = Awaited<ReturnType<Client['apps']['look']>> & {
  readonly source: AppSource
}

export interface Repository {
  /** The result of the last successful read. It stays available while the repository is read again. */
  readonly found: RepositoryInspection | null
  /** Whether `found` matches the current URL, branch and folder. */
  readonly isCurrent: boolean
  readonly isReading: boolean
  /** The repository's branches and tags, or undefined until they have loaded. */
  readonly refs: RepositoryRefs | undefined
  readonly error: AppErrorData | null
  readonly read: () => void
  readonly stop: () => void
}

export function useRepository(source: AppSource): Repository {
  const client = useClient()
  const [found, setFound] = useState<RepositoryInspection | null>(null)
  const abortControllerRef = useRef<AbortController | null>(null)
  const inspection = useMutation({
    mutationFn: async (requestedSource: AppSource) => {
      const controller = new AbortController()
      abortControllerRef.current = controller
      return {
        ...(await client.apps.look(requestedSource, { signal: controller.signal })),
        source: requestedSource,
      }
    },
    onSuccess: setFound,
  })
  const stop = () => {
    abortControllerRef.current?.abort()
    inspection.reset()
  }
  const read = (requestedSource: AppSource) => {
    stop()
    inspection.mutate(requestedSource)
  }
  const readNow = useEffectEvent(read)
  const stopNow = useEffectEvent(stop)
  useEffect(() => {
    if (!isCompleteUrl(source.url.trim())) return undefined
    const timer = setTimeout(() => readNow(source), DEBOUNCE_MS)
    return () => {
      clearTimeout(timer)
      stopNow()
    }
  }, [source])
  const url = source.url.trim()
  const refs = useQuery({
    queryKey: ['refs', url],
    queryFn: ({ signal }) => client.apps.refs({ url }, { signal }),
    // List the branches only after the repository has been read. A successful read proves that any required
    // credentials are in place.
    enabled: found?.source.url === source.url,
    staleTime: 60_000,
    retry: false,
  }).data
  return {
    refs,
    found,
    isCurrent:
      found !== null && (['url', 'ref', 'path'] as const).every((key) => found.source[key] === source[key]),
    isReading: inspection.isPending,
    error: inspection.error === null ? null : errorData(inspection.error),
    read: () => read(source),
    stop,
  }
}
