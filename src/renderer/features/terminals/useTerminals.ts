import { useCallback, useEffect, useState } from 'react'
import type { Client } from '#shared/contract/index.ts'
import type { Terminal, TerminalTarget } from '#shared/model/containers/terminal.ts'
import { useApi, useClient } from '#api/ApiProvider.tsx'
import { keepStreamOpen } from '#api/keepStreamOpen.ts'
import { notifyError } from '#ui/notice/notifyError.ts'
import { dock, showTerminal } from './dockState.ts'
import { startBufferingKeys, takeBufferedKeys } from './keyBuffer.ts'

/** The terminals of all clusters. Null while loading. */
export function useTerminals(): readonly Terminal[] | null {
  const { client, transportStatus } = useApi()
  const [terminals, setTerminals] = useState<readonly Terminal[] | null>(null)
  useEffect(
    () =>
      keepStreamOpen({
        transportStatus,
        open: (signal) => client.terminals.watch(undefined, { signal }),
        onItem: setTerminals,
      }),
    [client, transportStatus],
  )
  return terminals
}

/**
 * Opens a terminal, and buffers keystrokes until it is ready. Rejects if the terminal cannot be opened.
 * @param show a callback that displays and focuses the terminal
 */
export async function openTerminal(
  client: Client,
  request: { readonly connectionId: string; readonly target: TerminalTarget },
  show: (id: string) => void,
): Promise<void> {
  startBufferingKeys()
  try {
    // This is only an initial size. The terminal is resized when it renders.
    const { id } = await client.terminals.open({ ...request, size: { cols: 100, rows: 24 } })
    show(id)
    if (dock.get().focus === id) return
    // If the user navigated away before the terminal got focus, send the buffered keystrokes to the terminal
    // directly.
    const text = takeBufferedKeys()
    if (text !== '') await client.terminals.write({ id, text })
  } catch (error) {
    takeBufferedKeys()
    throw error
  }
}

/** Returns a function that opens a terminal in the dock. */
export function useOpenTerminal(): (connectionId: string, target: TerminalTarget) => void {
  const client = useClient()
  return useCallback(
    (connectionId, target) =>
      void openTerminal(client, { connectionId, target }, showTerminal).catch(notifyError),
    [client],
  )
}
