// Finds, checks and copies SQLite databases with shell scripts in a helper container. Paths start with `volume`,
// as in an archive, and are Latin-1 (one character per byte), because file names may not be valid UTF-8.
import { posix } from 'node:path'
import { quoteBytes, runScript, SHARE_BEFORE_PREFIX, type VolumeShell } from '../../storage/index.ts'

export interface SqliteDatabase {
  readonly path: string
  /** The database and its logs, as far as they exist. */
  readonly files: readonly string[]
  /** Includes the write-ahead log or rollback journal. */
  readonly bytes: number
  /** The seconds since the last change to any of its files. */
  readonly ageSeconds: number
  /** Changes with every write. */
  readonly version: string
}

/** The folder of the helper container that receives the copies. */
export const COPIES_FOLDER = 'copies'
export const REQUIRED_PROGRAMS = ['awk', 'cp', 'date']

/** A `-shm` file holds no data: SQLite rebuilds it from the write-ahead log. */
const LOG_SUFFIXES = ['-wal', '-journal']
const MIN_PAGE_BYTES = 512

export const filesOf = (path: string): string[] => [path, ...LOG_SUFFIXES.map((suffix) => path + suffix)]

/** Each record ends with two slashes, which never occur in a path. */
const splitRecords = (output: string): string[] => output.split('//\n').filter(Boolean)

/** The empty records show that a long search has not stalled. */
const listScript = (maxAgeSeconds: number): string => `since=$(($(date +%s) - ${Math.ceil(maxAgeSeconds)}))
find volume -name '${SHARE_BEFORE_PREFIX}*' -prune -o -type f -exec stat -c '%Z %s %n//' {} + | awk -v since=$since '
  record == "" { isRecent = $1 >= since; hasPages = $2 > 0 && $2 % ${MIN_PAGE_BYTES} == 0 }
  { record = record $0 }
  !/\\/\\/$/ { record = record "\\n"; next }
  isRecent && (hasPages || /(${LOG_SUFFIXES.join('|')})\\/\\/$/) { print record }
  { record = "" }
  ++count % 10000 == 0 { print "//"; fflush() }'`

/** An encrypted database has no header, so a log identifies a database too. */
const CHECK_FUNCTION = `check() {
  [ -f "$1" ] && [ ! -L "$1" ] || return 0
  if ${LOG_SUFFIXES.map((suffix) => `[ -f "$1${suffix}" ]`).join(' || ')} ||
    [ "$(dd if="$1" bs=15 count=1 status=none)" = 'SQLite format 3' ]; then printf '%s//\\n' "$1"; fi
}`

/** Returns the databases that changed in the last `maxAgeSeconds`. Only those files are opened. */
export async function findDatabases(
  shell: VolumeShell,
  maxAgeSeconds: number,
  signal: AbortSignal,
): Promise<SqliteDatabase[]> {
  const run = async (text: string): Promise<string[]> =>
    splitRecords(await runScript(shell, { name: 'find', text }, signal))
  const candidates = new Set(
    (await run(listScript(maxAgeSeconds))).flatMap((record) => {
      const path = record.replace(/^\d+ \d+ /, '')
      const suffix = LOG_SUFFIXES.find((each) => path.endsWith(each))
      return suffix === undefined ? path : [path, path.slice(0, -suffix.length)]
    }),
  )
  if (candidates.size === 0) return []
  const checks = [...candidates].map((path) => `check ${quoteBytes(path)}`)
  const paths = await run([CHECK_FUNCTION, ...checks].join('\n'))
  return paths.length === 0 ? [] : inspectDatabases(shell, paths, signal)
}

/** Also returns a database that no longer exists. */
export async function inspectDatabases(
  shell: VolumeShell,
  paths: readonly string[],
  signal: AbortSignal,
): Promise<SqliteDatabase[]> {
  const commands = paths.map(
    (path) => `stat -c '%s %Z %i %z//%n//' ${filesOf(path).map(quoteBytes).join(' ')}`,
  )
  const text = [...commands, 'date +%s//'].join('\n')
  const records = splitRecords(await runScript(shell, { name: 'inspect', text, isLive: true }, signal))
  const now = Number(records.pop())
  const states = new Map(records.map((record) => [record.split('//')[1], record.split('//')[0] ?? '']))
  return paths.map((path) => {
    const versions = filesOf(path).map((file) => states.get(file) ?? '0 0')
    const fields = versions.map((version) => version.split(' ').map(Number))
    return {
      path,
      files: filesOf(path).filter((file) => states.has(file)),
      bytes: fields.reduce((sum, [bytes = 0]) => sum + bytes, 0),
      ageSeconds: now - Math.max(...fields.map(([, changedAt = 0]) => changedAt)),
      version: versions.join('\n'),
    }
  })
}

/** Replaces any earlier copy of each database, so that an earlier log never stays next to a newer database. */
export async function copyDatabases(
  shell: VolumeShell,
  paths: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const toCopy = (path: string): string => quoteBytes(`${COPIES_FOLDER}/${path}`)
  const commands = paths.flatMap((path) => [
    `mkdir -p ${toCopy(posix.dirname(path))}`,
    `rm -f ${filesOf(path).map(toCopy).join(' ')}`,
    ...filesOf(path).map(
      (file) => `[ ! -f ${quoteBytes(file)} ] || cp -pP ${quoteBytes(file)} ${toCopy(file)}`,
    ),
  ])
  await runScript(shell, { name: 'copy', text: commands.join('\n') }, signal)
}

/** Gives the copies the owners of their originals, which `cp` cannot do unless it runs as root. */
export async function restoreCopyOwners(
  reader: VolumeShell,
  root: VolumeShell,
  signal: AbortSignal,
): Promise<void> {
  const text = `find ${COPIES_FOLDER} -type f -exec sh -c 'stat -c "%u:%g//%n//" "\${0#*/}"' {} ';'`
  const commands = splitRecords(await runScript(reader, { name: 'owners', text }, signal)).map((record) => {
    const [owner = '', path = ''] = record.split('//')
    return `chown ${quoteBytes(owner)} ${quoteBytes(`${COPIES_FOLDER}/${path}`)}`
  })
  await runScript(root, { name: 'chown', text: commands.join('\n') }, signal)
}

export async function readFreeBytes(shell: VolumeShell, signal: AbortSignal): Promise<number> {
  const output = await runScript(shell, { name: 'free', text: `stat -f -c '%a %S' ${COPIES_FOLDER}` }, signal)
  const [blocks = 0, blockBytes = 0] = output.split(' ').map(Number)
  return blocks * blockBytes
}
