// Old images and stopped containers on the demo's nodes, left over from earlier versions and builds.
import { isLocalImage } from '#shared/apps/localImages.ts'
import { DAY_MS } from '#shared/util/unitSizes.ts'
import type { DemoNode } from '../swarmObjectSchemas.ts'
import { digestOf, hash32 } from '../random.ts'
import type { Cluster } from '../swarm/cluster.ts'

export interface DemoImage {
  /** `nginx:1.27@sha256:…` if pulled, `nginx:1.27` if built locally, or empty for a dangling image. */
  readonly name: string
  readonly id: string
  /** Unix time in seconds. */
  readonly created: number
}
export interface LeftoverContainer {
  readonly id: string
  readonly service: string
  readonly image: string
  readonly startedMs: number
  readonly endedMs: number
}

/**
 * Each service's earlier image tags. The last task with a tag stopped `days` days ago. Null means that the
 * task is no longer in the task history.
 */
const EARLIER_TAGS: Readonly<Record<string, ReadonlyArray<readonly [tag: string, days: number | null]>>> = {
  shop_web: [
    ['4.11.3', 0.01],
    ['4.11.2', 6],
    ['4.10.0', 23],
  ],
  shop_api: [
    ['2.31.3', 2],
    ['2.30.1', 31],
  ],
  shop_search: [['1.9.1', 12]],
  shop_checkout: [['3.1.4', 5]],
  edge_traefik: [['v3.1.6', 40]],
  monitoring_grafana: [
    ['11.2.2', 0.2],
    ['11.1.0', 61],
  ],
  monitoring_prometheus: [['v2.54.1', 61]],
  auth_keycloak: [['25.0', null]],
  auth_db: [['15.8-alpine', null]],
}

export const imageId = (name: string): string => /_build@(.+)/.exec(name)?.[1] ?? digestOf(`image ${name}`)

export function getLeftovers(
  cluster: Cluster,
  node: DemoNode,
): { readonly images: DemoImage[]; readonly containers: LeftoverContainer[] } {
  const images: DemoImage[] = []
  const containers: LeftoverContainer[] = []
  // The swarm is 40 days old when the demo begins.
  const startMs = Date.parse(cluster.swarm.createdAt) + 40 * DAY_MS
  for (const [service, versions] of Object.entries(EARLIER_TAGS)) {
    const found = cluster.services.get(cluster.serviceIdByName.get(service) ?? '')
    const currentImage = found?.Spec.TaskTemplate.ContainerSpec?.Image?.split('@')[0]
    if (found === undefined || currentImage === undefined || isLocalImage(currentImage)) continue
    const repository = currentImage.replace(/:[^:/]*$/, '')
    for (const [tag, days] of versions) {
      const chance = hash32(`${node.Description.Hostname} ${service} ${tag}`, 3)
      if (!found.Spec.Mode.Global && chance % 5 > 2) continue
      const tagged = `${repository}:${tag}`
      const name = `${tagged}@${digestOf(tagged)}`
      images.push({ name, id: imageId(name), created: (startMs - ((days ?? 190) + 2) * DAY_MS) / 1000 })
      if (days === null) continue
      const endedMs = startMs - days * DAY_MS
      containers.push({
        id: digestOf(`${node.ID} ${name}`).slice(7),
        service,
        image: name,
        startedMs: endedMs - DAY_MS,
        endedMs,
      })
    }
  }
  if (isBuildNode(cluster, node)) {
    images.push(
      { name: 'ci/build-base:bookworm', id: imageId('ci/build-base'), created: startMs / 1000 - 9 * 86_400 },
      { name: '', id: imageId('left by a build'), created: startMs / 1000 - 86_400 },
      { name: '', id: imageId('left by another build'), created: startMs / 1000 - 3 * 86_400 },
    )
  }
  return { images, containers }
}

/** The demo pretends that images are built on the last node. */
export const isBuildNode = (cluster: Cluster, node: DemoNode): boolean =>
  cluster.serviceIdByName.has('shop_web') && cluster.nodeList.at(-1)?.ID === node.ID
