// Shell scripts that read and change files in a container, with BusyBox or GNU tools. Each takes the root of the
// location (empty for a task), a path below that root, and its own arguments.
import { FILE_EXIT } from '#shared/model/containers/containerFile.ts'
import { checkReadableScript } from '../storage/index.ts'

export const MAX_LISTED_FILES = 200_000

// `$(…)` drops the newlines at the end of a name, so an `x` is appended and removed.
// `stat` runs before `cd`, because dash does not say why `cd` failed.
const PRELUDE = `
export LC_ALL=C
root=$1 path=$1$2; shift 2
need() { for program; do command -v "$program" >/dev/null || exit 127; done; }
exists() { [ -e "$1" ] || [ -L "$1" ]; }
confine() { case $1/ in "$root"/*) ;; *) exit ${FILE_EXIT.outside};; esac; }
unreachable() {
  while [ ! -e "$1" ]; do
    [ ! -L "$1" ] || exit ${FILE_EXIT.outside}
    case $1 in */*) set -- "\${1%/*}";; *) break;; esac
  done
  exit 1
}
enter() { stat "$1/." >/dev/null || unreachable "$1"; cd -P "$1/" || exit; confine "$PWD"; }
enter_parent() { enter "\${path%/*}"; name=./\${path##*/}; }
resolve() {
  stat -L "$1" >/dev/null || unreachable "$1"
  real=$(readlink -f "$1" && echo x) || exit; real=\${real%??}; confine "$real"
}
regular() { [ -f "$1" ] || exit ${FILE_EXIT.notRegular}; }
set_owner() { [ "$(stat -c %u:%g "$2")" = "$1" ] || chown -h "$1" "$2"; }
copy_access() { owner=$(stat -c %u:%g "$1") && set_owner "$owner" "$2" && mode=$(stat -c %a "$1") && { [ "$(stat -c %a "$2")" = "$mode" ] || chmod "$mode" "$2"; }; }
overwrite() { cat "$1" 1<>"$real" && dd if=/dev/null of="$real" bs=1 seek="$(stat -c %s "$1")" conv=fsync; }
has_mount() {
  while read -r _ _ _ _ point _; do
    case $point in *\\\\*) need sed; point=$(printf %bx "$(printf %s "$point" | sed 's/\\\\/&0/g')"); point=\${point%x};; esac
    case $point/ in "$1"/*) return 0;; esac
  done </proc/self/mountinfo || exit
  return 1
}
need stat
`

const SCRIPTS = {
  // Each name ends with `//`, which cannot occur in a name. The links to folders follow a `////` line. A helper
  // container does not know the names of the owners.
  list: `
need head; enter "$path"; true <. || exit
names='%U|%G'; [ -z "$root" ] || names='|'
format="%f|%s|%Y|%u|%g|$names|%n//%N//"
each() {
  filter=$1; shift
  if command -v find >/dev/null; then find . -maxdepth 1 $filter -exec "$@" {} +; else "$@" . ./* ./.[!.]* ./..?*; fi 2>/dev/null
}
each '' stat -c "$format" | head -n ${MAX_LISTED_FILES + 2}
echo ////
each '-type l' sh -c 'for l; do if [ -L "$l" ] && [ -d "$l" ]; then printf %s// "$l"; fi; done' sh
exit 0`,

  owners: `while [ \${#path} -gt \${#root} ]; do stat -L -c %u:%g "$path"; path=\${path%/*}; done; stat -c %u:%g "$root/"`,

  size: `resolve "$path"; if [ -d "$real" ]; then echo folder; else stat -c %s "$real"; fi`,

  // Takes an optional limit in bytes.
  read: `resolve "$path"; regular "$real"; [ $# = 0 ] || exec head -c "$1" "$real"; exec cat "$real"`,

  nfsMounts: `while read -r _ point type _; do case $type in nfs|nfs4) printf '%s\\n' "$point";; esac; done </proc/self/mounts`,

  readable: `enter "$path"; set -- .\n${checkReadableScript()}`,

  archive: `
enter "$path"; true <. || exit
[ "$PWD" != "$root" ] || exec tar -cf - .
exec tar -cf - -C .. "./\${PWD##*/}"`,

  // Takes the SHA-256 of the old and the new content, and reads the new content from stdin.
  // A mounted or hard-linked file cannot be replaced. It is overwritten once all data has arrived, and without freeing its
  // blocks first, so that the old content can be put back on a full disk.
  save: `
need sha256sum mktemp dd; resolve "$path"; regular "$real"
new= old=
trap 'rm -f "$new" "$old"' EXIT; trap 'exit 1' HUP TERM PIPE
expect() { sum=$(sha256sum <"$1") || exit; [ "\${sum%% *}" = "$2" ] || exit "$3"; }
if has_mount "$real" || [ "$(stat -c %h "$real")" -gt 1 ]; then
  old=$(mktemp /dev/shm/.swarmdeck-XXXXXX) && new=$(mktemp /dev/shm/.swarmdeck-XXXXXX) && cat "$real" >"$old" || exit
else new=$(mktemp "\${real%/*}/.swarmdeck-XXXXXX") || exit; fi
dd of="$new" bs=65536 conv=fsync || exit
expect "$new" "$2" ${FILE_EXIT.incomplete}
[ -n "$old" ] || copy_access "$real" "$new" || exit
expect "$real" "$1" ${FILE_EXIT.changed}
if [ -z "$old" ]; then mv -f "$new" "$real"; exit; fi
trap '' HUP TERM PIPE
overwrite "$new" || { overwrite "$old"; exit 1; }`,

  // Takes the folder's owner. If setting it fails even for that user, the share maps all users to one.
  createFolder: `
enter_parent; ! exists "$name" || exit ${FILE_EXIT.exists}
umask 022; mkdir "$name" || { echo "owner $1" >&2; exit 1; }
set_owner "$1" "$name" || [ "$RUN_AS" = "$1" ] || { rmdir "$name"; echo "owner $1" >&2; exit 1; }`,

  // Some versions of `mv -n` report success if they skip the file.
  rename: `
enter_parent; ! exists "./$1" || exit ${FILE_EXIT.exists}
! has_mount "\${PWD%/}\${name#.}" || exit ${FILE_EXIT.mounted}
mv -n "$name" "./$1" || exit; ! exists "$name" || exit ${FILE_EXIT.exists}`,

  remove: `
enter_parent; stat "$name" >/dev/null || exit
! has_mount "\${PWD%/}\${name#.}" || exit ${FILE_EXIT.mounted}
rm -rf "$name"`,

  // Takes `-o` if the owners cannot be set, which is an error for GNU tar.
  extract: `enter "$path"; umask 0; exec tar -xf - $1`,

  // Takes pairs of a temporary and a final name. Merges folders, and keeps the owner and mode of existing files.
  // Writes through links. A hard-linked file is overwritten, and gets its old content back if that fails.
  place: `
place() {
  if [ -d "$1" ] && exists "$2"; then
    (enter "$2") || exit
    for child in "$1"/* "$1"/.[!.]* "$1"/..?*; do [ ! -e "$child" ] || place "$child" "$2/\${child##*/}"; done
    rmdir "$1" || exit
  elif ! exists "$2"; then mv -f "$1" "$2" || exit
  else
    real=$2; [ ! -L "$2" ] || resolve "$2"; regular "$real"
    if [ "$(stat -c %h "$real")" = 1 ]; then copy_access "$real" "$1" && mv -f "$1" "$real" || exit; return; fi
    need mktemp dd; old=$(mktemp "$1.XXXXXX") && cat "$real" >"$old" || exit
    trap '' HUP TERM PIPE
    overwrite "$1" || { overwrite "$old"; exit 1; }
    rm -f "$1" "$old"
  fi
}
enter "$path"
while [ $# -gt 0 ]; do place "./$1" "./$2"; shift 2; done`,

  // Takes the prefix of an upload's temporary names.
  discard: `enter "$path"; rm -rf "./\${1:?}"*`,
}
export type ScriptName = keyof typeof SCRIPTS

export const toCommand = (name: ScriptName, args: readonly string[]): string[] => [
  'sh',
  '-c',
  PRELUDE + SCRIPTS[name],
  `swarmdeck-files-${name}`,
  ...args,
]
