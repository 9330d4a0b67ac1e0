// Renders a terminal with xterm. The shell session runs in the backend, so it continues when this component
// unmounts.
import '@xterm/xterm/css/xterm.css'
import { ActionIcon, TextInput, useComputedColorScheme } from '@mantine/core'
import { FitAddon } from '@xterm/addon-fit'
import { SearchAddon } from '@xterm/addon-search'
import { WebLinksAddon } from '@xterm/addon-web-links'
import { Terminal as Xterm } from '@xterm/xterm'
import { IconChevronDown, IconChevronUp, IconX } from '@tabler/icons-react'
import { useEffect, useEffectEvent, useRef, useState } from 'react'
import { AppError } from '#shared/errors.ts'
import type { TerminalSize } from '#shared/model/containers/terminal.ts'
import { useApi } from '#api/ApiProvider.tsx'
import { useLiveValue } from '#api/clusterHooks.ts'
import { keepStreamOpen } from '#api/keepStreamOpen.ts'
import { ConfirmForm } from '#ui/dialog/ConfirmForm.tsx'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { notifyError } from '#ui/notice/notifyError.ts'
import { roles } from '../../theme/colorRoles.ts'
import { isMac } from '#ui/navigation/shortcuts.ts'
import { changeDock, changeFontSize, dock } from './dockState.ts'
import { takeBufferedKeys } from './keyBuffer.ts'
import { getTerminalTheme } from './terminalTheme.ts'
import { getFontSizeStep, isCopy, isDockKey, isPaste, isSearch } from './terminalKeys.ts'
import { createInputQueue } from './inputQueue.ts'
import classes from './Terminals.module.css'

export interface TerminalScreenProps {
  readonly id: string
  readonly name: string
  readonly isSearching: boolean
  readonly onSearching: (isSearching: boolean) => void
  readonly onFocus?: (() => void) | undefined
}

interface View {
  readonly search: SearchAddon
  readonly focus: () => void
  readonly setTheme: (scheme: 'light' | 'dark', isSearching: boolean) => void
  readonly setFontSize: (fontSize: number) => void
}

const font = '"JetBrains Mono Variable", monospace'

export default function TerminalScreen({ id, name, isSearching, onSearching, onFocus }: TerminalScreenProps) {
  const { client, transportStatus } = useApi()
  const container = useRef<HTMLDivElement>(null)
  const [view, setView] = useState<View | null>(null)
  const scheme = useComputedColorScheme('light')
  const { focus, fontSize } = useLiveValue(dock)
  const search = useEffectEvent(() => onSearching(true))

  useEffect(() => {
    const element = container.current
    if (element === null) return undefined
    const xterm = new Xterm({
      allowProposedApi: true, // Required for search highlights.
      fontFamily: font,
      fontSize: dock.get().fontSize,
      lineHeight: 1.1,
      scrollback: 5000,
      cursorBlink: false,
      minimumContrastRatio: 4.5,
      // This option also sets the scrollbar width.
      overviewRuler: { width: 8 },
      // Do not treat Option as Meta, because many Mac keyboard layouts need it to type |, [, ], {, }, @ or ~.
      macOptionIsMeta: false,
      theme: getTerminalTheme('light'),
      linkHandler: { activate: (_event, address) => confirmAndOpenLink(address) },
    })
    const fit = new FitAddon()
    const searchAddon = new SearchAddon()
    xterm.loadAddon(fit)
    xterm.loadAddon(searchAddon)
    xterm.loadAddon(new WebLinksAddon((_event, address) => openLink(address)))
    suppressQueryReplies(xterm)
    xterm.attachCustomKeyEventHandler((event) => passToShell(event, xterm, () => search()))
    const sendInput = createInputQueue((text) => client.terminals.write({ id, text }), reportUnexpectedError)
    xterm.onData(sendInput)
    let size: TerminalSize = { cols: 0, rows: 0 }
    const fitToContainer = () => {
      if (element.clientHeight === 0 || element.clientWidth === 0) return
      fit.fit()
      const { cols, rows } = xterm
      if (cols === size.cols && rows === size.rows) return
      size = { cols, rows }
      client.terminals.resize({ id, size }).catch(reportUnexpectedError)
    }
    const resizeObserver = new ResizeObserver(fitToContainer)
    let unsubscribe = (): void => {}
    let isDisposed = false
    const open = () => {
      if (isDisposed) return
      xterm.open(element)
      fitToContainer()
      resizeObserver.observe(element)
      unsubscribe = keepStreamOpen({
        transportStatus,
        open: (signal) => client.terminals.read({ id }, { signal }),
        onItem: (item) => {
          if (item.kind === 'screen') {
            xterm.reset()
            // The backend sent a snapshot of the screen. Write it at its original size, so that lines wrap
            // correctly. The terminal is fitted to its parent element afterward.
            xterm.resize(item.size.cols, item.size.rows)
          }
          return new Promise<void>((resolve) => {
            xterm.write(item.text, () => {
              if (item.kind === 'screen') fitToContainer()
              resolve()
            })
          })
        },
      })
      setView({
        search: searchAddon,
        focus: () => {
          xterm.focus()
          sendInput(takeBufferedKeys())
        },
        setTheme: (...args) => (xterm.options.theme = getTerminalTheme(...args)),
        setFontSize: (size) => {
          xterm.options.fontSize = size
          fitToContainer()
        },
      })
    }
    // xterm measures the character width only once, so open the terminal after the font has loaded.
    void Promise.allSettled([document.fonts?.load(`12px ${font}`)]).then(open)
    return () => {
      isDisposed = true
      unsubscribe()
      resizeObserver.disconnect()
      xterm.dispose()
      setView(null)
    }
  }, [client, transportStatus, id])

  useEffect(() => {
    view?.setTheme(scheme, isSearching)
  }, [view, scheme, isSearching])

  useEffect(() => {
    view?.setFontSize(fontSize)
  }, [view, fontSize])

  useEffect(() => {
    if (view === null || focus !== id) return
    view.focus()
    changeDock({ focus: null })
  }, [view, focus, id])

  return (
    <div className={classes.screen} onFocus={onFocus}>
      <div ref={container} className={classes.xterm} role="group" aria-label={`Terminal ${name}`} />
      {isSearching && view !== null && (
        <Search
          scheme={scheme}
          view={view}
          onClose={() => {
            onSearching(false)
            view.search.clearDecorations()
            view.focus()
          }}
        />
      )}
    </div>
  )
}

interface SearchProps {
  readonly scheme: 'light' | 'dark'
  readonly view: View
  readonly onClose: () => void
}

function Search({ scheme, view: { search }, onClose }: SearchProps) {
  const [text, setText] = useState('')
  const [hits, setHits] = useState<{ readonly index: number; readonly count: number } | null>(null)
  useEffect(() => {
    const subscription = search.onDidChangeResults(({ resultIndex, resultCount }) =>
      setHits({ index: resultIndex, count: resultCount }),
    )
    return () => subscription.dispose()
  }, [search])
  const decorations = {
    matchBackground: roles.mark[scheme],
    activeMatchBackground: roles['mark-now'][scheme],
    matchOverviewRuler: roles.mark[scheme],
    activeMatchColorOverviewRuler: roles['mark-now'][scheme],
  }
  const find = (query: string, step: 1 | -1, incremental = false) => {
    if (query === '') search.clearDecorations()
    else if (step === 1) search.findNext(query, { decorations, incremental })
    else search.findPrevious(query, { decorations })
  }
  return (
    <search className={classes.search}>
      <TextInput
        autoFocus
        aria-label="Search in this terminal"
        placeholder="Search"
        value={text}
        onChange={(event) => {
          const query = event.currentTarget.value
          setText(query)
          find(query, -1)
        }}
        onKeyDown={(event) => {
          if (event.key === 'Enter') find(text, event.shiftKey ? 1 : -1)
          if (event.key === 'Escape') onClose()
        }}
      />
      <span className={classes.hits} role="status">
        {text === '' || hits === null
          ? ''
          : hits.count === 0
            ? 'No matches'
            : `${hits.index + 1} of ${hits.count}`}
      </span>
      <ActionIcon size="xs" aria-label="Previous match" data-repeatable onClick={() => find(text, -1)}>
        <IconChevronUp size={15} stroke={1.6} aria-hidden />
      </ActionIcon>
      <ActionIcon size="xs" aria-label="Next match" data-repeatable onClick={() => find(text, 1)}>
        <IconChevronDown size={15} stroke={1.6} aria-hidden />
      </ActionIcon>
      <ActionIcon size="xs" aria-label="Close the search" onClick={onClose}>
        <IconX size={14} stroke={1.8} aria-hidden />
      </ActionIcon>
    </search>
  )
}

/**
 * Returns true if xterm should send the key to the shell. Almost all keys go to the shell, including Tab, Esc
 * and Ctrl+K. The exceptions are the shortcuts for the dock, font size, search, copy and paste, and all ⌘
 * shortcuts on a Mac.
 */
function passToShell(event: KeyboardEvent, xterm: Xterm, search: () => void): boolean {
  if (isDockKey(event)) return false
  const step = getFontSizeStep(event)
  const shortcut =
    step !== null
      ? () => changeFontSize(step)
      : isSearch(event)
        ? search
        : isCopy(event, xterm.hasSelection())
          ? () => copySelection(xterm)
          : null
  if (shortcut === null && isMac && event.metaKey) return false
  event.stopPropagation()
  if (shortcut === null) return !isPaste(event)
  event.preventDefault()
  if (event.type === 'keydown') shortcut()
  return false
}

/** Copies the selected text and clears the selection, so that the next Ctrl+C interrupts the running program. */
function copySelection(xterm: Xterm): void {
  if (!xterm.hasSelection()) return
  navigator.clipboard.writeText(xterm.getSelection()).catch(notifyError)
  xterm.clearSelection()
}

const openLink = (address: string): void => void window.open(address, '_blank', 'noopener,noreferrer')

/** Shows a hyperlink's URL for confirmation before opening it, because the link text can differ from the URL. */
function confirmAndOpenLink(address: string): void {
  openDialog('Open this link?', ({ close }) => (
    <ConfirmForm
      intro={address}
      confirm="Open in browser"
      onClose={close}
      onConfirm={() => {
        close()
        openLink(address)
      }}
    />
  ))
}

/**
 * Programs can query a terminal with escape sequences, for example to get the cursor position. The backend
 * already replies to these queries, so xterm must not send a second reply.
 */
function suppressQueryReplies({ parser }: Xterm): void {
  const handled = () => true
  for (const prefix of [undefined, '?'] as const)
    parser.registerCsiHandler(prefix === undefined ? { final: 'n' } : { prefix, final: 'n' }, handled)
  for (const prefix of [undefined, '>', '='] as const)
    parser.registerCsiHandler(prefix === undefined ? { final: 'c' } : { prefix, final: 'c' }, handled)
  parser.registerCsiHandler({ intermediates: '$', final: 'p' }, handled)
  parser.registerCsiHandler({ prefix: '?', intermediates: '$', final: 'p' }, handled)
  parser.registerDcsHandler({ intermediates: '$', final: 'q' }, handled)
}

/**
 * Ignores errors from a closed terminal. Also ignores a lost backend connection, which has its own banner.
 */
function reportUnexpectedError(error: unknown): void {
  const isExpected =
    error instanceof AppError && (error.code === 'rpc.disconnected' || error.code === 'terminal.notFound')
  if (!isExpected) notifyError(error)
}
