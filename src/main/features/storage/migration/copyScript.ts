// The shell script that copies a volume. It checks that nothing would be overwritten, copies, and verifies.
import { AppError } from '#shared/errors.ts'
import { SET_CP_OPTIONS } from '../replaceData/replaceShareContents.ts'
import { NO_SQUASH_ADVICE } from '../replaceData/squashedShare.ts'
import { GREP_SYSTEM_FOLDERS, pruneSystemFolders } from '#shared/storage/systemFolders.ts'

/** The script's exit codes. They must not collide with the exit codes of cp or the shell. */
const EXIT_CODES = { samePlace: 81, taken: 82, ownersLost: 83, differs: 84, notFolderOwner: 85 } as const

/**
 * `check` is a dry run.
 * `verify` copies the files, then compares their checksums.
 * `copy` copies without comparing. Use it if the source volume is still in use.
 */
export type CopyMode = 'check' | 'copy' | 'verify'

/** Succeeds if the folder `$to` has no files. */
export const IS_TARGET_EMPTY = `[ -z "$(ls -A "$to" | grep -v ${GREP_SYSTEM_FOLDERS} | head -n 1)" ]`

/**
 * Arguments: the source folder, the target folder, a unique name for the probe file, and the `CopyMode`.
 * `$RUN_AS` is set if `chooseCopyUser` has chosen the user and checked the owners.
 * `$FROM_SHARE` leaves out the source's system folders. In a local volume, folders with such names are data.
 */
const script = [
  'from=$1 to=$2 probe=$3 mode=$4',
  'cd "$from" || exit 1',
  `skips=; [ -z "$FROM_SHARE" ] || skips=$(ls -A | grep ${GREP_SYSTEM_FOLDERS})`,
  `find_data() { if [ -z "$skips" ]; then find . $depth "$@"; else find . $depth ${pruneSystemFolders('.')} "$@"; fi; }`,
  // Write a probe file to the target and look for it in the source. This detects two dangerous cases:
  // - The source and target are the same share, mounted with different server names or options. cp would
  //   truncate each file before reading it.
  // - The target is a subfolder of the source (checked two levels deep). The copy would fill the share.
  'echo "Swarmdeck test file" >"$to/$probe" || exit 1',
  'shows=',
  'for each in "$from/$probe" "$from"/*/"$probe" "$from"/*/*/"$probe"; do',
  '  [ ! -e "$each" ] || shows=yes',
  'done',
  // Some shares cannot preserve file owners (CIFS). On those shares, BusyBox cp only
  // warns and exits with 0, so test chown explicitly. The test uses the owner of a source file. That owner
  // must differ from root and from the default owner of new files on the target.
  'owner() { set -- $(ls -dln "$1"); echo "$3:$4"; }',
  'made=$(owner "$to/$probe") lost=',
  'other=$(find_data ! -user 0 ! "(" -user "${made%:*}" -group "${made#*:}" ")" -print | head -n 1)',
  'if [ -z "$shows$RUN_AS" ] && [ -n "$other" ]; then',
  '  lost=$(owner "$other")',
  '  chown "$lost" "$to/$probe" && [ "$(owner "$to/$probe")" = "$lost" ] && lost=',
  'fi',
  'rm -f "$to/$probe"',
  `[ -z "$shows" ] || exit ${EXIT_CODES.samePlace}`,
  `[ -z "$lost" ] || { echo "owner $lost"; exit ${EXIT_CODES.ownersLost}; }`,
  // Without root, the target folder keeps its owner. The source folder's mode could then lock the service out.
  'old=$(owner "$from") new=$(owner "$to") keeps_root=',
  '[ -z "$RUN_AS" ] || [ "${old%:*} ${new%:*}" = "${made%:*} ${made%:*}" ] || keeps_root=yes',
  `[ -z "$keeps_root" ] || [ ! -e "$from/PG_VERSION" ] || { echo "owner $old"; exit ${EXIT_CODES.notFolderOwner}; }`,
  'for each in "$from"/* "$from"/.[!.]* "$from"/..?*; do',
  '  name=${each##*/}',
  '  [ -e "$to/$name" ] || [ -L "$to/$name" ] || continue',
  // Skip a glob that matched no files, which the shell passes through as literal text.
  '  [ -e "$each" ] || [ -L "$each" ] || continue',
  `  [ -z "$skips" ] || ! echo "$name" | grep -q ${GREP_SYSTEM_FOLDERS} || continue`,
  // Many file systems have a lost+found folder. An empty lost+found in the source is not a conflict.
  '  [ "$name" != lost+found ] || [ -n "$(ls -A "$each")" ] || continue',
  '  echo "taken $name"',
  `  exit ${EXIT_CODES.taken}`,
  'done',
  '[ "$mode" != check ] || exit 0',
  SET_CP_OPTIONS,
  // Copying "." overwrites the target folder's owner and mode, so copy "." only if the target is empty.
  `${IS_TARGET_EMPTY} || keeps_root=yes`,
  'if [ -z "$keeps_root$skips" ]; then cp $cp_options . "$to/"',
  `else (depth='-mindepth 1 -maxdepth 1'; find_data -exec sh -c "cp $cp_options"' "$@" "$0/"' "$to" {} +); fi || exit 1`,
  // As with cp, a share that cannot set owners or modes is not an error.
  '[ -z "$skips" ] || [ -n "$keeps_root" ] || { chown "$old" "$to"; chmod "$(stat -c %a .)" "$to"; }',
  'sync',
  '[ "$mode" = verify ] || exit 0',
  `sums='old=$(md5sum "$@") && cd "$0" && new=$(md5sum "$@") && [ "$old" = "$new" ]'`,
  `exists='cd "$0" && ls -dln "$@" >/dev/null'`,
  `find_data -type f -exec sh -c "$sums" "$to" {} + || exit ${EXIT_CODES.differs}`,
  `find_data "(" -type d -o -type l ")" -exec sh -c "$exists" "$to" {} + || exit ${EXIT_CODES.differs}`,
].join('\n')

/**
 * Returns the container's `Cmd`.
 * @param probe the name of a temporary test file. It must be unique, because other copies may use the same share.
 */
export const copyCommand = (from: string, to: string, probe: string, mode: CopyMode): string[] => [
  'sh',
  '-c',
  script,
  'copy',
  from,
  to,
  probe,
  mode,
]

/** @param output the script's last lines, joined by `; ` */
export function toCopyError(
  status: number,
  output: string,
  { from, to }: { readonly from: string; readonly to: string },
): AppError {
  if (status === EXIT_CODES.samePlace) {
    return new AppError(
      'input.invalid',
      `Nothing was copied: ${from} and ${to} point to the same location, or ${to} is inside ${from}.`,
      {
        field: 'copy',
        hint: `If ${to} already has the right files, migrate without copying. Otherwise, choose another share or folder.`,
      },
    )
  }
  if (status === EXIT_CODES.taken) {
    const name = /(?:^|; )taken (.+)$/.exec(output)?.[1] ?? 'a file with the same name'
    return new AppError(
      'input.invalid',
      `Nothing was copied: ${to} already contains ${name}, which would be overwritten.`,
      {
        field: 'options',
        hint: `Choose an empty target folder, or move “${name}” elsewhere. If an interrupted copy left it behind, you can delete it.`,
      },
    )
  }
  const [, user = '?', group = '?'] = /(?:^|; )owner ([0-9]+):([0-9]+)/.exec(output) ?? []
  if (status === EXIT_CODES.notFolderOwner) {
    return new AppError('input.invalid', `Nothing was copied: PostgreSQL must own the folder of ${to}.`, {
      field: 'options',
      hint: `On the server, run “chown ${user}:${group}” on the folder, or ${NO_SQUASH_ADVICE}.`,
    })
  }
  if (status === EXIT_CODES.ownersLost) {
    return new AppError(
      'input.invalid',
      `Nothing was copied: ${to} cannot preserve the ownership of the files in ${from} (user ${user}, group ${group}).`,
      {
        field: 'options',
        hint: `For NFS, export the share with no_root_squash during the copy. For CIFS, add uid=${user},gid=${group} to the options. Or copy the files manually, then migrate without copying.`,
      },
    )
  }
  if (status === EXIT_CODES.differs) {
    return new AppError('host.commandFailed', `The copy in ${to} does not match ${from}.`, {
      hint: `${from} is unchanged. Check that nothing else writes to it and that the target has free space. If the target is a network share, remove the copied files before you try again.`,
    })
  }
  return new AppError('host.commandFailed', `Copying ${from} failed: ${output || `status ${status}`}.`, {
    hint: 'The old volume is unchanged. Fix the error and try again. If the target is a network share, remove any copied files first.',
  })
}
