// Tests a share's new location from one node.
import { AppError } from '#shared/errors.ts'
import { volumeKind } from '#shared/storage/shareOptions.ts'
import {
  checkShareAccess,
  isServerDown,
  mountPoint,
  parseOwner,
  PRINT_OWNER,
  type RunScript,
} from '../storage/index.ts'
import type { PlannedVolume } from './relocationPlan.ts'
import { GREP_SYSTEM_FOLDERS } from '#shared/storage/systemFolders.ts'

type Options = PlannedVolume['options']
const EXIT_EMPTY = 3

/** Ignores the entries that a file system or a NAS creates. */
const CONTENT_SCRIPT = [
  `ls -A ${mountPoint} >/dev/null 2>&1 || { ${PRINT_OWNER}; exit 1; }`,
  `ls -A ${mountPoint} | grep -qv ${GREP_SYSTEM_FOLDERS} -e .DS_Store || exit ${EXIT_EMPTY}`,
].join('\n')

async function readContent(run: RunScript, options: Options) {
  const asRoot = await run(options, CONTENT_SCRIPT)
  // With root_squash, only its owner can read a private folder.
  const owner = 'output' in asRoot ? parseOwner(asRoot.output) : null
  const result = owner === null ? asRoot : await run(options, CONTENT_SCRIPT, owner)
  const status = 'status' in result ? result.status : null
  return { hasFiles: status === 0, isEmpty: status === EXIT_EMPTY, isPrivate: owner !== null }
}

export async function assertServerUp(run: RunScript, { location, options }: PlannedVolume): Promise<void> {
  if (await isServerDown(run, options))
    throw new AppError('volume.mountFailed', `The server of ${location} cannot be reached.`, {
      hint: 'Check the address, and the firewall between the server and the nodes.',
    })
}

/** Throws AppError `data.atRisk` unless the new location has files, or the old one has none. */
export async function checkContent(
  run: RunScript,
  { name, location, options, previous }: Pick<PlannedVolume, 'name' | 'location' | 'options' | 'previous'>,
  allowEmpty: boolean,
): Promise<{ readonly needsNoCopy: boolean }> {
  const { hasFiles, isEmpty, isPrivate } = await readContent(run, options)
  for (const [oldLocation, oldOptions] of hasFiles || allowEmpty ? [] : previous) {
    const old = (await isServerDown(run, oldOptions))
      ? null
      : await readContent(run, oldOptions).catch(() => null)
    if (old?.isEmpty === true) continue
    throw new AppError(
      'data.atRisk',
      `${location} ${isEmpty ? 'is empty' : 'cannot be read'}, and ${oldLocation} ${old?.hasFiles ? 'has' : 'may have'} the files of ${name}.`,
      {
        hint: 'Check the path, and copy the files there with their owners. To continue anyway, allow an empty location.',
      },
    )
  }
  const mayBeFilled = isEmpty && volumeKind('local', options) === 'nfs'
  return { needsNoCopy: isPrivate || (mayBeFilled && (await checkShareAccess(run, options)) !== 'root') }
}
