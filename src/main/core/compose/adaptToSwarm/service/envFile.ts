// Adapts `env_file`. Stacks do not support the long syntax, and they parse env files differently from Compose.
import { isMap, isSeq } from 'yaml'
import { escapeDollars, parseEnvStatement, type EscapedLookup } from '../../load/parseEnvStatement.ts'
import { dotEnvOf } from '../../load/loadFiles.ts'
import { toProjectPath, readReferencedFile } from '../referencedFiles.ts'
import { expandVariables, type RuleContext } from '../ruleContext.ts'
import {
  dropKey,
  list,
  pairOf,
  plainOf,
  setKey,
  textIn,
  textOf,
  valueOf,
  plainScalar,
} from '../../../../../shared/yaml/yamlNodes.ts'
import { setAssignment, toAssignments } from './assignments.ts'

export function adaptEnvFile(context: RuleContext): void {
  adaptEnvValues(context)
  adaptLongSyntax(context)
}

/**
 * The first line of a generated env file. Files that start with this line are not rewritten again, because a
 * second rewrite would strip quotes that belong to the values.
 */
const copyHeader = '# For docker stack deploy: all that follows the = is the value, quotes and # too.\n'

interface EnvFileCopy {
  readonly item: unknown
  /**
   * - `original`: the path of the original env file, as it appears in `env_file`.
   * - `written`: the path of the copy, as it appears in `env_file`.
   * - `path`: the path of the copy, relative to the project root.
   */
  readonly original: string
  readonly written: string
  readonly path: string
  readonly text: string
}

/**
 * Compose strips quotes and comments from env files and interpolates variables, but `docker stack deploy`
 * reads each line literally. This rule gives the service a copy of the env file with the values already
 * resolved.
 */
function adaptEnvValues(context: RuleContext): void {
  const { node, stack } = context
  const entry = valueOf(node, 'env_file')
  const state: EnvState = { values: new Map(), unresolved: new Map() }
  const environment = new Map(toAssignments(plainOf(valueOf(node, 'environment'))))
  const externalLookup = createExternalLookup(context, environment)
  const copies: EnvFileCopy[] = []
  const multiline: string[] = []
  for (const item of isSeq(entry) ? entry.items : [entry]) {
    const original = expandVariables(context, pathOf(item) ?? '')
    const text = readReferencedFile(context, original)
    if (text === null) continue
    if (text.startsWith(copyHeader) || (isMap(item) && textIn(item, 'format') === 'raw')) {
      for (const line of text.split('\n')) state.unresolved.delete(line.trimStart().split('=', 1)[0] ?? '')
      continue
    }
    const rewritten = rewriteEnv(text, state, externalLookup)
    multiline.push(...rewritten.multiline)
    if (rewritten.differs)
      copies.push({ item, original, ...chooseCopyPath(context, original, copyHeader + rewritten.text) })
  }
  const multilineNames = [...new Set(multiline)].join(', ')
  const multilineWarning = `A stack’s env file does not support multiline values, so these variables were left unchanged: ${multilineNames}.`
  if (multilineNames !== '') warnMultiline(context, multilineWarning)
  if (copies.length === 0) return
  const unresolved = [...state.unresolved].filter(([name]) => !environment.has(name))
  const { on } = context.propose({
    key: 'env_file',
    idSuffix: 'env_file.values',
    effect: 'changed',
    title: `${copies.map(({ original }) => original).join(', ')} will be copied to ${copies.map(({ written }) => written).join(', ')}, with values parsed as in Compose`,
    reason: `Swarm reads each line of an env file literally. Without this change, quotes and comments would become part of the value, and variables would not be substituted.${multilineNames === '' ? '' : ` ${multilineWarning}`}`,
    hint: `If you edit the original env file later, make the same change in the copy.${unresolved.length === 0 ? '' : ` Values that use stack variables will move to the environment section: ${unresolved.map(([name]) => name).join(', ')}.`}`,
  })
  if (!on) return
  for (const { item, written, path, text } of copies) {
    stack.files.set(path, { path, text, encoding: 'utf8' })
    if (isMap(item)) setKey(item, 'path', plainScalar(written))
    else if (isSeq(entry)) entry.items[entry.items.indexOf(item)] = plainScalar(written)
    else setKey(node, 'env_file', plainScalar(written))
  }
  for (const [name, value] of unresolved) setAssignment(node, 'environment', name, value)
}

const pathOf = (item: unknown): string | null => textOf(isMap(item) ? valueOf(item, 'path') : item)

/**
 * Picks a path next to the original env file, such as `db.swarm.env`. The `.env` suffix signals that the copy
 * may contain secrets.
 */
function chooseCopyPath(
  context: RuleContext,
  original: string,
  text: string,
): Omit<EnvFileCopy, 'item' | 'original'> {
  const stem = original.replace(/\.env$/, '')
  for (let count = 1; ; count++) {
    const written = `${stem}.swarm${count === 1 ? '' : count}.env`
    const path = toProjectPath(context, written)
    const existing = context.stack.files.get(path)
    // Services that read the same env file share one converted copy.
    if (existing === undefined || existing.text === text) return { written, path, text }
  }
}

/**
 * Looks up variables that are defined outside the service's env files. Values from `.env` are inlined. Other
 * stack variables stay `${NAME}` references, because their values may be secret or change later.
 */
function createExternalLookup(
  { stack }: RuleContext,
  environment: ReadonlyMap<string, string | null>,
): EscapedLookup {
  const dotEnvValues = dotEnvOf(stack.source)
  return (name) => {
    const value = stack.lookup(name)
    if (value === undefined) return environment.get(name) ?? undefined
    return value === '' || dotEnvValues.get(name) === value ? escapeDollars(value) : `\${${name}}`
  }
}

function warnMultiline(context: RuleContext, message: string): void {
  context.stack.problems.push({
    severity: 'warning',
    code: 'adapt.envFileLines',
    message,
    hint: 'Use a secret, or set the value in the service’s environment section.',
    path: `${context.path}.env_file`,
    place: context.stack.locate(pairOf(context.node, 'env_file')?.key),
  })
}

/** Converts the long syntax to plain paths and drops optional files that are missing. */
function adaptLongSyntax(context: RuleContext): void {
  const { node, stack } = context
  const value = valueOf(node, 'env_file')
  if (!isSeq(value) || !value.items.some((item) => isMap(item))) return
  const remainingPaths: string[] = []
  const missing: string[] = []
  for (const item of value.items) {
    const path = pathOf(item)
    if (path === null) continue
    const isRequired = !isMap(item) || textIn(item, 'required') !== 'false'
    const exists = stack.files.has(toProjectPath(context, expandVariables(context, path)))
    if (isRequired || exists) remainingPaths.push(path)
    else missing.push(path)
  }
  context.propose({
    key: 'env_file',
    effect: 'changed',
    title: `env_file becomes a plain list${missing.length > 0 ? ` without ${missing.join(', ')} (not found)` : ''}`,
    reason:
      'Stack files accept only paths in env_file. The variables in those files are added to the service.',
    switchable: false,
  })
  if (remainingPaths.length === 0) dropKey(node, 'env_file')
  else setKey(node, 'env_file', list(remainingPaths.map(plainScalar)))
}

// Converts an env file from Compose syntax to the syntax of `docker stack deploy`. Compose supports quotes,
// comments, `export` and variables. `docker stack deploy` treats everything after the = as the value.

/**
 * The variables from the env files that have been read so far. Later files override earlier ones. In the
 * values, a literal `$` is written as `$$`, as in a stack file.
 */
interface EnvState {
  readonly values: Map<string, string>
  /** Values that contain `${NAME}`, which a stack's env file cannot express. */
  readonly unresolved: Map<string, string>
}

interface RewrittenEnv {
  readonly text: string
  /** Whether Compose and Swarm would read the original env file differently. */
  readonly differs: boolean
  /** Variables with multiline values. A stack's env file cannot express them, so they are left unchanged. */
  readonly multiline: readonly string[]
}

/**
 * Rewrites the text of an env file. To resolve `$NAME` in a value, it tries `externalLookup` first, and then
 * the variables that earlier lines of the env files define.
 */
function rewriteEnv(
  text: string,
  { values, unresolved }: EnvState,
  externalLookup: EscapedLookup,
): RewrittenEnv {
  const lines: string[] = []
  const multiline: string[] = []
  let differs = false
  for (let offset = 0; offset < text.length;) {
    // Treat `$` as literal text if no known variable name follows it, as in a password hash.
    let hasLiteralDollar = false
    const { name, value, end } = parseEnvStatement(
      text,
      offset,
      (each) => externalLookup(each) ?? values.get(each),
      () => {
        hasLiteralDollar = true
      },
    )
    const written = text.slice(offset, end).replace(/\r$/, '')
    offset = end + 1
    if (hasLiteralDollar && name !== null && !written.includes('\n')) {
      values.set(name, escapeDollars(written.slice(written.search(/[=:]/) + 1)))
      unresolved.delete(name)
      lines.push(written)
      continue
    }
    const line = name === null ? written : value === null ? name : recordVariable(name, value)
    if (line === null && name !== null && !unresolved.has(name)) {
      multiline.push(name)
      lines.push(written)
    } else {
      if (line !== null) lines.push(line)
      differs ||= line !== written
    }
  }
  return { text: lines.map((line) => `${line}\n`).join(''), differs, multiline }

  /**
   * Records the variable and returns its `NAME=value` line. Returns null if the value refers to another
   * variable or spans several lines.
   */
  function recordVariable(name: string, value: string): string | null {
    values.set(name, value)
    unresolved.delete(name)
    if (value.replaceAll('$$', '').includes('$')) unresolved.set(name, value)
    const plain = value.replaceAll('$$', () => '$')
    return unresolved.has(name) || /[\r\n\0]/.test(plain) ? null : `${name}=${plain}`
  }
}
