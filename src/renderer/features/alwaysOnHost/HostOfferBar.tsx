// Offers to install an always-on host, and then reminds the user while a cluster's backup depends on this computer.
import { Button, CloseButton } from '@mantine/core'
import { IconServer } from '@tabler/icons-react'
import { useQuery } from '@tanstack/react-query'
import { useState, type ReactNode } from 'react'
import { useMatch } from 'react-router'
import type { AutomationState } from '#shared/state/automation.ts'
import { isHostMissing } from '#shared/state/clusterHost.ts'
import { stableStringify } from '#shared/util/json.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { backgroundQuery } from '#api/queries.ts'
import { useHostOffer } from '#api/hostOffer.ts'
import { useConnections } from '#api/clusterHooks.ts'
import { useClusterHost } from '#api/useClusterHost.ts'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { useRules } from '../backups/useBackups.ts'
import { MoveClustersDialog } from './MoveClustersDialog.tsx'
import { openInstallDialog } from './InstallHostDialog.tsx'
import { useCanAttachHost } from './useCanAttachHost.ts'
import classes from './AlwaysOn.module.css'

export function HostOfferBar() {
  const client = useClient()
  const host = useQuery(backgroundQuery(client)).data?.alwaysOn
  const offer = useHostOffer()
  const isWatched = useClusterHost(offer.connectionId ?? undefined).state !== 'none'
  const id = useMatch('/c/:connectionId/*')?.params.connectionId
  const canMove = useConnections().list?.some(
    ({ connection }) => connection.id === id && connection.endpoint.kind === 'ssh',
  )
  const [hidden, setHidden] = useState<readonly string[]>([])
  if (!useCanAttachHost()) return null
  if (host)
    return (
      id !== undefined &&
      canMove &&
      !hidden.includes(id) && (
        <BackupReminder
          key={id}
          connectionId={id}
          host={host.name}
          onDismiss={() => setHidden([...hidden, id])}
        />
      )
    )
  return (
    offer.connectionId !== null &&
    !isWatched && (
      <Bar
        action="Install on a server…"
        onAction={() => openInstallDialog(offer.connectionId)}
        onDismiss={offer.dismiss}
      >
        Schedules and alerts stop while this computer is off or asleep.
      </Bar>
    )
  )
}

/** An additional copy on this computer needs no reminder, if the host backs up the same data. */
function dependsOnThisComputer(rules: readonly AutomationState[]): boolean {
  const listScopes = (isOnHost: boolean) =>
    rules
      .flatMap(({ on, when, host, actions }) =>
        on && when.kind === 'schedule' && (host !== undefined) === isOnHost ? actions : [],
      )
      .flatMap((each) =>
        each.kind === 'backup.create'
          ? stableStringify([...each.sources, ...(each.stack ? [each.stack] : [])])
          : [],
      )
  const onHost = listScopes(true)
  const hostHasAllData = onHost.includes(stableStringify([]))
  return !hostHasAllData && listScopes(false).some((scope) => !onHost.includes(scope))
}

interface BackupReminderProps {
  readonly connectionId: string
  readonly host: string
  readonly onDismiss: () => void
}

export function BackupReminder({ connectionId, host, onDismiss }: BackupReminderProps) {
  const rules = useRules(connectionId)
  if (isHostMissing(useClusterHost(connectionId)) || !dependsOnThisComputer(rules ?? [])) return null
  const move = () =>
    openDialog(`Move to ${host}`, (control) => <MoveClustersDialog host={host} control={control} />, 640)
  return (
    <Bar action={`Move to ${host}…`} onAction={move} onDismiss={onDismiss}>
      Your backup stops while this computer is off or asleep.
    </Bar>
  )
}

interface BarProps {
  readonly action: string
  readonly onAction: () => void
  readonly onDismiss: () => void
  readonly children: ReactNode
}

const Bar = ({ action, onAction, onDismiss, children }: BarProps) => (
  <section className={classes.bar} aria-label="Always-on host offer">
    <IconServer size={16} stroke={1.6} aria-hidden />
    <p role="status">{children}</p>
    <Button size="xs" variant="default" onClick={onAction}>
      {action}
    </Button>
    <CloseButton className={classes.dismiss} size="sm" aria-label="Dismiss" onClick={onDismiss} />
  </section>
)
