// Creates a setup and opens the wizard.
import { useCallback, useState } from 'react'
import { useNavigate } from 'react-router'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { notifyError } from '#ui/notice/notifyError.ts'
import { saveHostInput } from './hostInputStorage.ts'

export interface StartSetup {
  /** Pass a connection ID to add servers to an existing swarm. Failures are shown as a notification. */
  readonly start: (connectionId?: string, hostInput?: string) => Promise<void>
  readonly busy: boolean
}

/** @param withServerOf the ID of a connection whose server a new swarm starts with */
export function useStartSetup(withServerOf?: string): StartSetup {
  const client = useClient()
  const navigate = useNavigate()
  const [busy, setBusy] = useState(false)
  const start = useCallback(
    async (connectionId?: string, hostInput = '') => {
      setBusy(true)
      try {
        const { id } = await client.setup.create(
          connectionId === undefined ? { withServerOf } : { connectionId },
        )
        saveHostInput(id, hostInput)
        await navigate(address.setup(id, 'machines'))
      } catch (error) {
        notifyError(error)
      } finally {
        setBusy(false)
      }
    },
    [client, navigate, withServerOf],
  )
  return { start, busy }
}
