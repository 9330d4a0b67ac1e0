// Runs an install, an update or an uninstall of the always-on host, and follows its steps.
import { useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import type { AppErrorData } from '#shared/errors.ts'
import type { HostTaskResult } from '#shared/state/alwaysOn.ts'
import type { OperationStep } from '#shared/state/operation.ts'
import { firstOf } from '#shared/util/streams.ts'
import { useApi } from '#api/ApiProvider.tsx'
import { errorData, keepStreamOpen } from '#api/keepStreamOpen.ts'
import { keys } from '#api/queries.ts'
import { notifyError } from '#ui/notice/notifyError.ts'
import type { DialogControl } from '#ui/dialog/openDialog.tsx'

/** After a failure or a stop, the phase is `choosing` again, so that the user can repeat the task. */
export function useHostTask(control: DialogControl) {
  const { client, transportStatus } = useApi()
  const cache = useQueryClient()
  const [phase, setPhase] = useState<'choosing' | 'running' | 'stopping' | 'done'>('choosing')
  const [steps, setSteps] = useState<readonly OperationStep[]>([])
  const [detail, setDetail] = useState('')
  const [error, setError] = useState<AppErrorData | null>(null)

  /** Resolves to true if the task is complete. */
  async function run(start: () => Promise<HostTaskResult>): Promise<boolean> {
    control.setLocked(true)
    setPhase('running')
    setSteps([])
    setError(null)
    setDetail('')
    const open = (signal?: AbortSignal) => client.alwaysOn.progress(undefined, signal && { signal })
    const finished = start()
    const stopWatching = keepStreamOpen({ open, onItem: setSteps, transportStatus })
    let isComplete = false
    try {
      const result = await finished.finally(stopWatching)
      isComplete = result.isComplete
      setDetail(result.detail)
      setSteps(await firstOf(open()))
    } catch (thrown) {
      setError(errorData(thrown))
    }
    setPhase(isComplete ? 'done' : 'choosing')
    control.setLocked(false)
    for (const queryKey of [keys.alwaysOn, keys.app, keys.audits]) void cache.invalidateQueries({ queryKey })
    return isComplete
  }

  function stop(): void {
    setPhase('stopping')
    client.alwaysOn.stop().catch(notifyError)
  }

  return { phase, steps, detail, error, run, stop }
}
