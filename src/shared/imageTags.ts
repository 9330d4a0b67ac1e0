// The tags of the third-party images that Swarmdeck deploys for templates, Traefik, the built-in registry,
// databases, builds and helpers. If upstream publishes a tag that follows its fixes, use that tag. Ghost,
// Gitea, Jellyfin and Matomo release their fixes as minor versions.

const tags = {
  alpine: '3.24',
  'actualbudget/actual-server': '26.11.0',
  'adguard/adguardhome': 'v1.0.0',
  'binwiederhier/ntfy': 'v2.38',
  busybox: '1.37',
  'deluan/navidrome': '0.64.2',
  'denoland/deno': '2.9.8',
  'ghcr.io/advplyr/audiobookshelf': '2.38.0',
  'ghcr.io/immich-app/immich-machine-learning': 'v3.4.2',
  'ghcr.io/immich-app/immich-server': 'v3.4.2',
  'ghcr.io/immich-app/postgres': '14-vectorchord0.4.3-pgvectors0.2.0',
  'ghcr.io/mealie-recipes/mealie': 'v3.31.0',
  'ghcr.io/paperless-ngx/paperless-ngx': '3.5',
  'ghcr.io/requarks/wiki': '2.5',
  'ghcr.io/umami-software/umami': '3.5',
  ghost: '6-alpine',
  'gitea/gitea': '28',
  golang: '1.27',
  'grafana/grafana': '12.4',
  'jellyfin/jellyfin': '12',
  'louislam/uptime-kuma': '2',
  // Never change a database's major version here. Swarmdeck offers the new tag as an update for deployed
  // stacks, and a new major version may be unable to read their data.
  mariadb: '11.8',
  matomo: '5-apache',
  'miniflux/miniflux': '2.3.5',
  mysql: '8.4',
  'n8nio/n8n': '2.49.6',
  // Nextcloud cannot skip a major version, and a deployed stack may have skipped a template update.
  nextcloud: '33-apache',
  nginx: '1.30-alpine',
  postgres: '17-alpine',
  'prom/node-exporter': 'v1.13.1',
  'prom/prometheus': 'v3.13.5',
  redis: '8.4-alpine',
  // Registry 3 reads /etc/distribution/config.yml, whereas version 2 read /etc/docker/registry/config.yml.
  registry: '3.1',
  // Backups depend on restic's output and exit codes, and nodes without internet access have only this tag.
  'restic/restic': '0.18.1',
  'syncthing/syncthing': '2.1',
  traefik: 'v3.7',
  'traefik/whoami': 'v1.12',
  'valkey/valkey': '8.1',
  'vaultwarden/server': '1.37.5',
  'vikunja/vikunja': '2.8',
  wordpress: '7.1-apache',
} as const

/** The versions that can be added to an app as its database, newest first. */
export const databaseTags = {
  postgres: ['18', '17', '16', '15'],
  mariadb: ['12.3', '11.8', '11.4', '10.11'],
  redis: ['8.10', '7.4'],
  mongo: ['8.0', '7.0'],
} as const

export type PinnedRepository = keyof typeof tags

export const pinnedImages: readonly string[] = Object.entries(tags).map(([name, tag]) => `${name}:${tag}`)

/** For example, `nginx:1.30-alpine`. */
export const pinnedImage = (repository: PinnedRepository): string => `${repository}:${tags[repository]}`

/** The tag without its prefix and variant, as in `1.30`. */
export const pinnedVersion = (repository: PinnedRepository): string =>
  tags[repository].replace(/^v/, '').replace(/-.*/, '')
