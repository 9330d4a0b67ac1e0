// Adds a placement constraint to one service of a stack's files, and leaves the other text as it is.
import { Document, isAlias, isMap, isNode, isSeq, YAMLMap } from 'yaml'
import type { StackSource } from '../model/swarm/stack.ts'
import { getPath, listOf, recordOf, stableStringify, withPath, type Json } from '../util/json.ts'
import { YamlFile } from '../yaml/yamlFile.ts'
import { ensureMap, hasKey, mapIn, plainOf, setKey, valueOf } from '../yaml/yamlNodes.ts'
import { toScalarText, UnsafeEdit, YamlTextEditor } from '../yaml/yamlTextEditor.ts'

const PLACEMENT = ['deploy', 'placement']
const CONSTRAINTS = [...PLACEMENT, 'constraints']

/**
 * Edits the first file that defines the service, because later files only add constraints. Returns null if the file
 * cannot be edited safely.
 */
export function addConstraint(source: StackSource, key: string, constraint: string): StackSource | null {
  try {
    const file = source.compose
      .flatMap((path) => source.files.filter((each) => each.path === path))
      .find(({ text }) => Object.hasOwn(readServices(text), key))
    if (file === undefined) return null
    const text = addToText(file.text, key, constraint.split('$').join('$$'))
    return { ...source, files: source.files.map((each) => (each === file ? { ...file, text } : each)) }
  } catch (error) {
    if (error instanceof UnsafeEdit || error instanceof RangeError) return null
    throw error
  }
}

function addToText(original: string, key: string, constraint: string): string {
  const before = readServices(original)
  const expected = withPath(before, [key, ...CONSTRAINTS], [...constraintsOf(before, key), constraint])
  let text = original
  let current = before
  // A service that inherits the edit through an anchor gets its own list. An anchor precedes its aliases.
  for (const each of Object.keys(before)) {
    const wanted = constraintsOf(expected, each)
    if (constraintsOf(current, each).length === wanted.length) continue
    text = setConstraints(text, each, wanted)
    current = readServices(text)
  }
  if (stableStringify(current) !== stableStringify(expected)) throw new UnsafeEdit()
  return text
}

const constraintsOf = (services: Json, key: string): string[] =>
  listOf(getPath(services, key, ...CONSTRAINTS)).map(String)

function expandRoot(file: YamlFile): YAMLMap {
  const root = file.root && !file.hasUnknownAlias && file.expand(file.root)
  if (!isMap(root)) throw new UnsafeEdit()
  return root
}

/** A missing list of constraints is returned as an empty list. */
function readServices(text: string): Json {
  const services = recordOf(plainOf(mapIn(expandRoot(new YamlFile('', text)), 'services')))
  return Object.fromEntries(
    Object.entries(services).map(([key, service]) => [
      key,
      withPath(recordOf(service), CONSTRAINTS, constraintsOf(services, key)),
    ]),
  )
}

/** If the service has its own list, `constraints` must start with that list. */
function setConstraints(text: string, service: string, constraints: readonly string[]): string {
  const editor = new YamlTextEditor('', text)
  const root = editor.file.root ?? new YAMLMap()
  const expanded = expandRoot(editor.file)
  const path = ['services', service, ...CONSTRAINTS]
  const depth = path.findIndex((_, index) => mapIn(root, ...path.slice(0, index + 1)) === null)
  const [parents, key = ''] = [path.slice(0, depth), path[depth]]
  const own = valueOf(mapIn(root, ...parents), key)
  if (isAlias(own) && depth < path.length - 1 && mapIn(root, ...parents)?.flow !== true) {
    editor.setAt(root, parents, key, [`<<: *${own.source}`])
    return setConstraints(editor.text(), service, constraints)
  }
  if (isSeq(own) || (constraints.length > 0 && !hasKey(mapIn(expanded, ...parents), key))) {
    const existing = isSeq(own) ? own.items : []
    const items = constraints
      .slice(existing.length)
      .map((each) => ({ text: toScalarText(each, existing.at(-1)) }))
    editor.appendAt(root, path, items, true)
    return editor.text()
  }
  // A key replaces the whole value that a merge key provides, so that value is copied.
  const copy = new Document(null, { schema: 'failsafe', customTags: ['null'] })
  setKey(ensureMap(expanded, 'services', service, ...PLACEMENT), 'constraints', copy.createNode(constraints))
  const value = valueOf(mapIn(expanded, ...parents), key)
  if (isNode(value)) copy.contents = value
  editor.setAt(root, parents, key, copy.toString({ lineWidth: 0 }).trimEnd().split('\n'))
  return editor.text()
}
