// Shows problems or suggestions, each with its explanation and its fix.
import { Button } from '@mantine/core'
import { Fragment, useState } from 'react'
import { Link } from 'react-router'
import { isJob } from '../../../shared/model/swarm/service.ts'
import { capitalize } from '../../../shared/text/strings.ts'
import { useClusterSelect, useConnectionId } from '../../api/clusterHooks.ts'
import { address } from '../../api/pageUrls.ts'
import { DisabledReason } from '../../ui/DisabledReason.tsx'
import { formatCount } from '../../ui/format.ts'
import { RelativeTime } from '../../ui/RelativeTime.tsx'
import { ReplicaBar } from '../../ui/status/ReplicaBar.tsx'
import { StatusGlyph } from '../../ui/status/StatusGlyph.tsx'
import { ActionButton } from '../actions/ActionButton.tsx'
import { useRoleBlock } from '../actions/useDisabledReason.ts'
import { GiveAccessButton } from './GiveAccessButton.tsx'
import type { Problem, ProblemRow } from './problemRows.ts'
import { useStableList } from './useStableList.ts'
import classes from './Overview.module.css'

const FIRST_ROWS = 6
const MORE_ROWS = 50
const MAX_AFFECTED_NAMES = 8

export interface ProblemListProps {
  readonly rows: readonly ProblemRow[]
  readonly onDismiss: (findingId: string) => void
}

export function ProblemList({ rows, onDismiss }: ProblemListProps) {
  const { items, handlers } = useStableList(rows, ({ id }) => id)
  const [limit, setLimit] = useState(FIRST_ROWS)
  const hidden = items.length - limit
  return (
    <>
      <ul className={classes.list} {...handlers}>
        {items.slice(0, limit).map(({ id, status, problems, affected }) => (
          <li key={id} className={classes.item}>
            <StatusGlyph status={status} size={15} />
            <div className={classes.problems}>
              {problems.map((problem, index) => (
                <ProblemLine
                  key={`${problem.id} ${index}`}
                  problem={problem}
                  isFirst={index === 0}
                  affected={index === 0 ? affected : []}
                  onDismiss={onDismiss}
                />
              ))}
            </div>
          </li>
        ))}
      </ul>
      {hidden > 0 && (
        <div className={classes.rest}>
          <Button size="xs" variant="subtle" onClick={() => setLimit(limit + MORE_ROWS)}>
            Show {hidden > MORE_ROWS ? `${MORE_ROWS} of ${formatCount(hidden)}` : hidden} more
          </Button>
        </div>
      )}
    </>
  )
}

interface ProblemLineProps extends Pick<ProblemRow, 'affected'>, Pick<ProblemListProps, 'onDismiss'> {
  readonly problem: Problem
  readonly isFirst: boolean
}

function ProblemLine({ problem, isFirst, affected, onDismiss }: ProblemLineProps) {
  const { status, text, subject, details, action, page, findingId, at } = problem
  const connectionId = useConnectionId()
  const blocked = useRoleBlock()
  const service = useClusterSelect(({ servicesById }) => servicesById.get(subject?.id ?? ''))
  const showsReplicas = isFirst && status !== 'idle' && findingId === undefined
  return (
    <div className={classes.problem}>
      <div className={classes.problemText}>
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
          capitalize(text)
        )}
        {affected.length > 0 && <AffectedServices affected={affected} />}
        {at === undefined ? (
          details.map((detail) => <p key={detail}>{detail}</p>)
        ) : (
          <p>
            <RelativeTime at={at} suffix="ago" />, {details.join(' ')}
          </p>
        )}
      </div>
      {showsReplicas && service !== undefined && !isJob(service) && <ReplicaBar {...service} />}
      {action?.action.kind === 'alwaysOn.authorize' && (
        <GiveAccessButton action={action.action} label={action.label} />
      )}
      {action !== null && action.action.kind !== 'alwaysOn.authorize' && (
        <ActionButton action={action.action} size="xs">
          {action.label}
        </ActionButton>
      )}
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
      {findingId !== undefined && (
        <DisabledReason reason={blocked}>
          <Button
            size="xs"
            variant="subtle"
            aria-label={`Dismiss: ${text}`}
            onClick={() => onDismiss(findingId)}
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
