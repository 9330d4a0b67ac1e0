// A swarm's own registry, as pages and main know it. Every node reaches it at its own loopback address, which Docker trusts
// without a certificate. Pure.
import type { Service } from '../model/service.ts'

export const registryStack = 'swarm-registry'
/** Keeps the images, on one node. */
export const storeService = `${registryStack}_store`
/** Runs on every node, and passes that node's requests on to the store. */
export const relayService = `${registryStack}_relay`
export const registryPort = 27_271
export const swarmRegistry = `127.0.0.1:${registryPort}`

export const isInSwarmRegistry = (image: string): boolean => image.startsWith(`${swarmRegistry}/`)

/** Undefined where the swarm has no registry of its own. */
export const storeIn = <Each extends Pick<Service, 'name'>>(services: Iterable<Each>): Each | undefined =>
  [...services].find(({ name }) => name === storeService)
