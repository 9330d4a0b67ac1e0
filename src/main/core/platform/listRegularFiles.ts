import type { Dirent } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'

/** Lists the files below a folder. A recursive `readdir` would follow symbolic links out of an untrusted clone. */
export async function listRegularFiles(folder: string): Promise<Dirent[]> {
  const files: Dirent[] = []
  const folders = [folder]
  for (const each of folders)
    for (const entry of await readdir(each, { withFileTypes: true })) {
      if (entry.isDirectory()) folders.push(join(each, entry.name))
      if (entry.isFile()) files.push(entry)
    }
  return files
}
