import { isMap, visit, type YAMLMap } from 'yaml'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { YamlFile } from '#shared/yaml/yamlFile.ts'
import { quoted, mapIn, mapping, pairOf, plainScalar } from '#shared/yaml/yamlNodes.ts'
import { withFileText } from './withFileText.ts'

/** Must replace the whole declaration. A declaration that kept its `file` would bring back the old value. */
export const buildExternalDeclaration = (name: string): YAMLMap =>
  mapping({ external: plainScalar('true'), name: (/^[a-z].*[_.-]/i.test(name) ? plainScalar : quoted)(name) })

/** Replaces a secret's declaration with a reference to `name`. Returns null if no Compose file declares the secret. */
export function declareExternalSecret(source: StackSource, key: string, name: string): StackSource | null {
  for (const path of source.compose.toReversed()) {
    const file = new YamlFile(path, source.files.find((each) => each.path === path)?.text ?? '')
    const section = file.root && mapIn(file.root, 'secrets')
    let isShared = !section || pairOf(section, key) === undefined
    if (section) visit(section, { Value: (_, { anchor }) => void (isShared ||= anchor !== undefined) })
    // Other declarations must not change along with this one.
    if (isShared && file.root) file.document.contents = file.expand(file.root)
    const secrets = file.root && mapIn(file.root, 'secrets')
    const pair = secrets && pairOf(secrets, key)
    if (!pair) continue
    const declaration = buildExternalDeclaration(name)
    if (isMap(pair.value)) pair.value.items = declaration.items
    else pair.value = declaration
    return withFileText(source, path, file.text())
  }
  return null
}
