import { IconRotate2, IconTrash } from '@tabler/icons-react'
import { useConnectionId } from '#api/clusterHooks.ts'
import type { ObjectActions } from '#ui/page/ObjectActions.tsx'
import { useActionItem } from '../actions/useActionItem.ts'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { openRotate } from './openDialogs.tsx'
import {
  getRemoveDisabledReason,
  getRotateDisabledReason,
  toRemoveAction,
  type ObjectRow,
} from './secretAndConfigRows.ts'

export function useSecretOrConfigActions({ object, versions }: ObjectRow): ObjectActions {
  const connectionId = useConnectionId()
  const opens = useActionItem()
  const removal = toRemoveAction([object])
  return [
    {
      label: 'Rotate…',
      hasButton: true,
      icon: IconRotate2,
      disabledReason: useDisabledReason() ?? getRotateDisabledReason(object),
      run: () => openRotate(connectionId, object, versions),
    },
    removal !== null && {
      label: 'Remove…',
      hasButton: true,
      icon: IconTrash,
      isDestructive: true,
      ...opens(removal, getRemoveDisabledReason([object])),
    },
  ]
}
