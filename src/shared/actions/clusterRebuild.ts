// The action that restores a cluster, a stack or the services of a lost node from backups.
import { z } from 'zod'
import { maskValues } from './apps.ts'
import { acceptDataLoss, acceptOutage, describeAction, labelsFor } from './describeAction.ts'
import { reference } from '../model/reference.ts'

/** Identifies a saved cluster definition by its backup destination and manifest path (`copy`). */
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
    /**
     * Maps old nodes to new nodes, by ID or hostname. A node that is not listed is replaced with the node
     * that `rebuild.propose` suggests.
     */
    nodes: z.record(reference, reference).default({}),
    /** The values that the user entered for the secrets listed by `rebuild.propose`, keyed by secret name. */
    secrets: z.record(reference, z.string().max(MAX_SECRET_LENGTH)).default({}),
    /**
     * Chooses between a full backup and a later, much smaller one. Maps the `key` of an entry in the `backups`
     * of `rebuild.propose` to the `path` of an option. An entry that is not listed gets the proposed backup.
     */
    backups: z.record(z.string().max(5000), definitionFields.copy).optional(),
    /** If no node meets all constraints of a service, drops the constraints that the closest node does not meet. */
    dropConstraints: z.boolean().optional(),
    /** If a registry no longer has a service's image digest, uses the current image of the same tag. */
    useCurrentImages: z.boolean().optional(),
    acceptDataLoss,
    acceptOutage,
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

export const clusterRebuildDescriptions = [rebuildCluster] as const
