// Reads and saves a text file. Its version is the SHA-256 of its content.
import { createHash } from 'node:crypto'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { AppError } from '#shared/errors.ts'
import { MAX_TEXT_BYTES, type FileContent } from '#shared/model/containers/containerFile.ts'
import { statPath } from '#core/containers/statPath.ts'
import { readFromArchive } from './download.ts'
import { changedError, isNoShell, runFileScript, type FileContainer } from './runFileScript.ts'
import { fromEditorText, toEditorText } from './textFormat.ts'

const hash = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex')

/** Returns null if the file is too large. */
async function readBytes(container: FileContainer, path: string, signal: AbortSignal) {
  try {
    const args = [String(MAX_TEXT_BYTES + 1)]
    const { output } = await runFileScript(container, { script: 'read', path, args }, signal)
    return output.length > MAX_TEXT_BYTES ? null : output
  } catch (error) {
    if (!isNoShell(error) || container.root !== undefined) throw error
    const stat = await statPath(container, path, signal)
    if (stat.kind === 'folder') throw new AppError('input.invalid', `${path} is a folder.`)
    return stat.bytes > MAX_TEXT_BYTES ? null : buffer(readFromArchive(container, stat, signal))
  }
}

export async function readText(
  container: FileContainer,
  path: string,
  signal: AbortSignal,
): Promise<FileContent> {
  const bytes = await readBytes(container, path, signal)
  if (bytes === null) return { kind: 'large' }
  const text = toEditorText(bytes)
  return text === null ? { kind: 'binary' } : { kind: 'text', text, version: hash(bytes) }
}

export async function saveText(
  container: FileContainer,
  path: string,
  { text, version }: { readonly text: string; readonly version: string },
  signal: AbortSignal,
): Promise<{ version: string }> {
  const original = await readBytes(container, path, signal)
  if (original === null) throw changedError(path)
  const bytes = fromEditorText(text, original)
  const input = () => Readable.from([bytes])
  await runFileScript(container, { script: 'save', path, args: [version, hash(bytes)], input }, signal)
  return { version: hash(bytes) }
}
