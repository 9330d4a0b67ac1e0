// The terminal dock at the bottom of every page. Its state survives reloads.
import { ActionIcon, Button, Tooltip } from '@mantine/core'
import {
  IconChevronDown,
  IconLayoutColumns,
  IconPlus,
  IconSearch,
  IconTerminal2,
  IconX,
} from '@tabler/icons-react'
import { useEffect, useEffectEvent, useMemo, useState, type KeyboardEvent as Key } from 'react'
import { AppError } from '#shared/errors.ts'
import type { Terminal } from '#shared/model/containers/terminal.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnections, useLiveValue } from '#api/clusterHooks.ts'
import { ConfirmForm } from '#ui/dialog/ConfirmForm.tsx'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { notifyError } from '#ui/notice/notifyError.ts'
import { openPalette } from '#ui/navigation/openPalette.ts'
import {
  changeDock,
  dock,
  clampHeight,
  MAX_HEIGHT_RATIO,
  MIN_HEIGHT_PX,
  showTerminal,
  splitDock,
  terminalOnPage,
} from './dockState.ts'
import { getTerminalNumber, isFocusSwitch, isDockToggle, searchKeys } from './terminalKeys.ts'
import { TerminalPane } from './TerminalPane.tsx'
import { TerminalSettings } from './TerminalSettings.tsx'
import { terminalNote, terminalStatus } from './terminalStatus.ts'
import { useTerminals } from './useTerminals.ts'
import classes from './Terminals.module.css'

/** @param connectionId the current cluster. Terminals from other clusters are labeled with their cluster name. */
export function TerminalDock({ connectionId }: { readonly connectionId: string | null }) {
  const all = useTerminals()
  const pageTerminalId = useLiveValue(terminalOnPage)
  const terminals = useMemo(
    () => all?.filter(({ id }) => id !== pageTerminalId) ?? null,
    [all, pageTerminalId],
  )
  const { isOpen } = useLiveValue(dock)
  useDockKeys(terminals ?? [])
  // An empty dock is hidden unless the user opens it.
  if (terminals === null || (terminals.length === 0 && !isOpen)) return null
  return <Dock terminals={terminals} connectionId={connectionId} />
}

interface DockProps {
  readonly terminals: readonly Terminal[]
  readonly connectionId: string | null
}

function Dock({ terminals, connectionId }: DockProps) {
  const { isOpen, height, shown: savedIds } = useLiveValue(dock)
  const { list } = useConnections()
  const close = useCloseTerminal(terminals.length === 1)
  const [searchTerminalId, setSearchTerminalId] = useState<string | null>(null)
  const [focusedId, setFocusedId] = useState<string | null>(null)
  const shown = getVisibleTerminals(terminals, savedIds)
  const current = shown.find(({ id }) => id === focusedId) ?? shown[0] ?? null
  const noteOf = (terminal: Terminal): string => {
    const cluster = list?.find(({ connection }) => connection.id === terminal.connectionId)?.connection.name
    const note = terminalNote(terminal)
    return terminal.connectionId === connectionId || cluster === undefined ? note : `${note} · ${cluster}`
  }
  return (
    <section className={classes.dock} aria-label="Terminals">
      {isOpen && <ResizeHandle height={height} />}
      <div className={classes.bar}>
        <span className={classes.title}>
          <IconTerminal2 size={16} stroke={1.6} aria-hidden />
          Terminals
        </span>
        <ul className={classes.tabs}>
          {terminals.map((terminal) => {
            const { id, name } = terminal
            const isShown = isOpen && shown.includes(terminal)
            return (
              <li
                key={id}
                ref={id === current?.id ? revealTab : undefined}
                className={classes.tab}
                data-shown={isShown || undefined}
              >
                <button
                  type="button"
                  aria-pressed={isShown}
                  onClick={() => showTerminal(id, current?.id ?? null)}
                >
                  <StatusGlyph status={terminalStatus(terminal)} size={14} />
                  <b>{name}</b>
                  <span className={classes.note}>{noteOf(terminal)}</span>
                </button>
                <ActionIcon size="xs" aria-label={`Close terminal ${name}`} onClick={() => close(terminal)}>
                  <IconX size={13} stroke={1.8} aria-hidden />
                </ActionIcon>
              </li>
            )
          })}
          <li className={classes.add}>
            <Tooltip label="New terminal">
              <ActionIcon size="sm" aria-label="New terminal" onClick={() => openPalette('terminal ')}>
                <IconPlus size={15} stroke={1.8} aria-hidden />
              </ActionIcon>
            </Tooltip>
          </li>
        </ul>
        {isOpen && current !== null && (
          <>
            <TerminalSettings key={current.id} terminal={current} />
            <Tooltip label="Split view">
              <ActionIcon
                size="sm"
                aria-label="Two terminals side by side"
                aria-pressed={shown.length > 1}
                data-on={shown.length > 1 || undefined}
                disabled={terminals.length < 2}
                onClick={() => splitDock(terminals.map(({ id }) => id))}
              >
                <IconLayoutColumns size={16} stroke={1.6} aria-hidden />
              </ActionIcon>
            </Tooltip>
            <Tooltip label={`Search (${searchKeys})`}>
              <ActionIcon
                size="sm"
                aria-label={`Search in ${current.name}`}
                onClick={() => setSearchTerminalId(searchTerminalId === current.id ? null : current.id)}
              >
                <IconSearch size={16} stroke={1.6} aria-hidden />
              </ActionIcon>
            </Tooltip>
          </>
        )}
        <Tooltip label={isOpen ? 'Hide (Ctrl+`)' : 'Show (Ctrl+`)'}>
          <ActionIcon
            size="sm"
            aria-label={isOpen ? 'Hide the terminals' : 'Show the terminals'}
            aria-expanded={isOpen}
            onClick={() => changeDock({ isOpen: !isOpen, focus: isOpen ? null : (current?.id ?? null) })}
          >
            <IconChevronDown
              size={16}
              stroke={1.8}
              aria-hidden
              className={classes.fold}
              data-open={isOpen || undefined}
            />
          </ActionIcon>
        </Tooltip>
      </div>
      {isOpen && (
        <div className={classes.panes} style={{ height: clampHeight(height) }}>
          {shown.length === 0 && (
            <div className={classes.empty}>
              <p>No terminal is open.</p>
              <Button variant="default" onClick={() => openPalette('terminal ')}>
                Open a terminal
              </Button>
            </div>
          )}
          {shown.map((terminal) => (
            <TerminalPane
              key={terminal.id}
              terminal={terminal}
              isSearching={searchTerminalId === terminal.id}
              onSearching={(isSearching) => setSearchTerminalId(isSearching ? terminal.id : null)}
              onFocus={() => setFocusedId(terminal.id)}
            />
          ))}
        </div>
      )}
    </section>
  )
}

/** Returns the terminals in `savedIds` that still exist, in tab order. Falls back to the newest terminal. */
function getVisibleTerminals(
  terminals: readonly Terminal[],
  savedIds: readonly string[],
): readonly Terminal[] {
  const shown = terminals.filter(({ id }) => savedIds.includes(id))
  return shown.length > 0 ? shown : terminals.slice(-1)
}

/** Resizes the dock by dragging or with the arrow keys. */
function ResizeHandle({ height }: { readonly height: number }) {
  /** The Y position of the dock's bottom edge during a drag. */
  const [dragOriginY, setDragOriginY] = useState<number | null>(null)
  const step = (event: Key) => {
    const delta = { ArrowUp: 24, ArrowDown: -24 }[event.key]
    if (delta === undefined) return
    event.preventDefault()
    changeDock({ height: clampHeight(height + delta) })
  }
  return (
    <div
      className={classes.edge}
      role="separator"
      aria-orientation="horizontal"
      aria-label="Terminal panel height"
      aria-valuemin={MIN_HEIGHT_PX}
      aria-valuemax={Math.round(window.innerHeight * MAX_HEIGHT_RATIO)}
      aria-valuenow={clampHeight(height)}
      tabIndex={0}
      onKeyDown={step}
      onPointerDown={(event) => {
        event.preventDefault()
        event.currentTarget.setPointerCapture(event.pointerId)
        setDragOriginY(event.clientY + clampHeight(height))
      }}
      onPointerMove={({ clientY }) =>
        dragOriginY !== null && changeDock({ height: clampHeight(dragOriginY - clientY) })
      }
      onPointerUp={() => setDragOriginY(null)}
    />
  )
}

/**
 * Returns a function that closes a terminal. It asks for confirmation if a program is still running.
 * @param isLast true if this is the last terminal. Closing the last terminal also closes the dock.
 */
export function useCloseTerminal(isLast: boolean): (terminal: Terminal) => void {
  const client = useClient()
  const close = async (terminal: Terminal): Promise<void> => {
    const { id, name, state } = terminal
    const closeNow = () => {
      if (isLast) changeDock({ isOpen: false })
      return client.terminals.close({ id }).catch(reportUnlessClosed)
    }
    const program = state.state === 'running' ? (await client.terminals.program({ id })).name : null
    if (program === null) return closeNow()
    openDialog(`Close the terminal in ${name}?`, (dialog) => (
      <ConfirmForm
        intro={`${program} is still running. Closing the terminal will stop it.`}
        confirm="Close terminal"
        destructive
        onClose={dialog.close}
        onConfirm={() => {
          dialog.close()
          void closeNow()
        }}
      />
    ))
  }
  return (terminal) => void close(terminal).catch(reportUnlessClosed)
}

function reportUnlessClosed(error: unknown): void {
  if (!(error instanceof AppError && error.code === 'terminal.notFound')) notifyError(error)
}

/**
 * Registers the keyboard shortcuts of the terminal dock:
 * - Ctrl+` opens or closes the dock.
 * - Alt+1–9 (⌘1–9 on a Mac) selects a terminal.
 * - F6 moves focus between the terminal and the page.
 */
function useDockKeys(terminals: readonly Terminal[]): void {
  const onKey = useEffectEvent((event: KeyboardEvent) => {
    const { isOpen, shown } = dock.get()
    const [first] = getVisibleTerminals(terminals, shown)
    const numberedTerminal = terminals[(getTerminalNumber(event) ?? 0) - 1]
    const isInDock = Boolean(document.activeElement?.closest(`.${classes.dock}`))
    const isInTerminal = isInDock || Boolean(document.activeElement?.closest('[data-terminal]'))
    if (isDockToggle(event)) {
      changeDock({ isOpen: !isOpen, focus: isOpen ? null : (first?.id ?? null) })
      if (isOpen && isInDock) focusPage()
    } else if (numberedTerminal !== undefined) showTerminal(numberedTerminal.id)
    else if (isFocusSwitch(event) && isInTerminal) focusPage()
    else if (isFocusSwitch(event) && isOpen && first !== undefined) changeDock({ focus: first.id })
    else return
    event.preventDefault()
  })
  useEffect(() => {
    const listener = (event: KeyboardEvent) => onKey(event)
    window.addEventListener('keydown', listener)
    return () => window.removeEventListener('keydown', listener)
  }, [])
}

const focusPage = (): void => document.querySelector<HTMLElement>('#content > [tabindex]')?.focus()

function revealTab(tab: HTMLElement | null): void {
  tab?.scrollIntoView({ block: 'nearest', inline: 'nearest' })
}
