// Translates the draft on request, and again whenever a choice, a variable or the list of files changes.
import { useEffect, useEffectEvent, useState } from 'react'
import type { AppErrorData } from '#shared/errors.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import type { StackDraft } from '../../stackDrafts/stackDraft.ts'
import { isTranslationStale, translateDraft } from '../../stackDrafts/translateDraft.ts'

export interface TranslationState {
  /** True until the draft's files match its choices. The files must not be planned before then. */
  readonly isPending: boolean
  readonly error: AppErrorData | null
  /** Translates the draft, or retries after an error. */
  readonly start: () => void
}

const DEBOUNCE_MS = 250
const INVALID_FILE: AppErrorData = {
  code: 'compose.invalid',
  message: 'The Compose file is empty or is not valid YAML.',
  hint: 'Fix the file, then translate it again.',
  retryable: false,
}

export function useTranslation(
  connectionId: string,
  draft: StackDraft,
  onDraft: (draft: StackDraft) => void,
): TranslationState {
  const client = useClient()
  const [isRequested, setRequested] = useState(false)
  const [failure, setFailure] = useState<{ draft: StackDraft; error: AppErrorData } | null>(null)
  const isPending = isRequested || isTranslationStale(draft)
  const error = failure?.draft === draft ? failure.error : null
  const save = useEffectEvent(onDraft)
  useEffect(() => {
    if (!isPending || error !== null) return undefined
    // An edit cancels the request, because its result would overwrite that edit.
    const stop = new AbortController()
    const translate = async () => {
      const result = await translateDraft(client, connectionId, draft, stop.signal).catch(errorData)
      if (stop.signal.aborted) return
      setRequested(false)
      if ('source' in result && result !== draft) save(result)
      else setFailure({ draft, error: 'source' in result ? INVALID_FILE : result })
    }
    const timer = setTimeout(() => void translate(), DEBOUNCE_MS)
    return () => {
      clearTimeout(timer)
      stop.abort()
    }
  }, [client, connectionId, draft, isPending, error])
  const start = () => {
    setFailure(null)
    setRequested(true)
  }
  return { isPending, error, start }
}
