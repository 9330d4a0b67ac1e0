// Docker secrets and configs.
import type { Caller } from '#shared/contract/index.ts'
import type { ActionTools, GetTools } from '#core/actions/actionTools.ts'
import type { Core } from '#core/core.ts'
import { configsHandlers, secretsHandlers } from './handlers.ts'
import { secretActions } from './actions.ts'

export { followPasswords } from './followPasswords.ts'
export { labelSecretOrConfig } from './labelSecretOrConfig.ts'
export { getOriginalName, versionOfLabel } from './rotationPlan.ts'
export { MAX_OBJECT_BYTES } from './secretOrConfigValue.ts'
export { deleteObject, postObject, nameTakenError, readObject } from './secretAndConfigRequests.ts'

export function createSecretsFeature({ clusters }: Core, getTools: GetTools) {
  return {
    handlers: { secrets: secretsHandlers(clusters, getTools), configs: configsHandlers(clusters) },
    actions: secretActions,
    tools: ({ id }: ActionTools['connection'], { access }: Caller) => ({
      mayReadSecrets: () => access?.role !== 'viewer' && !clusters.connection(id).readOnly,
    }),
  }
}
