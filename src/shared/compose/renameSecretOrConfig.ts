// Sets a new `name` for a secret or config in a stack's files, so that it is recreated with its new content.
import { isMap, parseDocument } from 'yaml'
import type { NewObjectName, StackSource } from '../model/swarm/stack.ts'
import { setYamlValue } from './setYamlValue.ts'

/**
 * Edits only the last Compose file that declares the secret or config. All other text is unchanged.
 * Returns null if the name contains a variable or the file version does not support `name`.
 * The user must then rename the object manually.
 */
export function renameSecretOrConfig(
  source: StackSource,
  { kind, key, name }: NewObjectName,
): StackSource | null {
  for (const path of source.compose.toReversed()) {
    const text = source.files.find((file) => file.path === path)?.text ?? ''
    const document = parseDocument(text, { schema: 'failsafe' })
    const entry = document.getIn([`${kind}s`, key], true)
    if (entry === undefined) continue
    if (!isMap(entry) || /^3\.[0-4]$/.test(String(document.get('version')))) return null
    const renamed = setYamlValue(text, entry, 'name', name)
    if (renamed === null) return null
    return {
      ...source,
      files: source.files.map((file) => (file.path === path ? { ...file, text: renamed } : file)),
    }
  }
  return null
}
