// Replaces the contents of an NFS or CIFS share by renaming files. The backup is staged in a hidden folder, and the old
// files move to a second hidden folder. The root folder is never replaced, so it keeps its owner and mode.
import {
  runScript,
  scriptMount,
  type ScriptJob,
  type ScriptResult,
  type SwapNames,
} from './replaceVolumeContents.ts'
import { SYSTEM_FOLDERS } from '#shared/storage/systemFolders.ts'

export const SHARE_STAGING_PREFIX = '.swarmdeck-restoring-'
export const SHARE_BEFORE_PREFIX = '.swarmdeck-before-'
/**
 * The script exits with this status if the share contains a mix of old and restored files. The caller must
 * then not delete any files.
 */
export const EXIT_SWAP_INCOMPLETE = 81
export const EXIT_SHARE_HAS_FILES = 82
export const EXIT_SHARE_UNREADABLE = 83
/** The `findInterrupted` script exits with this status if it has printed something. */
export const EXIT_FOUND_INTERRUPTED = 86

/** A restore does not move or overwrite Swarmdeck's top-level entries. */
const RESERVED_PREFIXES = [SHARE_STAGING_PREFIX, SHARE_BEFORE_PREFIX]

export const isReservedName = (name: string): boolean =>
  SYSTEM_FOLDERS.includes(name) || RESERVED_PREFIXES.some((prefix) => name.startsWith(prefix))

export const RESERVED_NAME_PATTERNS = [...RESERVED_PREFIXES.map((prefix) => `${prefix}*`), ...SYSTEM_FOLDERS]

const START = 'cd "$1" || exit 1; stage=$2 before=$3'
const EXIT_IF_MIXED = `[ ! -e "$stage/swapping" ] || exit ${EXIT_SWAP_INCOMPLETE}`
/**
 * `move` leaves the names in `$skipped` in place. Each name has a slash on both sides. If `$ordinary` is set,
 * `SYSTEM_FOLDERS` count as data.
 */
export const FUNCTIONS = [
  'exists() { [ -e "$1" ] || [ -L "$1" ]; }',
  'reserved() {',
  `  case $1 in ${RESERVED_PREFIXES.map((prefix) => `${prefix}*`).join('|')}) return 0 ;; esac`,
  `  case $1 in ${SYSTEM_FOLDERS.map((name) => `'${name}'`).join('|')}) [ -z "$ordinary" ] ;; *) return 1 ;; esac`,
  '}',
  'move() {',
  '  for each in "$1"/* "$1"/.[!.]* "$1"/..?*; do',
  '    name=${each##*/}',
  '    exists "$each" && ! reserved "$name" || continue',
  '    case $skipped in *"/$name/"*) continue ;; esac',
  '    ! exists "$2/$name" && mv "$each" "$2/" || return 1',
  '  done',
  '}',
].join('\n')
export const EXIT_UNLESS_EMPTY = [
  `cd "$1" && ls -A >/dev/null || exit ${EXIT_SHARE_UNREADABLE}`,
  `for each in ${SHARE_STAGING_PREFIX}*/swapping; do [ ! -e "$each" ] || exit ${EXIT_SWAP_INCOMPLETE}; done`,
  'for each in * .[!.]* ..?*; do',
  '  reserved "$each" && continue',
  `  if exists "$each"; then echo 'Directory not empty'; exit ${EXIT_SHARE_HAS_FILES}; fi`,
  'done',
].join('\n')

/**
 * Leaves the file `swapping` in the staging folder unless it undoes its changes. An empty file next to it is named
 * after the folder with the old files, so that a later restore from any node can find them. The name is not in the
 * marker's content, which a power failure could lose.
 */
export const SWAP_FILES = [
  START,
  FUNCTIONS,
  '[ -d "$stage/volume" ] && mkdir -m 700 "$before" && touch "$stage/${before##*/}" "$stage/swapping" || exit 1',
  'if move . "$before"; then',
  '  move "$stage/volume" . && exit 0',
  `  move . "$stage/volume" || exit ${EXIT_SWAP_INCOMPLETE}`,
  'fi',
  `move "$before" . || exit ${EXIT_SWAP_INCOMPLETE}`,
  'rmdir "$before"; rm "$stage/swapping"; exit 1',
].join('\n')

/** Sets `$cp_options`. As root, GNU cp fails if it cannot set an owner, whereas BusyBox only warns. */
export const SET_CP_OPTIONS =
  'cp_options=-a; [ "$RUN_AS" != 0:0 ] || ! cp --version >/dev/null 2>&1 || cp_options="-a --no-preserve=ownership"'

/**
 * `all_movable` is a dry run of `move` for a user other than root. A folder that moves must be writable, because its
 * `..` entry changes. In a sticky folder, only an owner can move an entry.
 */
export const MOVABLE = [
  'movable() {',
  '  [ -w "${1%/*}" ] && { [ -L "$1" ] || [ ! -d "$1" ] || [ -w "$1" ]; } &&',
  '    { [ ! -k "${1%/*}" ] || [ -O "${1%/*}" ] || [ "$(stat -c %u "$1")" = "${RUN_AS%:*}" ]; } ||',
  '    { echo "immovable ${1##*/}"; exit 1; }',
  '}',
  'all_movable() { ls -A "$1" >/dev/null && (mv() { movable "$1"; }; move "$1" /dev/null) || exit 1; }',
].join('\n')

const BEFORE_PATTERN = `${SHARE_BEFORE_PREFIX}????-??-??-??????`
/**
 * Runs a command for each interrupted swap of the same data. `$old_stage` and `$old_before` are the names of its two
 * hidden folders. For a host path, `$old_before` ends in the path's name.
 */
export const EACH_INTERRUPTED = [
  'each_interrupted() {',
  `  suffix=\${before##*/}; suffix=\${suffix#${BEFORE_PATTERN}}`,
  `  for record in ${SHARE_STAGING_PREFIX}*/${BEFORE_PATTERN}"$suffix"; do`,
  '    old_stage=${record%/*} old_before=${record#*/}',
  '    if [ -e "$old_stage/swapping" ]; then "$@"; fi',
  '  done',
  '}',
].join('\n')

/**
 * The scripts take three arguments: the share's mount point, the staging folder, and the folder that receives
 * the old files.
 */
export const shareScripts = {
  prepare: [
    START,
    'mkdir -m 700 "$stage" || exit 1',
    // Any user must be able to find an interrupted swap. The files must not inherit the group of the share's root.
    '[ -z "$RUN_AS" ] || chmod go+rx,g-s "$stage"',
  ].join('\n'),
  /** Copies a restored database from the local staging volume to the share. */
  upload: [START, SET_CP_OPTIONS, 'cp $cp_options /staging "$stage/volume"'].join('\n'),
  checkMovable: [START, FUNCTIONS, MOVABLE, 'all_movable .; all_movable "$stage/volume"'].join('\n'),
  swap: [START, `(${SWAP_FILES}\n) || exit`, 'rm "$stage/swapping"; exit 0'].join('\n'),
  /** Prints the folders with the old files of interrupted swaps. A slash follows each name. */
  findInterrupted: [
    START,
    EACH_INTERRUPTED,
    `print() { printf %s/ "$old_before"; status=${EXIT_FOUND_INTERRUPTED}; }`,
    'status=0; each_interrupted print; exit $status',
  ].join('\n'),
  /** After a swap, moves the staging folders of interrupted swaps into its own, so that `clean` removes them. */
  closeInterrupted: [
    START,
    EACH_INTERRUPTED,
    'close() { mv "$old_stage" "$stage/" || exit 1; }',
    'each_interrupted close',
  ].join('\n'),
  checkEmpty: [FUNCTIONS, EXIT_UNLESS_EMPTY].join('\n'),
  /**
   * Moves the staged backup into an empty share. First checks that the share is still empty, because another
   * client may have written to it while the backup was loading.
   */
  fill: [
    START,
    FUNCTIONS,
    EXIT_UNLESS_EMPTY,
    '[ -d "$stage/volume" ] && touch "$stage/swapping" || exit 1',
    `move "$stage/volume" . && rm "$stage/swapping" || exit ${EXIT_SWAP_INCOMPLETE}`,
  ].join('\n'),
  check: [START, EXIT_IF_MIXED].join('\n'),
  clean: [
    START,
    EXIT_IF_MIXED,
    'rm -rf "./$stage" 2>/dev/null && exit 0',
    // Only root can empty a read-only folder.
    '[ -z "$RUN_AS" ] || chmod -R u+rwX "./$stage"',
    'rm -rf "./$stage"',
  ].join('\n'),
} as const

/** The name of the share's hidden staging folder, which ends in the same random ID as the staging volume. */
export const shareStagingFolder = (staging: string): string =>
  SHARE_STAGING_PREFIX + staging.slice(staging.lastIndexOf('-') + 1)

export function runShareScript(
  job: ScriptJob,
  script: Exclude<keyof typeof shareScripts, 'checkEmpty'>,
  { staging, target, before }: SwapNames,
  signal: AbortSignal,
): Promise<ScriptResult> {
  // Also mount the staging volume, so that another Swarmdeck process cannot remove it as a leftover.
  const mounts = [scriptMount(target, '/share'), scriptMount(staging, '/staging')]
  const command = [shareScripts[script], '/share', shareStagingFolder(staging), before ?? ''] as const
  return runScript(job, command, mounts, signal)
}
