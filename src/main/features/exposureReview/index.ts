// Reviews a cluster for security risks, such as open ports, and installs SSH keys on its nodes.
import type { Core } from '#core/core.ts'
import { exposureHandlers, type ExposureDeps } from './handlers.ts'
import { createSshKeyActions } from './installSshKey.ts'

export function createExposureFeature(core: Core, deps: ExposureDeps) {
  return {
    actions: createSshKeyActions(core.deps.homeDir),
    handlers: { exposure: exposureHandlers(core, deps) },
  }
}
