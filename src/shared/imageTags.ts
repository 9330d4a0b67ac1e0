// The tags of the third-party images that Swarmdeck deploys for templates, Traefik, the built-in registry,
// databases and the network test.

const tags = {
  alpine: '3.24.1',
  'actualbudget/actual-server': '26.9.0',
  'adguard/adguardhome': 'v0.107.79',
  'binwiederhier/ntfy': 'v2.13.0',
  busybox: '1.37',
  'deluan/navidrome': '0.63.2',
  'ghcr.io/advplyr/audiobookshelf': '2.36.0',
  'ghcr.io/immich-app/immich-machine-learning': 'v3.0.2',
  'ghcr.io/immich-app/immich-server': 'v3.0.2',
  'ghcr.io/immich-app/postgres': '14-vectorchord0.4.3-pgvectors0.2.0',
  'ghcr.io/mealie-recipes/mealie': 'v3.3.2',
  'ghcr.io/paperless-ngx/paperless-ngx': '3.0.5',
  'ghcr.io/requarks/wiki': '2.5.314',
  'ghcr.io/umami-software/umami': '3.0.3',
  ghost: '6.59.0-alpine',
  'gitea/gitea': '1.25.4',
  'grafana/grafana': '12.3.1',
  'jellyfin/jellyfin': '10.11.11',
  'louislam/uptime-kuma': '2.5.3',
  // Never change a database's major version here. Swarmdeck offers the new tag as an update for deployed
  // stacks, and a new major version may be unable to read their data.
  mariadb: '11.8.8',
  matomo: '5.13.0-apache',
  'miniflux/miniflux': '2.3.3',
  mysql: '8.4.11',
  'n8nio/n8n': '2.30.8',
  nextcloud: '33.0.8-apache',
  nginx: '1.30.4-alpine',
  postgres: '17.11-alpine',
  'prom/node-exporter': 'v1.12.1',
  'prom/prometheus': 'v3.13.2',
  redis: '8.4.6-alpine',
  // Registry 3 reads /etc/distribution/config.yml, whereas version 2 read /etc/docker/registry/config.yml.
  registry: '3.1.1',
  'syncthing/syncthing': '2.1.3',
  traefik: 'v3.7.11',
  'traefik/whoami': 'v1.11.0',
  'valkey/valkey': '8.1.4',
  'vaultwarden/server': '1.37.2',
  'vikunja/vikunja': '2.5.0',
  wordpress: '7.1.0-apache',
} as const

/** The versions that can be added to an app as its database, newest first. */
export const databaseTags = {
  postgres: ['18.6', '17.11', '16.15', '15.19'],
  mariadb: ['12.3.2', '11.8.8', '11.4.12', '10.11.18'],
  redis: ['8.10.1', '7.4.11'],
  mongo: ['8.0.29', '7.0.40'],
} as const

export type PinnedRepository = keyof typeof tags

export const pinnedImages: readonly string[] = Object.entries(tags).map(([name, tag]) => `${name}:${tag}`)

/** For example, `nginx:1.30.4-alpine`. */
export const pinnedImage = (repository: PinnedRepository): string => `${repository}:${tags[repository]}`

/** The tag without its prefix and variant, as in `1.30.4`. */
export const pinnedVersion = (repository: PinnedRepository): string =>
  tags[repository].replace(/^v/, '').replace(/-.*/, '')
