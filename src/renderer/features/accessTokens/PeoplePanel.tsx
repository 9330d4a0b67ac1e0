// Lists the users and tokens that can access the web UI, with their roles. Non-admins see only themselves.
import { Button } from '@mantine/core'
import { IconPlus } from '@tabler/icons-react'
import { useMutation, useQuery, useQueryClient } from '@tanstack/react-query'
import type { OwnedRule, Person } from '#shared/model/person.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnections } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { auditQuery, keys, peopleQuery } from '#api/queries.ts'
import { ConfirmForm } from '#ui/dialog/ConfirmForm.tsx'
import { Dash } from '#ui/Dash.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { SimpleTable } from '#ui/table/SimpleTable.tsx'
import { useNow } from '#ui/useNow.ts'
import { useGlobalRoleBlock } from '../actions/useDisabledReason.ts'
import { formatDay, roleNames } from './roleLabels.ts'
import classes from './People.module.css'
import { toAuditSentence } from '#shared/actions/auditSentence.ts'

export function PeoplePanel({ onNew }: { readonly onNew: () => void }) {
  const people = useQuery(peopleQuery(useClient()))
  const blocked = useGlobalRoleBlock()
  return (
    <Panel
      title="People and tokens"
      count={people.data?.length}
      flush={people.isSuccess}
      action={
        <DisabledReason reason={blocked}>
          <Button
            size="xs"
            variant="default"
            leftSection={<IconPlus size={14} stroke={1.8} aria-hidden />}
            onClick={onNew}
          >
            New token
          </Button>
        </DisabledReason>
      }
    >
      {people.isPending && <LoadingRows label="Loading tokens" rows={2} />}
      {people.isError && (
        <ErrorNotice error={errorData(people.error)} onRetry={() => void people.refetch()} />
      )}
      {people.isSuccess && (
        <>
          <div className={classes.scroll}>
            <PeopleTable people={people.data} />
          </div>
          <p className={classes.foot}>
            {people.data.length === 1 && blocked === null && 'Give each person their own token. '}
            Anyone with SSH or Docker access to a manager has root access to that manager, whatever their
            role. Operators also have root access, because they can start containers that mount a node’s
            disks.
          </p>
        </>
      )}
    </Panel>
  )
}

function PeopleTable({ people }: { readonly people: readonly Person[] }) {
  const now = useNow()
  const isUnused = ({ expiresAt, lastUsedAt, createdAt }: Person) =>
    expiresAt === null && now - Date.parse(lastUsedAt ?? createdAt ?? '') > UNUSED_AFTER_MS
  const revoke = (person: Person) =>
    openDialog(`Revoke ${person.name}’s token?`, ({ close }) => (
      <RevokeForm person={person} onClose={close} />
    ))
  return (
    <SimpleTable
      rows={people}
      rowId={(person) => person.id}
      muted
      className={classes.table}
      rowProps={(person) => ({ 'data-warn': isUnused(person) || undefined })}
      columns={[
        {
          label: 'Name',
          isRowHeader: true,
          render: (person) => (
            <>
              {person.name}
              {isUnused(person) && (
                <span className={classes.warning}>
                  This token never expires and has not been used for over 90 days.
                </span>
              )}
            </>
          ),
        },
        { label: 'Role', render: (person) => roleNames[person.role] },
        { label: 'Access', render: (person) => <AccessSummary {...person} /> },
        {
          label: 'Last used',
          render: (person) =>
            person.lastUsedAt === null ? (
              <Dash label="never used" />
            ) : (
              <>
                <RelativeTime at={person.lastUsedAt} suffix="ago" />{' '}
                <span className={classes.faint}>{person.lastUsedFrom}</span>
              </>
            ),
        },
        {
          label: 'Expires',
          render: (person) =>
            person.expiresAt === null
              ? 'never'
              : Date.parse(person.expiresAt) <= now
                ? 'expired'
                : formatDay(person.expiresAt),
        },
        {
          align: 'right',
          render: (person) =>
            person.isYou ? (
              <span className={classes.faint}>you</span>
            ) : person.isStart ? (
              <span className={classes.faint}>startup token</span>
            ) : (
              <Button
                variant="subtle"
                size="xs"
                aria-label={`Revoke ${person.name}’s token…`}
                onClick={() => revoke(person)}
              >
                Revoke…
              </Button>
            ),
        },
      ]}
    />
  )
}

const UNUSED_AFTER_MS = 90 * 24 * 3_600_000

/** Lists the clusters and stacks that a token can access, as in `prod-eu, staging` or `shop, edge on prod-eu`. */
function AccessSummary({ clusters, stacks, role }: Pick<Person, 'clusters' | 'stacks' | 'role'>): string {
  const { list } = useConnections()
  const stackPrefix = stacks === null ? '' : `${stacks.join(', ')} on `
  if (clusters === null) return role === 'admin' ? 'all clusters and settings' : `${stackPrefix}all clusters`
  const names = (list ?? []).flatMap(({ connection: { id, name } }) => (clusters.includes(id) ? name : []))
  return names.length === 0 ? 'none (its clusters were removed)' : stackPrefix + names.join(', ')
}

function RevokeForm({ person, onClose }: { readonly person: Person; readonly onClose: () => void }) {
  const client = useClient()
  const cache = useQueryClient()
  const revoke = useMutation({
    mutationFn: () => client.people.revoke({ person: person.id }),
    onSuccess: onClose,
    onSettled: () => cache.invalidateQueries({ queryKey: keys.people }),
  })
  // Always refetch. The cached list can be 15 seconds old, so it may lack automation rules that were just
  // created with this token.
  const people = useQuery({ ...peopleQuery(client), refetchOnMount: 'always' })
  const { name, lastUsedAt, lastUsedFrom, rules } = people.data?.find(({ id }) => id === person.id) ?? person
  const { list } = useConnections()
  const describeRule = (rule: OwnedRule): string => {
    const cluster = list?.find(({ connection }) => connection.id === rule.connectionId)?.connection.name
    return cluster === undefined ? `“${rule.name}”` : `“${rule.name}” on ${cluster}`
  }
  const lastAuditEntry = useQuery(auditQuery(client, null, 2000)).data?.find(({ who }) => who === name)
  return (
    <ConfirmForm
      consequences={[
        {
          tone: 'bad',
          text: `${name} will lose access immediately.`,
          detail: 'Their open sessions will be disconnected, including any requests in progress.',
        },
        ...(rules.length === 0
          ? []
          : [
              {
                tone: 'warn' as const,
                text: `${rules.length} ${rules.length === 1 ? 'rule' : 'rules'} will be disabled.`,
                detail: `${rules.map(describeRule).join(', ')}. To keep a rule running, enable it again in Automation. You will then become the rule’s owner.`,
              },
            ]),
        {
          tone: 'ok',
          text: lastUsedAt === null ? 'This token was never used.' : 'Services and stacks will keep running.',
          detail: '',
        },
      ]}
      intro={
        lastUsedAt === null ? undefined : (
          <>
            Last used <RelativeTime at={lastUsedAt} suffix="ago" />
            {lastUsedFrom !== '' && `, ${lastUsedFrom}`}.
            {lastAuditEntry !== undefined && (
              <>
                {' '}
                The last change made with this token was <RelativeTime
                  at={lastAuditEntry.at}
                  suffix="ago"
                />:{' '}
                {toAuditSentence(lastAuditEntry).parts.join('')}.
              </>
            )}
          </>
        )
      }
      confirm={`Revoke ${name}’s token`}
      destructive
      busy={revoke.isPending}
      error={revoke.error === null ? null : errorData(revoke.error)}
      onClose={onClose}
      onConfirm={() => revoke.mutate()}
    />
  )
}
