// The status of the always-on host that watches a cluster.
import { z } from 'zod'

export const clusterHost = z.object({
  /**
   * - `none`: no host watches the cluster.
   * - `outdated`: the host runs another version, so this computer cannot use it.
   * - `clusterUnreachable`: the host responds, but cannot reach the cluster.
   * - `notAttached`: a host watches the cluster, but this installation has not connected that host.
   */
  state: z.enum([
    'none',
    'connecting',
    'connected',
    'unreachable',
    'outdated',
    'clusterUnreachable',
    'notAttached',
  ]),
  /** Empty if the state is `none`. */
  name: z.string(),
  reason: z.string().nullable(),
  /** The host's SSH address, if the state is `notAttached`. */
  address: z.string().optional(),
})
export type ClusterHost = z.infer<typeof clusterHost>

export const NO_HOST: ClusterHost = { state: 'none', name: '', reason: null }

/** Whether a list may lack the host's rows, or show old ones. It must not show an empty state then. */
export const isHostMissing = ({ state }: ClusterHost): boolean =>
  state !== 'none' && state !== 'connected' && state !== 'clusterUnreachable'
