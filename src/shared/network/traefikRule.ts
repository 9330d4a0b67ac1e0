// Finds the addresses that a Traefik 2 or 3 rule matches. Syntax errors are tolerated, so that a site check
// can report that Traefik rejected the rule.

export interface RuleAddress {
  readonly host: string
  /** Empty for the root path. */
  readonly path: string
  /** True if a plain GET may not match, for example because the rule requires a header or a path pattern. */
  readonly isConditional: boolean
}

interface Matcher {
  /** In lowercase. */
  readonly name: string
  readonly value: string
  readonly isNegated: boolean
}

/** A request matches if it satisfies every matcher of at least one alternative. */
type Alternatives = Matcher[][]

// Rules are untrusted, and expanding their parentheses takes exponential time without these limits.
const MAX_ALTERNATIVES = 100
const MAX_MATCHERS = 100
const MAX_DEPTH = 50

const STRING = /`[^`]*`|"(?:[^"\\]|\\.)*"/g
const TOKEN = new RegExp(String.raw`\b(\w+)\s*\(((?:${STRING.source}|[\s,])*)\)|&&|\|\||[!()]`, 'g')

/** Returns one address for each host in each top-level `||` operand. */
export function findRuleAddresses(rule: string): RuleAddress[] {
  return parseRule(rule).flatMap((alternatives) =>
    [...Map.groupBy(alternatives.flatMap(toAddress), ({ host }) => host).values()].flatMap(
      (addresses) => addresses.find(({ isConditional }) => !isConditional) ?? addresses.slice(0, 1),
    ),
  )
}

function parseRule(rule: string): Alternatives[] {
  const tokens = [...rule.matchAll(TOKEN)].toReversed()
  const accept = (text: string): boolean => tokens.at(-1)?.[0] === text && tokens.pop() !== undefined

  function parseList(operator: '&&' | '||', isNegated: boolean, depth: number): Alternatives {
    const operands: Alternatives[] = []
    do operands.push(operator === '||' ? parseList('&&', isNegated, depth) : parseOperand(isNegated, depth))
    while (accept(operator))
    // Negation swaps the two operators.
    return (operator === '||') === isNegated ? requireAll(operands) : operands.flat()
  }

  function parseOperand(isNegated: boolean, depth: number): Alternatives {
    const [token, name = '', args = ''] = tokens.pop() ?? []
    if (depth > MAX_DEPTH) return []
    if (token === '!') return parseOperand(!isNegated, depth + 1)
    if (token === '(') {
      const group = parseList('||', isNegated, depth + 1)
      accept(')')
      return group
    }
    // Traefik 2 allows several hosts, paths or methods in one matcher.
    const matchers = (args.match(STRING) ?? ['']).map((text) => ({
      name: name.toLowerCase().replace('hostheader', 'host'),
      value: text.slice(1, -1),
      isNegated,
    }))
    return isNegated ? [matchers] : matchers.map((matcher) => [matcher])
  }

  const operands: Alternatives[] = []
  while (tokens.length > 0) {
    operands.push(parseList('&&', false, 0))
    accept('||')
  }
  return operands
}

const requireAll = (operands: readonly Alternatives[]): Alternatives =>
  operands.reduce((left, right) =>
    left
      .slice(0, Math.ceil(MAX_ALTERNATIVES / right.length))
      .flatMap((first) => right.map((second) => [...first, ...second]))
      .filter(({ length }) => length <= MAX_MATCHERS),
  )

function toAddress(matchers: readonly Matcher[]): RuleAddress[] {
  const required = matchers.filter(({ isNegated }) => !isNegated)
  const host = required.find(({ name }) => name === 'host')?.value.toLowerCase() ?? ''
  if (!/^[\w.-]+$/.test(host)) return []
  // Braces mark a Traefik 2 path template.
  const [path = '/'] = required
    .filter(({ name, value }) => /^path(?:prefix)?$/.test(name) && /^\/[^{]*$/.test(value))
    .map(({ value }) => value)
    .toSorted((a, b) => b.length - a.length)
  const isConditional = matchers.some((matcher) => matchesGet(matcher, host, path) === matcher.isNegated)
  return [{ host, path: path === '/' ? '' : path, isConditional }]
}

/**
 * Assumes that patterns and client addresses do not match. Returns null for a matcher that Traefik rejects.
 */
function matchesGet({ name, value }: Matcher, host: string, path: string): boolean | null {
  if (name === 'host') return value.toLowerCase() === host
  if (name === 'method') return value.toUpperCase() === 'GET'
  if (name === 'path' && value.startsWith('/')) return path === value
  if (name === 'pathprefix' && value.startsWith('/')) return path.startsWith(value)
  return /^(?:clientip|(?:host|path)regexp|(?:headers?|query)(?:regexp)?)$/.test(name) ? false : null
}
