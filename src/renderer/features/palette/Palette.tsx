// The command palette (Ctrl/Cmd+K) searches objects and actions in all connected clusters.
import { Kbd, useMantineColorScheme } from '@mantine/core'
import { Spotlight } from '@mantine/spotlight'
import { IconSearch } from '@tabler/icons-react'
import { useQuery } from '@tanstack/react-query'
import { Fragment, useEffect, useLayoutEffect, useMemo, useRef, useState, type RefObject } from 'react'
import { useNavigate } from 'react-router'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnections, useClusterSnapshots } from '#api/clusterHooks.ts'
import { objectNamesQuery, variablesQuery, volumeNamesQuery } from '#api/queries.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { useRules } from '../backups/useBackups.ts'
import { useConnectionDialogs } from '../connections/connectionDialogsContext.ts'
import { notifyError } from '#ui/notice/notifyError.ts'
import { useStartSetup } from '../setup/useStartSetup.ts'
import type { PaletteCommand, PaletteEntry } from './entryTypes.ts'
import { findPaletteEntries } from './paletteEntries.ts'
import { useOpenTerminal } from '../terminals/useTerminals.ts'
import { takeInitialQuery } from '#ui/navigation/openPalette.ts'
import { revealControl } from './revealControl.ts'
import { openManual } from '#ui/navigation/openManual.ts'
import { useDesktop } from '#api/desktop.ts'
import classes from './Palette.module.css'

export function Palette({ connectionId }: { readonly connectionId: string | null }) {
  const [query, setQuery] = useState('')
  const [isOpen, setOpen] = useState(false)
  const focused = useRef<Element | null>(null)
  const searchField = useRef<HTMLInputElement>(null)
  // The search field receives focus only after a short delay. Capture any keys that the user presses meanwhile.
  // The listener reads a ref instead of `isOpen`, because a key can arrive before the next render.
  const capturesKeys = useRef(false)
  useEffect(() => {
    const onKeyDown = (event: KeyboardEvent) => {
      const isLetter = event.key.length === 1 && !event.ctrlKey && !event.metaKey && !event.altKey
      if (!capturesKeys.current || !isLetter || event.target === searchField.current) return
      event.preventDefault()
      event.stopPropagation()
      setQuery((current) => current + event.key)
    }
    window.addEventListener('keydown', onKeyDown, true)
    return () => window.removeEventListener('keydown', onKeyDown, true)
  }, [])
  return (
    <Spotlight.Root
      query={query}
      onQueryChange={setQuery}
      onSpotlightOpen={() => {
        focused.current = document.activeElement
        setQuery(takeInitialQuery())
        capturesKeys.current = true
        setOpen(true)
      }}
      onSpotlightClose={() => {
        capturesKeys.current = false
        setOpen(false)
      }}
      shortcut="mod + K"
      tagsToIgnore={[]}
      size={560}
      centered={false}
      lockScroll={false}
      yOffset={90}
      overlayProps={{ blur: 0, color: 'var(--sd-overlay)', backgroundOpacity: 1 }}
      transitionProps={{ transition: 'pop', duration: 120 }}
      classNames={{ content: classes.content ?? '', search: classes.search ?? '' }}
      attributes={{ content: { 'aria-label': 'Search or run a command' } }}
    >
      <Spotlight.Search
        ref={searchField}
        placeholder="Search or run a command"
        aria-label="Search or run a command"
        leftSection={<IconSearch size={16} stroke={1.6} aria-hidden />}
      />
      {/* The result list subscribes to all clusters, so mount it only while the palette is open. */}
      {isOpen && <Entries query={query} connectionId={connectionId} focused={focused} />}
      <Spotlight.Footer className={classes.foot ?? ''}>
        Try &quot;scale web&quot; or &quot;drain node1&quot;
      </Spotlight.Footer>
    </Spotlight.Root>
  )
}

interface EntriesProps {
  readonly query: string
  readonly connectionId: string | null
  /** The element that had the focus before the palette opened. */
  readonly focused: RefObject<Element | null>
}

function Entries({ query, connectionId, focused }: EntriesProps) {
  const states = useClusterSnapshots()
  const { list } = useConnections()
  const client = useClient()
  const isDesktop = useDesktop() !== null
  const isEnabled = connectionId !== null && query !== ''
  const objects = useQuery({ ...objectNamesQuery(client, connectionId ?? ''), enabled: isEnabled }).data
  const volumes = useQuery({ ...volumeNamesQuery(client, connectionId ?? ''), enabled: isEnabled }).data
  const variables = useQuery({ ...variablesQuery(client, connectionId ?? ''), enabled: isEnabled }).data
  const rules = useRules(connectionId)
  const entries = useMemo(
    () =>
      findPaletteEntries(
        states,
        (list ?? []).map((each) => each.connection),
        query,
        connectionId,
        {
          secrets: objects?.secrets ?? [],
          configs: objects?.configs ?? [],
          volumes: volumes ?? [],
          variables,
          rules,
        },
        isDesktop,
      ),
    [states, list, query, connectionId, objects, volumes, variables, rules, isDesktop],
  )
  useFirstSelected(query)
  return (
    <Spotlight.ActionsList className={classes.list ?? ''}>
      {entries.length === 0 && <Spotlight.Empty>No matches in any connected cluster</Spotlight.Empty>}
      {entries.map((entry, index) => (
        <Fragment key={entry.id}>
          {entry.group !== entries[index - 1]?.group && <div className={classes.group}>{entry.group}</div>}
          <Entry entry={entry} focused={focused} />
        </Fragment>
      ))}
    </Spotlight.ActionsList>
  )
}

/**
 * Selects the first result when the query changes or nothing is selected, so that Enter opens it. Mantine's
 * Spotlight also tries to do this, but before the new results have rendered.
 */
function useFirstSelected(query: string): void {
  const last = useRef(query)
  useLayoutEffect(() => {
    const all = [...document.querySelectorAll('[role="dialog"] [data-action]')]
    const isSame = last.current === query && all.some((each) => each.hasAttribute('data-selected'))
    last.current = query
    if (isSame || query === '') return
    for (const each of all) each.removeAttribute('data-selected')
    all[0]?.setAttribute('data-selected', 'true')
  })
}

function Entry({ entry, focused }: Pick<EntriesProps, 'focused'> & { readonly entry: PaletteEntry }) {
  const { effect, status, label, note, keys = [] } = entry
  const navigate = useNavigate()
  const run = useCommands()
  const dialogs = useConnectionDialogs()
  const setup = useStartSetup()
  const openTerminal = useOpenTerminal()
  const act = useActionDialog(effect.kind === 'act' ? effect.connectionId : '')
  const choose = () => {
    // Restore focus first. Otherwise, a dialog that the command opens would later try to return focus to the
    // closed palette.
    if (focused.current instanceof HTMLElement) focused.current.focus({ preventScroll: true })
    if (effect.kind === 'open') {
      void navigate(effect.to)
      void revealControl(effect.to, effect)
    } else if (effect.kind === 'connection') dialogs[effect.dialog](effect.connection)
    else if (effect.kind === 'act') act(effect.action)
    else if (effect.kind === 'terminal') openTerminal(effect.connectionId, effect.target)
    else if (effect.kind === 'setUp') void setup.start()
    else if (effect.kind === 'command') run(effect.command)
  }
  return (
    <Spotlight.Action onClick={choose} className={classes.action ?? ''} label={label}>
      <span className={classes.glyph}>{status !== null && <StatusGlyph status={status} size={14} />}</span>
      <span className={classes.label}>{label}</span>
      <span className={classes.note}>{note}</span>
      {keys.map((key) => (
        <Kbd key={key} size="xs">
          {key}
        </Kbd>
      ))}
    </Spotlight.Action>
  )
}

function useCommands(): (command: PaletteCommand) => void {
  const client = useClient()
  const navigate = useNavigate()
  const dialogs = useConnectionDialogs()
  const { setColorScheme } = useMantineColorScheme()
  const openDemo = async () => {
    const { id } = await client.connections.openDemo(undefined)
    await navigate(address.overview(id))
  }
  const commands: Readonly<Record<PaletteCommand, () => void>> = {
    add: () => dialogs.add(),
    demo: () => void openDemo().catch(notifyError),
    manual: openManual,
    schemeAuto: () => setColorScheme('auto'),
    schemeLight: () => setColorScheme('light'),
    schemeDark: () => setColorScheme('dark'),
  }
  return (command) => commands[command]()
}
