// Finds a user who can read all files of a volume, and reads them as that user. Docker's archive always reads as
// root, and silently skips a folder that it cannot open. On an NFS export with root_squash, root has no special rights.
import { AppError } from '#shared/errors.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import type { CommandExit } from '#core/transfer/transfer.ts'
import { RESERVED_NAME_PATTERNS, runScript, type VolumeShell } from '../../storage/index.ts'
import { fileChangedError, unreadableError } from '../readErrors.ts'

const MAX_USERS = 5
const MAX_ERRORS = 20

/** Only the file server may be able to read these entries, and a restore leaves them alone. */
export const RESERVED_PATHS = RESERVED_NAME_PATTERNS.map((name) => `volume/${name}`)

/** Files may change or disappear while their service runs. */
const HARMLESS = [
  'No such file or directory',
  'Not a directory',
  '(removed before|changed as) we read it',
  'socket ignored',
  'previous errors',
].join('|')

const KEEP_ERRORS = `awk '/volume|^(find|stat|tar|awk): |Killed/ && !/(${HARMLESS})$/ && ++count <= ${MAX_ERRORS} { print "error " $0 }'`

/**
 * Lists every folder, and opens one file for each combination of owner and mode, because opening a file on NFS is
 * slow. `test -r` would not ask the server. The empty lines show that a long scan has not stalled.
 */
const SCAN_SCRIPT = `set +e; exec 3>&1
{ find volume '(' ${RESERVED_PATHS.map((path) => `-path ${shellQuote(path)}`).join(' -o ')} ')' -prune -o -exec stat -c '%u:%g %f %n//' {} + |
  awk 'NR % 10000 == 0 { print ""; fflush() } /^[0-9:]+ [48]... volume.*\\/\\/$/ && !seen[$1 " " $2 " " (NR == 1)]++' |
  while read -r owner mode path; do
    case $mode in '') echo; continue ;; 4*) path=\${path%/}. ;; *) path=\${path%//} ;; esac
    [ "\${path%/.}" = volume ] || echo "entry $owner $mode"
    case $({ true <"$path"; } 2>&1) in
      *denied|*permitted) echo "owner $owner"; printf 'open %s: Permission denied\\n' "$path" >&2 ;;
    esac
  done
} 2>&1 >&3 | ${KEEP_ERRORS}`

const listErrors = (output: string): string[] => output.match(/^error .*/gm) ?? []

/** @param user `UID:GID`, or undefined for root */
export const asUser = <Shell extends VolumeShell>(shell: Shell, user: string | undefined): Shell => ({
  ...shell,
  exec: (command, input, signal) => shell.exec(command, input, signal, user),
})

export async function scanFiles(shell: VolumeShell, signal: AbortSignal) {
  const output = await runScript(shell, { name: 'scan', text: SCAN_SCRIPT }, signal)
  return {
    errors: listErrors(Buffer.from(output, 'latin1').toString()),
    entries: [...output.matchAll(/^entry (\d+:\d+) (\w+)$/gm)].map(([, owner = '', mode = '']) => ({
      owner,
      mode: Number.parseInt(mode, 16),
      isPostgres: false,
    })),
    // Skip user and group IDs of more than seven digits, which BusyBox tar may truncate in the archive.
    deniedOwners: output.match(/(?<=^owner )\d{1,7}:\d{1,7}$/gm) ?? [],
  }
}

/**
 * Returns the `UID:GID` that can read all files, or undefined if root can, and each combination of owner and mode.
 * @throws AppError `engine.conflict` if there is no such user
 */
export async function findReadingUser(shell: VolumeShell, signal: AbortSignal) {
  const users = new Set<string | undefined>([undefined])
  let lastErrors: string[] = []
  for (const user of users) {
    const { errors, entries, deniedOwners } = await scanFiles(asUser(shell, user), signal)
    if (errors.length === 0) return { user, entries }
    // The first owner's errors name the files that differ from the rest.
    if ([...users].indexOf(user) <= 1) lastErrors = errors
    for (const owner of deniedOwners) if (owner !== '0:0' && users.size < MAX_USERS) users.add(owner)
  }
  throw unreadableError(`in ${shell.label}`, lastErrors)
}

/** Not every BusyBox has `--exclude`, so errors in the reserved entries are ignored instead. */
const RESERVED_ERROR = `^[^/]*(${RESERVED_PATHS.map((path) => path.replaceAll(/[.+]/g, '[$&]').replace('*', '[^/]*')).join('|')})(/|'?: )`

/** GNU tar exits with 1 or 2 after harmless errors too, so its messages decide. */
export const TAR_COMMAND = [
  'sh',
  '-c',
  `export LC_ALL=C; exec 3>&1
{ tar -cf - --numeric-owner volume 2>&1 >&3
  [ $? -le 2 ] || echo Killed
} | awk -v reserved=${shellQuote(RESERVED_ERROR)} '$0 !~ reserved' | ${KEEP_ERRORS} >&2`,
]

/** Yields the output of `TAR_COMMAND`, and throws at its end if the archive is incomplete. */
export async function* checkTarOutput(
  tar: AsyncGenerator<Uint8Array, CommandExit>,
  label: string,
): AsyncGenerator<Uint8Array> {
  const { code, stderr } = yield* tar
  const errors = listErrors(stderr)
  if (errors.some((line) => /File shrank by|short read$/.test(line))) throw fileChangedError(label)
  if (errors.length > 0) throw unreadableError(`in ${label}`, errors)
  if (code !== 0) throw new AppError('link.lost', `The transfer of ${label} was interrupted.`)
}
