// Simulates the scripts in `src/main/features/files/fileScripts.ts`.
import { createHash } from 'node:crypto'
import { posix } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import type { DemoFiles } from '../containerFiles.ts'
import { extractFiles, packFiles } from './containerRoutes.ts'
import { FILE_EXIT } from '#shared/model/containers/containerFile.ts'

const PREFIX = 'swarmdeck-files-'
const TYPE_BITS = { folder: 0o40000, file: 0o100000, link: 0o120000 }

export const isFileScript = (command: readonly string[]): boolean => command[3]?.startsWith(PREFIX) === true

export async function runFileScript(
  files: DemoFiles,
  [, , , name = '', root = '', relative = '', ...args]: readonly string[],
  input: Buffer,
): Promise<{ readonly code?: number; readonly stdout?: Buffer | string; readonly stderr?: string }> {
  const script = name.slice(PREFIX.length)
  const [argument = ''] = args
  const path = files.resolve(root + relative)
  const parent = files.resolve(posix.dirname(root + relative))
  const entry = posix.join(parent, posix.basename(relative))
  const file = files.get(script === 'createFolder' ? parent : path)
  if (file === undefined) return { code: 1, stderr: 'stat: No such file or directory' }
  switch (script) {
    case 'list':
      return file.kind === 'folder'
        ? { stdout: list(files, path) }
        : { code: 1, stderr: 'stat: Not a directory' }
    case 'size':
      return { stdout: `${file.kind === 'folder' ? 'folder' : file.content.length}\n` }
    case 'read':
      return file.kind === 'file' ? { stdout: file.content } : { code: FILE_EXIT.notRegular }
    case 'archive':
      return { stdout: await buffer(Readable.from(packFiles(files, path))) }
    case 'save':
      if (createHash('sha256').update(file.content).digest('hex') !== argument)
        return { code: FILE_EXIT.changed }
      files.put(path, { ...file, content: input, modifiedMs: Date.now() })
      break
    case 'createFolder':
      if (files.get(entry)) return { code: FILE_EXIT.exists }
      files.put(entry, { ...file, modifiedMs: Date.now() })
      break
    case 'rename':
      if (files.get(posix.join(parent, argument))) return { code: FILE_EXIT.exists }
      files.move(entry, posix.join(parent, argument))
      break
    case 'remove':
      files.move(entry, null)
      break
    case 'extract':
      await extractFiles(files, path, Readable.from([input]))
      break
    case 'place':
      while (args.length > 0)
        files.move(posix.join(path, args.shift() ?? ''), posix.join(path, args.shift() ?? ''))
      break
    case 'discard':
      for (const each of files.list(path) ?? [])
        if (each.startsWith(argument)) files.move(posix.join(path, each), null)
  }
  return {}
}

function list(files: DemoFiles, folder: string): string {
  let lines = ''
  let links = ''
  for (const name of ['.', ...(files.list(folder) ?? []).map((each) => `./${each}`)]) {
    const path = posix.join(folder, name)
    const file = files.get(path)
    if (file === undefined) continue
    const { kind, mode, content, modifiedMs, uid, gid, target } = file
    const fields = [
      (TYPE_BITS[kind] + mode).toString(16),
      content.length,
      Math.floor(modifiedMs / 1000),
      uid,
      gid,
    ]
    lines += `${fields.join('|')}|||${name}//'${name}' -> '${target}'//\n`
    if (kind === 'link' && files.list(files.resolve(path)) !== null) links += `${name}//`
  }
  return `${lines}////\n${links}`
}
