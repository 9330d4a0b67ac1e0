// What a new app gets where nobody chose it.
import type { AppData } from '../model/app.ts'
import type { SwarmNode } from '../model/node.ts'
import type { Service } from '../model/service.ts'
import { isTraefik, settingsIn } from './proxyService.ts'

/** A task on each of so many nodes. */
const most = 3

/**
 * Tasks on several nodes, but for an app with volumes: those on a node's own disk keep it there; and for one that keeps data in
 * its own files, where each task would have others.
 */
export const usualReplicas = (
  nodes: ReadonlyArray<Pick<SwarmNode, 'state' | 'availability'>>,
  volumes: readonly unknown[],
  data: AppData | null | undefined,
): number => {
  const ready = nodes.filter(({ state, availability }) => state === 'ready' && availability === 'active')
  return volumes.length > 0 || data ? 1 : Math.min(most, Math.max(1, ready.length))
}

/** A volume for each folder that an app keeps data in. */
export const volumesFor = (
  app: string,
  paths: readonly string[],
): Array<{ readonly name: string; readonly path: string }> =>
  paths.map((path, index) => ({ name: `${app}-data${index === 0 ? '' : index + 1}`, path }))

/** `APP.DOMAIN`, where the swarm's Traefik has a domain for apps; else empty. */
export function usualDomain(app: string, services: ReadonlyArray<Pick<Service, 'image' | 'labels'>>): string {
  const traefik = services.find(({ image }) => isTraefik(image))
  const parent = traefik === undefined ? '' : (settingsIn(traefik.labels)?.domain ?? '')
  return parent === '' || app === '' ? '' : `${app}.${parent}`
}
