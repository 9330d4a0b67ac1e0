// Validates a tree against the schema for one format version and reports every problem with its position.
import { composeShape } from '#shared/compose/composeKeys.ts'
import {
  type ListShape,
  type MapShape,
  joinWithOr,
  type ScalarShape,
  type Shape,
  describeShape,
} from '#shared/compose/schemaShapes.ts'
import { assertNever } from '#shared/errors.ts'
import { parseGoDuration } from '../load/units.ts'
import { type Path, formatKeyPath, type Problems } from '../load/problems.ts'
import type { Entry, ListTree, MapTree, Tree } from '../load/yamlTree.ts'
import { misplacedKeyHint, matchesShape, hintFor, describeLeaf, nameOf, truncate } from './typeChecks.ts'
import { composeOnlyKeyHint, composeOnlySyntaxHint } from './composeOnlyHints.ts'
import { findClosest } from './typoSuggestions.ts'

export interface ValidationResult {
  /** The number of keys that Compose accepts but Swarm rejects. */
  readonly composeOnlyCount: number
}

/** Validates the file against file format version 3.`minor`. */
export function validateTree(tree: MapTree, minor: number, problems: Problems): ValidationResult {
  const checker = new Checker(minor, problems)
  checker.check(tree, composeShape, [])
  return { composeOnlyCount: checker.composeOnlyCount }
}

class Checker {
  readonly #minor: number
  readonly #problems: Problems
  composeOnlyCount = 0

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
        return tree.kind === 'list' ? this.#list(tree, shape, path) : this.#reportWrongType(tree, shape, path)
      case 'map':
        return tree.kind === 'map' ? this.#map(tree, shape, path) : this.#reportWrongType(tree, shape, path)
      case 'either': {
        const options = shape.of.filter((each) => this.#isSupported(each))
        const option = options.find((each) => matchesShape(tree, each))
        if (option !== undefined) return this.check(tree, option, path)
        const newerShape = shape.of.find((each) => !this.#isSupported(each) && matchesShape(tree, each))
        if (newerShape === undefined) return this.#reportWrongType(tree, shape, path)
        this.#reportTooNew(tree, `The long form of ${nameOf(path)}`, newerShape.since ?? 0, path)
        return
      }
      default:
        assertNever(shape)
    }
  }

  #isSupported(shape: Shape): boolean {
    return (shape.since ?? 0) <= this.#minor
  }

  #reportWrongType(tree: Tree, shape: Shape, path: Path): void {
    const composeHint = composeOnlySyntaxHint(path, tree.kind)
    if (composeHint !== null) {
      this.composeOnlyCount += 1
      this.#problems.error(
        'notForSwarm',
        path,
        tree.span,
        `This form of ${nameOf(path)} is only for Docker Compose. Swarm does not support it.`,
        composeHint,
      )
      return
    }
    const found = tree.kind === 'leaf' ? describeLeaf(tree) : tree.kind === 'list' ? 'a list' : 'a mapping'
    this.#problems.error(
      'type',
      path,
      tree.span,
      `${nameOf(path)} must be ${describeShape(shape)}, but is ${found}.`,
      hintFor(tree, shape, path),
    )
  }

  #scalar(tree: Tree, shape: ScalarShape, path: Path): void {
    if (!matchesShape(tree, shape) || tree.kind !== 'leaf') return this.#reportWrongType(tree, shape, path)
    const { value } = tree
    if (tree.legacyBoolean !== undefined && !shape.types.includes('text')) {
      this.#problems.warning(
        'onceFlag',
        path,
        tree.span,
        `${nameOf(path)} is set to ${tree.shown}. Swarmdeck reads this value as ${tree.legacyBoolean}, but Docker CLI 28 and later reject it.`,
        `Use ${tree.legacyBoolean}.`,
      )
    }
    if (tree.type === 'time') {
      this.#problems.warning(
        'date',
        path,
        tree.span,
        `${nameOf(path)} is read as a date and expanded to a full timestamp. Docker CLI 28 and later do the same.`,
        'Put the value in quotes.',
      )
    }
    if (shape.format === 'duration' && typeof value === 'string' && parseGoDuration(value) === null) {
      this.#problems.error(
        'duration',
        path,
        tree.span,
        `${nameOf(path)} is not a valid duration: “${truncate(value)}”.`,
        'Use numbers with units, such as 30s, 1m30s or 500ms.',
      )
    }
    if (shape.values !== undefined && typeof value === 'string' && !shape.values.includes(value)) {
      const suggestion = findClosest(value, shape.values)
      this.#problems.error(
        'value',
        path,
        tree.span,
        `${nameOf(path)} must be ${joinWithOr(shape.values)}, not “${truncate(value)}”.`,
        suggestion === null ? '' : `Did you mean ${suggestion}?`,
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
      const text = toCanonicalString(item)
      if (seen.has(text)) {
        this.#problems.error(
          'duplicate',
          [...path, index],
          item.span,
          `${nameOf(path)} has ${item.kind === 'leaf' ? truncate(item.shown) : 'this entry'} twice.`,
          'Remove the duplicate.',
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
          `${nameOf(path)} is missing the required key “${name}”.`,
          `Add ${name}.`,
        )
      }
    }
  }

  #entry(entry: Entry, shape: MapShape, path: Path): void {
    const { key, value } = entry
    const keyPath = [...path, key]
    const keySchema = shape.keys.find((each) => each.name === key)
    const extension = key.startsWith('x-') && shape.extensions !== undefined
    if (keySchema !== undefined && this.#isSupported(keySchema.shape))
      return this.check(value, keySchema.shape, keyPath)
    if (extension) {
      if (this.#minor < (shape.extensions ?? 0)) this.#reportTooNewKey(entry, shape.extensions ?? 0, keyPath)
      return
    }
    if (shape.names?.pattern.test(key) === true) return this.check(value, shape.names.shape, keyPath)
    if (
      shape.names?.strict === false ||
      (shape.allowsUnknownSince !== undefined && shape.allowsUnknownSince <= this.#minor)
    )
      return
    if (keySchema !== undefined) return this.#reportTooNewKey(entry, keySchema.shape.since ?? 0, keyPath)
    this.#reportUnknownKey(entry, shape, path)
  }

  #reportTooNewKey({ key, keySpan }: Entry, since: number, path: Path): void {
    this.#problems.error(
      'versionTooOld',
      path,
      keySpan,
      `${key} requires version 3.${since} or later, but the file uses 3.${this.#minor}.`,
      `Set version to "3.${since}" or later at the top of the file.`,
    )
  }

  #reportTooNew(tree: Tree, subject: string, since: number, path: Path): void {
    this.#problems.error(
      'versionTooOld',
      path,
      tree.span,
      `${subject} requires version 3.${since} or later, but the file uses 3.${this.#minor}.`,
      `Set version to "3.${since}" or later at the top of the file.`,
    )
  }

  #reportUnknownKey({ key, keySpan }: Entry, shape: MapShape, path: Path): void {
    const location = path.length === 0 ? 'a stack file' : formatKeyPath(path)
    const keyPath = [...path, key]
    const composeHint = composeOnlyKeyHint(path, key)
    if (composeHint !== null) {
      this.composeOnlyCount += 1
      this.#problems.error(
        'notForSwarm',
        keyPath,
        keySpan,
        `${key} is only for Docker Compose. Swarm does not support it in ${location}.`,
        composeHint,
      )
      return
    }
    if (shape.names !== undefined && shape.keys.length === 0) {
      this.#problems.error(
        'name',
        keyPath,
        keySpan,
        key === ''
          ? `A name in ${location} is empty.`
          : `${truncate(key)} is not a valid name in ${location}.`,
        'Names can contain only letters, digits, periods, underscores and hyphens.',
      )
      return
    }
    const suggestion = findClosest(
      key,
      shape.keys.filter((each) => this.#isSupported(each.shape)).map((each) => each.name),
    )
    const hint =
      misplacedKeyHint(key) ??
      (suggestion === null
        ? 'Remove the key, or prefix it with x- if it is a custom key.'
        : `Did you mean ${suggestion}?`)
    this.#problems.error('unknownKey', keyPath, keySpan, `Unknown key ${truncate(key)} in ${location}.`, hint)
  }
}

/** Serializes a value so that duplicates can be detected. The order of mapping keys does not matter. */
function toCanonicalString(tree: Tree): string {
  switch (tree.kind) {
    case 'leaf':
      return JSON.stringify(tree.value)
    case 'list':
      return `[${tree.items.map(toCanonicalString).join(',')}]`
    case 'map':
      return `{${[...tree.entries.values()]
        .map(({ key, value }) => `${JSON.stringify(key)}:${toCanonicalString(value)}`)
        .toSorted()
        .join(',')}}`
    default:
      return assertNever(tree)
  }
}
