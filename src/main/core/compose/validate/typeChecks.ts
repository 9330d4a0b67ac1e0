// Checks the type of a YAML value against the stack file schema, and builds the error messages for wrong
// types.
import { joinWithOr, type ScalarShape, type Shape, typeLabels } from '#shared/compose/schemaShapes.ts'
import { assertNever } from '#shared/errors.ts'
import { type Path, formatKeyPath } from '../load/problems.ts'
import type { Leaf, Tree } from '../load/yamlTree.ts'

/** Checks only the value's own type. The items of a list or mapping are validated separately. */
export function matchesShape(tree: Tree, shape: Shape): boolean {
  switch (shape.kind) {
    case 'list':
      return tree.kind === 'list'
    case 'map':
      return tree.kind === 'map'
    case 'either':
      return shape.of.some((each) => matchesShape(tree, each))
    case 'scalar':
      return tree.kind === 'leaf' && shape.types.some((type) => leafMatches(tree, type, shape))
    default:
      return assertNever(shape)
  }
}

function leafMatches(
  { type, value, legacyBoolean }: Leaf,
  expected: ScalarShape['types'][number],
  { types }: ScalarShape,
): boolean {
  switch (expected) {
    case 'text':
      // An unquoted date is converted to a string only for keys that also accept numbers.
      return type === 'text' || (type === 'time' && types.includes('number'))
    case 'number':
      return type === 'whole' || type === 'float'
    case 'whole':
      return type === 'whole' || (type === 'float' && Number.isInteger(value))
    case 'flag':
      return type === 'flag' || legacyBoolean !== undefined
    default:
      return type === expected
  }
}

export const describeLeaf = ({ type, shown }: Leaf): string =>
  type === 'nothing'
    ? 'empty'
    : type === 'flag'
      ? shown
      : type === 'text'
        ? `the string “${truncate(shown)}”`
        : type === 'time'
          ? 'a date'
          : `the number ${shown}`

/** Shortens a key path for use in a message: `services.web.ports[0]` becomes `ports[0]`. */
export function nameOf(path: Path): string {
  const lastKeyIndex = path.findLastIndex((part) => typeof part === 'string')
  return lastKeyIndex === -1 ? 'The file' : formatKeyPath(path.slice(lastKeyIndex))
}

export const truncate = (text: string): string => (text.length > 60 ? `${text.slice(0, 60)}…` : text)

export function hintFor(tree: Tree, shape: Shape, path: Path): string {
  const types =
    shape.kind === 'scalar'
      ? shape.types
      : shape.kind === 'either'
        ? shape.of.flatMap((each) => (each.kind === 'scalar' ? each.types : []))
        : []
  if (tree.kind === 'leaf') {
    if (isDuration(shape)) return `Add a unit, such as ${tree.shown === '' ? '10' : tree.shown}s.`
    if (
      types.includes('text') &&
      (tree.type === 'whole' || tree.type === 'float' || tree.type === 'flag' || tree.type === 'time')
    ) {
      return `Put the value in quotes: "${tree.span.source.text.slice(tree.span.from, tree.span.to).slice(0, 60)}".`
    }
    if (types.includes('flag') && tree.type === 'text') return 'Use true or false without quotes.'
    if ((types.includes('whole') || types.includes('number')) && tree.type === 'text')
      return 'Remove the quotes around the number.'
    if (tree.type === 'nothing')
      return path.length === 1 || path.length === 2
        ? 'Indent the lines below this key by two spaces, or remove the key.'
        : 'Add a value, or remove the key.'
    if (matchesShape({ kind: 'list', items: [], span: tree.span }, shape))
      return 'Put each entry on its own line, starting with a dash.'
  }
  if (tree.kind === 'list' && matchesShape({ kind: 'map', entries: new Map(), span: tree.span }, shape))
    return 'Use “key: value” lines without dashes.'
  if (tree.kind === 'map' && matchesShape({ kind: 'list', items: [], span: tree.span }, shape))
    return 'Begin each entry with a dash.'
  if (types.length > 0) return `Use ${joinWithOr(types.map((type) => typeLabels[type]))}.`
  return 'Add “key: value” lines below this key, indented by two spaces.'
}

const isDuration = (shape: Shape): boolean => shape.kind === 'scalar' && shape.format === 'duration'

export function misplacedKeyHint(key: string): string | null {
  const top = ['services', 'networks', 'volumes', 'secrets', 'configs', 'version']
  const inService = ['image', 'ports', 'environment', 'deploy', 'command', 'healthcheck', 'labels']
  const inDeploy = ['replicas', 'placement', 'resources', 'update_config', 'restart_policy', 'mode']
  if (top.includes(key)) return 'This key belongs at the top level of the file. Check the indentation.'
  if (inService.includes(key)) return 'This key belongs in a service. Check the indentation.'
  if (inDeploy.includes(key)) return 'This key belongs in a service’s deploy section.'
  return null
}
