// Validates a tree against the schema for one format version and reports every problem with its position.
import { composeShape } from '../../../../shared/compose/composeKeys.ts'
import {
  type ListShape,
  type MapShape,
  orWords,
  type ScalarShape,
  type Shape,
  shapeInWords,
} from '../../../../shared/compose/shape.ts'
import { assertNever } from '../../../../shared/errors.ts'
import { goDuration } from '../load/amounts.ts'
import { type Path, pathInWords, type Problems } from '../load/problems.ts'
import type { Entry, ListTree, MapTree, Tree } from '../load/tree.ts'
import { elsewhere, fits, hintFor, leafInWords, nameOf, short } from './fitting.ts'
import { composeOnly, composeOnlyForm } from './composeOnly.ts'
import { nearest } from './suggest.ts'

export interface Validated {
  /** The number of keys that Compose accepts but Swarm rejects. */
  readonly foreign: number
}

/** @param minor the x in version 3.x */
export function validateTree(tree: MapTree, minor: number, problems: Problems): Validated {
  const checker = new Checker(minor, problems)
  checker.check(tree, composeShape, [])
  return { foreign: checker.foreign }
}

class Checker {
  readonly #minor: number
  readonly #problems: Problems
  foreign = 0

  constructor(minor: number, problems: Problems) {
    this.#minor = minor
    this.#problems = problems
  }

  check(tree: Tree, shape: Shape, path: Path): void {
    if (tree.kind === 'leaf' && tree.type === 'unknown') return
    switch (shape.kind) {
      case 'scalar':
        return this.#scalar(tree, shape, path)
      case 'list':
        return tree.kind === 'list' ? this.#list(tree, shape, path) : this.#wrong(tree, shape, path)
      case 'map':
        return tree.kind === 'map' ? this.#map(tree, shape, path) : this.#wrong(tree, shape, path)
      case 'either': {
        const options = shape.of.filter((each) => this.#known(each))
        const option = options.find((each) => fits(tree, each))
        if (option !== undefined) return this.check(tree, option, path)
        const later = shape.of.find((each) => !this.#known(each) && fits(tree, each))
        if (later === undefined) return this.#wrong(tree, shape, path)
        this.#tooNew(tree, `The long form of ${nameOf(path)}`, later.since ?? 0, path)
        return
      }
      default:
        assertNever(shape)
    }
  }

  #known(shape: Shape): boolean {
    return (shape.since ?? 0) <= this.#minor
  }

  #wrong(tree: Tree, shape: Shape, path: Path): void {
    const form = composeOnlyForm(path, tree.kind)
    if (form !== null) {
      this.foreign += 1
      this.#problems.error(
        'notForSwarm',
        path,
        tree.span,
        `This form of ${nameOf(path)} is only for Docker Compose. Swarm does not support it.`,
        form,
      )
      return
    }
    const found = tree.kind === 'leaf' ? leafInWords(tree) : tree.kind === 'list' ? 'a list' : 'a mapping'
    this.#problems.error(
      'type',
      path,
      tree.span,
      `${nameOf(path)} must be ${shapeInWords(shape)}, but is ${found}.`,
      hintFor(tree, shape, path),
    )
  }

  #scalar(tree: Tree, shape: ScalarShape, path: Path): void {
    if (!fits(tree, shape) || tree.kind !== 'leaf') return this.#wrong(tree, shape, path)
    const { value } = tree
    if (tree.onceFlag !== undefined && !shape.types.includes('text')) {
      this.#problems.warning(
        'onceFlag',
        path,
        tree.span,
        `${nameOf(path)} is read as ${tree.onceFlag}, but Docker CLI 28 and later reject ${tree.shown}.`,
        `Use ${tree.onceFlag}.`,
      )
    }
    if (tree.type === 'time') {
      this.#problems.warning(
        'date',
        path,
        tree.span,
        `${nameOf(path)} is read as a date and expanded to a full timestamp, as in Docker CLI 28 and later.`,
        'Put it in quotes.',
      )
    }
    if (shape.format === 'duration' && typeof value === 'string' && goDuration(value) === null) {
      this.#problems.error(
        'duration',
        path,
        tree.span,
        `${nameOf(path)} is not a valid duration: “${short(value)}”.`,
        'Use numbers with units, such as 30s, 1m30s or 500ms.',
      )
    }
    if (shape.values !== undefined && typeof value === 'string' && !shape.values.includes(value)) {
      const near = nearest(value, shape.values)
      this.#problems.error(
        'value',
        path,
        tree.span,
        `${nameOf(path)} must be ${orWords(shape.values)}, not “${short(value)}”.`,
        near === null ? '' : `Did you mean ${near}?`,
      )
    }
    if (shape.min !== undefined && typeof value === 'number' && value < shape.min) {
      this.#problems.error('range', path, tree.span, `${nameOf(path)} must be at least ${shape.min}.`)
    }
  }

  #list(tree: ListTree, shape: ListShape, path: Path): void {
    const seen = new Map<string, number>()
    for (const [index, item] of tree.items.entries()) {
      this.check(item, shape.of, [...path, index])
      if (shape.unique !== true) continue
      const text = canonical(item)
      if (seen.has(text)) {
        this.#problems.error(
          'duplicate',
          [...path, index],
          item.span,
          `${nameOf(path)} has ${item.kind === 'leaf' ? short(item.shown) : 'this entry'} twice.`,
          'Keep one of them.',
        )
      }
      seen.set(text, index)
    }
  }

  #map(tree: MapTree, shape: MapShape, path: Path): void {
    for (const entry of tree.entries.values()) this.#entry(entry, shape, path)
    for (const name of shape.required ?? []) {
      if (!tree.entries.has(name)) {
        this.#problems.error(
          'missing',
          path,
          tree.span,
          `${nameOf(path)} is missing the required key ${name}.`,
          `Add ${name}.`,
        )
      }
    }
  }

  #entry(entry: Entry, shape: MapShape, path: Path): void {
    const { key, value } = entry
    const here = [...path, key]
    const known = shape.keys.find((each) => each.name === key)
    const extension = key.startsWith('x-') && shape.extensions !== undefined
    if (known !== undefined && this.#known(known.shape)) return this.check(value, known.shape, here)
    if (extension) {
      if (this.#minor < (shape.extensions ?? 0)) this.#tooNewKey(entry, shape.extensions ?? 0, here)
      return
    }
    if (shape.names?.pattern.test(key) === true) return this.check(value, shape.names.shape, here)
    if (shape.names?.strict === false || (shape.open !== undefined && shape.open <= this.#minor)) return
    if (known !== undefined) return this.#tooNewKey(entry, known.shape.since ?? 0, here)
    this.#unknown(entry, shape, path)
  }

  #tooNewKey({ key, keySpan }: Entry, since: number, path: Path): void {
    this.#problems.error(
      'versionTooOld',
      path,
      keySpan,
      `${key} requires version 3.${since} or later, but the file uses 3.${this.#minor}.`,
      `Set version to "3.${since}" or later at the top of the file.`,
    )
  }

  #tooNew(tree: Tree, what: string, since: number, path: Path): void {
    this.#problems.error(
      'versionTooOld',
      path,
      tree.span,
      `${what} requires version 3.${since} or later, but the file uses 3.${this.#minor}.`,
      `Set version to "3.${since}" or later at the top of the file.`,
    )
  }

  #unknown({ key, keySpan }: Entry, shape: MapShape, path: Path): void {
    const place = path.length === 0 ? 'a stack file' : pathInWords(path)
    const here = [...path, key]
    const instead = composeOnly(path, key)
    if (instead !== null) {
      this.foreign += 1
      this.#problems.error(
        'notForSwarm',
        here,
        keySpan,
        `${key} is only for Docker Compose. Swarm does not support it in ${place}.`,
        instead,
      )
      return
    }
    if (shape.names !== undefined && shape.keys.length === 0) {
      this.#problems.error(
        'name',
        here,
        keySpan,
        key === '' ? `A name in ${place} is empty.` : `${short(key)} is not a valid name in ${place}.`,
        'Names can contain only letters, digits, periods, underscores and hyphens.',
      )
      return
    }
    const near = nearest(
      key,
      shape.keys.filter((each) => this.#known(each.shape)).map((each) => each.name),
    )
    const hint =
      elsewhere(key) ??
      (near === null ? 'Remove it, or prefix it with x- if it is a custom key.' : `Did you mean ${near}?`)
    this.#problems.error('unknownKey', here, keySpan, `Unknown key ${short(key)} in ${place}.`, hint)
  }
}

/** Returns the same string for equivalent nodes. */
function canonical(tree: Tree): string {
  switch (tree.kind) {
    case 'leaf':
      return JSON.stringify(tree.value)
    case 'list':
      return `[${tree.items.map(canonical).join(',')}]`
    case 'map':
      return `{${[...tree.entries.values()]
        .map(({ key, value }) => `${JSON.stringify(key)}:${canonical(value)}`)
        .toSorted()
        .join(',')}}`
    default:
      return assertNever(tree)
  }
}
