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
import type { Service } from '../../../shared/model/service.ts'
import { address } from '../../api/addresses.ts'
import { useCluster } from '../../api/cluster.ts'
import { DisabledReason } from '../../ui/DisabledReason.tsx'
import { ActionButton } from '../actions/ActionButton.tsx'
import { useBlocked } from '../actions/useBlocked.ts'
import { useBackUp } from '../backups/useBackUp.tsx'
import {
  imageChangeOf,
  noRollback,
  removalOf,
  restartOf,
  rollbackOf,
  scaleOf,
  unscalable,
} from './serviceWords.ts'
import { useStacksBlock } from '../people/useOwnStacks.ts'

export interface ServiceBulkProps {
  readonly services: readonly Service[]
}

export function ServiceBulk({ services }: ServiceBulkProps) {
  const { connection } = useCluster()
  const backUp = useBackUp()
  const beyond = useStacksBlock()
  const blocked = useBlocked()
  const firstReason = (why: (service: Service) => string | null): string | null => {
    const unfit = services.find((service) => why(service) !== null)
    return unfit === undefined ? null : `${unfit.name}: ${why(unfit) ?? ''}`
  }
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
        action={services.map(scaleOf)}
        icon={<IconArrowsDiagonal size={15} stroke={1.6} aria-hidden />}
        unfit={firstReason(unscalable)}
      >
        Scale
      </ActionButton>
      <ActionButton
        action={services.map(imageChangeOf)}
        icon={<IconTag size={15} stroke={1.6} aria-hidden />}
      >
        Update images
      </ActionButton>
      <ActionButton
        action={services.map(restartOf)}
        icon={<IconRefresh size={15} stroke={1.6} aria-hidden />}
      >
        Restart
      </ActionButton>
      <ActionButton
        action={services.map(rollbackOf)}
        icon={<IconArrowBackUp size={15} stroke={1.6} aria-hidden />}
        unfit={firstReason(noRollback)}
      >
        Roll back
      </ActionButton>
      <DisabledReason reason={beyond ?? blocked}>
        <Button
          variant="default"
          leftSection={<IconArchive size={15} stroke={1.6} aria-hidden />}
          onClick={() => backUp({ kind: 'services', names: services.map(({ name }) => name) })}
        >
          Back up…
        </Button>
      </DisabledReason>
      <ActionButton
        action={services.map(removalOf)}
        icon={<IconTrash size={15} stroke={1.6} aria-hidden />}
        color="red"
      >
        Remove
      </ActionButton>
    </>
  )
}
