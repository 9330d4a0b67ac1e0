import type { AppData } from '../model/apps/app.ts'
import type { SwarmNode } from '../model/swarm/node.ts'
import type { Service } from '../model/swarm/service.ts'
import { isTraefik, readProxySettings } from '../network/proxyService.ts'

const MAX_DEFAULT_REPLICAS = 3

/**
 * Returns one replica per available node, up to `MAX_DEFAULT_REPLICAS`. Two kinds of apps get a single
 * replica:
 * - An app with volumes, because it is pinned to a node.
 * - An app that stores data in files, because tasks cannot share those files.
 */
export const defaultReplicas = (
  nodes: ReadonlyArray<Pick<SwarmNode, 'state' | 'availability'>>,
  volumes: readonly unknown[],
  data: AppData | null | undefined,
): number => {
  const ready = nodes.filter(({ state, availability }) => state === 'ready' && availability === 'active')
  return volumes.length > 0 || data ? 1 : Math.min(MAX_DEFAULT_REPLICAS, Math.max(1, ready.length))
}

/** Returns one volume for each of the app's data folders. */
export const volumesFor = (
  app: string,
  paths: readonly string[],
): Array<{ readonly name: string; readonly path: string }> =>
  paths.map((path, index) => ({ name: `${app}-data${index === 0 ? '' : index + 1}`, path }))

/** Returns `APP.DOMAIN`, or an empty string if Traefik has no base domain for apps. */
export function defaultDomain(
  app: string,
  services: ReadonlyArray<Pick<Service, 'image' | 'labels'>>,
): string {
  const traefik = services.find(({ image }) => isTraefik(image))
  const parent = traefik === undefined ? '' : (readProxySettings(traefik.labels)?.domain ?? '')
  return parent === '' || app === '' ? '' : `${app}.${parent}`
}
