// Decides whether deploys update the tracked files in the volume of a writable folder.
import { FOLDER_WAYS, folderChoiceId, toFilesLabel } from '#shared/compose/folderVolumes.ts'
import { isDatabaseImage } from '#shared/databases/databasePorts.ts'
import { hasKey } from '#shared/yaml/yamlNodes.ts'
import { digestMount, FOLDER_LIMITS } from '../../folderManifest.ts'
import { hasFolderContent } from '../../mountedFiles.ts'
import { findChoice, imageOf, type RuleContext } from '../ruleContext.ts'
import { setAssignment } from './assignments.ts'
import { findBuiltDatabase, readStages } from './builtImage.ts'
import type { RelativeBind } from './inspectBind.ts'

const UNDECIDED = { id: 'ask', label: 'Decide when its files change' }

const runsDatabase = (context: RuleContext): boolean =>
  isDatabaseImage({ image: findBuiltDatabase(context) ?? imageOf(context), labels: {} })

const isDatabaseFolder = ({ context, projectPath }: RelativeBind): boolean =>
  (context.stack.binds.get(projectPath) ?? []).some(
    (each) => !each.readOnly && runsDatabase(each.context) && !/initdb|^\/etc\//.test(each.target),
  )

/** Docker gives an empty volume the owner of the image's folder whenever a task starts, unless it has `nocopy`. */
export const needsOwnOwner = (bind: RelativeBind): boolean =>
  !bind.hasTrackedContent &&
  !isDatabaseFolder(bind) &&
  (hasKey(bind.context.node, 'user') || readStages(bind.context)?.hasUser === true)

/**
 * Labels the service with the digest of the folder's files, so that a change restarts it. Returns true if the
 * volume gets the current files.
 * @param isKept true if an earlier deploy created the volume
 */
export function adaptFolderUpdates(bind: RelativeBind, isKept: boolean): boolean {
  const { context, source, projectPath: folder, listing } = bind
  const { stack } = context
  if (bind.isOneFile || bind.localPath !== null || isDatabaseFolder(bind)) return false
  const id = folderChoiceId(folder)
  const previous = stack.deployed?.record.folders[folder]
  // Without Git, the user's own uploads count as tracked files.
  const hasGit = (stack.source.code ?? stack.source.git) !== undefined
  const isUndecided = !hasGit || (isKept && previous === undefined)
  const chosen = FOLDER_WAYS.find((each) => each.id === findChoice(stack.choices, id)?.way)?.id
  const way = chosen ?? (isUndecided ? UNDECIDED.id : 'update')
  if (!previous && !hasFolderContent(listing.tracked)) {
    if (way === 'update') stack.mountRecord.folders[folder] = ''
    return false
  }
  const isRead = listing.read !== 'none' && !listing.isPartial && listing.tracked.length > 0
  const digest = isRead || listing.digests?.tracked ? digestMount(bind, folder, 'tracked') : undefined
  const problem =
    way === 'update' && digest === undefined
      ? `${source} is missing, is too large to copy, or has an unreadable file`
      : way === UNDECIDED.id && previous
        ? `${source} is no longer in a Git checkout, so all of its files would be sent`
        : undefined
  if (!stack.adaptations.some((each) => each.id === id)) {
    if (way === UNDECIDED.id) stack.mountRecord.undecidedFolders.push(folder)
    context.propose({
      key: 'volumes',
      id,
      effect: isUndecided ? 'asked' : 'changed',
      title:
        problem ??
        (way === 'update'
          ? `Each deploy updates the tracked files of ${source}`
          : `The volume of ${source} ${way === 'keep' ? 'keeps its files' : 'gets its files once'}`),
      reason: problem ? FOLDER_LIMITS : 'An update never changes the files that the service has written.',
      hint: problem ? `Restore the folder, or choose “keep” or “update” for ${id}.` : '',
      switchable: false,
      ways: isUndecided ? [...FOLDER_WAYS, UNDECIDED] : FOLDER_WAYS,
      way,
      report: () => (problem ? ['error', 'folderUnread'] : undefined),
    })
  }
  if (way !== 'update' || digest === undefined) return false
  stack.mountRecord.folders[folder] = digest
  setAssignment(context.node, 'labels', ...toFilesLabel({ folder, digest, target: bind.cleanTarget }))
  return true
}
