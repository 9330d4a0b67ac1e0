// Decides which files a deploy writes to a folder's volume, or deletes from it. The app's own files always stay.
import type { FileChoices } from '../../../../shared/model/swarm/stack.ts'
import type { Manifest } from '../../../core/compose/folderManifest.ts'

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

/** By path, a file's `textHash`, or one of `NOT_A_FILE`. A missing path has no entry. */
export type FoundFiles = ReadonlyMap<string, string>

const NOT_A_FILE = new Set(['link', 'folder', 'belowFile'])

export interface FolderChanges {
  readonly write: string[]
  readonly remove: string[]
  /** The app's files among `write` and `remove`, which are saved first. */
  readonly replaced: string[]
  readonly conflicts: Array<{ readonly path: string; readonly canReplace: boolean }>
}

/** Lists the paths that the volume's content can matter for. All others stay, so they need not be read. */
export function listCandidates({ next, applied, kept }: FolderVersions, rules: FolderRules): string[] {
  const others = [...kept, ...(applied ?? [])]
  return [...new Set([next, ...others].flatMap((each) => [...each.keys()]))].filter(
    (path) =>
      !rules.isSkipped(path) &&
      (applied === null ||
        rules.choiceFor(path) === 'replace' ||
        others.some((each) => each.get(path)?.hash !== next.get(path)?.hash)),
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
  const changes: FolderChanges = { write: [], remove: [], replaced: [], conflicts: [] }
  const blocked: string[] = []
  for (const path of listCandidates(versions, rules)) {
    const [wanted, state, choice] = [next.get(path), found.get(path), rules.choiceFor(path)]
    const differing = bases.filter((each) => each.get(path)?.hash !== wanted?.hash)
    const isChanged = applied === null || differing.length > 0
    // Several versions can match a restored volume, and an older one must not reopen a settled conflict.
    const isCertain =
      (applied?.some((each) => differing.includes(each)) ?? true) ||
      restored.every((each) => differing.includes(each))
    const apply = () => changes[wanted ? 'write' : 'remove'].push(path)
    if (!isChanged && !(choice === 'replace' && wanted)) continue
    if (has(next, path)) {
      // The project changed only the line endings.
      if (differing.some((each) => has(each, path))) apply()
    } else if (state !== undefined && NOT_A_FILE.has(state)) {
      if (wanted && choice !== 'keep') blocked.push(path)
    } else if (state === undefined ? applied === null : kept.some((each) => has(each, path))) apply()
    else if (bases.some((each) => has(each, path))) apply()
    else if (choice === 'replace') {
      apply()
      if (state !== undefined) changes.replaced.push(path)
    } else if (choice === undefined && isCertain) changes.conflicts.push({ path, canReplace: true })
  }
  // The project can turn a file into a folder, or a folder into a file.
  for (const path of blocked)
    if (
      found.get(path) !== 'link' &&
      changes.remove.some((each) => each.startsWith(`${path}/`) || path.startsWith(`${each}/`))
    )
      changes.write.push(path)
    else changes.conflicts.push({ path, canReplace: false })
  return changes
}
