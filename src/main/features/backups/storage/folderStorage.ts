// Stores backups in a folder on this computer, such as a mounted disk or share.
import { stat as statWithCallback } from 'node:fs'
import { mkdir, open, readdir, rename, rm, rmdir, stat } from 'node:fs/promises'
import { dirname, join, sep } from 'node:path'
import { AppError } from '#shared/errors.ts'
import { relativePosixPath } from '#core/platform/paths.ts'
import {
  describeUnreadableFolder,
  SYSTEM_FOLDER_PREFIXES,
  PARTIAL_FILE_SUFFIX,
  type BackupStorage,
  type StoredFile,
} from './storage.ts'

const READ_CHUNK_BYTES = 1024 * 1024

export function createFolderStorage(root: string): BackupStorage {
  const toAbsolutePath = (path: string): string => join(root, ...path.split('/'))
  const list = async (folder: string): Promise<StoredFile[]> => {
    const entries = await readdir(toAbsolutePath(folder), { withFileTypes: true }).catch((error: unknown) => {
      if (codeOf(error) === 'ENOENT' && folder !== '') return []
      if (folder !== '' && (codeOf(error) === 'EACCES' || codeOf(error) === 'EPERM'))
        throw new AppError(
          'backup.destinationRefused',
          `Swarmdeck does not have permission to read a folder in ${root}.`,
          { cause: error, hint: describeUnreadableFolder(folder) },
        )
      throw error
    })
    const names = entries.filter((entry) => entry.isFile()).map(({ name }) => name)
    const found = [await statFiles(root, toAbsolutePath(folder), names)]
    for (const { name } of entries.filter((entry) => entry.isDirectory())) {
      if (folder !== '') found.push(await list(`${folder}/${name}`))
      else if (!SYSTEM_FOLDER_PREFIXES.some((prefix) => name.startsWith(prefix))) found.push(await list(name))
    }
    return found.flat()
  }
  return {
    write: (path, data, signal) =>
      withStorageErrors(root, async () => {
        // Fail instead of creating a missing root folder. A missing root usually means that its disk is not
        // mounted.
        await stat(root)
        const target = toAbsolutePath(path)
        const partialPath = target + PARTIAL_FILE_SUFFIX
        await makeFolders(root, path.split('/').slice(0, -1))
        const file = await open(partialPath, 'w', 0o600)
        try {
          try {
            for await (const chunk of data) {
              signal.throwIfAborted()
              await file.writeFile(chunk)
            }
            signal.throwIfAborted()
            await file.sync()
          } finally {
            await file.close()
          }
          await rename(partialPath, target)
        } catch (error) {
          await rm(partialPath, { force: true })
          throw error
        }
      }),
    read: async function* (path, signal) {
      const file = await withStorageErrors(root, async () => {
        await stat(root)
        return open(toAbsolutePath(path)).catch((error: unknown) => {
          if (codeOf(error) !== 'ENOENT') throw error
          throw new AppError('backup.notFound', `${path} is no longer in ${root}.`)
        })
      })
      try {
        for (;;) {
          signal.throwIfAborted()
          const { bytesRead, buffer } = await file.read(Buffer.allocUnsafe(READ_CHUNK_BYTES))
          if (bytesRead === 0) return
          yield buffer.subarray(0, bytesRead)
        }
      } catch (error) {
        throw toStorageError(root, error)
      } finally {
        await file.close()
      }
    },
    list: (folder) => withStorageErrors(root, () => list(folder)),
    remove: (paths) =>
      withStorageErrors(root, async () => {
        for (const path of paths) await rm(toAbsolutePath(path), { force: true })
        // Remove folders that no longer contain backups.
        for (const folder of new Set(paths.map((path) => dirname(toAbsolutePath(path)))))
          if (folder !== root) await rmdir(folder).catch(() => {})
      }),
  }
}

/** Uses callbacks, because promises double the CPU time for thousands of files. */
function statFiles(root: string, folder: string, names: readonly string[]): Promise<StoredFile[]> {
  const prefix = relativePosixPath(root, folder)
  const files = Array.from<StoredFile | undefined>({ length: names.length })
  let remaining = names.length
  return new Promise((resolve, reject) => {
    if (remaining === 0) resolve([])
    names.forEach((name, index) =>
      statWithCallback(folder + sep + name, (error, stats) => {
        const path = prefix === '' ? name : `${prefix}/${name}`
        if (error === null) files[index] = { path, bytes: stats.size, changedAt: stats.mtime }
        // A file can be removed after the listing.
        else if (error.code !== 'ENOENT') reject(error)
        if (--remaining === 0) resolve(files.filter((file) => file !== undefined))
      }),
    )
  })
}

/**
 * Creates the folders one level at a time, because a recursive `mkdir` loops forever on file systems such as
 * /proc.
 */
async function makeFolders(root: string, names: readonly string[]): Promise<void> {
  for (const index of names.keys())
    await mkdir(join(root, ...names.slice(0, index + 1))).catch((error: unknown) => {
      if (codeOf(error) !== 'EEXIST') throw error
    })
}

async function withStorageErrors<T>(root: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work()
  } catch (error) {
    throw toStorageError(root, error)
  }
}

const codeOf = (error: unknown): string | null =>
  error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : null

/** Converts known file system errors to an `AppError`, and returns other errors unchanged. */
function toStorageError(root: string, error: unknown): unknown {
  const destinationError = (message: string, hint?: string): AppError =>
    new AppError('backup.destinationRefused', message, {
      cause: error,
      ...(hint === undefined ? {} : { hint }),
    })
  switch (codeOf(error)) {
    case 'ENOSPC':
    case 'EDQUOT':
      return new AppError('backup.destinationFull', `There is no space left in ${root}.`, { cause: error })
    case 'ENOENT':
    case 'ENOTDIR':
      return destinationError(
        `The folder ${root} does not exist.`,
        'Create the folder, or mount its disk or share.',
      )
    case 'EACCES':
    case 'EPERM':
      return destinationError(`Swarmdeck does not have permission to read or write in ${root}.`)
    case 'EROFS':
      return destinationError(`${root} is on a read-only file system.`)
    case 'EIO':
    case 'ESTALE':
    case 'EHOSTDOWN':
    case 'ETIMEDOUT':
      return destinationError(`The disk or share that contains ${root} is not responding.`)
    default:
      return error
  }
}
