// Runs actions without starting Swarmdeck. The test supplies the actions' dependencies, which are called tools.
import { bindTools } from '#core/actions/defineAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { alwaysOnActions } from '../../main/features/alwaysOnHost/actions.ts'
import { appActions } from '../../main/features/apps/actions.ts'
import { backupActions } from '../../main/features/backups/actions.ts'
import { clusterActions } from '../../main/features/cluster/actions.ts'
import { databaseActions } from '../../main/features/databases/actions.ts'
import { createSshKeyActions } from '../../main/features/exposureReview/installSshKey.ts'
import { imageActions } from '../../main/features/images/actions.ts'
import { networkActions } from '../../main/features/networks/actions.ts'
import { nodeActions } from '../../main/features/nodes/actions.ts'
import { nodeUpdateActions } from '../../main/features/nodeUpdates/actions.ts'
import { rebuildActions } from '../../main/features/clusterRebuild/actions.ts'
import { secretActions } from '../../main/features/secrets/actions.ts'
import { serviceActions } from '../../main/features/services/actions.ts'
import { setupActions } from '../../main/features/setup/actions.ts'
import { stackActions } from '../../main/features/stacks/actions.ts'
import { standaloneActions } from '../../main/features/composeProjects/actions.ts'
import { storageActions } from '../../main/features/storage/actions.ts'
import { moveActions } from '../../main/features/storage/moveService/moveFeature.ts'
import { taskActions } from '../../main/features/tasks/actions.ts'
import { createActionRegistry } from '../../main/features/operations/actionRegistry.ts'
import { toolsWith } from './actionDepsFixture.ts'
import { shareLocationActions } from '../../main/features/shareLocations/index.ts'

const table = bindTools(
  {
    ...alwaysOnActions,
    ...appActions,
    ...backupActions,
    ...clusterActions,
    ...databaseActions,
    ...createSshKeyActions('/nonexistent'),
    ...imageActions,
    ...networkActions,
    ...nodeActions,
    ...nodeUpdateActions,
    ...rebuildActions,
    ...secretActions,
    ...serviceActions,
    ...setupActions,
    ...stackActions,
    ...standaloneActions,
    ...storageActions,
    ...moveActions,
    ...shareLocationActions,
    ...taskActions,
  },
  toolsWith,
)

export const actionRegistry = createActionRegistry<ActionTools>(() => table)
export const { preview: previewAction, run: runAction } = actionRegistry
