// Suggests common automation rules. Shown when the cluster has no rules yet.
import { Button } from '@mantine/core'
import { notifications } from '@mantine/notifications'
import { IconArrowsDiagonal, IconDeviceFloppy, IconTag, IconTrash } from '@tabler/icons-react'
import { useMutation, useQuery } from '@tanstack/react-query'
import type { ReactNode } from 'react'
import type { ActionInput } from '../../../shared/actions/index.ts'
import type { Service } from '../../../shared/model/service.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { useClusterStore, useConnectionId } from '../../api/clusterHooks.ts'
import { scheduleQuery } from '../../api/queries.ts'
import { openDialog } from '../../ui/openDialog.tsx'
import { ActionDialog } from '../actions/useActionDialog.tsx'
import { useRoleBlock } from '../actions/useDisabledReason.ts'
import { notifyError } from '../../ui/notifyError.ts'
import { openRuleEditor } from './RuleEditor.tsx'
import { openNewRule } from './NewRuleDialog.tsx'
import { freeSpaceOnAllNodes, SCALE_BY_LOAD } from './ruleActionOptions.ts'
import { InitialTriggerContext, localTimeZone } from '../ruleTriggers/useTrigger.ts'
import classes from './Automation.module.css'
import { useStacksBlock } from '../../api/useStackScope.ts'

type Draft = Parameters<ReturnType<typeof useClient>['automation']['add']>[0]

const hasVersionTag = ({ image }: Service): boolean => /:v?\d+\.\d[^:/]*$/.test(image.replace(/@.*$/, ''))

export function SuggestedRules() {
  const client = useClient()
  const store = useClusterStore()
  const connectionId = useConnectionId()
  const blocked = useRoleBlock()
  const hasFullAccess = useStacksBlock() === null
  const nightly = useQuery(scheduleQuery(client, 'daily at 02:00', localTimeZone)).data
  const destinations = useQuery({
    queryKey: ['backupDestinations', connectionId],
    queryFn: ({ signal }) => client.backups.destinations({ connectionId }, { signal }),
    retry: false,
    enabled: hasFullAccess,
  }).data
  const add = useMutation({
    mutationFn: (draft: Omit<Draft, 'connectionId' | 'on'>) =>
      client.automation.add({ ...draft, connectionId, on: true }),
    onError: notifyError,
  })
  const renderSuggestion = (icon: ReactNode, title: string, when: string, onClick: () => void) => (
    <Button
      variant="default"
      leftSection={icon}
      disabled={blocked !== null || add.isPending}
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
  const scale = () => openNewRule({ cluster: store.get(), initial: SCALE_BY_LOAD })
  const [destination] = destinations ?? []
  return (
    <div className={classes.proposals}>
      {hasFullAccess &&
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
      {destination === undefined
        ? renderSuggestion(
            <IconArrowsDiagonal size={15} stroke={1.6} aria-hidden />,
            'Scale a service…',
            'based on load',
            scale,
          )
        : renderSuggestion(
            <IconDeviceFloppy size={15} stroke={1.6} aria-hidden />,
            'Back up all data',
            `daily at 02:00 (${localTimeZone})`,
            () => {
              if (nightly === undefined) return
              const { next: _, ...schedule } = nightly
              add.mutate({
                name: 'Back up all data',
                when: { kind: 'schedule', ...schedule },
                actions: [
                  { kind: 'backup.create', sources: [], hostFolders: true, destination: destination.name },
                ],
              })
            },
          )}
    </div>
  )
}
