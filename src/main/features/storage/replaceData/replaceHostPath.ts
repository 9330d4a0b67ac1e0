// Replaces a host folder or file with data that was staged in a hidden folder, or creates it. Existing content is
// moved to a second hidden folder, and is never deleted. An existing folder stays the same folder, so that other
// mounts of it remain valid.
import { posix } from 'node:path'
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { KeptPath } from '#shared/storage/backup.ts'
import { isLogFolder, isSystemPath, type HostPathInfo } from '#shared/storage/classifyMount.ts'
import { cleanPath, isInFolder } from '#shared/storage/hostPaths.ts'
import { readDockerRootDir } from '#core/docker/readDockerRootDir.ts'
import { inFolder, type RunInFolder } from './squashedShare.ts'
import {
  EACH_INTERRUPTED,
  EXIT_SHARE_HAS_FILES,
  EXIT_SWAP_INCOMPLETE,
  EXIT_UNLESS_EMPTY,
  FUNCTIONS,
  MOVABLE,
  SHARE_BEFORE_PREFIX,
  shareScripts,
  shareStagingFolder,
  SWAP_FILES,
} from './replaceShareContents.ts'
import { describeFileFailure, runScript, type ScriptJob, type ScriptResult } from './replaceVolumeContents.ts'

export const hostTarget = z.object({
  /** The path without symbolic links. */
  path: z.string(),
  /** Holds the two hidden folders. This is the parent folder, or `path` itself if that is a mount point or squashes root. */
  workFolder: z.string(),
})
export type HostTarget = z.infer<typeof hostTarget>

/** With `ifMissing`, the path stays only if the staged data does not have it. */
export type PathToKeep = KeptPath & { readonly ifMissing?: boolean }

export interface HostSwap {
  readonly host: HostTarget
  /** A name that ends in `-ID`, with an ID that is unique to this operation and path. */
  readonly staging: string
  /** From `setAsideFolder`. Null if `fill` is used. */
  readonly before: string | null
  /** The paths inside the folder that the staged data omits. They stay in place. */
  readonly keep?: readonly PathToKeep[] | undefined
}

/** The data was replaced, but a path in `keep` is still in the folder with the old content. */
export const EXIT_KEPT_PATH_SET_ASIDE = 84
const EXIT_RESOLVED = 85
/** The node's `/` in the helper container. */
const HOST_ROOT = '/host'

/** The staged data must be written to `volume` in this folder, which the `prepare` script creates. */
export const hostStagingFolder = ({ host, staging }: Pick<HostSwap, 'host' | 'staging'>): string =>
  posix.join(host.workFolder, shareStagingFolder(staging))

/** Returns the folder that receives the existing content. It is not created if there is no content. */
export const setAsideFolder = ({ path, workFolder }: HostTarget, stamp: string): string =>
  posix.join(workFolder, `${SHARE_BEFORE_PREFIX}${stamp}-${posix.basename(path).slice(0, 100)}`)

/** `enter` fails if the path has a symbolic link, which a service may have created since the path was resolved. */
const ENTER = 'enter() { cd -P "$1" && [ "$PWD" = "$1" ]; }'
const IN_WORK_FOLDER = `${ENTER}; enter "$1" && [ ! -L "$2" ] || exit 1`

/**
 * Sets `$ordinary` unless the folder is a mount point, or is on NFS or CIFS. Some file servers have entries of their
 * own in every folder. The numbers are Linux's file system types.
 */
const DETECT_ORDINARY =
  'case $own$(stat -f -c %t "$path" 2>/dev/null) in 1*|06969|0ff534d42|0fe534d42) ordinary= ;; *) ordinary=1 ;; esac'

/** Takes the root folder and a path. Resolves links as the node would, and prints the result. */
const RESOLVE = [
  'root=$1 rest=${2#/}/ real= links=0',
  'while [ -n "$rest" ]; do',
  '  name=${rest%%/*} rest=${rest#*/}',
  '  case $name in ""|.) continue ;; ..) real=${real%/*}; continue ;; esac',
  '  [ -L "$root$real/$name" ] || { real=$real/$name; continue; }',
  '  links=$((links + 1)); [ $links -le 40 ] && link=$(readlink "$root$real/$name") || exit 1',
  '  case $link in /*) real= ;; esac',
  '  rest=$link/$rest',
  'done',
  'path=$root$real kind=missing own=0',
  'if [ -d "$path" ]; then kind=folder; elif [ -f "$path" ]; then kind=file; elif [ -e "$path" ]; then kind=special; fi',
  'if [ $kind = folder ]; then',
  '  [ "$(stat -c %d "$path")" = "$(stat -c %d "$path/.." 2>/dev/null)" ] && ! grep -qsF " $path " /proc/self/mountinfo || own=1',
  DETECT_ORDINARY,
  `  (set -- "$path"\n${FUNCTIONS}\n${EXIT_UNLESS_EMPTY}\n) >/dev/null 2>&1 && kind=empty`,
  'fi',
  `echo "$kind $own \${real:-/}"; exit ${EXIT_RESOLVED}`,
].join('\n')

/**
 * The arguments after the first four are the owner, mode and path of each kept path.
 * The owner `?` stands for `ifMissing`.
 */
const READ_ARGUMENTS = [
  IN_WORK_FOLDER,
  FUNCTIONS,
  'work=$1 stage=$1/$2 before=$3 path=$4 status=0; staged=$stage/volume; shift 4',
  'each_kept() {',
  '  action=$1; shift',
  `  while [ $# -gt 2 ]; do "$action" "$1" "$2" "$3" || status=${EXIT_KEPT_PATH_SET_ASIDE}; shift 3; done`,
  '}',
  // Moves a kept path back from the folder `$from`. The function `make_way` removes whatever is in its place.
  'move_back() (',
  '  old=$from/$3 new=$path/$3',
  '  enter "${old%/*}" 2>/dev/null && exists "$old" || exit 0',
  '  [ "$1" = "?" ] && exists "$new" && exit 0',
  '  enter "${new%/*}" && { ! exists "$new" || make_way; } && mv "$old" "$new"',
  ')',
].join('\n')

const SWAP_START = [
  READ_ARGUMENTS,
  '[ -e "$staged" ] && [ ! -L "$staged" ] && [ ! -L "$path" ] || exit 1',
  'own=0; [ "$path" != "$work" ] || own=1',
  DETECT_ORDINARY,
  // A kept folder is empty in the staged data. It is used if the node does not have that folder.
  'set_attributes() { ([ -n "$2" ] && enter "$staged/$3" && chown "$1" . && chmod "$2" .) 2>/dev/null || true; }',
  'each_kept set_attributes "$@"',
  'owner=$(stat -c %u:%g "$staged") && mode=$(stat -c %a "$staged") || exit 1',
].join('\n')

/** Renames a file, or a folder that does not exist yet. */
const SWAP_WHOLE = [
  'if [ ! -d "$path" ] || [ ! -d "$staged" ]; then',
  '  old=$before/${path##*/}',
  `  if exists "$path"; then [ -n "$before" ] || exit ${EXIT_SHARE_HAS_FILES}; mkdir -m 700 "$before" || exit 1; fi`,
  '  touch "$stage/swapping" || exit 1',
  '  if { ! exists "$path" || mv "$path" "$old"; } && mv "$staged" "$path"; then rm "$stage/swapping"; exit 0; fi',
  `  [ -z "$before" ] || ! exists "$old" || mv "$old" "$path" || exit ${EXIT_SWAP_INCOMPLETE}`,
  '  rmdir "$before"; rm "$stage/swapping"; exit 1',
  'fi',
].join('\n')

/** A kept path at the top level is not moved at all, because it may be a mount point. */
const SKIP_KEPT = [
  'skip() {',
  '  [ "$1" = "?" ] && exists "$staged/$3" && return 0',
  '  case $3 in */*) ;; *) ! exists "$path/$3" || skipped="$skipped/$3/" ;; esac',
  '}',
  'skipped=; each_kept skip "$@"',
].join('\n')

/** A file server may refuse this, and the folder is still usable then. Only root stages the folder's true owner. */
const SET_ROOT_ATTRIBUTES = '[ -n "$RUN_AS" ] || { chown "$owner" "$path"; chmod "$mode" "$path"; }'

/** The scripts take the work folder, the staging folder's name, the folder for the old content, and the path. */
export const hostScripts = {
  resolve: RESOLVE,
  prepare: ['mkdir -p "$1" || exit 1', IN_WORK_FOLDER, shareScripts.prepare].join('\n'),
  upload: [IN_WORK_FOLDER, shareScripts.upload].join('\n'),
  checkMovable: [
    READ_ARGUMENTS,
    MOVABLE,
    'if [ ! -d "$path" ] || [ ! -d "$staged" ]; then ! exists "$path" || movable "$path"; movable "$staged"; exit; fi',
    SKIP_KEPT,
    'all_movable "$path"; all_movable "$staged"',
    'check_nested() { case $3 in */*) ! exists "$path/$3" || movable "$path/$3" ;; esac; }',
    'each_kept check_nested "$@"',
  ].join('\n'),
  swap: [
    SWAP_START,
    SWAP_WHOLE,
    SKIP_KEPT,
    `(set -- "$path" "$stage" "$before"\n${SWAP_FILES}\n) || exit`,
    SET_ROOT_ATTRIBUTES,
    'make_way() { rm -rf "$stage/placeholder"; mv "$new" "$stage/placeholder"; }',
    'from=$before; each_kept move_back "$@"',
    'rm "$stage/swapping"; rmdir "$before" 2>/dev/null; exit $status',
  ].join('\n'),
  findInterrupted: [IN_WORK_FOLDER, shareScripts.findInterrupted].join('\n'),
  /** Also moves back the kept paths that the interrupted swaps had set aside. They replace only empty folders. */
  closeInterrupted: [
    READ_ARGUMENTS,
    EACH_INTERRUPTED,
    'make_way() { if rmdir "$old" 2>/dev/null; then exit 0; fi; rmdir "$new"; }',
    'recover() { from=$work/$old_before; each_kept move_back "$@"; }',
    'each_interrupted recover "$@"',
    `(set -- "$work" "$stage" "$before"\n${shareScripts.closeInterrupted}\n) || exit`,
    'exit $status',
  ].join('\n'),
  /** Like `swap`, but changes nothing if the path has content. */
  fill: [
    SWAP_START,
    SWAP_WHOLE,
    `(set -- "$path" "$stage"\n${shareScripts.fill}\n) || exit`,
    SET_ROOT_ATTRIBUTES,
    'exit 0',
  ].join('\n'),
  check: shareScripts.check,
  clean: ['[ -e "$1" ] || exit 0', IN_WORK_FOLDER, shareScripts.clean].join('\n'),
} as const

const rootMount = (ReadOnly: boolean) => ({ Type: 'bind', Source: '/', Target: HOST_ROOT, ReadOnly })
const inContainer = (path: string): string => cleanPath(HOST_ROOT + path)

/** @param path a result of `resolveHostTarget` */
export const inHostFolder = (job: ScriptJob, path: string, signal: AbortSignal): RunInFolder =>
  inFolder(job, rootMount(false), signal, inContainer(path))

/**
 * Finds out where a host path leads, as root. Every change to a host path must start with this call.
 * @returns as `kind`, `empty` for a folder without content
 * @throws AppError `input.invalid` if the path is not data, such as a system folder or a link to one
 */
export async function resolveHostTarget(
  job: ScriptJob,
  path: string,
  signal: AbortSignal,
  isRefused = isSystemPath,
): Promise<HostTarget & { readonly kind: 'folder' | 'empty' | 'file' | 'missing' }> {
  const result =
    job.host.simulated === undefined
      ? await runScript(job, [hostScripts.resolve, HOST_ROOT, path], [rootMount(true)], signal)
      : { status: EXIT_RESOLVED, output: `empty 0 ${path}` }
  const [, found, isMountPoint, real = ''] = /^(\w+) ([01]) (\/.*)$/.exec(result.output) ?? []
  if (result.status !== EXIT_RESOLVED || found === undefined)
    throw new AppError('host.commandFailed', `${path} cannot be read: ${describeFileFailure(result)}.`, {
      hint: 'Check the path on the node.',
    })
  const dockerRoot = await readDockerRootDir(await job.host.engine(signal), signal, 'the node')
  const kind = z.enum(['folder', 'empty', 'file', 'missing']).safeParse(found).data
  if (
    kind === undefined ||
    isRefused(path) ||
    isRefused(real) ||
    isInFolder(real, dockerRoot) ||
    isInFolder(dockerRoot, real)
  )
    throw new AppError(
      'input.invalid',
      `${path}${real === path ? '' : `, which leads to ${real},`} belongs to the system, so Swarmdeck does not write to it.`,
      { hint: 'Keep the data in another folder, or restore the backup into a new volume.' },
    )
  return { path: real, workFolder: isMountPoint === '1' ? real : posix.dirname(real), kind }
}

/**
 * The caller must stop the containers that write to the path before it runs `swap`. Exit status 1 means that
 * nothing was changed.
 * @param mounts further mounts. `upload` copies from `/staging`.
 */
export function runHostScript(
  job: ScriptJob,
  script: Exclude<keyof typeof hostScripts, 'resolve'>,
  { host: { path, workFolder }, staging, before, keep = [] }: HostSwap,
  signal: AbortSignal,
  mounts: readonly object[] = [],
): Promise<ScriptResult> {
  // Replacing a user's SSH keys could lock that user out.
  const kept = /^\/home\/[^/]+$/.test(path) ? [...keep, { path: '.ssh' }] : keep
  const command = [
    hostScripts[script],
    inContainer(workFolder),
    shareStagingFolder(staging),
    before === null ? '' : inContainer(before),
    inContainer(path),
    ...kept.flatMap((each: PathToKeep) => [
      each.ifMissing === true ? '?' : (each.owner ?? ''),
      each.mode ?? '',
      each.path,
    ]),
  ] as const
  return runScript(job, command, [rootMount(false), ...mounts], signal)
}

/** Takes a path without links, an owner and a mode. A file server may refuse the last two, and sets its own. */
export const CREATE_FOLDER = [
  `${ENTER}; mkdir -p "$1" && enter "$1" || exit 1`,
  `path=$1 own=0; ${DETECT_ORDINARY}`,
  'chown "$2" . && chmod "$3" . || [ -z "$ordinary" ]',
].join('\n')

/** Creates an empty folder if the path does not exist. Refuses system paths, except for log folders. */
export async function createHostFolder(
  job: ScriptJob,
  path: string,
  { owner, mode }: NonNullable<HostPathInfo['attributes']>,
  signal: AbortSignal,
): Promise<void> {
  const target = await resolveHostTarget(
    job,
    path,
    signal,
    (each) => isSystemPath(each) && !isLogFolder(each),
  )
  if (target.kind !== 'missing') return
  const result = await runScript(
    job,
    [CREATE_FOLDER, inContainer(target.path), owner, mode],
    [rootMount(false)],
    signal,
  )
  if (result.status !== 0)
    throw new AppError(
      'host.commandFailed',
      `${path} could not be created: ${describeFileFailure(result)}.`,
      {
        hint: 'Create the folder on the node, then try again.',
      },
    )
}
