// Docker secrets and configs.
import type { Core } from '../../core/core.ts'
import { configsHandlers, secretsHandlers } from './handlers.ts'
import { secretActions } from './actions.ts'

export { labelSecretOrConfig } from './labelSecretOrConfig.ts'
export { versionOfLabel } from './rotationPlan.ts'
export { MAX_OBJECT_BYTES } from './secretOrConfigValue.ts'
export { deleteObject, postObject, nameTakenError, readObject } from './secretAndConfigRequests.ts'

export function createSecretsFeature({ clusters }: Core) {
  return {
    handlers: { secrets: secretsHandlers(clusters), configs: configsHandlers(clusters) },
    actions: secretActions,
  }
}
