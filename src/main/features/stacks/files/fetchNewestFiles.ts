// Fetches the newest files from a stack's repository, and merges in the edits that were made in Swarmdeck.
import type { GitLocation, GitOrigin, StackSource } from '#shared/model/swarm/stack.ts'
import type { GitDeps } from '#core/git/runGit.ts'
import { alignTranslations } from './alignTranslations.ts'
import { findChangedSecrets, mergeSecretFiles, type SecretMergeOptions } from './mergeSecretFiles.ts'
import { mergeStackFiles, type FindBase, type MergedSource, type MergeOptions } from './mergeStackFiles.ts'
import { digestComposeFiles, readEarlierCommit, readRepository, type GitSource } from './readRepository.ts'
import { setAsideGenerated, type Translate } from './translateProject.ts'

export interface NewestFiles extends MergedSource {
  /** True if the deployed commit no longer exists, so that edits cannot be told from the repository's changes. */
  readonly isBaseMissing: boolean
  /** The keys of the secrets whose name or value the new commits changed. Undefined if that is unknown. */
  readonly changedSecrets?: readonly string[] | undefined
}

/**
 * Throws the same errors as `readRepository`.
 * @param deployed the files of the last deploy
 */
export async function fetchNewestFiles(
  deployed: GitSource,
  location: GitLocation,
  options: MergeOptions &
    SecretMergeOptions & { readonly replacesRotated?: boolean; readonly translate?: Translate | null },
): Promise<NewestFiles> {
  const { git, translate, signal } = options
  const { source: committed } = await readRepository(location, git, signal)
  const fetched = translate?.(committed) ?? committed
  const isSameCommit = fetched.git.commit === deployed.git.commit && location.path === deployed.git.path
  const original = isSameCommit ? committed : await readMergeBase(deployed.git, location.url, git, signal)
  const earlier = original && (translate?.(original, { isBase: true }) ?? original)
  const generated = translate ? setAsideGenerated(deployed, earlier ?? fetched) : undefined
  const edited = generated?.source ?? deployed
  const paths = new Set(fetched.files.map((file) => file.path))
  // The main Compose file may have been renamed.
  const [oldMain = '', newMain = ''] = [deployed.compose[0], fetched.compose[0]]
  const isRenamed = !paths.has(oldMain) && (earlier?.compose[0] ?? oldMain) === oldMain
  const rename = (path: string): string => (isRenamed && path === oldMain ? newMain : path)
  const withNewPaths = (source: StackSource): StackSource => ({
    ...source,
    compose: source.compose.map(rename),
    files: source.files.map((file) => ({ ...file, path: rename(file.path) })),
  })
  const { composeDigest = digestComposeFiles(deployed) } = deployed.git
  const { ours, base, unclear } = alignTranslations(
    { ours: withNewPaths(edited), base: earlier && withNewPaths(earlier), theirs: fetched },
    composeDigest,
  )
  const isEdited = composeDigest !== digestComposeFiles(edited)
  const findBase: FindBase = (path) => {
    if (base !== null) return base.files.find((file) => file.path === path)
    if (isEdited && ours.compose.includes(path)) return null
    return paths.has(path) || ours.compose.includes(path)
      ? ours.files.find((file) => file.path === path)
      : undefined
  }
  const withSettings = ({ files }: StackSource): StackSource => ({ ...ours, files })
  const changedSecrets = base
    ? await findChangedSecrets(withSettings(base), withSettings(fetched), options)
    : undefined
  const replacedSecrets = options.replacesRotated ? changedSecrets : undefined
  const { source, conflicts } = await mergeStackFiles(findBase, ours, fetched, {
    ...options,
    replacedSecrets,
    unclear,
  })
  const keepsFileList =
    (ours.compose.join() !== base?.compose.join() || ours.compose.some((path) => !paths.has(path))) &&
    ours.compose.every((path) => source.files.some((file) => file.path === path))
  const merged = {
    ...source,
    compose: keepsFileList ? ours.compose : fetched.compose,
    kept: (deployed.kept ?? []).filter((each) => !paths.has(each)),
    git: fetched.git,
    code: fetched.code,
    listings: fetched.listings,
  }
  const withSecrets = await mergeSecretFiles(base, ours, merged, options)
  return {
    source: generated?.restore(withSecrets.source) ?? withSecrets.source,
    conflicts: [...conflicts, ...withSecrets.conflicts],
    isBaseMissing: base === null,
    changedSecrets,
  }
}

/** Reads the deployed commit's files. If the repository URL has changed, tries the new URL first. */
async function readMergeBase(
  deployed: GitOrigin,
  url: string,
  deps: GitDeps,
  signal: AbortSignal,
): Promise<GitSource | null> {
  const fromNewUrl = await readEarlierCommit({ ...deployed, url }, deps, signal)
  if (fromNewUrl !== null || url === deployed.url) return fromNewUrl?.source ?? null
  const fromOldUrl = await readEarlierCommit(deployed, deps, signal).catch(() => null)
  signal.throwIfAborted()
  return fromOldUrl?.source ?? null
}
