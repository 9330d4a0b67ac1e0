// Substitutes variables in a tree's values (never its keys) and converts each result to the expected type.
import { assertNever } from '#shared/errors.ts'
import { shapesAt } from '#shared/compose/composeKeys.ts'
import { joinWithOr, typeLabels } from '#shared/compose/schemaShapes.ts'
import { parseDecimal } from './units.ts'
import type { Path, Problems } from './problems.ts'
import type { Entry, Leaf, MapTree, Span, Tree } from './yamlTree.ts'
import { placeOf } from './yamlTree.ts'
import type { Variables } from './variables.ts'

/** The prefix of a hash from htpasswd or crypt, such as `$apr1$` or `$2y$`, with unescaped dollar signs. */
const PASSWORD_HASH_PATTERN = /(?<!\$)\$(?:apr1|2[aby]|[156y]|argon2\w*|pbkdf2[\w-]*)\$(?!\$)/

export function interpolate(tree: MapTree, variables: Variables, problems: Problems): MapTree {
  const entries = new Map<string, Entry>()
  for (const [key, entry] of tree.entries) {
    entries.set(key, { ...entry, value: interpolateTree(entry.value, [key], variables, problems) })
  }
  return { ...tree, entries }
}

function interpolateTree(tree: Tree, path: Path, variables: Variables, problems: Problems): Tree {
  switch (tree.kind) {
    case 'leaf':
      return tree.type === 'text' && typeof tree.value === 'string' && tree.value.includes('$')
        ? interpolateLeaf(tree, tree.value, path, variables, problems)
        : tree
    case 'list': {
      const items = tree.items.map((each, index) =>
        interpolateTree(each, [...path, index], variables, problems),
      )
      return items.every((each, index) => each === tree.items[index]) ? tree : { ...tree, items }
    }
    case 'map': {
      let changed = false
      const entries = new Map<string, Entry>()
      for (const [key, entry] of tree.entries) {
        const value = interpolateTree(entry.value, [...path, key], variables, problems)
        changed ||= value !== entry.value
        entries.set(key, value === entry.value ? entry : { ...entry, value })
      }
      return changed ? { ...tree, entries } : tree
    }
    default:
      return assertNever(tree)
  }
}

function interpolateLeaf(
  leaf: Leaf,
  text: string,
  path: Path,
  variables: Variables,
  problems: Problems,
): Leaf {
  const { text: substituted, uses, issues, lastValidAt } = variables.substitute(text, variables.lookup)
  for (const { name, fallback, required } of uses) {
    const span = spanOf(leaf, name)
    variables.recordUse(name, fallback, placeOf(span))
    if (fallback === null && !required && variables.lookup(name) === undefined) {
      problems.warning(
        'variableUnset',
        path,
        span,
        `The variable ${name} is not set, so an empty string is used.`,
        PASSWORD_HASH_PATTERN.test(text)
          ? 'This value looks like a password hash. Write each $ in it as $$.'
          : `Set ${name}, or add a default: \${${name}:-default}.`,
      )
    }
  }
  for (const issue of issues) {
    // The Docker CLI ignores an interpolation error if a valid variable follows it in the same string.
    const isIgnoredByCli = issue.at < lastValidAt
    switch (issue.kind) {
      case 'invalid':
        if (isIgnoredByCli) {
          problems.warning(
            'variable',
            path,
            spanOf(leaf, issue.near),
            `${issue.near} is not a valid variable reference, so its dollar sign is dropped.`,
            'Use $$ for a dollar sign, or ${NAME} for a variable.',
          )
          break
        }
        problems.error(
          'variable',
          path,
          spanOf(leaf, issue.near),
          `${issue.near} is not a valid variable reference.`,
          'Use $$ for a dollar sign, or ${NAME} for a variable.',
        )
        break
      case 'missing':
        if (isIgnoredByCli) {
          problems.warning(
            'variableMissing',
            path,
            spanOf(leaf, issue.name),
            `The required variable ${issue.name} ${issue.empty ? 'is empty' : 'has no value'}. Docker will use an empty string instead of failing, because another variable follows in the same value.`,
            `Give ${issue.name} a value.`,
          )
          break
        }
        problems.error(
          'variableMissing',
          path,
          spanOf(leaf, issue.name),
          `The variable ${issue.name} ${issue.empty ? 'is empty' : 'has no value'}${issue.reason === '' ? ' but is required.' : `: ${issue.reason}`}`,
          `Give ${issue.name} a value.`,
        )
        break
      case 'foreign':
        problems.warning(
          'variableForeign',
          path,
          spanOf(leaf, issue.written),
          `${issue.written} works in Swarmdeck, but docker stack deploy rejects it.`,
          'Use ${NAME:-default} if you also deploy this file with the Docker CLI.',
        )
        break
      case 'nested':
        problems.warning(
          'variableNested',
          path,
          spanOf(leaf, issue.written),
          'Variables inside a default value are not substituted. The default is used exactly as written.',
          'Set the variable so that its default is not used, or remove the $ from the default.',
        )
        break
    }
  }
  return substituted === text ? leaf : castLeaf(leaf, substituted, path, problems)
}

function castLeaf(leaf: Leaf, text: string, path: Path, problems: Problems): Leaf {
  const shapes = shapesAt(path.map((part) => (typeof part === 'number' ? '[]' : part)))
  const types = shapes.flatMap((shape) => (shape.kind === 'scalar' ? shape.types : []))
  if (types.length === 0 || types.includes('text')) return { ...leaf, value: text, shown: text }
  const number = types.includes('flag') ? null : parseDecimal(text)
  if (number !== null && Number.isSafeInteger(number))
    return { ...leaf, value: number, shown: String(number), type: 'whole' }
  if (number !== null && types.includes('number'))
    return { ...leaf, value: number, shown: text, type: 'float' }
  if (types.includes('flag') && /^(?:y|yes|true|on|n|no|false|off)$/i.test(text)) {
    const value = /^(?:y|yes|true|on)$/i.test(text)
    return { ...leaf, value, shown: String(value), type: 'flag' }
  }
  problems.error(
    'variableType',
    path,
    leaf.span,
    `${lastKeyOf(path)} expands to “${truncate(text)}”, which is not ${joinWithOr(types.map((type) => typeLabels[type]))}.`,
    'Change the variable’s value.',
  )
  return { ...leaf, value: null, shown: '', type: 'unknown' }
}

const lastKeyOf = (path: Path): string => path.findLast((part) => typeof part === 'string') ?? 'The value'
const truncate = (text: string): string => (text.length > 40 ? `${text.slice(0, 40)}…` : text)

/** Locates `fragment` in the leaf's source text. Falls back to the whole leaf. */
function spanOf(leaf: Leaf, fragment: string): Span {
  const { source, from, to } = leaf.span
  const found = source.text.slice(from, to).indexOf(fragment)
  return found === -1 ? leaf.span : { source, from: from + found, to: from + found + fragment.length }
}
