import {
  IconArchive,
  IconArrowsRightLeft,
  IconFolder,
  IconRefresh,
  IconServer,
  IconStack2,
  IconTrash,
} from '@tabler/icons-react'
import { getVolumeOptions, listCopies, type Volume } from '#shared/model/data/volume.ts'
import { ClusterContext, useClusterStore, useConnectionId } from '#api/clusterHooks.ts'
import { address } from '#api/pageUrls.ts'
import { useStacksBlock } from '#api/useStackScope.ts'
import type { ObjectActions } from '#ui/page/ObjectActions.tsx'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { useActionItem } from '../actions/useActionItem.ts'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { sourcesOf } from '#shared/storage/backup.ts'
import { useBackUpDialog } from '../backups/useBackUpDialog.tsx'
import { MigrateVolumeDialog } from './MigrateVolumeDialog.tsx'
import { useAddToStack } from './useAddToStack.tsx'
import { toShareMove } from '#shared/storage/shareLocation.ts'

/** @param isComplete whether every node has been read, so that `volume.on` is complete */
export function useVolumeActions(volume: Volume, isComplete: boolean): ObjectActions {
  const { name, on, services } = volume
  const connectionId = useConnectionId()
  const store = useClusterStore()
  const opens = useActionItem()
  const addToStack = useAddToStack(connectionId)
  const backUp = useBackUpDialog()
  const scopeReason = useStacksBlock()
  const loading = isComplete ? null : 'Volumes are still being loaded from the nodes'
  const blocked = useDisabledReason() ?? loading
  const onNoNode = on.length === 0 ? 'No reachable node has this volume' : null
  const move = [...services, ...on].map(({ options }) => toShareMove(name, options)).find(Boolean)
  const actions = [
    { label: 'Files', icon: IconFolder, isRowOnly: true, to: address.volumeFiles(connectionId, name) },
    {
      label: 'Use in a stack…',
      icon: IconStack2,
      run: () => addToStack({ name, options: getVolumeOptions(volume), keepsName: true }),
    },
    {
      label: 'Back up…',
      icon: IconArchive,
      disabledReason: scopeReason ?? blocked ?? onNoNode,
      run: () => backUp({ kind: 'sources', sources: sourcesOf(volume) }),
    },
    ...(volume.isStale === true
      ? [{ label: 'Remount…', icon: IconRefresh, ...opens({ kind: 'volume.relocate', volumes: [{ name }] }) }]
      : []),
    ...(move === undefined
      ? []
      : [
          {
            label: 'Change location…',
            icon: IconServer,
            ...opens({ kind: 'volume.relocate', volumes: [move] }),
          },
        ]),
    {
      label: 'Migrate…',
      icon: IconArrowsRightLeft,
      disabledReason: blocked ?? scopeReason,
      run: () =>
        openDialog(
          `Migrate ${name}`,
          (control) => (
            <ClusterContext value={store}>
              <MigrateVolumeDialog connectionId={connectionId} volume={volume} control={control} />
            </ClusterContext>
          ),
          620,
        ),
    },
    {
      label: 'Remove…',
      icon: IconTrash,
      isDestructive: true,
      ...opens({ kind: 'volume.remove', volumes: listCopies(volume) }, loading ?? onNoNode),
    },
  ]
  return actions.map((action) => ({ ...action, hasButton: true }))
}
