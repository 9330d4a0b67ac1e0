// Stores backups in a folder on an SSH host. Uses `cat` and `mv`, because not every sshd offers SFTP.
import { AppError } from '#shared/errors.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { Host, Shell } from '#core/hosts/host.ts'
import { StreamMonitor } from '#core/transfer/compression.ts'
import {
  describeUnreadableFolder,
  SYSTEM_FOLDER_PREFIXES,
  PARTIAL_FILE_SUFFIX,
  type BackupStorage,
  type StoredFile,
} from './storage.ts'

const EXIT_NO_FOLDER = 44
const EXIT_NO_ACCESS = 45
const EXIT_NO_FILE = 46
const MAX_FILES_PER_REMOVE = 500
const SKIP_SYSTEM_FOLDERS = SYSTEM_FOLDER_PREFIXES.map(
  (prefix) => `-path ${shellQuote(`./${prefix}*`)} -prune -o`,
).join(' ')

export function createSshStorage(host: Host, folder: string): BackupStorage {
  const root = /^~(?=\/|$)/.test(folder) ? `"$HOME"${shellQuote(folder.slice(1))}` : shellQuote(folder)
  const enter = `cd ${root} 2>/dev/null || { [ -d ${root} ] && exit ${EXIT_NO_ACCESS}; exit ${EXIT_NO_FOLDER}; }`
  const run = async <T>(signal: AbortSignal, work: (shell: Shell) => Promise<T>): Promise<T> => {
    try {
      return await work(await host.shell(signal))
    } catch (error) {
      signal.throwIfAborted()
      throw toStorageError(error, host.address, folder)
    }
  }
  return {
    write: async (path, data, signal) => {
      const target = shellQuote(`./${path}`)
      const part = shellQuote(`./${path}${PARTIAL_FILE_SUFFIX}`)
      const parent = shellQuote(`./${path.slice(0, Math.max(0, path.lastIndexOf('/')))}`)
      const monitor = new StreamMonitor()
      try {
        await run(signal, (shell) =>
          shell.runOrThrow(`${enter}\numask 077; mkdir -p ${parent} && cat >${part}`, {
            signal,
            input: monitor.tap(data),
          }),
        )
        // Check the size, because `cat` treats a dropped connection as the end of its input.
        await run(signal, (shell) =>
          shell.runOrThrow(
            `${enter}\n[ "$(wc -c <${part})" -eq ${monitor.bytes} ] || { echo the file is incomplete >&2; exit 1; }\nsync ${part} 2>/dev/null; mv -f ${part} ${target}`,
            { signal },
          ),
        )
      } catch (error) {
        await removePartialFile(host, `${enter}\nrm -f ${part}`)
        throw monitor.thrown === null ? error : monitor.thrown.error
      }
    },
    read: async function* (path, signal) {
      const file = shellQuote(`./${path}`)
      const shell = await run(signal, async (each) => each)
      try {
        yield* shell.bytes(`${enter}\n[ -e ${file} ] || exit ${EXIT_NO_FILE}\nexec cat ${file}`, { signal })
      } catch (error) {
        signal.throwIfAborted()
        throw toStorageError(error, host.address, folder, path)
      }
    },
    list: (subfolder, signal) =>
      run(signal, async (shell) => {
        const start = subfolder === '' ? '.' : shellQuote(`./${subfolder}`)
        const chunks: Uint8Array[] = []
        // Try the GNU and BusyBox syntax of `stat` first, then the BSD syntax.
        const script = `${enter}
[ -e ${start} ] || exit 0
if stat -c %s . >/dev/null 2>&1; then set -- -c '%s %Y %n'; else set -- -f '%z %m %N'; fi
LC_ALL=C find ${start} ${subfolder === '' ? SKIP_SYSTEM_FOLDERS : ''} -type f -exec stat "$@" {} +`
        for await (const chunk of shell.bytes(script, { signal })) chunks.push(chunk)
        return Buffer.concat(chunks).toString().split('\n').flatMap(parseFileLine)
      }),
    remove: async (paths, signal) => {
      for (let offset = 0; offset < paths.length; offset += MAX_FILES_PER_REMOVE) {
        const batch = paths.slice(offset, offset + MAX_FILES_PER_REMOVE)
        const folders = new Set(batch.map((path) => path.slice(0, Math.max(0, path.lastIndexOf('/')))))
        const files = batch.map((path) => shellQuote(`./${path}`)).join(' ')
        const parents = [...folders]
          .filter((each) => each !== '')
          .map((each) => shellQuote(`./${each}`))
          .join(' ')
        // Remove folders that no longer contain backups.
        const removeFolders = parents === '' ? '' : `\nrmdir ${parents} 2>/dev/null; exit 0`
        await run(signal, (shell) =>
          shell.runOrThrow(`${enter}\nrm -f ${files} || exit 1${removeFolders}`, { signal }),
        )
      }
    },
  }
}

/** Parses a line such as `12 1766458800 ./prod/web/….json`. */
function parseFileLine(line: string): StoredFile[] {
  const [, bytes, seconds, path] = /^(\d+) (\d+) \.\/+(.+)$/.exec(line) ?? []
  return path === undefined
    ? []
    : [{ path, bytes: Number(bytes), changedAt: new Date(Number(seconds) * 1000) }]
}

/** Tries to delete the partial file after a canceled or failed write. If this fails, a later backup deletes it. */
async function removePartialFile(host: Host, script: string): Promise<void> {
  const signal = abortAfter(15_000)
  try {
    await (await host.shell(signal)).run(script, { signal })
  } catch {
    // Ignore the error: the host is unreachable, and the caller reports the failed write.
  }
}

/** Converts script failures to an `AppError` about the destination, and returns other errors unchanged. */
function toStorageError(error: unknown, address: string, folder: string, path?: string): unknown {
  if (!(error instanceof AppError) || error.code !== 'host.commandFailed') return error
  const { code, said } = error.details ?? {}
  const text = typeof said === 'string' ? said : ''
  const location = `${folder} on ${address}`
  if (code === EXIT_NO_FOLDER)
    return new AppError('backup.destinationRefused', `${location} does not exist.`, {
      cause: error,
      hint: 'Create the folder on that host, or mount the disk that contains it.',
    })
  if (code === EXIT_NO_FILE)
    return new AppError('backup.notFound', `${path ?? 'The file'} is no longer in ${location}.`)
  if (/no space left|quota exceeded/i.test(text))
    return new AppError('backup.destinationFull', `There is no space left in ${location}.`, { cause: error })
  const unreadable = /find: '?\.\/(.+?)'?: Permission denied/.exec(text)?.[1]
  if (unreadable !== undefined)
    return new AppError(
      'backup.destinationRefused',
      `The SSH user does not have permission to read a folder in ${location}.`,
      { cause: error, hint: describeUnreadableFolder(unreadable) },
    )
  if (code === EXIT_NO_ACCESS || /permission denied|read-only file system/i.test(text))
    return new AppError(
      'backup.destinationRefused',
      `The SSH user does not have permission to write in ${location}.`,
      {
        cause: error,
      },
    )
  return error
}
