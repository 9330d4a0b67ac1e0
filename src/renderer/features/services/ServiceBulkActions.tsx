import { Button } from '@mantine/core'
import {
  IconArchive,
  IconArrowBackUp,
  IconArrowsDiagonal,
  IconFileText,
  IconRefresh,
  IconTag,
  IconTrash,
} from '@tabler/icons-react'
import { Link } from 'react-router'
import type { Service } from '#shared/model/swarm/service.ts'
import { address } from '#api/pageUrls.ts'
import { useCluster } from '#api/clusterHooks.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ActionButton } from '../actions/ActionButton.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { useBackUpDialog } from '../backups/useBackUpDialog.tsx'
import {
  toImageAction,
  getRollbackDisabledReason,
  toRemoveAction,
  toRestartAction,
  toRollbackAction,
  toScaleAction,
  getScaleDisabledReason,
} from './serviceHelpers.ts'
import { useStacksBlock } from '#api/useStackScope.ts'
import { hasJobLabel, isRunOnce } from '#shared/model/swarm/service.ts'

export interface ServiceBulkActionsProps {
  readonly services: readonly Service[]
}

export function ServiceBulkActions({ services }: ServiceBulkActionsProps) {
  const { connection } = useCluster()
  const backUp = useBackUpDialog()
  const scopeReason = useStacksBlock()
  const blocked = useDisabledReason()
  const firstReason = (getReason: (service: Service) => string | null): string | null => {
    const ineligible = services.find((service) => getReason(service) !== null)
    return ineligible === undefined ? null : `${ineligible.name}: ${getReason(ineligible) ?? ''}`
  }
  // Restarting a whole stack must not run its migrations.
  const servers = services.filter((service) => !isRunOnce(service) || !hasJobLabel(service))
  return (
    <>
      <Button
        component={Link}
        variant="default"
        leftSection={<IconFileText size={15} stroke={1.6} aria-hidden />}
        to={address.logs(
          connection.id,
          services.map((service) => service.name),
        )}
      >
        Logs
      </Button>
      <ActionButton
        action={services.map(toScaleAction)}
        icon={<IconArrowsDiagonal size={15} stroke={1.6} aria-hidden />}
        disabledReason={firstReason(getScaleDisabledReason)}
      >
        Scale…
      </ActionButton>
      <ActionButton
        action={services.map(toImageAction)}
        icon={<IconTag size={15} stroke={1.6} aria-hidden />}
      >
        Update images…
      </ActionButton>
      <ActionButton
        action={(servers.length > 0 ? servers : services).map(toRestartAction)}
        icon={<IconRefresh size={15} stroke={1.6} aria-hidden />}
      >
        Restart…
      </ActionButton>
      <ActionButton
        action={services.map(toRollbackAction)}
        icon={<IconArrowBackUp size={15} stroke={1.6} aria-hidden />}
        disabledReason={firstReason(getRollbackDisabledReason)}
      >
        Roll back…
      </ActionButton>
      <DisabledReason reason={scopeReason ?? blocked}>
        <Button
          variant="default"
          leftSection={<IconArchive size={15} stroke={1.6} aria-hidden />}
          onClick={() => backUp({ kind: 'services', names: services.map(({ name }) => name) })}
        >
          Back up…
        </Button>
      </DisabledReason>
      <ActionButton
        action={services.map(toRemoveAction)}
        icon={<IconTrash size={15} stroke={1.6} aria-hidden />}
        color="red"
      >
        Remove…
      </ActionButton>
    </>
  )
}
