// A single-node swarm can advertise a loopback address on purpose, so this matters only when a node is added.
import { isInRange } from './addresses.ts'

/**
 * Returns null if other servers can use the address. `--force-new-cluster` is no remedy, because the old address
 * stays in the Raft state, and a worker cannot be redirected from its own loopback address.
 */
export const explainLoopbackAddress = (advertised: string): string | null =>
  isInRange(advertised, 'loopback')
    ? `No server can join, because the swarm was created with the loopback address ${advertised}. To create it again, back it up, run “docker swarm leave --force”, and set up the server. Leaving deletes all services, secrets and configs, but no named volumes.`
    : null
