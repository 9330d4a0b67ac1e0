// Holds a tree against the key table of one version of the format; says everything that is wrong, at its place.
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

/** What checking found beyond problems. */
export interface Validated {
  /** Keys that Compose knows and Swarm refuses. */
  readonly foreign: number
}

/** @param minor of the version 3.x */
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
        `This form of ${nameOf(path)} is for one machine; Swarm refuses it.`,
        form,
      )
      return
    }
    const found = tree.kind === 'leaf' ? leafInWords(tree) : tree.kind === 'list' ? 'a list' : 'a mapping'
    this.#problems.error(
      'type',
      path,
      tree.span,
      `${nameOf(path)} must be ${shapeInWords(shape)}, and is ${found}.`,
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
        `${nameOf(path)} is read as ${tree.onceFlag}. Docker command lines from 28 on refuse ${tree.shown}.`,
        `Write ${tree.onceFlag}.`,
      )
    }
    if (tree.type === 'time') {
      this.#problems.warning(
        'date',
        path,
        tree.span,
        `${nameOf(path)} is read as a date, and gets a time of day behind it, as by docker command lines from 28 on.`,
        'Put it into quotes.',
      )
    }
    if (shape.format === 'duration' && typeof value === 'string' && goDuration(value) === null) {
      this.#problems.error(
        'duration',
        path,
        tree.span,
        `${nameOf(path)} is no duration: “${short(value)}”.`,
        'Write numbers with units, such as 30s, 1m30s or 500ms.',
      )
    }
    if (shape.values !== undefined && typeof value === 'string' && !shape.values.includes(value)) {
      const near = nearest(value, shape.values)
      this.#problems.error(
        'value',
        path,
        tree.span,
        `${nameOf(path)} is ${orWords(shape.values)}, not “${short(value)}”.`,
        near === null ? '' : `Did you mean ${near}?`,
      )
    }
    if (shape.min !== undefined && typeof value === 'number' && value < shape.min) {
      this.#problems.error('range', path, tree.span, `${nameOf(path)} is at least ${shape.min}.`)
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
        this.#problems.error('missing', path, tree.span, `${nameOf(path)} lacks ${name}.`, `Add ${name}.`)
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
      `${key} is known from version 3.${since} on; the file says 3.${this.#minor}.`,
      `Write version: "3.${since}" at the top, or newer.`,
    )
  }

  #tooNew(tree: Tree, what: string, since: number, path: Path): void {
    this.#problems.error(
      'versionTooOld',
      path,
      tree.span,
      `${what} is known from version 3.${since} on; the file says 3.${this.#minor}.`,
      `Write version: "3.${since}" at the top, or newer.`,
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
        `${key} is for one machine; Swarm refuses it in ${place}.`,
        instead,
      )
      return
    }
    if (shape.names !== undefined && shape.keys.length === 0) {
      this.#problems.error(
        'name',
        here,
        keySpan,
        key === '' ? `A name in ${place} is empty.` : `${short(key)} is no name for ${place}.`,
        'Names hold letters, digits, ., _ and - only.',
      )
      return
    }
    const near = nearest(
      key,
      shape.keys.filter((each) => this.#known(each.shape)).map((each) => each.name),
    )
    const hint =
      elsewhere(key) ??
      (near === null ? 'Remove it, or name it x-… if it is for your own use.' : `Did you mean ${near}?`)
    this.#problems.error('unknownKey', here, keySpan, `There is no key ${short(key)} in ${place}.`, hint)
  }
}

/** Equal for parts that mean the same. */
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
