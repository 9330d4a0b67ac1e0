// Fake registry data, so that the demo never contacts a real registry.
import { AppError } from '#shared/errors.ts'
import { digestOf } from './random.ts'

const newerTagsByImage: Readonly<Record<string, readonly string[]>> = {
  'library/traefik': ['v3.2.1', 'v3.2.3', 'v3.3.0'],
  'library/postgres': ['15.8-alpine', '16.4-alpine', '16.6-alpine', '17.2-alpine'],
  'library/redis': ['7.4-alpine', '8.0-alpine'],
  'prom/prometheus': ['v2.55.1', 'v3.0.1'],
  'prom/node-exporter': ['v1.8.2'],
  'grafana/grafana': ['11.3.0', '11.3.2', '11.4.0'],
  'keycloak/keycloak': ['26.0', '26.1'],
  'shop/web': ['4.11.3', '4.12.0'],
  'shop/api': ['2.31.4', '2.31.5'],
  'shop/search': ['1.9.1', '1.9.2'],
  'shop/checkout': ['3.1.4', '3.2.0'],
}

/** Returns null for private images, which require credentials. */
export const demoTags = (path: string): readonly string[] | null =>
  path.startsWith('ops/') ? null : (newerTagsByImage[path] ?? [])

export const demoDigest = (reference: string): string => digestOf(reference)

interface Repository {
  readonly registry: string
  readonly path: string
}

export const demoRegistry = {
  tags: async ({ registry, path }: Repository): Promise<string[]> => {
    const tags = demoTags(path)
    if (tags !== null) return [...tags]
    throw new AppError('registry.refused', `${registry} requires credentials.`, {
      hint: 'Save them in Settings ▸ Registries.',
    })
  },
  digest: async ({ registry, path }: Repository, tag: string) => {
    const name = registry === 'docker.io' ? path.replace(/^library\//, '') : `${registry}/${path}`
    return demoDigest(`${name}:${tag}`)
  },
}
