// Reads the rules of Traefik 2 and 3 routers.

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
export const MAX_RULE_LENGTH = 10_000

const STRING = /`[^`]*`|"(?:[^"\\]|\\.)*"/g
const TOKEN = new RegExp(String.raw`\b(\w+)\s*\(((?:${STRING.source}|[\s,])*)\)|&&|\|\||[!()]`, 'g')

/**
 * Returns one address for each host in each top-level `||` operand. Syntax errors are tolerated, so that a site
 * check can report that Traefik rejected the rule.
 */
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

const COMMON_MATCHERS = 'ClientIP Method Host HostRegexp Path PathPrefix Query HostSNI HostSNIRegexp ALPN'
const MATCHERS = {
  v2: `${COMMON_MATCHERS} HostHeader Headers HeadersRegexp`.toLowerCase().split(' '),
  v3: `${COMMON_MATCHERS} PathRegexp Header HeaderRegexp QueryRegexp`.toLowerCase().split(' '),
}
const takesOneValue = (name: string): boolean => !/^(?:header|query)/i.test(name)

/**
 * Returns the reason why Traefik rejects a rule, or null.
 * @param syntax null to accept the syntax of both versions
 */
export function findRuleError(rule: string, syntax: keyof typeof MATCHERS | null): string | null {
  const unparsed = rule.replaceAll(TOKEN, '').trim()
  if (/['‘’“”]/.test(unparsed)) return 'values must be in backticks'
  if (unparsed !== '') return 'it is not of the form Host(`example.com`) && PathPrefix(`/path`)'
  const known = syntax === null ? [...MATCHERS.v2, ...MATCHERS.v3] : MATCHERS[syntax]
  let depth = 0
  let needsOperand = true
  for (const [token, name, args = ''] of rule.matchAll(TOKEN)) {
    const isOperator = token === '&&' || token === '||'
    if (needsOperand === (isOperator || token === ')'))
      return needsOperand ? 'a matcher is missing' : 'matchers must be joined with && or ||'
    needsOperand = name === undefined && token !== ')'
    depth += Number(token === '(') - Number(token === ')')
    if (depth < 0) break
    if (name === undefined) continue
    if (!known.includes(name.toLowerCase()))
      return `Traefik${syntax === null ? '' : ` ${syntax.slice(1)}`} has no matcher ${name}`
    const values = args.match(STRING) ?? []
    if (values.length === 0 || values.some(({ length }) => length === 2)) return `${name} has an empty value`
    if (syntax === 'v3' && values.length > 1 && takesOneValue(name))
      return `${name} takes only one value in Traefik 3`
  }
  if (depth !== 0) return 'its parentheses do not match'
  return needsOperand ? 'a matcher is missing' : null
}

/** Corrects the quotes in a rule and, for Traefik 3, splits lists of values. Variables are preserved. */
export function repairRule(rule: string, syntax: keyof typeof MATCHERS | null): string {
  const quoted = rule
    .replace(/^(["'])(.*)\1$/s, '$2')
    .replaceAll(/`[^`]*`|['‘“]([^'’”`]*)['’”]/g, (text, value?: string) =>
      value === undefined ? text : `\`${value}\``,
    )
    .replaceAll(/\b(Host|Path|PathPrefix)\(([\w./${}:?-]+)\)/g, '$1(`$2`)')
  if (syntax !== 'v3') return quoted
  return quoted.replaceAll(TOKEN, (token, name?: string, args?: string) => {
    const values = args?.match(STRING) ?? []
    if (name === undefined || values.length < 2 || !takesOneValue(name)) return token
    const alternatives = values.map((value) => `${name}(${value})`).join(' || ')
    return token === quoted.trim() ? alternatives : `(${alternatives})`
  })
}
