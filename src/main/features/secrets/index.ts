// Docker secrets and configs.
import type { Core } from '../../core/core.ts'
import { configsHandlers, secretsHandlers } from './handlers.ts'
import { secretActions } from './actions.ts'

export { labelObject } from './labelObject.ts'
export { MAX_OBJECT_BYTES } from './objectValue.ts'
export { deleteObject, postObject, nameTakenError, readObject } from './objectRequests.ts'
export { planRotation } from './rotationPlan.ts'

export function createSecretsFeature({ clusters }: Core) {
  return {
    handlers: { secrets: secretsHandlers(clusters), configs: configsHandlers(clusters) },
    actions: secretActions,
  }
}
