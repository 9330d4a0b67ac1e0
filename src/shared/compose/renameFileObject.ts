// Sets a new `name` for a secret or config in a stack's files, so that it is recreated with its new content.
import { isMap, isScalar, parseDocument, type YAMLMap } from 'yaml'
import type { NewObjectName, StackSource } from '../model/stack.ts'

/**
 * Edits the last merged file that declares the object and leaves all other text unchanged. Returns null if the
 * user has to rename it manually, because the name contains a variable or the version does not support `name`.
 */
export function renameFileObject(
  source: StackSource,
  { kind, key, name }: NewObjectName,
): StackSource | null {
  for (const path of source.compose.toReversed()) {
    const text = source.files.find((file) => file.path === path)?.text ?? ''
    const document = parseDocument(text, { schema: 'failsafe' })
    const entry = document.getIn([`${kind}s`, key], true)
    if (entry === undefined) continue
    if (!isMap(entry) || /^3\.[0-4]$/.test(String(document.get('version')))) return null
    const edit = createRenameEdit(text, entry, name)
    if (edit === null) return null
    const renamed = `${text.slice(0, edit.from)}${edit.insert}${text.slice(edit.to)}`
    return {
      ...source,
      files: source.files.map((file) => (file.path === path ? { ...file, text: renamed } : file)),
    }
  }
  return null
}

interface Edit {
  /** Offsets in the text. */
  readonly from: number
  readonly to: number
  readonly insert: string
}

function createRenameEdit(text: string, entry: YAMLMap, name: string): Edit | null {
  const old = entry.get('name', true)
  if (old !== undefined) {
    const [from, to] = old.range ?? [0, 0]
    return from === to || String(old.value).includes('$') ? null : { from, to, insert: name }
  }
  const first = entry.items[0]?.key
  const at = isScalar(first) ? first.range?.[0] : undefined
  if (at === undefined) return null
  const indent = text.slice(text.lastIndexOf('\n', at - 1) + 1, at)
  const after = entry.flow === true ? ', ' : `${text.includes('\r\n') ? '\r\n' : '\n'}${indent}`
  return { from: at, to: at, insert: `name: ${name}${after}` }
}
