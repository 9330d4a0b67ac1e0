// The shell scripts that compare, copy and update a folder's files on a node. They run with BusyBox or GNU tools.
// Each script works in the folder that has the helper's mounts.
import { Readable } from 'node:stream'
import { gunzipSync, gzipSync } from 'node:zlib'
import { z } from 'zod'
import type { Manifest } from '#core/compose/folderManifest.ts'
import { quoteBytes, runScript, type VolumeShell } from '../../storage/index.ts'
import type { FolderChanges, FoundFiles } from './compareFolder.ts'

/** The programs that the scripts need, besides those of every helper. */
export const PROGRAMS = ['cat', 'cp', 'id', 'ls', 'mv', 'rmdir', 'tr', 'wc', 'xargs']
/** GNU tar would treat a backslash in a name as an escape. BusyBox tar cannot read the names from a file. */
const PACK = 'TAR_OPTIONS=--no-unquote tar -cf - --no-recursion'
const MAX_MANIFEST_BYTES = 64 * 1024 ** 2

const quoteText = (text: string): string => quoteBytes(Buffer.from(text).toString('latin1'))
const quote = (path: string): string => quoteText(`./${path}`)
/** `printf` is built into the shell, so it has no limit on its arguments. */
const printPaths = (paths: readonly string[]): string => `printf '%s\\0' ${paths.map(quote).join(' ')}`

const manifestSchema = z.array(
  z.tuple([
    z.string().refine((path) => path.split('/').every((name) => !['', '.', '..'].includes(name))),
    z.string(),
    z.string(),
    z.number(),
    z.boolean(),
    z.string().optional(),
  ]),
)

export const encodeManifest = (manifest: Manifest): Buffer =>
  gzipSync(
    JSON.stringify(
      [...manifest].map(([path, { hash, textHash, size, isExecutable, link }]) => [
        path,
        hash,
        textHash === hash ? '' : textHash,
        size,
        isExecutable,
        ...(link === undefined ? [] : [link]),
      ]),
    ),
  )

function decodeManifest(bytes: Buffer): Manifest | undefined {
  try {
    const text = gunzipSync(bytes, { maxOutputLength: MAX_MANIFEST_BYTES }).toString()
    return new Map(
      manifestSchema
        .parse(JSON.parse(text))
        .map(([path, hash, textHash, size, isExecutable, link]) => [
          path,
          { hash, textHash: textHash || hash, size, isExecutable, ...(link && { link }) },
        ]),
    )
  } catch {
    return undefined
  }
}

/** Reads the snapshots that are mounted under their digests. Omits a snapshot that is incomplete. */
export async function readManifests(
  shell: VolumeShell,
  digests: readonly string[],
  signal: AbortSignal,
): Promise<Map<string, Manifest>> {
  const text = `for each in ${digests.join(' ')}; do
  [ ! -f $each/manifest ] || { echo $each $(stat -c %s $each/manifest); cat $each/manifest; }
done`
  let rest = digests.length === 0 ? '' : await runScript(shell, { name: 'manifests', text }, signal)
  const manifests = new Map<string, Manifest>()
  for (let head; (head = /^(\w+) (\d+)\n/.exec(rest));) {
    const end = head[0].length + Number(head[2])
    const manifest = decodeManifest(Buffer.from(rest.slice(head[0].length, end), 'latin1'))
    if (manifest !== undefined) manifests.set(head[1] ?? '', manifest)
    rest = rest.slice(end)
  }
  return manifests
}

/** Follows no link. A folder that cannot be entered is an error, because its files would look deleted. */
const INSPECT = `inspect() {
  path=\${2%/*}
  while [ "$path" != . ]; do
    if [ -d "$path" ] && [ ! -L "$path" ]; then true <"$path/."
    elif [ -e "$path" ] || [ -L "$path" ]; then echo "$1 belowFile"; return; fi
    path=\${path%/*}
  done
  if [ -L "$2" ]; then printf '%s link' "$1"; readlink "$2" | md5sum
  elif [ -f "$2" ]; then true <"$2"; printf '%s ' "$1"; tr -d '\\r' <"$2" | md5sum
  elif [ -d "$2" ]; then printf '%s folder' "$1"; find "$2" ! -type d -print0 | tr -cd '\\0' | wc -c
  elif [ -e "$2" ]; then echo "$1 special"; fi
}`

export async function readFiles(
  shell: VolumeShell,
  paths: readonly string[],
  signal: AbortSignal,
): Promise<FoundFiles> {
  if (paths.length === 0) return new Map()
  const calls = paths.map((path, index) => `inspect ${index} ${quote(path)}`)
  const text = ['cd volume', 'true <.', INSPECT, ...calls].join('\n')
  const output = await runScript(shell, { name: 'compare', text }, signal)
  return new Map(
    [...output.matchAll(/^(\d+) (\w+)/gm)].map(([, index, state = '']) => [
      paths[Number(index)] ?? '',
      state,
    ]),
  )
}

/** As in Git, a folder goes with its last file. */
const REMOVE = 'remove() { rm -f "$1"; rmdir -p "${1%/*}" 2>/dev/null || :; }'

/**
 * Fills the folder `to` with the files that the node already has, and returns the paths that it still lacks.
 * A path with a line break always counts as missing, because `md5sum` cannot list it.
 * @param from another copy, or `volume`, of which only the manifest's paths are read
 */
export async function copyUnchanged(
  shell: VolumeShell,
  { from, to }: { readonly from: string | undefined; readonly to: string },
  manifest: Manifest,
  signal: AbortSignal,
): Promise<string[]> {
  const copy =
    from === 'volume'
      ? `${printPaths([...manifest.keys()])} | xargs -0 sh -c '${PACK} -C volume "$@" | tar -xf - -C ${to}' sh`
      : `cp -a ${from}/. ${to}`
  const executables = [...manifest].flatMap(([path, { isExecutable }]) => (isExecutable ? path : []))
  const text = `mkdir -p ${to}
${from === undefined ? '' : `[ -n "$(ls -A ${to})" ] || { ${copy}; } 2>/dev/null || :`}
cd ${to}
find . ! -type d \\( ! -type f -o -path '*[\r\n]*' \\) -print0 | xargs -0 rm -f
chmod -R a-x,a+rX .
${printPaths(executables)} | xargs -0 chmod a+x 2>/dev/null || :
find . -type f -print0 | xargs -0 -r md5sum`
  const output = Buffer.from(await runScript(shell, { name: 'reuse', text }, signal), 'latin1').toString()
  const present = new Set<string>()
  const others: string[] = []
  // GNU md5sum starts a line with a backslash if it escapes the name.
  for (const [, escape, hash, name = ''] of output.matchAll(/^(\\?)([0-9a-f]{32}) {2}\.\/([^\n]*)/gm)) {
    const path = escape ? name.replaceAll('\\\\', '\\') : name
    if (manifest.get(path)?.hash === hash) present.add(path)
    else if (!manifest.has(path)) others.push(path)
  }
  const removals = others.map((path) => `remove ${quote(path)}`)
  if (others.length > 0)
    await runScript(shell, { name: 'clean', text: [`cd ${to}`, REMOVE, ...removals].join('\n') }, signal)
  return [...manifest.keys()].filter((path) => !present.has(path))
}

/** Yields a tar archive of files in the folder `from`. The receiver verifies it. */
export const packFiles = (shell: VolumeShell, from: string, paths: readonly string[], signal: AbortSignal) =>
  shell.exec(
    ['sh', '-c', `${PACK} -C ${from} "$@"`, 'sh', ...paths.map((path) => `./${path}`)],
    Readable.from([]),
    signal,
  )

/** Unpacks an archive into the folder `to`. Returns false if one of the paths then differs from the manifest. */
export async function unpackFiles(
  shell: VolumeShell,
  { to, archive }: { readonly to: string; readonly archive: AsyncIterable<Uint8Array> },
  { manifest, paths }: { readonly manifest: Manifest; readonly paths: readonly string[] },
  signal: AbortSignal,
): Promise<boolean> {
  const toSum = (path: string) => `${quoteBytes(manifest.get(path)?.hash ?? '')} ${quote(path)}`
  const { listed = [], single = [] } = Object.groupBy(paths, (path) =>
    /[\r\n]/.test(path) ? 'single' : 'listed',
  )
  const text = `cd ${to}
tar -xf - && cat >/dev/null
check() { [ "$(md5sum <"$2")" = "$1  -" ] || echo differs; }
${single.map((path) => `check ${toSum(path)}`).join('\n')}
set -- ${listed.map(toSum).join(' ')}
[ $# = 0 ] || printf '%s  %s\\n' "$@" | md5sum -c >/dev/null 2>&1 || echo differs`
  return (await runScript(shell, { name: 'unpack', text, input: archive }, signal)) === ''
}

/** A snapshot has its manifest only when it is complete. */
export async function saveManifest(
  shell: VolumeShell,
  digest: string,
  manifest: Manifest,
  signal: AbortSignal,
): Promise<void> {
  const text = `cd ${digest}; cat >manifest.new; chmod 644 manifest.new; mv manifest.new manifest`
  await runScript(shell, { name: 'save', text, input: Readable.from([encodeManifest(manifest)]) }, signal)
}

/**
 * A file keeps its owner and who can read and write it, and a new file or folder takes those of its folder. The temporary file keeps the
 * extension, so that a web server never shows a script's source.
 */
const WRITE = `adopt() { set -- "$1" $(stat -c '%u:%g %a' "$2") "$3" "$4"
  chown "$2" "$1" 2>/dev/null || [ "$(id -u)" != 0 ]
  chmod "$(printf %o $((0$3 & $4 | $5)))" "$1"
}
folder() {
  [ "$1" = . ] && return
  folder "\${1%/*}"
  [ ! -L "$1" ]
  [ -d "$1" ] || { mkdir "$1"; adopt "$1" "\${1%/*}" 02777 0; }
}
write() {
  folder "\${1%/*}"
  name=\${1##*/}; name=\${name##*.}; [ \${#name} -lt 200 ] || name=
  new=\${1%/*}/.swarmdeck-new.$name
  rm -f "$new"
  if [ $2 = link ]; then
    ln -s -- "$3" "$new"; chown -h "$(stat -c %u:%g "\${1%/*}")" "$new" 2>/dev/null || :
  elif [ $2 = saved ]; then
    cp -a "$files/$1" "$new" || { rm -f "$new"; exit 1; }
  else
    cp "$files/$1" "$new" || { rm -f "$new"; exit 1; }
    if [ -f "$1" ] && [ ! -L "$1" ]; then adopt "$new" "$1" 0666 $2; else adopt "$new" "\${1%/*}" 0666 $2; fi
  fi
  if [ -d "$1" ]; then
    if [ -L "$1" ]; then rm "$1"; else find "$1" -depth -type d -print0 | xargs -0 rmdir; fi
  fi
  mv -f "$new" "$1"
  echo
}`

/**
 * Each file changes in one step. After an interruption, the next update finds the rest.
 * @param manifest omitted to bring back the files in the snapshot's folder `previous`, with their owners and modes
 */
export async function applyChanges(
  shell: VolumeShell,
  { write, remove }: Pick<FolderChanges, 'write' | 'remove'>,
  { digest, subpaths }: { readonly digest: string; readonly subpaths: readonly string[] },
  manifest: Manifest | undefined,
  signal: AbortSignal,
): Promise<void> {
  const text = [
    `files=$PWD/${digest}/${manifest ? 'files' : 'previous'}; cd volume`,
    REMOVE,
    WRITE,
    ...remove.map((path) => `remove ${quote(path)}`),
    ...write.map((path) => {
      const { link, isExecutable } = manifest?.get(path) ?? {}
      const mode = link ? `link ${quoteText(link)}` : isExecutable ? '0111' : '0'
      return `write ${quote(path)} ${manifest ? mode : 'saved'}`
    }),
    ...subpaths.map((path) => `[ -e ${quote(path)} ] || [ -L ${quote(path)} ] || folder ${quote(path)}`),
  ].join('\n')
  if (write.length + remove.length > 0) await runScript(shell, { name: 'update', text }, signal)
}

/**
 * Copies files and links of the volume, with their owners and modes, to the folder `to`, which it empties first.
 * @param owner the shell of the user who can read the volume
 */
export async function saveFiles(
  { shell, owner }: { readonly shell: VolumeShell; readonly owner: VolumeShell },
  to: string,
  paths: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  if (paths.length === 0) return
  await runScript(shell, { name: 'prepare', text: `rm -rf ${to}; mkdir -m 777 ${to}` }, signal)
  const text = [
    `to=$PWD/${to}; cd volume`,
    'save() { mkdir -p "$to/${1%/*}"; cp -a "$1" "$to/$1"; echo; }',
    ...paths.map((path) => `save ${quote(path)}`),
    'sync -f "$to" 2>/dev/null || sync',
  ].join('\n')
  await runScript(owner, { name: 'save', text }, signal)
}
