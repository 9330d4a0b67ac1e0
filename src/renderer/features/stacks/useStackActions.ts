import {
  IconArchive,
  IconCode,
  IconCopy,
  IconFileExport,
  IconFileText,
  IconHistory,
  IconListCheck,
  IconPlayerPlay,
  IconPlayerStop,
  IconRestore,
  IconTrash,
} from '@tabler/icons-react'
import { useQuery } from '@tanstack/react-query'
import { getProjectFolder } from '#shared/compose/projectRecord.ts'
import { isStackStopped, isStopped } from '#shared/model/swarm/stoppedService.ts'
import { useConnectionId } from '#api/clusterHooks.ts'
import { address } from '#api/pageUrls.ts'
import { useStacksBlock } from '#api/useStackScope.ts'
import type { ObjectAction, ObjectActions } from '#ui/page/ObjectActions.tsx'
import { useActionItem } from '../actions/useActionItem.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { openRebuildDialog } from '../backups/clusterRebuild/openRebuildDialog.tsx'
import { useRebuildDisabledReason } from '../backups/clusterRebuild/RebuildButton.tsx'
import { useBackUpDialog } from '../backups/useBackUpDialog.tsx'
import { openExport } from '../services/ExportDialog.tsx'
import { revisionsQuery } from '../stackDrafts/initialStackSource.ts'
import { openDuplicate, useDeployTargets } from './DuplicateDialog.tsx'
import { useDeployedSource } from './useDeployedSource.ts'
import type { StackRow } from './stackRows.ts'

/** @param stack null if the stack no longer exists */
export function useStackActions(name: string, stack: StackRow | null): ObjectActions {
  const connectionId = useConnectionId()
  const opens = useActionItem()
  const backUp = useBackUpDialog()
  const blocked = useDisabledReason()
  const scopeReason = useStacksBlock()
  const canDeploy = useDeployTargets().length > 0
  const editor = address.editStack(connectionId, name)
  const source = useDeployedSource(connectionId, name)
  const hasNoHistory = useQuery(revisionsQuery(useClient(), connectionId, name)).data?.length === 0
  const hasOrigin = source !== undefined && (source.git ?? getProjectFolder(source)) !== undefined
  const editing: ObjectActions = [
    { label: 'Edit', group: 'change', hasButton: true, icon: IconCode, to: editor },
    {
      label: hasOrigin ? 'Deploy' : 'Review and deploy',
      group: 'change',
      hasButton: true,
      icon: IconListCheck,
      to: address.deployPlan(connectionId, name),
    },
  ]
  const restore: ObjectAction = {
    label: 'Restore from a backup…',
    group: 'data',
    icon: IconRestore,
    disabledReason: useRebuildDisabledReason(),
    run: () => openRebuildDialog(connectionId, { stack: name }),
  }
  if (stack === null) return [...editing, { ...restore, hasButton: true }]
  const start = {
    label: 'Start…',
    group: 'change',
    hasButton: true,
    icon: IconPlayerPlay,
    ...opens({ kind: 'stack.start', stack: name }),
  }
  const adopt = {
    label: 'Adopt this stack…',
    group: 'change',
    icon: IconHistory,
    ...opens({ kind: 'stack.adopt', stack: name }),
  }
  const stop = {
    label: 'Stop…',
    group: 'change',
    hasButton: true,
    icon: IconPlayerStop,
    ...opens({ kind: 'stack.stop', stack: name }),
  }
  return [
    { label: 'Logs', icon: IconFileText, isRowOnly: true, to: address.stackLogs(connectionId, name) },
    ...editing,
    ...(stack.services.some(isStopped) ? [start] : []),
    ...(isStackStopped(stack.services) ? [] : [stop]),
    ...(hasNoHistory ? [adopt] : []),
    {
      label: 'Duplicate…',
      group: 'data',
      icon: IconCopy,
      disabledReason: canDeploy ? null : blocked,
      run: () => openDuplicate(connectionId, name),
    },
    {
      label: 'Export as stack file…',
      group: 'data',
      icon: IconFileExport,
      run: () => openExport({ connectionId, stack: name }),
    },
    {
      label: 'Back up…',
      group: 'data',
      icon: IconArchive,
      disabledReason: blocked ?? scopeReason,
      run: () => backUp({ kind: 'stack', name }),
    },
    restore,
    {
      label: 'Remove…',
      icon: IconTrash,
      isDestructive: true,
      ...opens({ kind: 'stack.remove', stack: name }),
    },
  ]
}
