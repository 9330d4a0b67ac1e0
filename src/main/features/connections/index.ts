// Saved connections to clusters.
import type { Core } from '../../core/core.ts'
import { connectionsHandlers, type HandlerDeps } from './handlers.ts'

type ConnectionsFeatureDeps = Pick<
  HandlerDeps,
  'operations' | 'terminals' | 'metrics' | 'troubleSince' | 'problems'
>

export function createConnectionsFeature(core: Core, deps: ConnectionsFeatureDeps) {
  return { handlers: { connections: connectionsHandlers({ ...core, ...deps, audit: core.store.audit }) } }
}
