// The terminal on the task page. Its session runs in the backend.
// When the user leaves the page, the session continues in the terminal dock.
import { ActionIcon, Button, Tooltip } from '@mantine/core'
import { IconLayoutBottombar, IconSearch, IconX } from '@tabler/icons-react'
import { useEffect, useRef, useState } from 'react'
import type { AppErrorData } from '#shared/errors.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { isDebugTarget, type Terminal } from '#shared/model/containers/terminal.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useLiveValue } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { LoadError } from '#ui/page/Page.tsx'
import typography from '#ui/typography.module.css'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { changeDock, showTerminal, terminalOnPage } from '../terminals/dockState.ts'
import { useCloseTerminal } from '../terminals/TerminalDock.tsx'
import { startBufferingKeys, takeBufferedKeys } from '../terminals/keyBuffer.ts'
import { TerminalPane } from '../terminals/TerminalPane.tsx'
import { searchKeys } from '../terminals/terminalKeys.ts'
import { TerminalSettings } from '../terminals/TerminalSettings.tsx'
import { openTerminal, useTerminals } from '../terminals/useTerminals.ts'
import classes from './Tasks.module.css'

/** When the task page unmounts, moves its terminal to the dock at the bottom of the window. */
export function useTerminalOnPage(): void {
  useEffect(() => () => terminalOnPage.set(null), [])
}

export interface TaskTerminalProps {
  readonly connectionId: string
  readonly task: Task
}

export function TaskTerminal({ connectionId, task }: TaskTerminalProps) {
  const client = useClient()
  const terminals = useTerminals()
  const pageTerminalId = useLiveValue(terminalOnPage)
  const [error, setError] = useState<AppErrorData | null>(null)
  const [isSearching, setSearching] = useState(false)
  const activeTerminal = terminals?.find(({ id }) => id === pageTerminalId) ?? null
  // If the page's terminal is missing from `terminals`, it is either not open yet or already closed. Remember
  // the ID of the last terminal shown, to tell these two cases apart.
  const [lastShownId, setLastShownId] = useState<string | null>(null)
  if (activeTerminal !== null && activeTerminal.id !== lastShownId) setLastShownId(activeTerminal.id)
  const isClosed = activeTerminal === null && lastShownId !== null && lastShownId === pageTerminalId
  useEffect(() => {
    if (isClosed) terminalOnPage.set(null)
  }, [isClosed])
  const [isOpening, setOpening] = useState(true)
  const blocked = useDisabledReason() ?? (task.phase === 'running' ? null : `${task.name} is not running`)
  const isLoaded = terminals !== null
  const isOpenPending = useRef(false)
  const open = async (): Promise<void> => {
    setError(null)
    setOpening(true)
    isOpenPending.current = true
    try {
      await openTerminal(client, { connectionId, target: { kind: 'task', id: task.id } }, showOnPage)
    } catch (thrown) {
      setError(errorData(thrown))
    }
    isOpenPending.current = false
    setOpening(false)
  }
  const isMounted = useRef(true)
  const showOnPage = (id: string): void => {
    // If the user has already left the page, the terminal stays in the dock.
    if (!isMounted.current) return
    terminalOnPage.set(id)
    changeDock({ focus: id })
  }
  /** A terminal for this task that is currently in the dock. */
  const dockedTerminal =
    terminals?.findLast(({ id, state, target }) => {
      const isAlive = state.state === 'running' || state.state === 'starting'
      return isAlive && target.id === task.id && !isDebugTarget(target) && id !== pageTerminalId
    }) ?? null
  const moveToPage = ({ id }: Terminal): void => {
    // Close the dock if its only terminal is moving to the page.
    if (terminals?.length === 1) changeDock({ isOpen: false })
    showOnPage(id)
    setOpening(false)
  }
  const hasStarted = useRef(false)
  useEffect(() => {
    isMounted.current = true
    return () => {
      isMounted.current = false
      if (!isOpenPending.current) takeBufferedKeys()
    }
  }, [])
  useEffect(() => {
    if (hasStarted.current) return
    if (blocked === null) startBufferingKeys()
    else takeBufferedKeys()
    if (!isLoaded || blocked !== null) return
    hasStarted.current = true
    const existing = activeTerminal ?? dockedTerminal
    // oxlint-disable-next-line react/set-state-in-effect -- starts a terminal in the main process
    if (existing === null) void open()
    else moveToPage(existing)
    // oxlint-disable-next-line react/exhaustive-deps -- runs once, after the terminal list has loaded
  }, [isLoaded, blocked])

  if (error !== null)
    return (
      <LoadError
        error={error}
        errorTitle={`Could not open a terminal in ${task.name}.`}
        onRetry={() => void open()}
      />
    )
  if (activeTerminal === null) {
    if (blocked !== null) return <EmptyState title="No terminal">{`${blocked}.`}</EmptyState>
    if (isOpening || (pageTerminalId !== null && pageTerminalId !== lastShownId)) return null
    return dockedTerminal === null ? (
      <EmptyState
        title="No terminal"
        action={
          <Button variant="default" onClick={() => void open()}>
            Open a terminal
          </Button>
        }
      >
        {`The terminal in ${task.name} was closed.`}
      </EmptyState>
    ) : (
      <EmptyState
        title="Terminal is docked"
        action={
          <Button variant="default" onClick={() => moveToPage(dockedTerminal)}>
            Show terminal here
          </Button>
        }
      >
        {`The terminal in ${task.name} is open at the bottom of the window.`}
      </EmptyState>
    )
  }
  return (
    <>
      <TerminalTools terminal={activeTerminal} onSearch={() => setSearching(!isSearching)} />
      <TerminalPane
        key={activeTerminal.id}
        terminal={activeTerminal}
        isSearching={isSearching}
        onSearching={setSearching}
      />
    </>
  )
}

interface ToolsProps {
  readonly terminal: Terminal
  readonly onSearch: () => void
}

/** The terminal's toolbar, shown at the right end of the tab bar. */
function TerminalTools({ terminal, onSearch }: ToolsProps) {
  const close = useCloseTerminal(false)
  const moveToDock = () => {
    terminalOnPage.set(null)
    showTerminal(terminal.id)
  }
  return (
    <div className={classes.tools}>
      <span className={typography.small}>
        {terminal.shell}
        {terminal.user === '' ? '' : ` as ${terminal.user}`}
      </span>
      <TerminalSettings key={terminal.id} terminal={terminal} />
      <Tooltip label={`Search (${searchKeys})`}>
        <ActionIcon size="sm" aria-label={`Search in ${terminal.name}`} onClick={onSearch}>
          <IconSearch size={16} stroke={1.6} aria-hidden />
        </ActionIcon>
      </Tooltip>
      <Tooltip label="Open in dock">
        <ActionIcon size="sm" aria-label="Open in dock" onClick={moveToDock}>
          <IconLayoutBottombar size={16} stroke={1.6} aria-hidden />
        </ActionIcon>
      </Tooltip>
      <Tooltip label="Close terminal">
        <ActionIcon size="sm" aria-label={`Close terminal ${terminal.name}`} onClick={() => close(terminal)}>
          <IconX size={15} stroke={1.8} aria-hidden />
        </ActionIcon>
      </Tooltip>
    </div>
  )
}
