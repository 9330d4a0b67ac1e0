// Shell scripts that unpack a project on the host and run Compose. Secrets never appear on a command line.
// Files are sent as a tar archive on stdin. Variables are embedded in the script, which is also sent on
// stdin.
import type { ComposeProject } from '#shared/contract/standalone.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import { isComposeV1, type ComposeCli } from './findCompose.ts'
import { temporaryConfigLines } from './temporaryCredentials.ts'
import { mountsFile, keepListFile, type ProjectBundle } from './projectBundle.ts'

/**
 * Returns a script line that sets `$d` to the project's private folder on the host. The path must stay the
 * same between releases, because the relative mounts of running containers point into that folder.
 */
export const projectFolderLine = (project: string): string =>
  `d="\${XDG_DATA_HOME:-$HOME/.local/share}/swarmdeck/projects/"${shellQuote(project)}`

/**
 * Builds a script that unpacks a tar archive from stdin into the project folder:
 * - Files from earlier uploads are removed if they are no longer sent or needed.
 * - Files changed or created on the host are kept, except for the Compose files and `.env`.
 * - A folder that services write to is either updated completely or left untouched.
 * The script prints the kept paths, the removed paths and finally the project folder.
 */
export const unpackScript = (project: string, bytes: number, compose: readonly string[]): string =>
  [
    'set -e',
    'umask 077',
    projectFolderLine(project),
    'mkdir -p "$d"; chmod 700 "$d"; cd "$d"',
    // Fail early if a required command is missing. Without these commands, the script would wrongly conclude
    // that every file was changed on the host.
    'for c in awk cksum stat xargs; do command -v $c >/dev/null || { echo "there is no $c command" >&2; exit 1; }; done',
    // The folder itself is private, but non-root containers must be able to read the files mounted from it.
    'umask 022',
    "trap 'rm -rf .swarmdeck.in' EXIT; trap 'exit 1' HUP INT TERM",
    'rm -rf .swarmdeck.in; mkdir -p .swarmdeck.in/files',
    // A dropped connection looks like the end of the input, so check the size before unpacking.
    'cat > .swarmdeck.in/tar',
    `[ "$(wc -c < .swarmdeck.in/tar)" -eq ${bytes} ] || { echo "the upload is incomplete" >&2; exit 1; }`,
    '(cd .swarmdeck.in/files; tar -xpf ../tar',
    `[ ! -f ${mountsFile} ] || mv ${mountsFile} ../mounts`,
    `[ ! -f ${keepListFile} ] || mv ${keepListFile} ../stays; rm -rf ../tar .swarmdeck.*)`,
    `set -- ${[...compose, '.env'].map((path) => shellQuote(`./${path}`)).join(' ')}`,
    mergeScript,
    `sed 's/^/${KEPT_PREFIX}/' .swarmdeck.in/kept | LC_ALL=C sort -u | head -n 2000`,
    `sed 's/^/${REMOVED_PREFIX}/' .swarmdeck.in/gone | LC_ALL=C sort -u | head -n 2000`,
    'pwd',
  ].join('\n')

const KEPT_PREFIX = 'stays '
const REMOVED_PREFIX = 'gone '

const parsePrefixedPaths = (stdout: string, prefix: string): string[] =>
  stdout
    .split('\n')
    .filter((line) => line.startsWith(`${prefix}./`))
    .map((line) => line.slice(prefix.length + 2))

/** Returns the paths that `unpackScript` left untouched because they were changed on the host. */
export const parseKeptPaths = (stdout: string): string[] => parsePrefixedPaths(stdout, KEPT_PREFIX)
/** Returns the paths that `unpackScript` removed from the host because the upload no longer includes them. */
export const parseRemovedPaths = (stdout: string): string[] => parsePrefixedPaths(stdout, REMOVED_PREFIX)

/** The maximum number of files to name in a message. The log has the full list. */
export const MAX_LISTED_FILES = 3

/** For example `a, b and c` or `a, b, c and 2 more`. */
export function formatFileList(paths: readonly string[]): string {
  const more = paths.length - MAX_LISTED_FILES
  const names = [...paths.slice(0, MAX_LISTED_FILES), ...(more > 0 ? [`${more} more`] : [])]
  const last = names.pop() ?? ''
  return names.length === 0 ? last : `${names.join(', ')} and ${last}`
}

/**
 * Returns text to append to a sentence, such as `; a.conf was removed from the host`. The text is empty if
 * no file was kept or removed.
 */
export function describeFileChanges(kept: readonly string[], removed: readonly string[]): string {
  const verb = kept.length === 1 ? 'was kept because it was' : 'were kept because they were'
  return [
    kept.length === 0 ? '' : `; ${formatFileList(kept)} ${verb} changed on the host`,
    removed.length === 0
      ? ''
      : `; ${formatFileList(removed)} ${removed.length === 1 ? 'was' : 'were'} removed from the host`,
  ].join('')
}

const setupLines = (cli: ComposeCli, project: string): string[] => [cli.preamble, projectFolderLine(project)]

/** @param withCredentials if true, the script expects a Docker config with registry credentials on stdin */
export function upScript(
  cli: ComposeCli,
  name: string,
  project: ProjectBundle,
  withCredentials: boolean,
): string {
  const variables = {
    ...project.env,
    ...(project.profiles.length > 0 ? { COMPOSE_PROFILES: project.profiles.join(',') } : {}),
  }
  return [
    ...(withCredentials ? temporaryConfigLines : []),
    ...setupLines(cli, name),
    'cd "$d" || exit 1',
    ...Object.entries(variables).map(([key, value]) => `${key}=${shellQuote(value)}; export ${key}`),
    `printf '%s\\n' ${project.compose.map(shellQuote).join(' ')} > .swarmdeck.compose`,
    // Pass --build if a Dockerfile exists. Otherwise Compose would reuse the old image even if the source
    // code has changed.
    'set --',
    ...project.dockerfiles.map((path) => `[ ! -e ${shellQuote(`./${path}`)} ] || set -- --build`),
    `${withCredentials ? '' : 'exec '}${cli.command} -p ${shellQuote(name)} ${project.compose.map((path) => `-f ${shellQuote(path)}`).join(' ')} up -d "$@" --remove-orphans 2>&1`,
  ].join('\n')
}

/**
 * Builds the script for `compose down`. The script uses the Compose files from Swarmdeck's last `compose up`.
 * If those files are missing:
 * - Compose v2 finds the containers by label.
 * - Compose v1 gets the files that originally started the project.
 */
export function downScript(
  cli: ComposeCli,
  { name, folder, files }: Pick<ComposeProject, 'name' | 'folder' | 'files'>,
  volumes: boolean,
): string {
  const args = `down --remove-orphans${volumes ? ' -v' : ''} 2>&1`
  const fileArgs = isComposeV1(cli) ? files.map((path) => ` -f ${shellQuote(path)}`).join('') : ''
  return [
    ...setupLines(cli, name),
    // Enable all profiles, because Compose v2 does not remove the containers of inactive profiles.
    "COMPOSE_PROFILES='*'; export COMPOSE_PROFILES",
    'set --',
    'if [ -f "$d/.swarmdeck.compose" ]; then',
    '  cd "$d"',
    '  while IFS= read -r f; do set -- "$@" -f "$f"; done < .swarmdeck.compose',
    'fi',
    // The variables that were passed to `compose up` are not saved. Use the Compose files only if they are
    // valid without those variables.
    `if [ $# -gt 0 ] && ${cli.command} -p ${shellQuote(name)} "$@" config -q >/dev/null 2>&1; then`,
    `  exec ${cli.command} -p ${shellQuote(name)} "$@" ${args}`,
    'fi',
    `cd ${fileArgs === '' ? '/' : shellQuote(folder)} || exit 1`,
    `exec ${cli.command} -p ${shellQuote(name)}${fileArgs} ${args}`,
  ].join('\n')
}

// The merge script runs on the host and decides which files to replace, remove or keep. It works with dash
// and BusyBox. It does not spawn a process for an unchanged file.

/**
 * Moves .swarmdeck.in/files into the project folder. Paths given as arguments are always replaced.
 *
 * - `.swarmdeck.in/mounts` lists the paths that services can write to.
 * - `.swarmdeck.in/stays` lists the paths that are still needed but were not uploaded.
 * - `.swarmdeck.in/gone` receives the paths that the script removed.
 * - `.swarmdeck.files` records the checksums, permissions and mounts of the last upload.
 * Files are moved with a rename, so killing the script never leaves a partial file.
 */
const mergeScript = `
work=.swarmdeck.in
# Runs a command with the paths from stdin as arguments.
with_paths() { tr '\\n' '\\0' | xargs -0 -r "$@"; }
list_uploaded() { (cd $work/files; find . ! -name . "$@"); }
is_folder() { [ -d "$1" ] && [ ! -L "$1" ]; }
path_exists() { [ -e "$1" ] || [ -L "$1" ]; }

# Prints checksums and modes for the paths from stdin. A symlink is hashed by its target path.
fingerprint() {
  with_paths sh -c '
    find "$@" -prune -type f -exec cksum {} +
    # macOS has BSD stat.
    if stat -c %a . >/dev/null; then flag=-c format="%a %n"; else flag=-f format="%Lp %N"; fi
    find "$@" -prune ! -type d ! -type l -exec stat $flag "file $format" {} +
    find "$@" -prune -type d -exec stat $flag "folder $format" {} +
    for f; do [ ! -L "$f" ] || printf "%s %s\\n" "$( (echo link; readlink "$f") | cksum)" "$f"; done
  ' sh 2>/dev/null || true
}
# Classifies each path from stdin as "same" (matches this upload), "old" (matches the previous upload) or
# "own" (changed on the host). Also lists the permissions to change.
classify() {
  fingerprint > $work/there
  awk '
    { path = substr($0, index($0, " ./") + 1); isMode = /^f/ }
    FILENAME == ARGV[1] { old[$0]; next }
    FILENAME == ARGV[2] { sent[$0]; if (/^folder/) folder[path]; if (isMode && !($0 in old)) mode[path] = $2; next }
    !(path in is) { is[path] = "own" }
    /^folder/ && path in folder { is[path] = "folder" }
    !isMode && $0 in old { is[path] = "old" }
    !isMode && $0 in sent { is[path] = "same" }
    # The checksum line for this path has already been read.
    isMode && is[path] ~ /same|folder/ && path in mode && mode[path] != $2 { print "mode " mode[path] " " path }
    END { for (path in is) print is[path] " " path }
  ' .swarmdeck.files $work/sent $work/there > $work/guessed
  # A SQLite database can look unchanged while its new data is only in the journal file.
  while IFS= read -r line; do
    path=\${line#old }
    [ "$path" = "$line" ] || for journal in "$path-wal" "$path-journal"; do
      [ ! -s "$journal" ] || grep -qxF -e "old $journal" -e "same $journal" $work/guessed || line="own $path"
    done
    printf '%s\\n' "$line"
  done < $work/guessed > $work/judged
}
classified_as() { sed -n "s/^$1 //p" $work/judged; }
# Records a path as kept. Fails if keeping it would prevent a Compose file or .env from being replaced.
keep_path() {
  kept=$1; shift
  for must; do
    case $must in "$kept" | "$kept"/*) echo "$must cannot be sent: it conflicts with $kept on the host" >&2; exit 1 ;; esac
  done
  printf '%s\\n' "$kept" >> $work/kept
}
# Succeeds if anything in a writable mount was changed on the host.
changed_on_host() {
  # An inaccessible folder cannot be fully updated. Print it with a trailing slash, so that it matches no
  # uploaded path and counts as changed on the host.
  find "$1" ! -type d -print -o -exec sh -c '
    for d; do [ -r "$d" ] && [ -w "$d" ] && [ -x "$d" ] || printf "%s/\\n" "$d"; done
  ' sh {} + > $work/inside 2>/dev/null || true
  # Compare file names first, to avoid hashing a whole database. A mount for which no files were uploaded
  # also counts as changed, so that it is never emptied.
  folder=$1 awk '
    FILENAME == ARGV[3] { if (!($0 in known)) own = 1; next }
    { path = substr($0, index($0, " ./") + 1); known[path] }
    FILENAME == ARGV[1] { next }
    $1 == "mount" && path == ENVIRON["folder"] { mounted = 1 }
    /^[0-9]/ && index(path "/", ENVIRON["folder"] "/") == 1 { sent = 1 }
    END { exit own || (mounted && !sent) }
  ' .swarmdeck.files $work/sent $work/inside || return 0
  classify < $work/inside
  [ -n "$(classified_as own)" ]
}

touch .swarmdeck.files $work/kept $work/gone $work/mounts $work/stays $work/whole $work/not
list_uploaded | (cd $work/files; fingerprint) > $work/sent
sed 's/^/mount /' $work/mounts >> $work/sent

# Update a writable mount completely or not at all, because mixing files of two databases would corrupt it.
sed -n 's/^mount //p' .swarmdeck.files $work/sent | LC_ALL=C sort -u | while IFS= read -r f; do
  # A folder with the Compose files contains code, so it is updated even if services write to it.
  for must; do case $must in "$f"/*) continue 2 ;; esac; done
  if [ -d "$f" ] && changed_on_host "$f"; then printf '%s\\n' "$f" >> $work/whole; fi
done
# For skipped folders, keep the checksums that the previous upload recorded.
awk -v work=$work '
  FILENAME == ARGV[1] { whole[++count] = $0; next }
  { path = substr($0, index($0, " ./") + 1); isNew = FILENAME == ARGV[3]; its = "" }
  # The list is sorted, so the outermost folder comes first.
  { for (i = count; i > 0; i--) if (index(path "/", whole[i] "/") == 1) its = whole[i] }
  isNew && its != "" && !/^mount/ { print path > (work "/not"); if (/^[0-9]/) print its > (work "/kept"); next }
  (isNew || its != "") && !($0 in done) { done[$0]; print }
' $work/whole .swarmdeck.files $work/sent > $work/now
mv $work/now $work/sent
(cd $work/files; with_paths rm -rf < ../not)

# Also keep the recorded checksums of paths that are still needed but were not uploaded.
awk '
  { path = substr($0, index($0, " ./") + 1) }
  FILENAME == ARGV[1] { stays[$0]; next }
  FILENAME == ARGV[2] { sent[path]; print; next }
  /^mount/ || path in sent { next }
  { for (each in stays) if (index(path "/", each "/") == 1) { print; next } }
' $work/stays $work/sent .swarmdeck.files > $work/now
mv $work/now $work/sent

# Remove files that are no longer sent.
awk '
  !/^[0-9]/ { next }
  { path = substr($0, index($0, " ./") + 1) }
  FILENAME == ARGV[1] { sent[path]; next }
  !(path in sent) { sent[path]; print path }
' $work/sent .swarmdeck.files | classify
classified_as own >> $work/kept
classified_as old | with_paths rm -f 2>/dev/null || true
classified_as old | while IFS= read -r f; do
  if path_exists "$f"; then keep_path "$f" "$@"; else printf '%s\\n' "$f" >> $work/gone; fi
done

# Docker creates an empty folder if a mounted file is missing. Remove that folder to make room for the file.
list_uploaded ! -type d | while IFS= read -r f; do
  ! is_folder "$f" || [ -n "$(find "$f" ! -type d 2>/dev/null | head -n 1)" ] || find "$f" -depth -exec rmdir {} \\; 2>/dev/null || true
done

# Keep files changed on the host. Keep identical files too, because containers may have them open.
printf '%s\\n' "$@" > $work/always
list_uploaded | grep -vxF -f $work/always | classify
classified_as own | while IFS= read -r f; do keep_path "$f" "$@"; done
# If a database is kept, also discard its uploaded journal files, because they would corrupt it.
{ classified_as same; classified_as own | sed 'p; s/$/-wal/p; s/-wal$/-shm/p; s/-shm$/-journal/'; } | (cd $work/files; with_paths rm -rf)
classified_as mode | while IFS= read -r f; do chmod "\${f%% *}" "\${f#* }" 2>/dev/null || true; done

# Record both the old and the new checksums until all files are moved, in case the script is interrupted.
cat .swarmdeck.files $work/sent > $work/both
mv $work/both .swarmdeck.files
list_uploaded > $work/paths
while IFS= read -r f; do
  new=$work/files/$f
  # Skip a file that was already moved or discarded along with its folder.
  path_exists "$new" || continue
  if is_folder "$f" && is_folder "$new" && [ -x "$f" ]; then continue; fi
  if is_folder "$f" || { is_folder "$new" && path_exists "$f"; } || [ ! -w "\${f%/*}" ]; then
    rm -rf "$new"
    keep_path "$f" "$@"
    continue
  fi
  # Remove an existing symlink first, because mv would follow it.
  [ ! -L "$f" ] || rm -f "$f"
  mv -f "$new" "$f"
  # With SELinux, containers can read only files that have the label of the mounted folder.
  [ ! -e /sys/fs/selinux/enforce ] || chcon -R --reference="\${f%/*}" "$f" 2>/dev/null || true
done < $work/paths
mv $work/sent .swarmdeck.files
`.trim()
