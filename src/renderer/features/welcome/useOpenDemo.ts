// Adds the demo swarm and opens it.
import { useState } from 'react'
import { useNavigate } from 'react-router'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { notifyError } from '#ui/notice/notifyError.ts'

/** Errors are shown as notifications. */
export function useOpenDemo(): { readonly openDemo: () => Promise<void>; readonly busy: boolean } {
  const client = useClient()
  const navigate = useNavigate()
  const [busy, setBusy] = useState(false)
  const openDemo = async () => {
    setBusy(true)
    try {
      const { id } = await client.connections.openDemo(undefined)
      await navigate(address.overview(id))
    } catch (error) {
      setBusy(false)
      notifyError(error)
    }
  }
  return { openDemo, busy }
}
