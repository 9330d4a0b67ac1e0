// Parses image references and formats them in Docker's "familiar" form: with a tag, without docker.io/library.

export interface ParsedImage {
  /** For example `docker.io` or `registry.lab:5000`. */
  readonly registry: string
  /** For example `library/nginx`. */
  readonly path: string
  readonly tag: string | null
  /** For example `sha256:…`. */
  readonly digest: string | null
}

/**
 * As in Docker, the first segment is a registry if it is `localhost` or has a dot, colon or uppercase letter.
 */
export function parseImage(reference: string): ParsedImage {
  const [name = '', digest = null] = reference.split('@', 2)
  const slash = name.indexOf('/')
  const first = slash === -1 ? '' : name.slice(0, slash)
  const isRegistry = /[.:]/.test(first) || first === 'localhost' || first.toLowerCase() !== first
  const registryHost = isRegistry ? first : 'docker.io'
  const registry = registryHost === 'index.docker.io' ? 'docker.io' : registryHost
  const rest = isRegistry ? name.slice(slash + 1) : name
  const colon = rest.lastIndexOf(':')
  const tag = colon === -1 ? null : rest.slice(colon + 1)
  const bare = colon === -1 ? rest : rest.slice(0, colon)
  const path = registry === 'docker.io' && !bare.includes('/') ? `library/${bare}` : bare
  return { registry, path, tag, digest }
}

/** The Docker CLI passes an image ID through unchanged, and Swarm rejects it. */
export const isImageId = (reference: string): boolean => /^[a-f\d]{64}$/.test(reference)

/** `docker.io/library/nginx` → `nginx:latest`. No default tag is added if the reference has a digest. */
export function toFamiliarImage(reference: string): string {
  if (isImageId(reference)) return reference
  const { registry, path, tag, digest } = parseImage(reference)
  const name = registry === 'docker.io' ? path.replace(/^library\/([^/]+)$/, '$1') : `${registry}/${path}`
  const tagSuffix = tag !== null ? `:${tag}` : digest === null ? ':latest' : ''
  return `${name}${tagSuffix}${digest === null ? '' : `@${digest}`}`
}
