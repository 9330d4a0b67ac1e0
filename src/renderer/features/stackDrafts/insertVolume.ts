// Adds a volume declaration or mount to a Compose file, and leaves all other text unchanged.
import { isMap } from 'yaml'
import { editYamlAt } from '#shared/yaml/editYamlAt.ts'
import { mapIn, seqIn, valueOf } from '#shared/yaml/yamlNodes.ts'
import { toScalarText, UnsafeEdit } from '#shared/yaml/yamlTextEditor.ts'

/**
 * Adds a top-level volume declaration, replacing any with the same name. Returns null if that is not safe.
 * @param entry the YAML lines that define the volume, such as `driver: local`. Indent nested lines by two spaces.
 */
export function withVolume(text: string, name: string, entry: readonly string[]): string | null {
  const isBlank = !/^\s*[^\s#]/m.test(text)
  return editYamlAt(
    isBlank ? `${text.trimEnd()}\nvolumes:\n`.trimStart() : text,
    ['volumes', name],
    (editor, root) => editor.setAt(root, ['volumes'], name, entry),
  )
}

/** Returns null if the file does not define the service, or if the service shares or inherits its mounts. */
export const withMount = (
  text: string,
  service: string,
  volume: string,
  target: string,
  noCopy = false,
): string | null =>
  editYamlAt(text, ['services', service, 'volumes'], (editor, root) => {
    const node = mapIn(root, 'services', service)
    if (node === null || isMap(valueOf(node, 'volumes'))) throw new UnsafeEdit()
    const mounts = seqIn(node, 'volumes')
    const mount = `${volume}:${target.split('$').join('$$')}${noCopy ? ':nocopy' : ''}`
    const item = (mounts ?? node).flow ? JSON.stringify(mount) : toScalarText(mount, mounts?.items.at(-1))
    editor.appendAt(node, ['volumes'], [{ text: item }], true)
  })
