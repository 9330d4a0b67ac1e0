// Docker secrets and configs.
import type { Core } from '../../core/core.ts'
import { configsHandlers, secretsHandlers } from './handlers.ts'
import { secretActions } from './actions.ts'

export function createSecretsFeature({ clusters }: Core) {
  return {
    handlers: { secrets: secretsHandlers(clusters), configs: configsHandlers(clusters) },
    actions: secretActions,
  }
}
