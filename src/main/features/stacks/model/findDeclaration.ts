// Finds the line of a Compose file that declares a network, volume, secret or config, so that a warning or
// error can link to that line.
import type { ComposeLocation, PlanFinding, StackSource } from '#shared/model/swarm/stack.ts'
import type { ComposeFile } from '#core/compose/composeFile.ts'
import { engineName } from '#core/compose/convert/conversionContext.ts'

const sections = { network: 'networks', volume: 'volumes', secret: 'secrets', config: 'configs' } as const
type DeclarationKind = keyof typeof sections
const isDeclarationKind = (kind: PlanFinding['kind']): kind is DeclarationKind =>
  kind !== undefined && kind in sections

/** Maps an object's Docker name back to its key in the Compose file. */
export const findComposeKey = (
  file: ComposeFile,
  stack: string,
  kind: DeclarationKind,
  name: string,
): string | undefined =>
  Object.entries(file[sections[kind]]).find(([key, each]) => engineName(stack, key, each) === name)?.[0]

/**
 * Returns null if the object is not a network, volume, secret or config, or if it is declared in YAML flow
 * style (`{ a: …, b: … }`).
 */
export function findDeclaration(
  file: ComposeFile,
  source: StackSource,
  stack: string,
  { kind, item }: Pick<PlanFinding, 'kind' | 'item'>,
): ComposeLocation | null {
  if (!isDeclarationKind(kind) || item === null) return null
  const key = findComposeKey(file, stack, kind, item)
  if (key === undefined) return null
  return source.compose.flatMap((path) => findInFile(source, path, sections[kind], key) ?? [])[0] ?? null
}

function findInFile(source: StackSource, path: string, section: string, key: string): ComposeLocation | null {
  const lines = source.files.find((each) => each.path === path)?.text.split(/\r?\n/) ?? []
  const start = lines.findIndex(
    (line) => line.startsWith(section) && /^\s*:/.test(line.slice(section.length)),
  )
  if (start === -1) return null
  for (let index = start + 1; index < lines.length; index += 1) {
    const line = lines[index] ?? ''
    if (/^[^\s#]/.test(line)) return null
    const [, indent = '', name = ''] = /^(\s+)["']?([\w.-]+)["']?\s*:/.exec(line) ?? []
    if (name !== key) continue
    const column = indent.length + 1
    return { file: path, line: index + 1, column, endLine: index + 1, endColumn: column + key.length }
  }
  return null
}
