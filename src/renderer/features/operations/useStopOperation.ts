import { useState } from 'react'
import { useClient } from '#api/ApiProvider.tsx'
import { notifyError } from '#ui/notice/notifyError.ts'

export function useStopOperation(operationId: string) {
  const client = useClient()
  const [isStopping, setStopping] = useState(false)
  const stop = (): void => {
    setStopping(true)
    client.actions.detach({ operationId }).catch((error: unknown) => {
      setStopping(false)
      notifyError(error)
    })
  }
  return { isStopping, stop }
}
