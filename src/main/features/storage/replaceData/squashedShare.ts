// An NFS export with root_squash treats root as an anonymous user, and one with all_squash treats everyone that way.
// Nobody can change a file's owner there, so Swarmdeck writes files as the user that owns them.
import { randomBytes } from 'node:crypto'
import { AppError } from '#shared/errors.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import { findOfficialHelperImage } from '#core/images/helperImage.ts'
import { RESERVED_NAME_PATTERNS, SHARE_STAGING_PREFIX, shareScripts } from './replaceShareContents.ts'
import { describeFileFailure, runScript, type ScriptJob, type ScriptResult } from './replaceVolumeContents.ts'

/** Runs a script as a user. The script's first argument is the folder. Users and owners have the form `UID:GID`. */
export type RunInFolder = (user: string, script: string, ...args: string[]) => Promise<ScriptResult>

export interface Squash {
  /** The owner of the files that root creates. Null if root cannot write to the folder. */
  readonly anonymous: string | null
  /** True for all_squash. */
  readonly isAll: boolean
}

export interface OwnedFile {
  readonly owner: string
  readonly mode: number
  /** True for `PG_VERSION`. PostgreSQL does not start in a folder that another user owns. */
  readonly isPostgres: boolean
}

export const ROOT_USER = '0:0'
const ARBITRARY_USER = '54321:54321'
/** Scripts that print a result exit with this status, because the output of a successful script is not read. */
const EXIT_PRINTED = 87
export const NO_SQUASH_ADVICE = 'export the share with no_root_squash and without all_squash'

export const isDenied = ({ output }: Pick<ScriptResult, 'output'>): boolean =>
  /permission denied|operation not permitted|can't cd/i.test(output)
export const uidOf = (owner: string): string => owner.split(':')[0] ?? ''
export const parseOwner = ({ output }: ScriptResult): string | null =>
  /owner (\d+:\d+)/.exec(output)?.[1] ?? null

export const inFolder =
  (
    job: ScriptJob,
    mount: { readonly Target: string },
    signal: AbortSignal,
    path = mount.Target,
  ): RunInFolder =>
  (user, script, ...args) =>
    runScript({ ...job, user }, [script, path, ...args], [mount], signal)

/** The job's image is usually a service's, which may have little more than a shell. */
export async function findImageWithTar(job: ScriptJob, signal: AbortSignal): Promise<string> {
  const { status } = await runScript(job, ['command -v tar && command -v find'], [], signal)
  return status === 0 ? job.image : findOfficialHelperImage(await job.host.engine(signal), signal)
}

const NEAREST_FOLDER = 'folder=$1; until [ -d "$folder/" ]; do folder=${folder%/*}; done'

/** Exits with 0 if a new entry belongs to its creator, or if the share accepts a change of its owner. */
const PROBE = `${NEAREST_FOLDER}
probe=$folder/$2; mkdir "$probe" || exit 1
owner=$(stat -c %u:%g "$probe")
if [ "\${owner%:*}" = "$(id -u)" ] || chown "$(id -u)" "$probe"; then rmdir "$probe"; exit 0; fi
rmdir "$probe"; echo "owner $owner"; exit ${EXIT_PRINTED}`

/** Returns null unless the share denies root something. The write that follows reports any other problem. */
export async function detectSquash(run: RunInFolder): Promise<Squash | null> {
  const name = SHARE_STAGING_PREFIX + randomBytes(4).toString('hex')
  const asRoot = await run(ROOT_USER, PROBE, name)
  if (!isDenied(asRoot)) return null
  const anonymous = parseOwner(asRoot)
  const isAll = anonymous !== null && parseOwner(await run(ARBITRARY_USER, PROBE, name)) === anonymous
  return { anonymous, isAll }
}

const PRINT_OWNER = `${NEAREST_FOLDER}
stat -c 'owner %u:%g' "$folder/$2" 2>/dev/null || stat -c 'owner %u:%g' "$folder"; exit ${EXIT_PRINTED}`

/** Returns the owner of the folder's entry `name`, or else of the folder. */
export async function findOwner(run: RunInFolder, name = ''): Promise<string> {
  const read = async (user: string) => parseOwner(await run(user, PRINT_OWNER, name)) ?? user
  const owner = await read(ROOT_USER)
  // Root may see only the folder.
  return name === '' ? owner : read(owner)
}

/** Exits with 0 if the share is empty. */
export async function checkShareEmpty(run: RunInFolder): Promise<ScriptResult> {
  const result = await run(ROOT_USER, shareScripts.checkEmpty)
  return isDenied(result) ? run(await findOwner(run), shareScripts.checkEmpty) : result
}

/**
 * Fails if the user cannot read something in the folder `$1`, and prints that entry's owner. BusyBox's `test -r` would
 * not ask the server. Files may disappear meanwhile, so other errors do not count.
 * @param prune arguments for `find` that skip entries
 */
export const checkReadableScript = (prune = ''): string => `try='for each; do
  if [ -d "$each" ]; then true <"$each/."; else true <"$each"; fi || stat -c "owner %u:%g" "$each"
done'
denied=$(find "$1" ${prune} \\( -type d ! -perm -005 -o -type f ! -perm -004 \\) -exec sh -c "$try" sh {} + 2>&1 | grep -E '^owner |Permission denied$')
printf '%s\\n' "$denied" | grep -m 1 'denied$' >&2 || exit 0
printf '%s\\n' "$denied" | grep -m 1 ^owner >&2; exit 1`

const LIST_OWNERS = `cd "$1" && command -v find >/dev/null || exit 1
echo files $(find . -mindepth 1 \\( ${RESERVED_NAME_PATTERNS.map((name) => `-path ${shellQuote(`./${name}`)}`).join(' -o ')} \\) -prune \\
  -o -name PG_VERSION -exec stat -c %u:%g,%a,postgres {} + -o -exec stat -c %u:%g,%a {} + 2>/dev/null | sort -u | head -n 500)
exit ${EXIT_PRINTED}`

/** Lists each combination of owner and mode that `user` can see below the folder. */
export async function listOwnedFiles(run: RunInFolder, user: string): Promise<OwnedFile[]> {
  const result = await run(user, LIST_OWNERS)
  if (result.status !== EXIT_PRINTED || !result.output.includes('files'))
    throw new AppError('host.commandFailed', `The files cannot be listed: ${describeFileFailure(result)}.`)
  return [...result.output.matchAll(/(\d+:\d+),(\d+)(,postgres)?/g)].map(
    ([, owner = '', mode = '', mark]) => ({
      owner,
      mode: Number.parseInt(mode, 8),
      isPostgres: mark !== undefined,
    }),
  )
}

/** Returns the user that the server takes `owner` for. */
export const mapUser = ({ anonymous, isAll }: Squash, owner: string): string =>
  isAll || uidOf(owner) === '0' ? (anonymous ?? owner) : owner

/** The group makes no difference if it has the same rights as everyone else. */
export const dependsOnGroup = ({ mode }: OwnedFile): boolean => ((mode >> 3) & 7) !== (mode & 7)

/** Throws if anyone's access to the file would change because `user` writes it to the share. */
export function assertKeepsOwner(share: string, squash: Squash, user: string, file: OwnedFile): void {
  const owner = mapUser(squash, file.owner)
  if (file.isPostgres && uidOf(owner) !== uidOf(file.owner))
    throw new AppError(
      'input.invalid',
      `PostgreSQL must own its files, but ${share} gives every file to user ${uidOf(owner)}.`,
      { hint: `Export the share without all_squash, or with anonuid=${uidOf(file.owner)}.` },
    )
  if (uidOf(owner) !== uidOf(user) || (owner !== user && dependsOnGroup(file)))
    throw new AppError(
      'input.invalid',
      `The files have several owners (${user === squash.anonymous ? `the anonymous user ${user}` : user} and ${file.owner}), which Swarmdeck cannot preserve because ${share} restricts root.`,
      { hint: 'Export the share with no_root_squash, then try again. You can change it back afterward.' },
    )
}

export const notWritableError = (share: string, user: string): AppError =>
  new AppError('input.invalid', `${share} does not let user ${uidOf(user)} write the files.`, {
    hint: `On the server, give that user write access to the folder, or ${NO_SQUASH_ADVICE}.`,
  })
