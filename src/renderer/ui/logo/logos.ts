// Finds the logo of an image or a template. Each key is a slug from `simple-icons` with a rule in
// Logo.module.css, and lists its other names: repositories, their owners and template IDs.
import { isApp, readAppRecord } from '#shared/apps/appStateLabels.ts'
import type { Service } from '#shared/model/swarm/service.ts'

const applications = {
  actualbudget: ['actual', 'actual-server'],
  adguard: ['adguardhome', 'adguard-home'],
  audiobookshelf: [],
  ghost: [],
  gitea: [],
  grafana: ['monitoring'],
  immich: ['immich-app'],
  jellyfin: [],
  matomo: [],
  mealie: [],
  n8n: [],
  nextcloud: [],
  ntfy: [],
  paperlessngx: ['paperless', 'paperless-ngx'],
  portainer: [],
  syncthing: [],
  umami: [],
  uptimekuma: ['uptime-kuma'],
  vaultwarden: [],
  vikunja: [],
  wikidotjs: ['requarks', 'wiki-js'],
  wordpress: [],
}

/** Servers and runtimes. They represent a stack that has no well-known application. */
const platforms = {
  caddy: [],
  docker: ['registry'],
  nginx: ['nginxinc', 'web-database'],
  nodedotjs: ['node', 'nodejs'],
  prometheus: ['prom'],
  python: [],
  traefikproxy: ['traefik'],
}

/** They represent a stack only if it runs nothing else. */
const dataStores = {
  clickhouse: [],
  elasticsearch: [],
  mariadb: [],
  meilisearch: [],
  mongodb: ['mongo'],
  mysql: [],
  postgresql: ['postgres'],
  rabbitmq: [],
  redis: [],
}

const namesBySlug: Readonly<Record<string, readonly string[]>> = {
  ...applications,
  ...platforms,
  ...dataStores,
}

export const logoSlugs = Object.keys(namesBySlug)

const slugsByName = new Map(
  Object.entries(namesBySlug).flatMap(([slug, names]) => [slug, ...names].map((name) => [name, slug])),
)

export const findTemplateLogo = (id: string): string | undefined => slugsByName.get(id.toLowerCase())

/** Private registries often use these words for their own images and folders. */
const GENERIC_NAMES = new Set(['docker', 'monitoring', 'node', 'registry'])

/** The repository's name decides, as in `bitnami/redis`, or else its owner, as in `vaultwarden/server`. */
export function findImageLogo(image: string): string | undefined {
  const path = image.split('/')
  const [name = ''] = (path.at(-1) ?? '').split(/[:@]/, 1)
  const owner = path.at(-2) ?? 'library'
  if (owner === 'library' || owner === 'docker.io') return slugsByName.get(name)
  return findBrand(name) ?? findBrand(owner)
}

const findBrand = (name: string) => (GENERIC_NAMES.has(name) ? undefined : slugsByName.get(name))

type ImageAndLabels = Pick<Service, 'image' | 'labels'>

/** Returns the image whose logo represents the services. For an app that is built from source, that is its runtime. */
export function findMainImage(services: readonly ImageAndLabels[]): string | undefined {
  const [main] = sortMainFirst(services)
  return main && isApp(main.labels) ? readAppRecord(main.labels)?.type : main?.image
}

/** Sorts a stack's main application first, and its databases last. */
export const sortMainFirst = <T extends ImageAndLabels>(services: readonly T[]): T[] =>
  services
    .map((service) => ({ service, rank: rankService(service) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ service }) => service)

function rankService({ image, labels }: ImageAndLabels): number {
  if (isApp(labels)) return 0
  if (image.includes('exporter')) return 4
  const slug = findImageLogo(image)
  if (slug === undefined) return 2
  return slug in applications ? 0 : slug in platforms ? 1 : 3
}
