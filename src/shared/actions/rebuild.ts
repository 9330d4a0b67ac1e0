// The action that restores a cluster, a stack or the services of a lost node from backups.
import { z } from 'zod'
import { maskValues } from './apps.ts'
import { acceptDataLoss, describeAction, labelsFor, reference } from './describeAction.ts'

/** `copy` is the path of a cluster definition's manifest at the destination. */
const definitionFields = { destination: reference, copy: z.string().min(1).max(2000) }

export const rebuildScope = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('cluster'), ...definitionFields }),
  z.object({ kind: z.literal('stack'), ...definitionFields, stack: reference }),
  z.object({ kind: z.literal('node'), node: reference }),
])
export type RebuildScope = z.infer<typeof rebuildScope>

const MAX_SECRET_LENGTH = 500_000

export const rebuildCluster = describeAction(
  z.object({
    kind: z.literal('cluster.rebuild'),
    scope: rebuildScope,
    /** Maps old nodes to new nodes, by ID or hostname. Omitted nodes get the proposed replacement. */
    nodes: z.record(reference, reference).default({}),
    /** Values for the secrets that the proposal lists, by name. */
    secrets: z.record(reference, z.string().max(MAX_SECRET_LENGTH)).default({}),
    acceptDataLoss,
  }),
  {
    role: 'admin',
    isShared: true,
    verb: () => 'Restore',
    labels: ({ scope }) =>
      scope.kind === 'node'
        ? labelsFor('node')(scope.node, `Restoring everything from ${scope.node}`, 'restore on another node')
        : scope.kind === 'stack'
          ? labelsFor('stack')(
              scope.stack,
              `Restoring stack ${scope.stack}`,
              `restore from ${scope.destination}`,
            )
          : labelsFor('cluster')('the cluster', 'Restoring the cluster', `restore from ${scope.destination}`),
    commands: () => [],
    withoutSecrets: (request) => ({ ...request, secrets: maskValues(request.secrets) }),
  },
)
