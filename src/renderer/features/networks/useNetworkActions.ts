import { IconTrash } from '@tabler/icons-react'
import { predefinedNetworks } from '#shared/model/swarm/network.ts'
import { formatList } from '#ui/format.ts'
import type { ObjectActions } from '#ui/page/ObjectActions.tsx'
import { useActionItem } from '../actions/useActionItem.ts'

/** @param users the names of the attached services */
export function useNetworkActions(name: string, users: readonly string[]): ObjectActions {
  const opens = useActionItem()
  const disabledReason = predefinedNetworks.has(name)
    ? 'Predefined Docker networks cannot be removed'
    : users.length > 0
      ? `${formatList(users, 6)} ${users.length === 1 ? 'is' : 'are'} attached to this network`
      : null
  return [
    {
      label: 'Remove…',
      hasButton: true,
      icon: IconTrash,
      isDestructive: true,
      ...opens({ kind: 'network.remove', network: name }, disabledReason),
    },
  ]
}
