// Undoes the update of a folder's volume. It needs no earlier snapshot, because it saves the files that change.
import { pluralize } from '#core/actions/previewText.ts'
import { toMount, toSnapshot, type WithHelper } from './folderHelper.ts'
import { applyChanges, readFiles, saveFiles } from './folderScripts.ts'
import { updateFolder, type FolderUpdate } from './updateFolder.ts'

const FILE_OR_LINK = /^(link)?[0-9a-f]{32}$/

/** @param isRevertible false if the deploy never reverts the folder, so that no files need to be saved */
export function trackFolderUpdate(update: FolderUpdate, withHelper: WithHelper, isRevertible: boolean) {
  const { stack, folder, digest, versions } = update
  /** The changed paths, each with whether its previous content is saved. */
  const changed = new Map<string, boolean>()
  return {
    ...update,
    /** Whether the volume may have files of the new version that this deploy wrote. */
    hasChanged: () => changed.size > 0,
    apply: (signal: AbortSignal) =>
      updateFolder(update, withHelper, signal, async (shells, paths, found) => {
        const existing = new Set(paths.filter((path) => FILE_OR_LINK.test(found.get(path) ?? '')))
        if (isRevertible) await saveFiles(shells, `${digest}/previous`, [...existing], signal)
        for (const path of paths) changed.set(path, existing.has(path))
      }),
    revert: (signal: AbortSignal) => {
      const mounts = {
        volume: { ...update.mount, ReadOnly: false },
        [digest]: toMount(toSnapshot(stack, folder, digest), true),
      }
      const options = { ...update, mounts, isExclusive: true, scripts: ['compare', 'update'] }
      return withHelper(options, signal, async ({ shell, asShareOwner }) => {
        const owner = update.isShare ? await asShareOwner() : shell
        const found = await readFiles(owner, [...changed.keys()], signal)
        // A file that the app or the migration has changed since then stays.
        const paths = [...changed.keys()].filter((path) => {
          const [state, written] = [found.get(path), versions.next.get(path)?.textHash]
          return written ? state === written : !FILE_OR_LINK.test(state ?? '')
        })
        const { added = [], saved = [] } = Object.groupBy(paths, (path) =>
          changed.get(path) ? 'saved' : 'added',
        )
        await applyChanges(owner, { write: saved, remove: added }, update, undefined, signal)
        changed.clear()
        return `${pluralize(saved.length, 'file')} restored, ${added.length} deleted`
      })
    },
  }
}
