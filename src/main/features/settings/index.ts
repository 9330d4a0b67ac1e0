// Information about this Swarmdeck installation.
import type { Core } from '#core/core.ts'
import type { Lease } from '#core/store/crossProcessLease.ts'
import { appHandlers } from './handlers.ts'

interface SettingsFeatureDeps {
  readonly lease: Lease | null
  readonly alwaysOnHost: () => {
    readonly name: string
    readonly here: boolean
    readonly reachable?: boolean
  } | null
}

export function createSettingsFeature({ deps, store }: Core, { lease, alwaysOnHost }: SettingsFeatureDeps) {
  return { handlers: { app: appHandlers(deps, store, lease, alwaysOnHost) } }
}
