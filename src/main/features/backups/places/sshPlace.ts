// Stores backups in a folder on an SSH host. Uses `cat` and `mv`, because not every sshd offers SFTP.
import { AppError } from '../../../../shared/errors.ts'
import { shellQuote } from '../../../../shared/text/shellQuote.ts'
import type { Host, Shell } from '../../../core/hosts/host.ts'
import { Passage } from '../packing.ts'
import { partSuffix, type Place, type PlacedFile } from './place.ts'

const noFolder = 44
const noEntry = 45
const noFile = 46
const mostAtOnce = 500

export function sshPlace(host: Host, folder: string): Place {
  const root = /^~(?=\/|$)/.test(folder) ? `"$HOME"${shellQuote(folder.slice(1))}` : shellQuote(folder)
  const enter = `cd ${root} 2>/dev/null || { [ -d ${root} ] && exit ${noEntry}; exit ${noFolder}; }`
  const run = async <T>(signal: AbortSignal, work: (shell: Shell) => Promise<T>): Promise<T> => {
    try {
      return await work(await host.shell(signal))
    } catch (error) {
      signal.throwIfAborted()
      throw inWords(error, host.address, folder)
    }
  }
  return {
    write: async (path, data, signal) => {
      const target = shellQuote(`./${path}`)
      const part = shellQuote(`./${path}${partSuffix}`)
      const parent = shellQuote(`./${path.slice(0, Math.max(0, path.lastIndexOf('/')))}`)
      const passage = new Passage()
      try {
        await run(signal, (shell) =>
          shell.must(`${enter}\numask 077; mkdir -p ${parent} && cat >${part}`, {
            signal,
            input: passage.over(data),
          }),
        )
        // Check the size, because `cat` treats a dropped connection as the end of its input.
        await run(signal, (shell) =>
          shell.must(
            `${enter}\n[ "$(wc -c <${part})" -eq ${passage.bytes} ] || { echo the file is incomplete >&2; exit 1; }\nsync ${part} 2>/dev/null; mv -f ${part} ${target}`,
            { signal },
          ),
        )
      } catch (error) {
        await removePart(host, `${enter}\nrm -f ${part}`)
        throw passage.thrown === null ? error : passage.thrown.error
      }
    },
    read: async function* (path, signal) {
      const file = shellQuote(`./${path}`)
      const shell = await run(signal, async (each) => each)
      try {
        yield* shell.bytes(`${enter}\n[ -e ${file} ] || exit ${noFile}\nexec cat ${file}`, { signal })
      } catch (error) {
        signal.throwIfAborted()
        throw inWords(error, host.address, folder, path)
      }
    },
    list: (below, signal) =>
      run(signal, async (shell) => {
        const start = shellQuote(`./${below}`)
        const pieces: Uint8Array[] = []
        // Try the GNU and BusyBox syntax of `stat` first, then the BSD syntax.
        const script = `${enter}
[ -e ${start} ] || exit 0
if stat -c %s . >/dev/null 2>&1; then set -- -c '%s %Y %n'; else set -- -f '%z %m %N'; fi
find ${start} -type f -exec stat "$@" {} +`
        for await (const piece of shell.bytes(script, { signal })) pieces.push(piece)
        return Buffer.concat(pieces).toString().split('\n').flatMap(fileOf)
      }),
    remove: async (paths, signal) => {
      for (let at = 0; at < paths.length; at += mostAtOnce) {
        const some = paths.slice(at, at + mostAtOnce)
        const folders = new Set(some.map((path) => path.slice(0, Math.max(0, path.lastIndexOf('/')))))
        const files = some.map((path) => shellQuote(`./${path}`)).join(' ')
        const parents = [...folders]
          .filter((each) => each !== '')
          .map((each) => shellQuote(`./${each}`))
          .join(' ')
        // Remove folders that no longer contain backups.
        const tidy = parents === '' ? '' : `\nrmdir ${parents} 2>/dev/null; exit 0`
        await run(signal, (shell) => shell.must(`${enter}\nrm -f ${files} || exit 1${tidy}`, { signal }))
      }
    },
  }
}

/** Parses a line such as `12 1766458800 ./prod/web/….json`. */
function fileOf(line: string): PlacedFile[] {
  const [, bytes, seconds, path] = /^(\d+) (\d+) \.\/+(.+)$/.exec(line) ?? []
  return path === undefined
    ? []
    : [{ path, bytes: Number(bytes), changedAt: new Date(Number(seconds) * 1000) }]
}

/** Best effort after a cancel or a lost connection. A later backup removes anything that is left. */
async function removePart(host: Host, script: string): Promise<void> {
  const signal = AbortSignal.timeout(15_000)
  try {
    await (await host.shell(signal)).run(script, { signal })
  } catch {
    // The host is unreachable.
  }
}

/** Converts script failures to an `AppError` about the destination, and returns other errors unchanged. */
function inWords(error: unknown, address: string, folder: string, path?: string): unknown {
  if (!(error instanceof AppError) || error.code !== 'host.commandFailed') return error
  const { code, said } = error.details ?? {}
  const text = typeof said === 'string' ? said : ''
  const where = `${folder} on ${address}`
  if (code === noFolder)
    return new AppError('backup.destinationRefused', `${where} does not exist.`, {
      cause: error,
      hint: 'Create the folder there, or mount its disk.',
    })
  if (code === noFile)
    return new AppError('backup.notFound', `${path ?? 'The file'} is no longer in ${where}.`)
  if (/no space left|quota exceeded/i.test(text))
    return new AppError('backup.destinationFull', `There is no space left in ${where}.`, { cause: error })
  if (code === noEntry || /permission denied|read-only file system/i.test(text))
    return new AppError(
      'backup.destinationRefused',
      `The SSH user does not have permission to write in ${where}.`,
      {
        cause: error,
      },
    )
  return error
}
