// Stores all unsaved files of a task or mount in one draft, so that the pane can list them even if a file was
// deleted or is on another node.
import { MAX_DRAFT_SUBJECT_CHARS } from '#shared/contract/drafts.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import { replaceDraft } from '../drafts/replaceDraft.tsx'
import { useDraft } from '../drafts/useDraft.ts'
import { getNodeId, type FileSource } from './fileSource.ts'

export interface UnsavedFile {
  /** Null for a task's file. */
  readonly nodeId: string | null
  readonly path: string
  readonly text: string
  /** The version of the file that the user started from. */
  readonly version: string
}

export function useUnsavedFiles({ scope, pageUrl }: FileSource) {
  const [state, draft] = useDraft<readonly UnsavedFile[]>({
    connectionId: scope.connectionId,
    form: 'files',
    subject: pageUrl.slice(0, MAX_DRAFT_SUBJECT_CHARS),
  })
  const nodeId = getNodeId(scope)
  // The editor reports its last change and saves in one event, so read the store instead of the rendered state.
  const list = () => draft.get().value ?? []
  const find = (path: string) => list().find((file) => file.nodeId === nodeId && file.path === path)
  const omit = (path: string) => {
    const others = list().filter((file) => file !== find(path))
    return others.length === 0 ? null : others
  }
  return {
    state,
    find,
    set: (path: string, text: string, version: string) =>
      draft.save([...(omit(path) ?? []), { nodeId, path, text, version }]),
    remove: (path: string) => draft.save(omit(path)),
    /** Like `remove`, but offers an undo. */
    discard: (path: string) => replaceDraft(draft, omit(path)),
    move: (from: string, to: string) =>
      draft.save(
        draft
          .get()
          .value?.map((file) =>
            file.nodeId === nodeId && isInFolder(file.path, from)
              ? { ...file, path: to + file.path.slice(from.length) }
              : file,
          ) ?? null,
      ),
  }
}
