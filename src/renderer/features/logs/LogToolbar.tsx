import { ActionIcon, Button, Checkbox, Menu, Popover, TextInput, Tooltip } from '@mantine/core'
import {
  IconAdjustmentsHorizontal,
  IconChevronDown,
  IconChevronUp,
  IconDownload,
  IconFilter,
  IconLetterCase,
  IconPlayerPause,
  IconPlayerPlay,
  IconRegex,
  IconSearch,
} from '@tabler/icons-react'
import type { RefObject } from 'react'
import { formatCount, formatPlural } from '#ui/format.ts'
import typography from '#ui/typography.module.css'
import { logLevels, type LogLevel } from '#shared/text/logLevel.ts'
import { LogRangePicker } from './LogRangePicker.tsx'
import { historySearchRanges, type LogRange } from './logRange.ts'
import { selectLevel } from './logView.ts'
import type { LogSearch } from './searchHits.ts'
import classes from './LogsPane.module.css'

export interface LogDisplay {
  readonly wrap: boolean
  readonly stamps: boolean
  readonly fold: boolean
}
export interface LogToolbarProps {
  readonly searchInput: RefObject<HTMLInputElement | null>
  readonly search: LogSearch
  readonly onSearch: (search: LogSearch) => void
  readonly isSearching: boolean
  /** Whether the regular expression is invalid. */
  readonly isInvalid: boolean
  readonly onlyHits: boolean
  readonly onOnlyHits: (onlyHits: boolean) => void
  /** The number of matching lines. */
  readonly hits: number
  /** The zero-based index of the current match. */
  readonly hit: number | null
  readonly onStep: (step: 1 | -1) => void
  /** Runs the current search against the log history on the nodes. */
  readonly onSearchHistory: (since: string | null) => void
  readonly byLevel: ReadonlyMap<LogLevel, number>
  /** The levels to show. Empty shows all levels. */
  readonly levels: ReadonlySet<LogLevel>
  readonly onLevels: (levels: ReadonlySet<LogLevel>) => void
  readonly range: LogRange
  readonly onRange: (range: LogRange) => void
  readonly display: LogDisplay
  readonly onDisplay: (display: LogDisplay) => void
  readonly following: boolean
  readonly ended: boolean
  readonly onFollow: (follow: boolean) => void
  readonly onDownload: () => void
  readonly onFocusLines: () => void
}

export const levelNames: Readonly<Record<LogLevel, string>> = {
  error: 'Error',
  warn: 'Warn',
  info: 'Info',
  debug: 'Debug',
  none: 'Other',
}

export function LogToolbar(props: LogToolbarProps) {
  const { searchInput, search, onSearch, onlyHits, onOnlyHits, range, onRange } = props
  const { display, onDisplay, onDownload } = props
  return (
    <div
      className={classes.toolbar}
      role="toolbar"
      aria-label="Log"
      data-searching={search.text !== '' || undefined}
    >
      <TextInput
        ref={searchInput}
        className={classes.search}
        aria-label="Search in these lines"
        placeholder="Search"
        leftSection={<IconSearch size={15} stroke={1.6} aria-hidden />}
        value={search.text}
        error={props.isInvalid}
        spellCheck={false}
        onChange={(event) => onSearch({ ...search, text: event.currentTarget.value })}
        onKeyDown={(event) => {
          if (event.key === 'Enter') props.onStep(event.shiftKey ? -1 : 1)
          if (event.key === 'Escape') onSearch({ ...search, text: '' })
          // Single-key shortcuts do not work in a text field, so move the focus to the log lines.
          if (event.key === 'Escape' || event.key === 'ArrowDown') props.onFocusLines()
        }}
        rightSectionWidth={78}
        rightSection={
          <span className={classes.modes}>
            <Toggle
              label="Match case"
              on={search.matchCase}
              onToggle={() => onSearch({ ...search, matchCase: !search.matchCase })}
            >
              <IconLetterCase size={15} stroke={1.6} aria-hidden />
            </Toggle>
            <Toggle
              label="Regular expression"
              on={search.isRegex}
              onToggle={() => onSearch({ ...search, isRegex: !search.isRegex })}
            >
              <IconRegex size={15} stroke={1.6} aria-hidden />
            </Toggle>
            <Toggle label="Only matching lines" on={onlyHits} onToggle={() => onOnlyHits(!onlyHits)}>
              <IconFilter size={15} stroke={1.6} aria-hidden />
            </Toggle>
          </span>
        }
      />
      {search.text !== '' && <Hits {...props} />}
      {search.text !== '' && !props.isInvalid && range.search === undefined && (
        <Menu position="bottom-start">
          <Menu.Target>
            <Button size="xs" variant="subtle" rightSection={<IconChevronDown size={13} aria-hidden />}>
              Search history
            </Button>
          </Menu.Target>
          <Menu.Dropdown>
            <Menu.Label>Searches the logs on each node and loads only matching lines</Menu.Label>
            {historySearchRanges.map(({ label, since }) => (
              <Menu.Item key={label} onClick={() => props.onSearchHistory(since)}>
                {label}
              </Menu.Item>
            ))}
          </Menu.Dropdown>
        </Menu>
      )}
      <Levels {...props} />
      <LogRangePicker range={range} onRange={onRange} />
      <span className={classes.end}>
        <Display display={display} onDisplay={onDisplay} />
        <Tooltip label="Download these lines">
          <ActionIcon aria-label="Download these lines" onClick={onDownload}>
            <IconDownload size={16} stroke={1.6} aria-hidden />
          </ActionIcon>
        </Tooltip>
        <FollowButton {...props} />
      </span>
    </div>
  )
}

function Hits({ hits, hit, onStep, isSearching }: LogToolbarProps) {
  return (
    <span className={classes.hits}>
      <span role="status">{isSearching ? 'Searching…' : formatMatchCount(hits, hit)}</span>
      <ActionIcon
        aria-label="Previous match"
        data-repeatable
        size="xs"
        disabled={hits === 0}
        onClick={() => onStep(-1)}
      >
        <IconChevronUp size={15} stroke={1.6} aria-hidden />
      </ActionIcon>
      <ActionIcon
        aria-label="Next match"
        data-repeatable
        size="xs"
        disabled={hits === 0}
        onClick={() => onStep(1)}
      >
        <IconChevronDown size={15} stroke={1.6} aria-hidden />
      </ActionIcon>
    </span>
  )
}

const formatMatchCount = (hits: number, hit: number | null): string => {
  if (hits === 0) return 'No matches'
  return hit === null ? formatPlural(hits, 'line') : `${formatCount(hit + 1)} of ${formatCount(hits)}`
}

function Levels({ byLevel, levels, onLevels }: LogToolbarProps) {
  const available = logLevels.filter((level) => (byLevel.get(level) ?? 0) > 0 || levels.has(level))
  // There is nothing to filter unless the log has at least two levels.
  if (available.length < 2) return null
  return (
    <div className={classes.levels} role="group" aria-label="Levels">
      <button
        type="button"
        className={classes.level}
        aria-pressed={levels.size === 0}
        onClick={() => onLevels(new Set())}
      >
        All
      </button>
      {available.map((level) => (
        <Tooltip
          key={level}
          label={
            levels.has(level)
              ? 'Ctrl+click to deselect'
              : 'Click to show only this level. Ctrl+click to select multiple levels'
          }
        >
          <button
            type="button"
            className={classes.level}
            aria-pressed={levels.has(level)}
            onClick={(event) =>
              onLevels(selectLevel(levels, level, event.ctrlKey || event.metaKey || event.shiftKey))
            }
          >
            <span className={classes.swatch} data-level={level} aria-hidden="true" />
            {levelNames[level]} <span className={classes.count}>{formatCount(byLevel.get(level) ?? 0)}</span>
          </button>
        </Tooltip>
      ))}
    </div>
  )
}

function FollowButton({ following, ended, onFollow }: LogToolbarProps) {
  if (ended) return <span className={typography.small}>Ended</span>
  if (following) {
    return (
      <Button
        variant="default"
        leftSection={<IconPlayerPause size={14} stroke={1.8} aria-hidden />}
        onClick={() => onFollow(false)}
      >
        Pause
      </Button>
    )
  }
  return (
    <Button
      variant="default"
      leftSection={<IconPlayerPlay size={14} stroke={1.8} aria-hidden />}
      onClick={() => onFollow(true)}
    >
      Follow
    </Button>
  )
}

const displayLabels: Readonly<Record<keyof LogDisplay, string>> = {
  stamps: 'Timestamps',
  wrap: 'Wrap long lines',
  fold: 'Fold stack traces and repeated lines',
}

function Display({ display, onDisplay }: Pick<LogToolbarProps, 'display' | 'onDisplay'>) {
  return (
    <Popover position="bottom-end" trapFocus>
      <Popover.Target>
        <ActionIcon aria-label="View options" title="View options">
          <IconAdjustmentsHorizontal size={16} stroke={1.6} aria-hidden />
        </ActionIcon>
      </Popover.Target>
      <Popover.Dropdown>
        <div className={classes.display}>
          {(['stamps', 'wrap', 'fold'] as const).map((key) => (
            <Checkbox
              key={key}
              label={displayLabels[key]}
              checked={display[key]}
              onChange={(event) => onDisplay({ ...display, [key]: event.currentTarget.checked })}
            />
          ))}
        </div>
      </Popover.Dropdown>
    </Popover>
  )
}

interface ToggleProps {
  readonly label: string
  readonly on: boolean
  readonly onToggle: () => void
  readonly children: React.ReactNode
}

/** A search option inside the search field. */
function Toggle({ label, on, onToggle, children }: ToggleProps) {
  return (
    <Tooltip label={label}>
      <ActionIcon
        size="xs"
        aria-label={label}
        aria-pressed={on}
        data-on={on || undefined}
        className={classes.toggle}
        onClick={onToggle}
      >
        {children}
      </ActionIcon>
    </Tooltip>
  )
}
