// Volumes on all reachable nodes, and the network shares behind them. Volumes are changed through actions.
import { z } from 'zod'
import { pinServices } from '../actions/storage.ts'
import { imageReference } from '../services/serviceSpec.ts'
import {
  exportList,
  mountedShare,
  share,
  sharePassword,
  shareProfile,
  shareTest,
} from '../model/data/networkShare.ts'
import { failedMount, volumeInventory, type VolumeInventory } from '../model/data/volume.ts'
import { onConnection } from './cluster.ts'
import { command, query, stream } from './defineMethod.ts'
import { scopedByField } from './stackAccessRules.ts'
import {
  isInStackScope,
  canUseResource,
  ownersOf,
  toStackResources,
  type TokenStackScope,
} from '../access/stackScope.ts'

const name = z.string().trim().min(1, 'Enter a name.').max(100)

/**
 * Keeps only the volumes that the token's stacks created or mount. Hides any other services and containers
 * that also use those volumes.
 */
function filterVolumes(
  all: VolumeInventory,
  scope: TokenStackScope,
  { connectionId }: { readonly connectionId: string },
): VolumeInventory {
  const isInScope = ({ service }: { readonly service: string | null }): boolean =>
    service !== null && scope.has(connectionId, toStackResources('service', service))
  const volumes = all.volumes
    .filter((each) => canUseResource(scope, ownersOf(each, each.services), 'see'))
    .map((each) => ({
      ...each,
      on: each.on.map((onNode) => ({ ...onNode, users: onNode.users.filter(isInScope) })),
      services: each.services.filter((service) => isInStackScope(scope, service)),
      failures: each.failures.filter(isInScope),
    }))
  return { ...all, volumes }
}

export const volumesContract = {
  /**
   * Queries each node once, and emits the updated inventory after each response. The stream ends after the
   * last response. Unreachable nodes are listed with the reason.
   * If `sizes` is true, the volumes are measured too, which is slow if they are large.
   */
  read: stream('latest', onConnection.extend({ sizes: z.boolean().default(false) }), volumeInventory, {
    stacks: { show: filterVolumes },
  }),
  /** Mount failures of a stack's tasks, newest first. Queries only the manager. */
  failures: query(onConnection.extend({ stack: z.string().min(1) }), z.array(failedMount), {
    stacks: scopedByField('stack'),
  }),
  /** The shares that are mounted on each node, as of the last background check. Does not contact the nodes. */
  mounted: query(onConnection, z.array(mountedShare)),
  /** Asks the nodes which of these services have data that is not on a share, and returns their names. */
  confirmLocal: query(onConnection.extend({ pins: pinServices.schema.shape.pins }), z.array(z.string()), {
    role: 'operator',
  }),
  /**
   * Lists the server's NFS exports by running `showmount -e` on one node after another, until the server
   * replies.
   * Can throw AppError `volume.mountFailed` or `host.commandFailed`.
   */
  exports: query(onConnection.extend({ server: z.string().trim().min(1).max(255) }), exportList, {
    role: 'operator',
  }),
  /** A helper image for testing and copying volumes. Prefers one that the cluster already has. */
  image: query(onConnection, z.object({ image: z.string() })),
  /**
   * Tests a network share by running a short job on every schedulable node. The job mounts the share, writes
   * a file, reads it back, measures the speed and cleans up. The stream ends when the test finishes.
   * Canceling the stream stops and removes the job.
   */
  test: stream(
    'latest',
    onConnection.extend({
      share,
      password: sharePassword.default(''),
      /** If no password is given, this profile's saved password is used. */
      profile: z.string().optional(),
      image: imageReference,
      /** Creates the share's folder if it is missing. The folder is not removed after the test. */
      createFolder: z.boolean().optional(),
      /** Limits the test to these node IDs. */
      nodes: z.array(z.string().min(1)).max(500).optional(),
    }),
    shareTest,
    { role: 'operator' },
  ),
  /** Tests on one node whether mounts of an NFS volume need `nocopy`. True if the share cannot be tested. */
  needsNoCopy: command(
    onConnection.extend({ options: z.record(z.string().max(100), z.string().max(4000)) }),
    z.boolean(),
  ),
  /** All real clusters share one list. The demo has a sample instead. */
  profiles: query(z.object({ connectionId: z.string().optional() }).optional(), z.array(shareProfile), {
    clusters: 'none',
  }),
  /**
   * Saves a network share as a profile. If `password` is omitted, an existing profile keeps its password, and
   * a new one copies it from the profile `passwordOf`.
   * Throws AppError `object.name` if the name is taken.
   */
  saveProfile: command(
    z.object({
      id: z.string().optional(),
      name,
      share,
      password: sharePassword.optional(),
      passwordOf: z.string().optional(),
    }),
    shareProfile,
  ),
  removeProfile: command(z.object({ id: z.string() }), z.void()),
}
