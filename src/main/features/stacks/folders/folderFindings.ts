// The plan's findings about the update of a folder's volume.
import { posix } from 'node:path'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import { mountsOf, type ServiceSpec } from '#shared/services/dockerSpec.ts'
import { formatList } from '#core/actions/previewText.ts'
import { listUpdatedFolders, type UpdatedFolder } from './updatedFolders.ts'
import { toReplacedVolume } from './updateFolder.ts'

type Folder = Pick<UpdatedFolder, 'folder' | 'volume'>

/** The volume's line in the stack file would not help. */
const NO_PLACE = { item: null, place: null }
const MAX_NAMED_FILES = 10

/** @param isUnknown true if the files of the last deploy are not stored, so that either side may have changed */
export function conflict(mounted: Folder, own: string[], blocked: string[], isUnknown: boolean): PlanFinding {
  const { folder, volume } = mounted
  const paths = [...own, ...blocked].map((path) => posix.join(folder, path))
  const names = formatList(paths, MAX_NAMED_FILES)
  return {
    ...NO_PLACE,
    severity: 'error',
    code: 'plan.fileConflict',
    message: isUnknown
      ? `The volume ${volume} has another version of ${names}, which the app may have written.`
      : `Both the project and the volume ${volume} have changed ${names}.`,
    hint: blocked[0]
      ? `To update ${blocked[0]}, move the link, folder or file that is in its way.`
      : 'Decide which version to use. Swarmdeck saves a copy of a file that it replaces.',
    conflicts: { folder, paths, canReplace: own.length > 0 },
  }
}

export const replaced = (mounted: Folder, stack: string, paths: readonly string[]): PlanFinding => ({
  ...NO_PLACE,
  severity: 'note',
  code: 'plan.fileReplaced',
  message: `The app’s version of ${formatList(paths)} will be saved in the volume ${toReplacedVolume(stack, mounted.folder)}.`,
  hint: '',
})

/** @param isRollback true if the older files are the purpose of the deploy */
export const notStored = (mounted: Folder, isRollback: boolean): PlanFinding => ({
  ...NO_PLACE,
  severity: isRollback ? 'error' : 'warning',
  code: 'plan.filesKept',
  message: `The files in the volume ${mounted.volume} cannot be changed, because this version of ${mounted.folder} is neither stored on the nodes nor available from Git.`,
  hint: 'To change them, deploy the commit that you need from the project’s folder or repository.',
})

export const databaseKept = ({ folder, volume }: Folder, paths: readonly string[]): PlanFinding => ({
  ...NO_PLACE,
  severity: 'warning',
  code: 'plan.databaseFileKept',
  message: `The new version of ${formatList(paths.map((path) => posix.join(folder, path)))} is not sent, because a deploy never changes a database file in the volume ${volume}.`,
  hint: 'If the service only reads the file, add a separate mount for it with “:ro”.',
})

export const baseUnknown = ({ folder, volume }: Folder): PlanFinding => ({
  ...NO_PLACE,
  severity: 'warning',
  code: 'plan.filesUnknown',
  message: `Files that earlier commits deleted from ${folder} may remain in the volume ${volume}, because its last version is neither stored on the nodes nor available from Git.`,
  hint: 'Look for such files in the volume, and delete them.',
})

export const servedEarly = (volume: string): PlanFinding => ({
  ...NO_PLACE,
  severity: 'note',
  code: 'plan.filesBeforeMigration',
  message: `The new files in ${volume} are in use while the migration runs.`,
  hint: '',
})

type Services = ReadonlyArray<{ readonly spec: ServiceSpec }>

/** A revision from before a volume got updates says nothing about its files. */
export const findLeftVolumes = (live: Services, desired: Services): PlanFinding[] =>
  listUpdatedFolders(live)
    .filter(({ volume }) =>
      desired.some(({ spec }) => mountsOf(spec).some(({ Source }) => Source === volume)),
    )
    .filter(({ volume }) => !listUpdatedFolders(desired).some((each) => each.volume === volume))
    .map((each) => ({
      ...notStored(each, false),
      message: `The volume ${each.volume} keeps its current files, because deploys did not update ${each.folder} in that revision.`,
    }))

export const unreachable = (mounted: Folder, nodes: readonly SwarmNode[]): PlanFinding => ({
  ...NO_PLACE,
  severity: 'error',
  code: 'plan.volumeUnchecked',
  message: `The files of ${mounted.folder} cannot be updated, because ${formatList(nodes.map(({ hostname }) => hostname)) || `the node of ${mounted.volume}`} cannot be reached.`,
  hint: 'Add each node to ~/.ssh/known_hosts, or restore its connection.',
})

export const unchecked = (mounted: Folder, reason: string, isUnchanged: boolean): PlanFinding => ({
  ...NO_PLACE,
  severity: isUnchanged ? 'warning' : 'error',
  code: 'plan.volumeUnchecked',
  message: `The volume ${mounted.volume} could not be compared with ${mounted.folder}. ${reason}`,
  hint: 'Check the node and the volume. If the service’s image has no shell, the node must be able to pull BusyBox.',
})
