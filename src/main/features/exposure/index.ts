// The exposure review and the installation of SSH keys.
import type { Core } from '../../core/core.ts'
import { exposureHandlers, type ExposureDeps } from './handlers.ts'
import { createSshKeyActions } from './installSshKey.ts'

export function createExposureFeature(core: Core, deps: ExposureDeps) {
  return {
    actions: createSshKeyActions(core.deps.homeDir),
    handlers: { exposure: exposureHandlers(core, deps) },
  }
}
