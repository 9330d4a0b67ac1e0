// The swarm's built-in registry. Every node reaches it on its loopback address, which Docker trusts without a
// certificate by default.
import type { Service } from '../model/swarm/service.ts'

export const registryStack = 'swarm-registry'
/** Runs on a single node and stores the images. */
export const storeService = `${registryStack}_store`
/** Runs on every node and forwards that node's registry requests to the store service. */
export const relayService = `${registryStack}_relay`
export const REGISTRY_PORT = 27_271
export const swarmRegistry = `127.0.0.1:${REGISTRY_PORT}`

export const isInSwarmRegistry = (image: string): boolean => image.startsWith(`${swarmRegistry}/`)

/** Returns undefined if the built-in registry is not set up. */
export const findRegistryStore = <T extends Pick<Service, 'name'>>(services: Iterable<T>): T | undefined =>
  [...services].find(({ name }) => name === storeService)
