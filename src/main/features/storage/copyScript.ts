// What runs in the container that copies a volume: it checks that nothing is overwritten, copies, and compares. Pure.
import { AppError } from '../../../shared/errors.ts'

/** Exit statuses of the script, apart from those of cp and of shells. */
const statuses = { samePlace: 81, taken: 82, ownersLost: 83, differs: 84 } as const

/** `check` only tests that the copy can work. `copy` does not verify, because the source is still being written to. */
export type CopyMode = 'check' | 'copy' | 'verify'

/** Takes the old volume’s folder, the new one’s, a unique file name, and the mode. */
const script = [
  'from=$1 to=$2 probe=$3 mode=$4',
  // One export under two names of its server, or mounted with other options, looks like two file systems: cp would empty
  // each file before it reads it. What is made in the new one and shows in the old one tells. It is looked for two folders
  // down, too: a copy into its own folder would go on until the share is full.
  'echo "Swarmdeck looks where this shows" >"$to/$probe" || exit 1',
  'shows=',
  'for each in "$from/$probe" "$from"/*/"$probe" "$from"/*/*/"$probe"; do',
  '  [ ! -e "$each" ] || shows=yes',
  'done',
  // Where a share lets nobody give files away (root_squash) or has one owner for all (CIFS), busybox’ cp only warns and ends
  // well. So it is tried with the first file that is neither root’s nor of whom everything new there belongs to.
  'owner() { set -- $(ls -dln "$1"); echo "$3:$4"; }',
  'made=$(owner "$to/$probe") lost=',
  'other=$(find "$from" ! -user 0 ! "(" -user "${made%:*}" -group "${made#*:}" ")" | head -n 1)',
  'if [ -z "$shows" ] && [ -n "$other" ]; then',
  '  lost=$(owner "$other")',
  '  chown "$lost" "$to/$probe" && [ "$(owner "$to/$probe")" = "$lost" ] && lost=',
  'fi',
  'rm -f "$to/$probe"',
  `[ -z "$shows" ] || exit ${statuses.samePlace}`,
  `[ -z "$lost" ] || { echo "owner $lost"; exit ${statuses.ownersLost}; }`,
  'for each in "$from"/* "$from"/.[!.]* "$from"/..?*; do',
  '  name=${each##*/}',
  '  [ -e "$to/$name" ] || [ -L "$to/$name" ] || continue',
  // A pattern that nothing fits stands for itself.
  '  [ -e "$each" ] || [ -L "$each" ] || continue',
  // Many file systems have one of their own, usually empty.
  '  [ "$name" != lost+found ] || [ -n "$(ls -A "$each")" ] || continue',
  '  echo "taken $name"',
  `  exit ${statuses.taken}`,
  'done',
  '[ "$mode" != check ] || exit 0',
  'cd "$from" || exit 1',
  // Copying "." also copies its owner and mode, which would take a shared folder away from its users.
  'if [ -z "$(ls -A "$to" | grep -vx lost+found | head -n 1)" ]; then cp -a . "$to/"',
  `else find . -mindepth 1 -maxdepth 1 -exec sh -c 'cp -a "$@" "$0/"' "$to" {} +; fi || exit 1`,
  'sync',
  '[ "$mode" = verify ] || exit 0',
  `sums='old=$(md5sum "$@") && cd "$0" && new=$(md5sum "$@") && [ "$old" = "$new" ]'`,
  `exists='cd "$0" && ls -dln "$@" >/dev/null'`,
  `find . -type f -exec sh -c "$sums" "$to" {} + || exit ${statuses.differs}`,
  `find . "(" -type d -o -type l ")" -exec sh -c "$exists" "$to" {} + || exit ${statuses.differs}`,
].join('\n')

/** For `Cmd`. @param probe as a file’s name; unique, because others may use the same share */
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

/** Why it ended with `status`. @param said its last lines, joined by `; ` */
export function copyFailure(
  status: number,
  said: string,
  { from, to }: { readonly from: string; readonly to: string },
): AppError {
  if (status === statuses.samePlace) {
    return new AppError(
      'input.invalid',
      `Nothing was copied: ${from} and ${to} lie in the same place, or ${to} within ${from}.`,
      {
        field: 'copy',
        hint: `Migrate without the copy if ${to} shows the right files already, or choose another share or folder for it.`,
      },
    )
  }
  if (status === statuses.taken) {
    const name = /(?:^|; )taken (.+)$/.exec(said)?.[1] ?? 'something of the same name'
    return new AppError(
      'input.invalid',
      `Nothing was copied: where ${to} lies there is ${name} already, and the copy would write over it.`,
      {
        field: 'options',
        hint: `Choose an empty folder for ${to}. Or move ${name} away there, or remove it if a copy that was cut off left it.`,
      },
    )
  }
  if (status === statuses.ownersLost) {
    const [, user = '?', group = '?'] = /(?:^|; )owner ([0-9]+):([0-9]+)/.exec(said) ?? []
    return new AppError(
      'input.invalid',
      `Nothing was copied: ${from} holds files of user ${user}, group ${group}, and where ${to} lies they cannot be given to them.`,
      {
        field: 'options',
        hint: `Let an NFS server export it with no_root_squash during the copy; for CIFS add uid=${user},gid=${group} to the options. Or copy by hand, then migrate without the copy.`,
      },
    )
  }
  if (status === statuses.differs) {
    return new AppError('host.commandFailed', `The copy in ${to} does not match ${from}.`, {
      hint: `${from} is unchanged. Check that nothing else writes to it and that the target has free space. On a share, remove the copied files before you try again.`,
    })
  }
  return new AppError('host.commandFailed', `Copying ${from} failed: ${said || `status ${status}`}.`, {
    hint: 'Read what it says; the old volume is as it was. On a share, remove what was copied by then before you try again.',
  })
}
