// Shows problems or suggestions, each with its explanation and its fix.
import { ActionIcon, Button } from '@mantine/core'
import { IconDots } from '@tabler/icons-react'
import { Fragment, useState } from 'react'
import { Link } from 'react-router'
import { capitalize } from '../../../shared/text/strings.ts'
import { useConnectionId } from '../../api/clusterHooks.ts'
import { address } from '../../api/pageUrls.ts'
import { DisabledReason } from '../../ui/DisabledReason.tsx'
import { formatClock, formatCount } from '../../ui/format.ts'
import { RelativeTime } from '../../ui/RelativeTime.tsx'
import { StatusGlyph } from '../../ui/status/StatusGlyph.tsx'
import { ActionButton } from '../actions/ActionButton.tsx'
import { useRoleBlock } from '../actions/useDisabledReason.ts'
import { PinButton } from '../dataPins/PinButton.tsx'
import { GiveAccessButton } from './GiveAccessButton.tsx'
import type { ListLine, ListRow } from './listRows.ts'
import { MuteMenu } from './MuteMenu.tsx'
import { RejoinButton } from './RejoinButton.tsx'
import { useStableList } from './useStableList.ts'
import classes from './Problems.module.css'
import { UNTIL_RESOLVED } from '../../../shared/state/alert.ts'
import type { ProblemRow } from '../../../shared/state/problem.ts'
import { Evidence } from '../../ui/notice/Evidence.tsx'

const FIRST_ROWS = 6
const MORE_ROWS = 50
const FIRST_LINES = 3
const MAX_AFFECTED_NAMES = 8

export interface ProblemListProps {
  readonly label: string
  readonly rows: readonly ListRow[]
  readonly onDismiss?: (findingId: string) => void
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
          <Row key={row.id} row={row} {...callbacks} />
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

function Row({ row: { id, status, lines, problem }, ...callbacks }: Callbacks & { readonly row: ListRow }) {
  const [limit, setLimit] = useState(FIRST_LINES)
  const { affected = [], mutedUntil = null } = problem ?? {}
  return (
    <li className={classes.item}>
      <StatusGlyph status={status} size={15} />
      <div className={classes.lines}>
        {lines.slice(0, limit).map((line, index) => (
          <Line
            key={`${line.id} ${index}`}
            line={line}
            affected={index === 0 ? affected : []}
            {...callbacks}
          />
        ))}
        {lines.length > limit && (
          <Button size="xs" variant="subtle" mr="auto" onClick={() => setLimit(limit + MORE_ROWS)}>
            Show more
          </Button>
        )}
        {mutedUntil !== null && (
          <p>Muted until {mutedUntil === UNTIL_RESOLVED ? 'resolved' : formatClock(mutedUntil)}</p>
        )}
      </div>
      {problem !== undefined && (
        <MuteMenu ids={[id]} isMuted={mutedUntil !== null}>
          <ActionIcon size="xs" aria-label={`More actions: ${lines[0]?.text}`}>
            <IconDots size={16} stroke={1.6} aria-hidden />
          </ActionIcon>
        </MuteMenu>
      )}
    </li>
  )
}

interface LineProps extends Pick<ProblemRow, 'affected'>, Callbacks {
  readonly line: ListLine
}

function Line({ line, affected, onDismiss, onAction }: LineProps) {
  const { text, subject, details, evidence, action, alternative, page, findingId, at } = line
  const connectionId = useConnectionId()
  const blocked = useRoleBlock()
  return (
    <div className={classes.line}>
      <div className={classes.text}>
        {subject !== null && text.startsWith(subject.name) ? (
          <>
            <Link
              to={
                subject.kind === 'node'
                  ? address.node(connectionId, subject.id)
                  : address.service(connectionId, subject.name)
              }
            >
              {subject.name}
            </Link>
            {text.slice(subject.name.length)}
          </>
        ) : (
          <strong>{line.isVerbatim === true ? text : capitalize(text)}</strong>
        )}
        {affected.length > 0 && <AffectedServices affected={affected} />}
        {at === undefined ? (
          details.map((detail) => <p key={detail}>{detail}</p>)
        ) : (
          <p>
            <RelativeTime at={at} suffix="ago" />, {details.join(' ')}
          </p>
        )}
        {Boolean(evidence) && (
          <details>
            <summary>Output</summary>
            <Evidence text={evidence} />
          </details>
        )}
      </div>
      {action !== null && (
        <div className={classes.line} role="presentation" onClick={onAction}>
          {action.action.kind === 'alwaysOn.authorize' ? (
            <GiveAccessButton action={action.action} label={action.label} />
          ) : (
            <ActionButton action={action.action} size="xs">
              {action.label}
            </ActionButton>
          )}
        </div>
      )}
      {alternative && (
        <div className={classes.line} role="presentation" onClick={onAction}>
          <ActionButton action={alternative.action} size="xs">
            {alternative.label.replace(/…?$/, '…')}
          </ActionButton>
        </div>
      )}
      {line.rejoin && <RejoinButton {...line.rejoin} />}
      {page !== null && (
        <Button
          component={Link}
          to={page.to}
          variant="default"
          size="xs"
          aria-label={[page.label === 'Logs' ? 'Logs of' : page.label, subject?.name ?? ''].join(' ').trim()}
        >
          {page.label}
        </Button>
      )}
      {line.pins && <PinButton pins={line.pins} />}
      {findingId !== undefined && (
        <DisabledReason reason={blocked}>
          <Button
            size="xs"
            variant="subtle"
            aria-label={`Dismiss: ${text}`}
            onClick={() => onDismiss?.(findingId)}
          >
            Dismiss
          </Button>
        </DisabledReason>
      )}
    </div>
  )
}

function AffectedServices({ affected }: Pick<ProblemRow, 'affected'>) {
  const connectionId = useConnectionId()
  const hidden = affected.length - MAX_AFFECTED_NAMES
  return (
    <div>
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
