// Adds placement constraints to services of a stack's files, and leaves the other text as it is.
import { Document, isAlias, isMap, isNode, isSeq, YAMLMap } from 'yaml'
import type { StackSource } from '../model/swarm/stack.ts'
import { getPath, listOf, recordOf, stableStringify, withPath, type Json } from '../util/json.ts'
import type { YamlFile } from '../yaml/yamlFile.ts'
import { ensureMap, hasKey, mapIn, plainOf, setKey, valueOf } from '../yaml/yamlNodes.ts'
import { toScalarText, UnsafeEdit, YamlTextEditor } from '../yaml/yamlTextEditor.ts'

const PLACEMENT = ['deploy', 'placement']
const CONSTRAINTS = [...PLACEMENT, 'constraints']

/** Each round replaces one level of aliases, or reverts an edit that a service inherited through an anchor. */
const MAX_ROUNDS = 10

export const addConstraint = (source: StackSource, key: string, constraint: string): StackSource | null =>
  addConstraints(source, new Map([[key, constraint]]))

/**
 * Edits the first file that defines each service, because later files only add constraints. Returns null if a file
 * cannot be edited safely.
 * @param constraints by service key
 */
export function addConstraints(
  source: StackSource,
  constraints: ReadonlyMap<string, string>,
): StackSource | null {
  const remaining = new Map(constraints)
  let { files } = source
  try {
    for (const path of source.compose)
      files = files.map((file) =>
        file.path === path && remaining.size > 0 ? { ...file, text: addToText(file.text, remaining) } : file,
      )
    return remaining.size === 0 ? { ...source, files } : null
  } catch (error) {
    if (error instanceof UnsafeEdit || error instanceof RangeError) return null
    throw error
  }
}

/** Deletes the added constraints from `remaining`. */
function addToText(original: string, remaining: Map<string, string>): string {
  let text = original
  let expected: Json | undefined
  for (let round = 0; round < MAX_ROUNDS; round += 1) {
    const editor = new YamlTextEditor('', text)
    const expanded = expandRoot(editor.file)
    const current = readServices(expanded)
    expected ??= readServices(expanded, remaining)
    if (stableStringify(current) === stableStringify(expected)) {
      for (const key of Object.keys(current)) remaining.delete(key)
      return text
    }
    for (const key of Object.keys(current)) {
      const wanted = constraintsOf(expected, key)
      if (constraintsOf(current, key).join() !== wanted.join()) setConstraints(editor, expanded, key, wanted)
    }
    if (editor.text() === text) break
    text = editor.text()
  }
  throw new UnsafeEdit()
}

const constraintsOf = (services: Json, key: string): string[] =>
  listOf(getPath(services, key, ...CONSTRAINTS)).map(String)

function expandRoot(file: YamlFile): YAMLMap {
  const root = file.root && !file.hasUnknownAlias && file.expand(file.root)
  if (!isMap(root)) throw new UnsafeEdit()
  return root
}

/** A missing list of constraints is returned as an empty list. */
function readServices(expanded: YAMLMap, added?: ReadonlyMap<string, string>): Json {
  const services = recordOf(plainOf(mapIn(expanded, 'services')))
  return Object.fromEntries(
    Object.entries(services).map(([key, service]) => [
      key,
      withPath(
        recordOf(service),
        CONSTRAINTS,
        constraintsOf(services, key).concat(added?.get(key)?.split('$').join('$$') ?? []),
      ),
    ]),
  )
}

/** If the service has its own list, `constraints` must start with that list. */
function setConstraints(
  editor: YamlTextEditor,
  expanded: YAMLMap,
  service: string,
  constraints: readonly string[],
): void {
  const root = editor.file.root ?? new YAMLMap()
  const path = ['services', service, ...CONSTRAINTS]
  const depth = path.findIndex((_, index) => mapIn(root, ...path.slice(0, index + 1)) === null)
  const [parents, key = ''] = [path.slice(0, depth), path[depth]]
  const own = valueOf(mapIn(root, ...parents), key)
  if (isAlias(own) && depth < path.length - 1 && mapIn(root, ...parents)?.flow !== true) {
    editor.setAt(root, parents, key, [`<<: *${own.source}`])
    return
  }
  if (isSeq(own) || (constraints.length > 0 && !hasKey(mapIn(expanded, ...parents), key))) {
    const existing = isSeq(own) ? own.items : []
    const items = constraints
      .slice(existing.length)
      .map((each) => ({ text: toScalarText(each, existing.at(-1)) }))
    editor.appendAt(root, path, items, true)
    return
  }
  // A key replaces the whole value that a merge key provides, so that value is copied.
  const copy = new Document(null, { schema: 'failsafe', customTags: ['null'] })
  setKey(ensureMap(expanded, 'services', service, ...PLACEMENT), 'constraints', copy.createNode(constraints))
  const value = valueOf(mapIn(expanded, ...parents), key)
  if (isNode(value)) copy.contents = value
  editor.setAt(root, parents, key, copy.toString({ lineWidth: 0 }).trimEnd().split('\n'))
}
