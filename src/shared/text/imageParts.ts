export interface ImageParts {
  /** Includes the trailing slash. Empty if absent. */
  readonly registry: string
  readonly name: string
  /** Excludes the colon. Empty if absent. */
  readonly tag: string
  /** The first seven characters of the digest. Empty if the image reference has no digest. */
  readonly digest: string
}

/** Splits an image reference for display. `registry` is everything up to the last slash, including the path. */
export function imageParts(image: string): ImageParts {
  const [reference = '', digest = ''] = image.split('@', 2)
  const slash = reference.lastIndexOf('/') + 1
  const rest = reference.slice(slash)
  const colon = rest.indexOf(':')
  return {
    registry: reference.slice(0, slash),
    name: colon < 0 ? rest : rest.slice(0, colon),
    tag: colon < 0 ? '' : rest.slice(colon + 1),
    digest: digest.replace(/^[^:]*:/, '').slice(0, 7),
  }
}
