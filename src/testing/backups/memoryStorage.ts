// A backup destination in memory.
import { buffer } from 'node:stream/consumers'
import type { Repository } from '../../main/features/backups/restic/repository.ts'
import type { BackupStorage } from '../../main/features/backups/storage/storage.ts'
import { AppError } from '#shared/errors.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'

export class MemoryStorage implements BackupStorage {
  readonly files = new Map<string, { data: Buffer; changedAt: Date }>()
  /** Returns the data that the destination really stores. */
  onWrite: (path: string, data: Buffer) => Buffer = (_, data) => data

  constructor(...paths: string[]) {
    for (const path of paths) this.files.set(path, { data: Buffer.from('data'), changedAt: new Date() })
  }

  paths(): string[] {
    return [...this.files.keys()]
  }

  async write(path: string, data: AsyncIterable<Uint8Array>): Promise<void> {
    this.files.set(path, { data: this.onWrite(path, await buffer(data)), changedAt: new Date() })
  }

  async *read(path: string): AsyncGenerator<Uint8Array> {
    const file = this.files.get(path)
    if (file === undefined) throw new AppError('backup.notFound', `${path} does not exist.`)
    yield file.data
  }

  async list(folder: string) {
    return [...this.files].flatMap(([path, { data, changedAt }]) =>
      folder === '' || isInFolder(path, folder) ? { path, bytes: data.length, changedAt } : [],
    )
  }

  async remove(paths: readonly string[]): Promise<void> {
    for (const path of paths) this.files.delete(path)
  }
}

/** A restic repository whose password is `secret`. */
export const repositoryIn = (storage: BackupStorage, path = 'repo-1'): Repository => ({
  destination: 's3',
  path,
  storage,
  env: Promise.resolve({ RESTIC_PASSWORD: 'secret' }),
})
