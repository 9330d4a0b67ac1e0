// Finds the shares whose file server is one of the swarm's nodes.
import { getNodeAddress, type SwarmNode } from '../model/swarm/node.ts'
import type { Service } from '../model/swarm/service.ts'
import { splitLocation } from './shareLocation.ts'

/** Does not recognize a node's other addresses or DNS names. */
export const isNodeServer = (node: SwarmNode, server: string): boolean =>
  server !== '' && [getNodeAddress(node), node.hostname.toLowerCase()].includes(server.toLowerCase())

export const usesShareOn = (node: SwarmNode, { data }: Pick<Service, 'data'>): boolean =>
  Object.values(data.shareLocations ?? {}).some((each) => isNodeServer(node, splitLocation(each).server))
