// Interprets the digests that Docker lists for an image. The classic image store records a digest only after a
// pull or push. The containerd store uses the digest as the image's ID, so even a local build has a digest.

export interface ImageIdentity {
  readonly id: string
  /** For example, `nginx:1.27`. The containerd store also lists a reference that was pulled by digest. */
  readonly tags: readonly string[]
  /** For example, `nginx@sha256:…`. */
  readonly digests: readonly string[]
}

export const isInContainerdStore = ({ id, digests }: Omit<ImageIdentity, 'tags'>): boolean =>
  digests.some((each) => each.endsWith(`@${id}`))

/** `registry:5000/web:1@sha256:…` → `registry:5000/web` */
export const repositoryOf = (reference: string): string => reference.replace(/(?::[^/@]+)?(?:@.*)?$/, '')

/** Returns every `NAME@DIGEST` of the image. The containerd store's image list has only one of them. */
export const listRepoDigests = (image: ImageIdentity): readonly string[] =>
  isInContainerdStore(image)
    ? [...new Set([...image.digests, ...image.tags.map((tag) => `${repositoryOf(tag)}@${image.id}`)])]
    : image.digests

/** Docker lists Docker Hub images without the registry prefix. */
export const toFamiliarName = (reference: string): string =>
  reference.replace(/^docker\.io\/(?:library\/)?/, '')
export const toFamiliarRepository = (reference: string): string => repositoryOf(toFamiliarName(reference))
