// Finds the image that a registry's web page describes.

/** Each pattern matches the start of an address without its scheme. */
const PAGES: readonly (readonly [page: RegExp, image: string])[] = [
  [/^hub\.docker\.com\/_\/([\w.-]+)/, '$1'],
  [/^hub\.docker\.com\/(?:r|u|repository(?:\/docker)?)\/([\w.-]+\/[\w.-]+)/, '$1'],
  [/^hub\.docker\.com\/layers\/(?:[\w.-]+\/)?([\w.-]+\/[\w.-]+)\/([\w.-]+)\/images\//, '$1:$2'],
  [/^hub\.docker\.com\/layers\/([\w.-]+\/[\w.-]+)\/([\w.-]+)/, '$1:$2'],
  [/^quay\.io\/repository\/([\w.-]+\/[\w.-]+)/, 'quay.io/$1'],
  [/^gallery\.ecr\.aws\/([\w./-]+\w)/, 'public.ecr.aws/$1'],
  [/^github\.com\/([\w-]+)\/[\w.-]+\/pkgs\/container\/([\w.%-]+)/, 'ghcr.io/$1/$2'],
  [/^github\.com\/(?:orgs|users)\/([\w-]+)\/packages\/container\/(?:package\/)?([\w.%-]+)/, 'ghcr.io/$1/$2'],
  [/^(?:(?:ghcr|quay|lscr|docker)\.io|public\.ecr\.aws)\/[\w./:@-]+[\w.-](?=\/?(?:[?#]|$))/, '$&'],
]

/** Returns null for any other text. */
export function findImageOfPage(url: string): string | null {
  const address = url.replace(/^(?:https?:\/\/)?(?:www\.|registry\.(?=hub\.))?/, '')
  for (const [page, template] of PAGES) {
    const match = page.exec(address)?.[0]
    if (match === undefined) continue
    const image = match
      .replace(page, template)
      .replace(/%2F/gi, '/')
      .replace(/^library\//, '')
      // GitHub's owners may have capitals, but repositories of images cannot.
      .replace(/^[^:]+/, (repository) => repository.toLowerCase())
    const tag = /[?&]tag=([\w.-]+)/.exec(address)?.[1]
    return tag === undefined || image.includes(':') ? image : `${image}:${tag}`
  }
  return null
}
