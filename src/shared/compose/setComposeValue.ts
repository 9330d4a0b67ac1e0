// Sets one value of a service, secret or config in a stack's files, and leaves all other text unchanged.
import type { StackSource } from '../model/swarm/stack.ts'
import { editYamlAt } from '../yaml/editYamlAt.ts'
import { YamlFile } from '../yaml/yamlFile.ts'
import { mapIn, textIn } from '../yaml/yamlNodes.ts'
import { UnsafeEdit } from '../yaml/yamlTextEditor.ts'

interface ComposeValue {
  /** The path of the mapping that has the key. */
  readonly at: readonly [section: string, name: string, ...nested: string[]]
  readonly key: string
  readonly value: string
  /** The first Compose file version that supports the key, such as 5 for 3.5. */
  readonly sinceMinor: number
}

/**
 * Edits the last Compose file that declares the object. Returns null if the current value contains a variable, if
 * the file version does not support the key, or if the edit would change anything else.
 */
export function setComposeValue(
  source: StackSource,
  { at, key, value, sinceMinor }: ComposeValue,
): StackSource | null {
  const file = source.compose
    .flatMap((path) => source.files.find((each) => each.path === path) ?? [])
    .findLast(({ path, text }) => new YamlFile(path, text).document.hasIn(at.slice(0, 2)))
  if (file === undefined) return null
  const text = editYamlAt(file.text, [...at, key], (editor, root) => {
    const minor = Number(/^3\.(\d+)$/.exec(textIn(root, 'version') ?? '')?.[1])
    if (minor < sinceMinor || textIn(mapIn(root, ...at), key)?.includes('$')) throw new UnsafeEdit()
    editor.setAt(root, at, key, value)
  })
  if (text === null) return null
  return { ...source, files: source.files.map((each) => (each === file ? { ...file, text } : each)) }
}
