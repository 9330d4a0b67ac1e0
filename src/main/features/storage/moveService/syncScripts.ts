// The shell scripts that copy a volume between nodes. They run in the volume's folder, with BusyBox or GNU tools.
import type { FileEntry } from './fileList.ts'

export const BLOCK_BYTES = 2 ** 20
const LARGE_FILE_BYTES = 4 * BLOCK_BYTES
/** Linux allows a quarter of the stack limit, which is 2 MiB by default. */
const MAX_ARGUMENT_BYTES = 2 ** 20
/** A pointer and a terminating zero. */
const ARGUMENT_OVERHEAD_BYTES = 9
/** A checksum, two spaces and a line break. */
const HASH_LINE_OVERHEAD_BYTES = 35
/** PIPE_BUF on Linux. */
const ATOMIC_WRITE_BYTES = 4096
const PIPE_BYTES = 2 ** 16
const HASH_WORKERS = 4
const DD = `dd bs=${BLOCK_BYTES} iflag=fullblock status=none`

/** The numbers of the selected blocks of each file, in ascending order. */
export type BlockSelection = ReadonlyMap<FileEntry, readonly number[]>

/** Large files are compared and copied in blocks. All other files are copied whole, with tar. */
export const isLarge = ({ size, linkTo }: FileEntry): boolean => size >= LARGE_FILE_BYTES && linkTo === null
export const hasContent = ({ kind, linkTo }: FileEntry): boolean =>
  kind === 'symlink' || (kind === 'file' && linkTo === null)
export const listBlocks = (file: FileEntry): number[] =>
  Array.from({ length: isLarge(file) ? Math.ceil(file.size / BLOCK_BYTES) : 1 }, (_, block) => block)

/**
 * Quotes a path for the shell. It uses plain single quotes, because the shell leaves every byte inside them
 * unchanged.
 */
export const quoteBytes = (path: string): string => `'${path.replaceAll("'", `'\\''`)}'`

/** Splits files into groups in which the paths, plus `extraBytes` for each, take up at most `maxBytes`. */
function splitBySize(files: readonly FileEntry[], maxBytes: number, extraBytes: number): FileEntry[][] {
  const groups: FileEntry[][] = []
  let bytes = Infinity
  for (const file of files) {
    const fileBytes = file.path.length + extraBytes
    if (bytes + fileBytes > maxBytes) {
      groups.push([])
      bytes = 0
    }
    groups.at(-1)?.push(file)
    bytes += fileBytes
  }
  return groups
}

const toCommand = (command: string, files: readonly FileEntry[]): string =>
  [command, ...files.map(({ path }) => quoteBytes(path))].join(' ')

/** Splits the files across several commands, so that no command exceeds the argument size limit. */
const toCommands = (command: string, files: readonly FileEntry[]): string[] =>
  splitBySize(files, MAX_ARGUMENT_BYTES, ARGUMENT_OVERHEAD_BYTES).map((group) => toCommand(command, group))

const toGroupedCommands = (files: readonly FileEntry[], commandOf: (file: FileEntry) => string): string[] =>
  [...Map.groupBy(files, commandOf)].flatMap(([command, group]) => toCommands(command, group))

/** Prints `ready` if the image has the required programs. */
export const probeScript = (morePrograms: readonly string[]): string => `set -e
for each in find stat tar md5sum readlink truncate mkdir rm ln chown chmod touch sync du ${morePrograms.join(' ')}; do command -v $each; done
${DD} if=/dev/null
tar -cf /dev/null --numeric-owner --no-recursion .
# The stat of uutils alters file names that are not UTF-8.
case $(stat --version 2>&1) in *uutils*) exit 1 ;; esac
echo ready`

/** A single file is mounted as `volume`, so it is on another file system than the working directory. */
export const FLUSH_SCRIPT = '{ sync -f . && { [ ! -f volume ] || sync -f volume; }; } 2>/dev/null || sync'

export const prepareScript = (obsolete: readonly FileEntry[], changed: readonly FileEntry[]): string =>
  [
    ...toCommands('rm -rf', obsolete),
    ...toCommands(
      'mkdir -p',
      changed.filter(({ kind }) => kind === 'folder'),
    ),
  ].join('\n')

/**
 * Returns one script per tar archive. Recently changed files come last, because BusyBox tar aborts if a
 * file shrinks while it is being read.
 */
export const packScripts = (files: readonly FileEntry[]): string[] =>
  toCommands(
    'tar -cf - --numeric-owner --no-recursion $literal',
    files.toSorted((a, b) => a.ctime - b.ctime),
  ).map(
    // GNU tar treats backslashes in file names as escapes. `--no-unquote` turns that off.
    (command) =>
      `case $(tar --version 2>&1) in *GNU*) literal=--no-unquote ;; *) literal= ;; esac\n${command}`,
  )

/** Reads the rest of the input, so that the source can finish and report its exit code. */
export const DRAIN_SCRIPT = `${DD} of=/dev/null`

/** A running service can change files while they are packed, which leaves the archive incomplete. */
export const unpackScript = (isLive: boolean): string =>
  `tar -xf - --numeric-owner${isLive ? ' || exit 0' : ''}\n${DRAIN_SCRIPT}`

function toRanges(blocks: readonly number[]): Array<{ start: number; count: number }> {
  const ranges: Array<{ start: number; count: number }> = []
  for (const block of blocks) {
    const last = ranges.at(-1)
    if (last !== undefined && last.start + last.count === block) last.count += 1
    else ranges.push({ start: block, count: 1 })
  }
  return ranges
}

/** The last block of a file is padded with zeros. */
export const readBlocksScript = (selection: BlockSelection): string =>
  [...selection]
    .flatMap(([{ path }, blocks]) =>
      toRanges(blocks).map(
        ({ start, count }) => `${DD} conv=sync if=${quoteBytes(path)} skip=${start} count=${count}`,
      ),
    )
    .join('\n')

export const writeBlocksScript = (selection: BlockSelection): string =>
  [...selection]
    .flatMap(([{ path, size }, blocks]) => [
      ...toRanges(blocks).map(
        ({ start, count }) => `${DD} conv=notrunc of=${quoteBytes(path)} seek=${start} count=${count}`,
      ),
      `truncate -s ${size} ${quoteBytes(path)}`,
    ])
    .concat(DRAIN_SCRIPT)
    .join('\n')

/**
 * Creates hard links and sets owners, modes and times. chmod runs after chown, because chown clears the
 * setuid bit.
 */
export const attributesScript = (files: readonly FileEntry[]): string =>
  [
    ...files.flatMap(({ path, linkTo }) =>
      linkTo === null ? [] : `ln ${quoteBytes(linkTo)} ${quoteBytes(path)}`,
    ),
    ...toGroupedCommands(files, ({ owner }) => `chown -h ${owner}`),
    ...toGroupedCommands(
      files.filter(({ kind }) => kind !== 'symlink'),
      // GNU chmod clears a folder's setgid bit only if the mode has five digits.
      ({ mode }) => `chmod ${(mode & 0o7777).toString(8).padStart(5, '0')}`,
    ),
    ...toGroupedCommands(
      files.filter((file) => file.kind === 'folder' || isLarge(file)),
      ({ mtime }) => `touch -c -d @${mtime}`,
    ),
  ].join('\n')

/**
 * Whether the file can be passed to md5sum as an argument. False if the name has a line break or a backslash,
 * which would make md5sum's output ambiguous.
 */
const isHashedByName = (file: FileEntry): boolean =>
  file.kind === 'file' && !isLarge(file) && !/[\n\r\\]/.test(file.path)

/** Returns the commands with which one worker hashes its share of a file. */
function hashFileCommands(
  file: FileEntry,
  index: number,
  blocks: readonly number[],
  worker: number,
): string[] {
  const path = quoteBytes(file.path)
  const wholeFileCommand = file.kind === 'symlink' ? `readlink ${path} | md5sum` : `md5sum <${path}`
  // A small buffer lets dd and md5sum work at the same time, and is much cheaper to allocate.
  const reads = BLOCK_BYTES / PIPE_BYTES
  const command = isLarge(file)
    ? `dd bs=${PIPE_BYTES} iflag=fullblock status=none if=${path} skip=$((block * ${reads})) count=${reads} | md5sum`
    : wholeFileCommand
  const workerBlocks = blocks.filter((block) => (index + block) % HASH_WORKERS === worker)
  return workerBlocks.length === 0
    ? []
    : [`for block in ${workerBlocks.join(' ')}; do sum=$(${command}); echo "$sum:${index}:$block"; done`]
}

export function hashScript(selection: BlockSelection): string {
  // The checksums of a group are printed with one atomic write, so that the workers' output does not mix.
  const named = [...selection.keys()].filter(isHashedByName)
  const groups = splitBySize(named, ATOMIC_WRITE_BYTES, HASH_LINE_OVERHEAD_BYTES)
  const workers = Array.from({ length: HASH_WORKERS }, (_, worker) => [
    ...groups
      .filter((_group, index) => index % HASH_WORKERS === worker)
      .map((group) => `sums=$(${toCommand('md5sum', group)}); echo "$sums"`),
    ...[...selection].flatMap(([file, blocks], index) =>
      isHashedByName(file) ? [] : hashFileCommands(file, index, blocks, worker),
    ),
  ])
  return [
    'workers=',
    ...workers.flatMap((lines) =>
      lines.length === 0 ? [] : `{\n${lines.join('\n')}\n} & workers="$workers $!"`,
    ),
    'for worker in $workers; do wait $worker; done',
  ].join('\n')
}

/** Returns a block's checksum, or null if the block could not be read. A small file has only block 0. */
export type HashLookup = (file: FileEntry, block: number) => string | null

export function parseHashes(selection: BlockSelection, output: string): HashLookup {
  const sums = new Map<string, string>()
  for (const [, sum = '', key = ''] of output.matchAll(/^([0-9a-f]{32}) {2}(.+)$/gm)) sums.set(key, sum)
  const indexes = new Map([...selection.keys()].map((file, index) => [file, index]))
  return (file, block) =>
    sums.get(isHashedByName(file) ? file.path : `-:${indexes.get(file)}:${block}`) ?? null
}
