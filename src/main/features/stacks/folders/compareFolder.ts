// Decides which files a deploy writes to a folder's volume, or deletes from it. The app's own files always stay.
import type { FileChoices } from '#shared/model/swarm/stack.ts'
import type { Manifest } from '#core/compose/folderManifest.ts'
import { isAtOrBelow } from '#core/compose/mountedFiles.ts'

export interface FolderVersions {
  readonly next: Manifest
  /** The versions that the volume may have, as after a failed deploy. Null if they are unknown. */
  readonly applied: readonly Manifest[] | null
  /** Every version that a node still has. */
  readonly kept: readonly Manifest[]
}

export interface FolderRules {
  /** True for a path that an update never changes. */
  readonly isSkipped: (path: string) => boolean
  readonly choiceFor: (path: string) => FileChoices[string] | undefined
}

/** By path, a `textHash`, `folder` with the number of its files, `belowFile` or `special`. A missing path has no entry. */
export type FoundFiles = ReadonlyMap<string, string>

const NOT_A_FILE = /^(link|folder|belowFile|special)/

/** `replaced` are the app's files among `write` and `remove`. A link, folder or file is in the way of `blocked`. */
export type FolderChanges = Record<'write' | 'remove' | 'replaced' | 'conflicts' | 'blocked', string[]>

/** Lists the paths that the volume's content can matter for. All others stay, so they need not be read. */
export function listCandidates({ next, applied, kept }: FolderVersions, rules: FolderRules): string[] {
  const others = [...kept, ...(applied ?? [])]
  return [...new Set([next, ...others].flatMap((each) => [...each.keys()]))].filter(
    (path) =>
      !rules.isSkipped(path) &&
      (applied === null ||
        rules.choiceFor(path) === 'replace' ||
        others.some((each) =>
          (['hash', 'isExecutable'] as const).some((key) => each.get(path)?.[key] !== next.get(path)?.[key]),
        )),
  )
}

export function compareFolder(
  versions: FolderVersions,
  found: FoundFiles,
  rules: FolderRules,
): FolderChanges {
  const { next, applied, kept } = versions
  const has = (version: Manifest, path: string) => version.get(path)?.textHash === found.get(path)
  // A file that matches only an older version shows that the volume was restored from a backup.
  const outdated = [...found.keys()].filter(
    (path) => next.has(path) && ![next, ...(applied ?? [])].some((each) => has(each, path)),
  )
  const restored = kept.filter((each) => outdated.some((path) => has(each, path)))
  const bases = [...(applied ?? []), ...restored]

  function decide(path: string) {
    const [wanted, state, choice] = [next.get(path), found.get(path), rules.choiceFor(path)]
    const differs = (version: Manifest) => version.get(path)?.hash !== wanted?.hash
    const isInVolume = (version: Manifest) => has(version, path)
    const hasOtherMode = bases.some((each) => each.get(path)?.isExecutable !== wanted?.isExecutable)
    // The project did not change the file, or only its executable bit.
    if (applied && !bases.some(differs) && !(choice === 'replace' && wanted))
      return hasOtherMode && isInVolume(next) ? 'apply' : 'stay'
    // The volume has the new version, unless the project changed only the line endings or the executable bit.
    if (isInVolume(next))
      return bases.filter(differs).some(isInVolume) || (wanted && hasOtherMode) ? 'apply' : 'stay'
    // The volume has a kept revision's version.
    if (bases.some(isInVolume) || (state === undefined ? !applied : kept.some(isInVolume))) return 'apply'
    if (NOT_A_FILE.test(state ?? '')) return wanted && choice !== 'keep' ? 'blocked' : 'stay'
    // The app changed or deleted the file.
    if (choice !== undefined) return choice === 'replace' ? 'replace' : 'stay'
    // Several versions can match a restored volume, and an older one must not reopen a settled conflict.
    return !applied || applied.some(differs) || restored.every(differs) ? 'conflict' : 'stay'
  }

  const decided = Object.groupBy(listCandidates(versions, rules), decide)
  const { apply = [], replace = [], conflict = [], blocked = [] } = decided
  const remove = [...apply, ...replace].filter((path) => !next.has(path))
  // The project can turn a file into a folder, or a folder into a file, unless the app has files in that folder.
  const isFreed = (path: string) =>
    remove.some((each) => isAtOrBelow(path, each)) ||
    found.get(path) === `folder${remove.filter((each) => isAtOrBelow(each, path)).length}`
  return {
    write: [...apply, ...replace, ...blocked.filter(isFreed)].filter((path) => next.has(path)),
    remove,
    replaced: replace.filter((path) => found.has(path)),
    conflicts: conflict,
    blocked: blocked.filter((path) => !isFreed(path)),
  }
}
