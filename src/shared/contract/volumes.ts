// Volumes on all nodes that can be reached, and shares on the network to make them of. What changes volumes are actions.
import { z } from 'zod'
import { imageReference } from '../model/serviceSpec.ts'
import { exportList, mountedShare, share, sharePassword, shareProfile, shareTest } from '../model/share.ts'
import { failedMount, volumesReading, type VolumesReading } from '../model/volume.ts'
import { onConnection } from './cluster.ts'
import { command, query, stream } from './define.ts'
import { named } from './forStacks.ts'
import { isIn, mayUse, ownersOf, parts, type OwnStacks } from '../access/stackParts.ts'

const name = z.string().trim().min(1, 'Enter a name.').max(100)

/** Those that the stacks made or mount, without the services and containers of others. */
function ownVolumes(
  all: VolumesReading,
  own: OwnStacks,
  { connectionId }: { readonly connectionId: string },
): VolumesReading {
  const isOwn = ({ service }: { readonly service: string | null }): boolean =>
    service !== null && own.has(connectionId, parts('service', service))
  const volumes = all.volumes
    .filter((each) => mayUse(own, ownersOf(each, each.services), 'see'))
    .map((each) => ({
      ...each,
      on: each.on.map((there) => ({ ...there, users: there.users.filter(isOwn) })),
      services: each.services.filter((service) => isIn(own, service)),
      failures: each.failures.filter(isOwn),
    }))
  return { ...all, volumes }
}

export const volumesContract = {
  /**
   * Reads every node over its link, once; the whole again with each answer, and ends. `sizes` asks each engine to count,
   * which takes long where volumes are large. A node that cannot be asked is named with the reason.
   */
  read: stream('latest', onConnection.extend({ sizes: z.boolean().default(false) }), volumesReading, {
    stacks: { show: ownVolumes },
  }),
  /** Mounts that tasks of a stack’s services fail at, the newest first. Asks the manager alone, no node. */
  failures: query(onConnection.extend({ stack: z.string().min(1) }), z.array(failedMount), {
    stacks: named('stack'),
  }),
  /** The shares that are mounted on each node, as of the last background check. Asks no node. */
  mounted: query(onConnection, z.array(mountedShare)),
  /** `showmount -e`, on the first node that the server tells. Errors: `volume.mountFailed`, `host.commandFailed`. */
  exports: query(onConnection.extend({ server: z.string().trim().min(1).max(255) }), exportList, {
    role: 'operator',
  }),
  /** An image for tests and copies that the cluster has already, else one that it would pull. */
  image: query(onConnection, z.object({ image: z.string() })),
  /**
   * Mounts, writes, reads back and measures on every node that takes tasks, by a short-lived job; nothing stays. Ends by
   * itself; stopping to read it stops the test and removes it.
   */
  test: stream(
    'latest',
    onConnection.extend({
      share,
      password: sharePassword.default(''),
      /** Uses the password kept with this profile where none is given. */
      profile: z.string().optional(),
      image: imageReference,
      /** Creates the share's folder first if it is missing. The folder stays. */
      createFolder: z.boolean().optional(),
      /** Only these nodes, by id. */
      nodes: z.array(z.string().min(1)).max(500).optional(),
    }),
    shareTest,
    { role: 'operator' },
  ),
  profiles: query(z.object({}).optional(), z.array(shareProfile), { clusters: 'none' }),
  /**
   * Without a password, the one that is kept stays; a new profile has that of `passwordOf`, which it was filled in from.
   * Errors: `object.name` where another profile has the name.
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
