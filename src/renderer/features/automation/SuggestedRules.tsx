// Suggests common automation rules. Shown when the cluster has no rules yet.
import { Button } from '@mantine/core'
import { notifications } from '@mantine/notifications'
import { IconArrowsDiagonal, IconDeviceFloppy, IconTag, IconTrash } from '@tabler/icons-react'
import type { ReactNode } from 'react'
import type { ActionInput } from '#shared/actions/index.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { useClusterStore, useConnectionId, useHasServers } from '#api/clusterHooks.ts'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { ActionDialog } from '../actions/useActionDialog.tsx'
import { useRoleBlock } from '../actions/useDisabledReason.ts'
import { openSetUpBackups } from '../backups/SetUpBackupsDialog.tsx'
import { openRuleEditor } from './RuleEditor.tsx'
import { openNewRule } from './NewRuleDialog.tsx'
import { freeSpaceOnAllNodes, SCALE_BY_LOAD } from './ruleActionOptions.ts'
import { InitialTriggerContext } from '../ruleTriggers/useTrigger.ts'
import classes from './Automation.module.css'
import { useStacksBlock } from '#api/useStackScope.ts'

const hasVersionTag = ({ image }: Service): boolean => /:v?\d+\.\d[^:/]*$/.test(image.replace(/@.*$/, ''))

export function SuggestedRules() {
  const store = useClusterStore()
  const connectionId = useConnectionId()
  const blocked = useRoleBlock()
  const hasFullAccess = useStacksBlock() === null
  const renderSuggestion = (icon: ReactNode, title: string, when: string, onClick: () => void) => (
    <Button
      variant="default"
      leftSection={icon}
      disabled={blocked !== null}
      title={blocked ?? undefined}
      onClick={onClick}
    >
      {title}&nbsp;<small>{when}</small>
    </Button>
  )
  const updateImages = () => {
    const [first, ...others] = store
      .get()
      .services.filter(hasVersionTag)
      .map(({ name: service, image }): ActionInput => ({
        kind: 'service.image',
        service,
        image,
        newest: 'patch',
      }))
    if (first === undefined) {
      notifications.show({ message: 'No service uses a version number, such as 1.2.3, as its image tag.' })
      return
    }
    openDialog('Update images', ({ close, setTitle }) => (
      <InitialTriggerContext value="schedule">
        <ActionDialog
          connectionId={connectionId}
          actions={[first, ...others]}
          onTitle={setTitle}
          onClose={close}
        />
      </InitialTriggerContext>
    ))
  }
  const hasServers = useHasServers()
  const scale = () => openNewRule({ cluster: store.get(), initial: SCALE_BY_LOAD })
  return (
    <div className={classes.proposals}>
      {hasFullAccess &&
        hasServers &&
        renderSuggestion(
          <IconTrash size={15} stroke={1.6} aria-hidden />,
          'Free space…',
          'when a disk fills up',
          () =>
            openRuleEditor(
              {
                name: 'Clean up nodes low on disk space',
                when: { kind: 'alert', rule: 'disk' },
                actions: [freeSpaceOnAllNodes()],
              },
              store.get(),
            ),
        )}
      {renderSuggestion(
        <IconTag size={15} stroke={1.6} aria-hidden />,
        'Update images…',
        'to new patch versions',
        updateImages,
      )}
      {hasFullAccess
        ? renderSuggestion(
            <IconDeviceFloppy size={15} stroke={1.6} aria-hidden />,
            'Set up backups…',
            'every night',
            () => openSetUpBackups(connectionId),
          )
        : renderSuggestion(
            <IconArrowsDiagonal size={15} stroke={1.6} aria-hidden />,
            'Scale a service…',
            'based on load',
            scale,
          )}
    </div>
  )
}
