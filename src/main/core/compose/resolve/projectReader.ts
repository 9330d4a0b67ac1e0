// Reads the documents of a project's files, and remembers which file each node came from.
import { isMap, isNode, isScalar, Pair, visit, YAMLMap, type Node } from 'yaml'
import type { ComposeLocation, ComposeProblem, StackFile, StackSource } from '#shared/model/swarm/stack.ts'
import { MAX_FILE_CHARS } from '#shared/text/sizeLimits.ts'
import { YamlFile } from '#shared/yaml/yamlFile.ts'
import { hasKey, plainScalar } from '#shared/yaml/yamlNodes.ts'
import { decodeText } from '../load/decodeText.ts'
import { Problems } from '../load/problems.ts'
import { readYaml } from '../load/readYaml.ts'
import { takeMergeTags } from './mergeTags.ts'

/** A few lines of `include` or `extends` can multiply a project's size. */
const MAX_NODES = 1_000_000
const MAX_DOCUMENTS = 500

/** Parses each file once, however often the project is resolved. */
export class ProjectFiles {
  readonly get: (path: string) => StackFile | undefined
  readonly #parsed = new Map<string, YamlFile>()

  constructor(get: ProjectFiles['get']) {
    this.get = get
  }

  static of({ files }: Pick<StackSource, 'files'>): ProjectFiles {
    const byPath = new Map(files.map((file) => [file.path, file]))
    return new ProjectFiles((path) => byPath.get(path))
  }

  /** Returns undefined if the file is missing, binary or too large. */
  parse(path: string): YamlFile | undefined {
    const file = this.get(path)
    if (file?.encoding === 'utf8' && file.text.length <= MAX_FILE_CHARS && !this.#parsed.has(path))
      this.#parsed.set(path, new YamlFile(path, file.text))
    return this.#parsed.get(path)
  }
}

const expandedRoots = new WeakMap<YAMLMap, YAMLMap>()

/** Expands each document only once, because the limit on expanded aliases applies to the whole file. */
export function expandRoot(file: YamlFile, root: YAMLMap): YAMLMap {
  const expanded = expandedRoots.get(root) ?? file.expand(root)
  if (!isMap(expanded)) return root
  expandedRoots.set(root, expanded)
  return expanded
}

export interface ComposeDocument {
  readonly file: YamlFile
  /** A copy without aliases and merge tags. */
  readonly root: YAMLMap
  /** The key paths that had `!reset` or `!override`. */
  readonly tagged: readonly (readonly string[])[]
}

export class ProjectReader {
  readonly needed = { compose: new Set<string>(), env: new Set<string>() }
  readonly problems: ComposeProblem[] = []
  readonly #files: ProjectFiles
  /** Keyed by `range`, because a copy of a node shares that array. */
  readonly #owners = new WeakMap<object, YamlFile>()
  #nodes = 0
  #documents = 0

  constructor(files: ProjectFiles) {
    this.#files = files
  }

  readonly locate = (node: unknown): ComposeLocation | null =>
    (isNode(node) && node.range && this.#owners.get(node.range)?.locate(node)) || null

  report(
    severity: ComposeProblem['severity'],
    code: string,
    message: string,
    hint: string,
    at: unknown,
  ): void {
    this.problems.push({ severity, code: `adapt.${code}`, message, hint, path: '', place: this.locate(at) })
  }

  find(path: string, role: 'compose' | 'env'): StackFile | undefined {
    this.needed[role].add(path)
    return this.#files.get(path)
  }

  /**
   * Reports a missing or invalid file. Unlike Docker, Compose merges all documents of a file.
   * @param at the node that names the file
   */
  read(path: string, at?: unknown): ComposeDocument[] {
    const source = this.find(path, 'compose')
    if (source === undefined) {
      const hint = 'Correct the path, or add the file. Swarmdeck reads only local files, by relative paths.'
      this.report('error', 'fileMissing', `The Compose file ${path} was not found.`, hint, at)
      return []
    }
    const documents: ComposeDocument[] = []
    let file = this.#files.parse(path)
    if (file === undefined) this.#reportInvalid(source)
    for (; file !== undefined; file = file.next()) {
      if (++this.#documents > MAX_DOCUMENTS) throw new RangeError(`It has over ${MAX_DOCUMENTS} documents.`)
      const { contents, errors } = file.document
      if (errors.length === 0 && (contents === null || (isScalar(contents) && contents.value === null)))
        continue
      if (file.root === null || file.hasUnknownAlias) this.#reportInvalid({ ...source, text: file.source })
      else {
        const root = this.copy(file, expandRoot(file, file.root))
        wrapServices(root)
        documents.push({ file, root, tagged: takeMergeTags(root) })
      }
    }
    return documents
  }

  /** Throws a RangeError if the project grows too large. */
  copy(file: YamlFile, map: YAMLMap): YAMLMap {
    const copy = file.expand(map)
    visit(copy, {
      Node: (_, { range }: Node) => {
        if (++this.#nodes > MAX_NODES) throw new RangeError('It expands to too much data.')
        if (range && !this.#owners.has(range)) this.#owners.set(range, file)
      },
    })
    return isMap(copy) ? copy : new YAMLMap()
  }

  #reportInvalid(file: StackFile): void {
    const problems = new Problems()
    const text = decodeText(file, problems, true)
    if (text !== null) readYaml(text, problems)
    this.problems.push(...problems.all)
    if (problems.errors === 0)
      this.report('error', 'yaml', `${file.path} is not a Compose file.`, 'Save it as YAML in UTF-8.', null)
  }
}

/** Version 1 files have no `services` key, and define services at the top level. */
function wrapServices(root: YAMLMap): void {
  if (hasKey(root, 'services') || hasKey(root, 'version')) return
  const isService = ({ key, value }: Pair) =>
    !String(key).startsWith('x-') && isMap(value) && (hasKey(value, 'image') || hasKey(value, 'build'))
  const services = Object.assign(new YAMLMap(), { items: root.items.filter(isService) })
  if (services.items.length > 0)
    root.items = [
      ...root.items.filter((pair) => !isService(pair)),
      new Pair(plainScalar('services'), services),
    ]
}
