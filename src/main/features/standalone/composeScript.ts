// The scripts that unpack a project on its machine and run Compose there. Nothing secret is in a command line: files come as
// a tar by stdin, variables in the script itself, which comes by stdin too.
import type { ComposeProject } from '../../../shared/contract/standalone.ts'
import { shellQuote } from '../../../shared/text/shellQuote.ts'
import { isFirstCompose, type FoundCompose } from './findCompose.ts'
import { lentLines } from './lentLogins.ts'
import { mountsFile, staysFile, type Project } from './project.ts'

/** Private, and the project's own: relative mounts of its containers keep pointing there. */
export const folderLine = (project: string): string =>
  `d="\${XDG_DATA_HOME:-$HOME/.local/share}/swarmdeck/projects/"${shellQuote(project)}`

/**
 * Unpacks a tar from stdin. Files that came before and do not any more go, unless the project still needs them; what was changed
 * or written there stays, but for the Compose files and `.env` that are sent; a folder that services write to stays whole. Prints
 * what stays although it was sent (`keptIn`), what went (`goneIn`), and the folder in its last line.
 */
export const unpackScript = (project: string, bytes: number, compose: readonly string[]): string =>
  [
    'set -e',
    'umask 077',
    folderLine(project),
    'mkdir -p "$d"; chmod 700 "$d"; cd "$d"',
    // Without them every file would look as if it was changed there.
    'for c in awk cksum stat xargs; do command -v $c >/dev/null || { echo "there is no $c command" >&2; exit 1; }; done',
    // Nobody else gets into the folder; containers that are no root must read what is mounted from it.
    'umask 022',
    "trap 'rm -rf .swarmdeck.in' EXIT; trap 'exit 1' HUP INT TERM",
    'rm -rf .swarmdeck.in; mkdir -p .swarmdeck.in/files',
    // A link that breaks looks like the end of the input: only a whole archive is unpacked.
    'cat > .swarmdeck.in/tar',
    `[ "$(wc -c < .swarmdeck.in/tar)" -eq ${bytes} ] || { echo "the files did not arrive whole" >&2; exit 1; }`,
    '(cd .swarmdeck.in/files; tar -xpf ../tar',
    `[ ! -f ${mountsFile} ] || mv ${mountsFile} ../mounts`,
    `[ ! -f ${staysFile} ] || mv ${staysFile} ../stays; rm -rf ../tar .swarmdeck.*)`,
    `set -- ${[...compose, '.env'].map((path) => shellQuote(`./${path}`)).join(' ')}`,
    mergeScript,
    `sed 's/^/${keptMark}/' .swarmdeck.in/kept | LC_ALL=C sort -u | head -n 2000`,
    `sed 's/^/${goneMark}/' .swarmdeck.in/gone | LC_ALL=C sort -u | head -n 2000`,
    'pwd',
  ].join('\n')

const keptMark = 'stays '
const goneMark = 'gone '

const marked = (stdout: string, mark: string): string[] =>
  stdout
    .split('\n')
    .filter((line) => line.startsWith(`${mark}./`))
    .map((line) => line.slice(mark.length + 2))

/** The paths that `unpackScript` left as they were. */
export const keptIn = (stdout: string): string[] => marked(stdout, keptMark)
/** Those of files that it removed, as they are not sent any more. */
export const goneIn = (stdout: string): string[] => marked(stdout, goneMark)

/** More of them are named in the log only. */
export const mostNamed = 3

/** As in `a, b and c`, or `a, b, c and 2 more`; empty where there are none. */
export function filesInWords(paths: readonly string[]): string {
  const more = paths.length - mostNamed
  const names = [...paths.slice(0, mostNamed), ...(more > 0 ? [`${more} more`] : [])]
  const last = names.pop() ?? ''
  return names.length === 0 ? last : `${names.join(', ')} and ${last}`
}

/** As the end of a sentence; empty where nothing was kept or went. */
export function changesInWords(kept: readonly string[], gone: readonly string[]): string {
  const stays = kept.length === 1 ? 'stays as it was' : 'stay as they were'
  return [
    kept.length === 0 ? '' : `; ${filesInWords(kept)} ${stays} changed there`,
    gone.length === 0 ? '' : `; ${filesInWords(gone)} ${gone.length === 1 ? 'was' : 'were'} removed there`,
  ].join('')
}

const dir = (found: FoundCompose, project: string): string[] => [found.preface, folderLine(project)]

/** @param lends whether logins are lent to it: its input is then the configuration that holds them */
export function upScript(found: FoundCompose, name: string, project: Project, lends: boolean): string {
  const variables = {
    ...project.env,
    ...(project.profiles.length > 0 ? { COMPOSE_PROFILES: project.profiles.join(',') } : {}),
  }
  return [
    ...(lends ? lentLines : []),
    ...dir(found, name),
    'cd "$d" || exit 1',
    ...Object.entries(variables).map(([key, value]) => `${key}=${shellQuote(value)}; export ${key}`),
    `printf '%s\\n' ${project.compose.map(shellQuote).join(' ')} > .swarmdeck.compose`,
    // Compose takes an image that is there for new, whatever its source is now. Without a Dockerfile it can only be pulled.
    'set --',
    ...project.dockerfiles.map((path) => `[ ! -e ${shellQuote(`./${path}`)} ] || set -- --build`),
    `${lends ? '' : 'exec '}${found.command} -p ${shellQuote(name)} ${project.compose.map((path) => `-f ${shellQuote(path)}`).join(' ')} up -d "$@" --remove-orphans 2>&1`,
  ].join('\n')
}

/**
 * By the files of the last up from here where they are there, else by the labels alone, which Compose v2 does itself; v1 needs
 * the files that the project was started from.
 */
export function downScript(
  found: FoundCompose,
  { name, folder, files }: Pick<ComposeProject, 'name' | 'folder' | 'files'>,
  volumes: boolean,
): string {
  const words = `down --remove-orphans${volumes ? ' -v' : ''} 2>&1`
  const given = isFirstCompose(found) ? files.map((path) => ` -f ${shellQuote(path)}`).join('') : ''
  return [
    ...dir(found, name),
    // Compose v2 leaves containers of profiles that are off; v1 takes all.
    "COMPOSE_PROFILES='*'; export COMPOSE_PROFILES",
    'set --',
    'if [ -f "$d/.swarmdeck.compose" ]; then',
    '  cd "$d"',
    '  while IFS= read -r f; do set -- "$@" -f "$f"; done < .swarmdeck.compose',
    'fi',
    // Variables of the up are not kept: a file that cannot be read without them is left out.
    `if [ $# -gt 0 ] && ${found.command} -p ${shellQuote(name)} "$@" config -q >/dev/null 2>&1; then`,
    `  exec ${found.command} -p ${shellQuote(name)} "$@" ${words}`,
    'fi',
    `cd ${given === '' ? '/' : shellQuote(folder)} || exit 1`,
    `exec ${found.command} -p ${shellQuote(name)}${given} ${words}`,
  ].join('\n')
}

// The part of unpacking a project that decides, on its machine, which files are replaced, removed, or left as they were
// changed there. For dash and busybox alike; no process for a file that is as it was sent.

/**
 * Moves .swarmdeck.in/files over what is there; the arguments are replaced whatever they hold. `.swarmdeck.in/mounts` names what
 * services may write to, `stays` what is not sent again and still needed; `gone` then has what went. `.swarmdeck.files` has what was sent last, as `cksum` prints it, permissions, and those mounts.
 * Files are renamed, never written to: killed in the middle, each is whole.
 */
const mergeScript = `
work=.swarmdeck.in
# The command with the paths in stdin.
with_paths() { tr '\\n' '\\0' | xargs -0 -r "$@"; }
arrived() { (cd $work/files; find . ! -name . "$@"); }
is_folder() { [ -d "$1" ] && [ ! -L "$1" ]; }
is_there() { [ -e "$1" ] || [ -L "$1" ]; }

# What is at the paths in stdin; a link's checksum is that of where it leads.
marks() {
  with_paths sh -c '
    find "$@" -prune -type f -exec cksum {} +
    find "$@" -prune ! -type d ! -type l -exec stat -c "file %a %n" {} +
    find "$@" -prune -type d -exec stat -c "folder %a %n" {} +
    for f; do [ ! -L "$f" ] || printf "%s %s\\n" "$( (echo link; readlink "$f") | cksum)" "$f"; done
  ' sh 2>/dev/null || true
}
# Of the paths in stdin: same (as is sent now), old (as was sent before), own (of this machine); and permissions to change.
judge() {
  marks > $work/there
  awk '
    { path = substr($0, index($0, " ./") + 1); isMode = /^f/ }
    FILENAME == ARGV[1] { old[$0]; next }
    FILENAME == ARGV[2] { sent[$0]; if (/^folder/) folder[path]; if (isMode && !($0 in old)) mode[path] = $2; next }
    !(path in is) { is[path] = "own" }
    /^folder/ && path in folder { is[path] = "folder" }
    !isMode && $0 in old { is[path] = "old" }
    !isMode && $0 in sent { is[path] = "same" }
    # Its checksum came before.
    isMode && is[path] ~ /same|folder/ && path in mode && mode[path] != $2 { print "mode " mode[path] " " path }
    END { for (path in is) print is[path] " " path }
  ' .swarmdeck.files $work/sent $work/there > $work/guessed
  # What was written to a SQLite database may be in a file beside it only, while the database is as it was sent.
  while IFS= read -r line; do
    path=\${line#old }
    [ "$path" = "$line" ] || for journal in "$path-wal" "$path-journal"; do
      [ ! -s "$journal" ] || grep -qxF -e "old $journal" -e "same $journal" $work/guessed || line="own $path"
    done
    printf '%s\\n' "$line"
  done < $work/guessed > $work/judged
}
judged() { sed -n "s/^$1 //p" $work/judged; }
# Leaves a path as it is, unless that is in the way of a file that must be replaced.
stays() {
  kept=$1; shift
  for must; do
    case $must in "$kept" | "$kept"/*) echo "$must cannot be sent: what is at $kept there is in its way" >&2; exit 1 ;; esac
  done
  printf '%s\\n' "$kept" >> $work/kept
}
# Whether anything in a folder that services write to is the machine's own.
is_own() {
  # One that cannot be updated whole counts as a name that was never sent.
  find "$1" ! -type d -print -o -exec sh -c '
    for d; do [ -r "$d" ] && [ -w "$d" ] && [ -x "$d" ] || printf "%s/\\n" "$d"; done
  ' sh {} + > $work/inside 2>/dev/null || true
  # Names tell mostly, without a checksum of all that a database holds. A mount of which nothing is sent now is not emptied.
  folder=$1 awk '
    FILENAME == ARGV[3] { if (!($0 in known)) own = 1; next }
    { path = substr($0, index($0, " ./") + 1); known[path] }
    FILENAME == ARGV[1] { next }
    $1 == "mount" && path == ENVIRON["folder"] { mounted = 1 }
    /^[0-9]/ && index(path "/", ENVIRON["folder"] "/") == 1 { sent = 1 }
    END { exit own || (mounted && !sent) }
  ' .swarmdeck.files $work/sent $work/inside || return 0
  judge < $work/inside
  [ -n "$(judged own)" ]
}

touch .swarmdeck.files $work/kept $work/gone $work/mounts $work/stays $work/whole $work/not
arrived | (cd $work/files; marks) > $work/sent
sed 's/^/mount /' $work/mounts >> $work/sent

# A folder that services write to is updated whole or not at all: a file of another database would ruin the one in it.
sed -n 's/^mount //p' .swarmdeck.files $work/sent | LC_ALL=C sort -u | while IFS= read -r f; do
  # Where the Compose files are is code, which must be updated beside what is written there.
  for must; do case $must in "$f"/*) continue 2 ;; esac; done
  if [ -d "$f" ] && is_own "$f"; then printf '%s\\n' "$f" >> $work/whole; fi
done
# What is in those counts as sent as it did before.
awk -v work=$work '
  FILENAME == ARGV[1] { whole[++count] = $0; next }
  { path = substr($0, index($0, " ./") + 1); isNew = FILENAME == ARGV[3]; its = "" }
  # The outermost is the first.
  { for (i = count; i > 0; i--) if (index(path "/", whole[i] "/") == 1) its = whole[i] }
  isNew && its != "" && !/^mount/ { print path > (work "/not"); if (/^[0-9]/) print its > (work "/kept"); next }
  (isNew || its != "") && !($0 in done) { done[$0]; print }
' $work/whole .swarmdeck.files $work/sent > $work/now
mv $work/now $work/sent
(cd $work/files; with_paths rm -rf < ../not)

# So does what is still needed and not sent again.
awk '
  { path = substr($0, index($0, " ./") + 1) }
  FILENAME == ARGV[1] { stays[$0]; next }
  FILENAME == ARGV[2] { sent[path]; print; next }
  /^mount/ || path in sent { next }
  { for (each in stays) if (index(path "/", each "/") == 1) { print; next } }
' $work/stays $work/sent .swarmdeck.files > $work/now
mv $work/now $work/sent

# What is no longer sent goes.
awk '
  !/^[0-9]/ { next }
  { path = substr($0, index($0, " ./") + 1) }
  FILENAME == ARGV[1] { sent[path]; next }
  !(path in sent) { sent[path]; print path }
' $work/sent .swarmdeck.files | judge
judged own >> $work/kept
judged old | with_paths rm -f 2>/dev/null || true
judged old | while IFS= read -r f; do
  if is_there "$f"; then stays "$f" "$@"; else printf '%s\\n' "$f" >> $work/gone; fi
done

# The engine makes an empty folder where a file that is mounted is missing.
arrived ! -type d | while IFS= read -r f; do
  ! is_folder "$f" || [ -n "$(find "$f" ! -type d 2>/dev/null | head -n 1)" ] || find "$f" -depth -exec rmdir {} \\; 2>/dev/null || true
done

# What is the machine's own stays; what is the same already is not replaced either, as containers may have it open.
printf '%s\\n' "$@" > $work/always
arrived | grep -vxF -f $work/always | judge
judged own | while IFS= read -r f; do stays "$f" "$@"; done
# A database that stays would be damaged by another one's journal.
{ judged same; judged own | sed 'p; s/$/-wal/p; s/-wal$/-shm/p; s/-shm$/-journal/'; } | (cd $work/files; with_paths rm -rf)
judged mode | while IFS= read -r f; do chmod "\${f%% *}" "\${f#* }" 2>/dev/null || true; done

# Until all is moved, both the files of before and those of now count as sent.
cat .swarmdeck.files $work/sent > $work/both
mv $work/both .swarmdeck.files
arrived > $work/paths
while IFS= read -r f; do
  new=$work/files/$f
  # It went along with its folder, or stayed with it.
  is_there "$new" || continue
  if is_folder "$f" && is_folder "$new" && [ -x "$f" ]; then continue; fi
  if is_folder "$f" || { is_folder "$new" && is_there "$f"; } || [ ! -w "\${f%/*}" ]; then
    rm -rf "$new"
    stays "$f" "$@"
    continue
  fi
  # Else it would be moved to where the link leads.
  [ ! -L "$f" ] || rm -f "$f"
  mv -f "$new" "$f"
  # Containers may read only what is labelled as the folder that they mount.
  [ ! -e /sys/fs/selinux/enforce ] || chcon -R --reference="\${f%/*}" "$f" 2>/dev/null || true
done < $work/paths
mv $work/sent .swarmdeck.files
`.trim()
