// Shows problems or suggestions, each with its explanation and its fix. A problem starts folded to two lines.
import { ActionIcon, Button } from '@mantine/core'
import { IconChevronDown, IconChevronUp } from '@tabler/icons-react'
import { Fragment, useState } from 'react'
import { Link } from 'react-router'
import { capitalize } from '#shared/text/strings.ts'
import { Fixes } from '#ui/notice/Fixes.tsx'
import { useConnectionId } from '#api/clusterHooks.ts'
import { address } from '#api/pageUrls.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { formatAge, formatClock, formatCount, formatExact } from '#ui/format.ts'
import { useNowSelector } from '#ui/useNow.ts'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { useRoleBlock } from '../actions/useDisabledReason.ts'
import type { ListLine, ListRow } from './listRows.ts'
import { MuteMenu } from './MuteMenu.tsx'
import { findNextStep } from './problemSteps.ts'
import { StepButton } from './StepButton.tsx'
import { summarizeProblem } from '#shared/state/summarizeProblem.ts'
import { useStableList } from './useStableList.ts'
import classes from './Problems.module.css'
import { UNTIL_RESOLVED } from '#shared/state/alert.ts'
import type { ProblemRow } from '#shared/state/problem.ts'
import { Evidence } from '#ui/notice/Evidence.tsx'

const FIRST_ROWS = 6
const MORE_ROWS = 50
const FIRST_LINES = 5
const MAX_AFFECTED_NAMES = 8

export interface ProblemListProps {
  readonly label: string
  readonly rows: readonly ListRow[]
  readonly onDismiss?: (line: ListLine) => void
  /** Called when a row's button opens a dialog. */
  readonly onAction?: () => void
}

type Callbacks = Pick<ProblemListProps, 'onDismiss' | 'onAction'>

export function ProblemList({ label, rows, ...callbacks }: ProblemListProps) {
  const { items, handlers } = useStableList(rows, ({ id }) => id)
  const [limit, setLimit] = useState(FIRST_ROWS)
  const hidden = items.length - limit
  if (items.length === 0) return null
  return (
    <>
      <ul className={classes.list} aria-label={label} {...handlers}>
        {items.slice(0, limit).map((row) => (
          <li key={row.id} className={classes.item}>
            <StatusGlyph status={row.status} size={15} />
            <div className={classes.lines}>
              {row.problem === undefined ? (
                row.lines.map((line) => <Line key={line.id} line={line} {...callbacks} />)
              ) : (
                <FoldedProblem problem={row.problem} lines={row.lines} {...callbacks} />
              )}
            </div>
          </li>
        ))}
      </ul>
      {hidden > 0 && (
        <div className={classes.fold}>
          <Button size="xs" variant="subtle" onClick={() => setLimit(limit + MORE_ROWS)}>
            Show {hidden > MORE_ROWS ? `${MORE_ROWS} of ${formatCount(hidden)}` : hidden} more
          </Button>
        </div>
      )}
    </>
  )
}

type FoldedProblemProps = Callbacks & Required<Pick<ListRow, 'lines' | 'problem'>>

function FoldedProblem({ lines, problem, onAction }: FoldedProblemProps) {
  const [isOpen, setOpen] = useState(false)
  const [limit, setLimit] = useState(FIRST_LINES)
  const { id, affected, mutedUntil } = problem
  const next = lines[findNextStep(problem.problems)]?.steps[0]
  const [first, ...related] = lines.map((line) => ({
    ...line,
    steps: line.steps.filter((step) => step !== next),
  }))
  if (first === undefined) return null
  const Chevron = isOpen ? IconChevronUp : IconChevronDown
  const toggle = { 'aria-expanded': isOpen, onClick: () => setOpen(!isOpen) }
  const summary = summarizeProblem(problem)
  return (
    <>
      <div className={classes.text} data-folded={!isOpen || undefined}>
        <div className={classes.line}>
          <Title line={first} />
          {next !== undefined && <StepButton step={next} onAction={onAction} />}
          {next === undefined && Boolean(problem.problems[0]?.remedy) && (
            <Button size="xs" variant="default" {...toggle}>
              {isOpen ? 'Hide fix' : 'Show fix'}
            </Button>
          )}
          <ActionIcon size="xs" aria-label={`Details: ${first.text}`} {...toggle}>
            <Chevron size={16} stroke={1.6} aria-hidden />
          </ActionIcon>
        </div>
        {isOpen && affected.length > 0 && <AffectedServices affected={affected} />}
        {isOpen ? <Details line={first} /> : <p title={summary}>{summary}</p>}
      </div>
      {isOpen && (
        <>
          {related.slice(0, limit).map((line, index) => (
            <Line key={`${line.id} ${index}`} line={line} onAction={onAction} />
          ))}
          <div className={classes.line}>
            {related.length > limit && (
              <Button size="xs" variant="subtle" onClick={() => setLimit(limit + MORE_ROWS)}>
                Show more
              </Button>
            )}
            {first.steps.map((step, index) => (
              <StepButton key={index} step={step} onAction={onAction} />
            ))}
            <MuteMenu ids={[id]} isMuted={mutedUntil !== null}>
              <Button size="xs" variant="default" rightSection={<IconChevronDown size={13} aria-hidden />}>
                {mutedUntil === null
                  ? 'Mute'
                  : `Muted until ${mutedUntil === UNTIL_RESOLVED ? 'resolved' : formatClock(mutedUntil)}`}
              </Button>
            </MuteMenu>
          </div>
        </>
      )}
    </>
  )
}

interface LineProps {
  readonly line: ListLine
}

function Line({ line, onDismiss, onAction }: LineProps & Callbacks) {
  const { text, steps, dismissal } = line
  const blocked = useRoleBlock()
  return (
    <div className={classes.text}>
      <div className={classes.line}>
        <Title line={line} />
        {steps.map((step, index) => (
          <StepButton key={index} step={step} onAction={onAction} />
        ))}
        {dismissal !== undefined && (
          <DisabledReason reason={dismissal === 'review' ? blocked : null}>
            <Button
              size="xs"
              variant="subtle"
              aria-label={`Dismiss: ${text}`}
              onClick={() => onDismiss?.(line)}
            >
              Dismiss
            </Button>
          </DisabledReason>
        )}
      </div>
      <Details line={line} />
    </div>
  )
}

function Title({ line: { text, subject, isVerbatim, downSince } }: LineProps) {
  const connectionId = useConnectionId()
  const age = useNowSelector((now) => (downSince === undefined ? '' : formatAge(downSince, now)))
  if (subject === null || !text.startsWith(subject.name))
    return <strong className={classes.title}>{isVerbatim === true ? text : capitalize(text)}</strong>
  const { kind, id, name } = subject
  return (
    <div className={classes.title} title={downSince && `Since ${formatExact(downSince)}, or earlier`}>
      <Link to={kind === 'node' ? address.node(connectionId, id) : address.service(connectionId, name)}>
        {name}
      </Link>
      {/^\d/.test(age) ? ` has been down for ${age}` : text.slice(name.length)}
    </div>
  )
}

function Details({ line: { details, evidence, fixes, at } }: LineProps) {
  return (
    <>
      {at === undefined ? (
        details.map((detail) => <p key={detail}>{detail}</p>)
      ) : (
        <p>
          <RelativeTime at={at} suffix="ago" />, {details.join(' ')}
        </p>
      )}
      <Fixes fixes={fixes} />
      <Evidence text={evidence} />
    </>
  )
}

function AffectedServices({ affected }: Pick<ProblemRow, 'affected'>) {
  const connectionId = useConnectionId()
  const hidden = affected.length - MAX_AFFECTED_NAMES
  return (
    <div className={classes.affected}>
      This affects{' '}
      {affected.slice(0, MAX_AFFECTED_NAMES).map(({ id, name }, index) => (
        <Fragment key={id}>
          {index > 0 && (index === affected.length - 1 ? ' and ' : ', ')}
          <Link to={address.service(connectionId, name)}>{name}</Link>
        </Fragment>
      ))}
      {hidden > 0 && (
        <>
          {' '}
          and <Link to={address.services(connectionId)}>{formatCount(hidden)} more</Link>
        </>
      )}
      .
    </div>
  )
}
