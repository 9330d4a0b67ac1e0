// Offers to add host folders to a backup rule that skips them. A rule never gains them without the user's consent.
import { Button } from '@mantine/core'
import { useMutation } from '@tanstack/react-query'
import type { ReactNode } from 'react'
import type { AutomationRule } from '#shared/state/automation.ts'
import type { DataWithBackups } from '#shared/storage/backupOverview.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { formatBytes, formatList, formatPlural } from '#ui/format.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { notifyError } from '#ui/notice/notifyError.ts'
import notice from '../nodeConnections/UnreachableNodesNotice.module.css'
import {
  addFolders,
  findContainerFolders,
  type BackupScope,
  findIncludedFolders,
  findSkippedFolders,
} from './hostFolders.ts'
import { useRules } from './useBackups.ts'
import { toPathsOnNodes, useHostPathSize } from './useHostPathSize.ts'

interface OfferProps {
  readonly connectionId: string
  /** Such as `This rule`. */
  readonly subject: string
  readonly skipped: readonly DataWithBackups[]
  readonly onAdd: () => void
  readonly isBusy?: boolean
  /** More buttons. */
  readonly children?: ReactNode
}

export function HostFolderOffer({
  connectionId,
  subject,
  skipped,
  onAdd,
  isBusy = false,
  children,
}: OfferProps) {
  const { bytes, isPending } = useHostPathSize(connectionId, toPathsOnNodes(skipped))
  const paths = [...new Set(skipped.map(({ name }) => name))]
  const size = isPending ? 'measuring…' : bytes === null ? 'size unknown' : formatBytes(bytes)
  return (
    <section className={notice.missing} aria-label={`${subject} skips host folders`}>
      <StatusGlyph status="warn" size={14} />
      <div className={notice.missingWords}>
        <b>
          {subject} skips {formatPlural(paths.length, 'host folder')} ({size}):
        </b>{' '}
        {formatList(paths, 3)}
      </div>
      <div className={notice.missingButtons}>
        <Button size="xs" variant="default" disabled={isBusy} onClick={onAdd}>
          Add host folders
        </Button>
        {children}
      </div>
    </section>
  )
}

const backupsOf = ({ actions }: AutomationRule) => actions.filter((action) => action.kind === 'backup.create')

interface SkippedHostFoldersProps {
  readonly connectionId: string
  readonly data: readonly DataWithBackups[]
  readonly onChanged: () => void
}

/** Shows an offer for each rule whose user has not decided yet, unless other rules back up its folders. */
export function SkippedHostFolders({ connectionId, data, onChanged }: SkippedHostFoldersProps) {
  const client = useClient()
  const rules = useRules(connectionId)?.filter(({ on }) => on) ?? []
  const findUndecided = (action: BackupScope) => ({
    ofServices: action.hostFolders === undefined ? findSkippedFolders(action, data) : [],
    ofContainers: action.containerFolders === undefined ? findContainerFolders(action, data) : [],
  })
  const decide = useMutation({
    mutationFn: ({ rule, adds }: { readonly rule: AutomationRule; readonly adds: boolean }) => {
      const actions = rule.actions.map((action) => {
        if (action.kind !== 'backup.create') return action
        const { ofServices, ofContainers } = findUndecided(action)
        return {
          ...action,
          ...(ofServices.length > 0 && (adds ? addFolders(action, ofServices) : { hostFolders: false })),
          ...(ofContainers.length > 0 && { containerFolders: adds }),
        }
      })
      return client.automation.change({ id: rule.id, to: { actions } })
    },
    onSuccess: onChanged,
    onError: notifyError,
  })
  const covered = new Set(rules.flatMap(backupsOf).flatMap((action) => findIncludedFolders(action, data)))
  return rules.map((rule) => {
    const skipped = backupsOf(rule).flatMap((action) => Object.values(findUndecided(action)).flat())
    return (
      skipped.some((each) => !covered.has(each)) && (
        <HostFolderOffer
          key={rule.id}
          connectionId={connectionId}
          subject={`The rule “${rule.name}”`}
          skipped={skipped}
          isBusy={decide.isPending}
          onAdd={() => decide.mutate({ rule, adds: true })}
        >
          <Button
            size="xs"
            variant="subtle"
            disabled={decide.isPending}
            onClick={() => decide.mutate({ rule, adds: false })}
          >
            Keep skipping
          </Button>
        </HostFolderOffer>
      )
    )
  })
}
