// Edits one part of a YAML file, and verifies that the rest keeps its meaning.
import type { YAMLMap } from 'yaml'
import { recordOf, stableStringify, withPath } from '../util/json.ts'
import { YamlFile } from './yamlFile.ts'
import { plainOf } from './yamlNodes.ts'
import { UnsafeEdit, YamlTextEditor } from './yamlTextEditor.ts'

/**
 * Returns the edited text. Returns null if the file is invalid, if `edit` throws `UnsafeEdit`, or if data outside
 * `path` would change, for example through a YAML anchor.
 */
export function editYamlAt(
  text: string,
  path: readonly string[],
  edit: (editor: YamlTextEditor, root: YAMLMap) => void,
): string | null {
  const describeOthers = (file: YamlFile): string => {
    if (file.root === null || file.hasUnknownAlias) throw new UnsafeEdit()
    return stableStringify(withPath(recordOf(plainOf(file.expand(file.root))), path, null))
  }
  try {
    const editor = new YamlTextEditor('', text)
    if (editor.file.root === null) return null
    edit(editor, editor.file.root)
    const edited = editor.text()
    return describeOthers(new YamlFile('', edited)) === describeOthers(editor.file) ? edited : null
  } catch (error) {
    if (error instanceof UnsafeEdit || error instanceof RangeError) return null
    throw error
  }
}
