// Adapts `env_file`. Stacks do not support the long syntax, and they parse env files differently from Compose.
import { isMap, isSeq } from 'yaml'
import { doubled, statementAt, type Find } from '../../load/envStatement.ts'
import { dotEnvOf } from '../../load/loadFiles.ts'
import { fromTop, textAt } from '../namedFiles.ts'
import { filledIn, type Scene } from '../scene.ts'
import {
  dropKey,
  keyOf,
  list,
  pairOf,
  quoted,
  seqIn,
  setKey,
  textIn,
  textOf,
  valueOf,
  within,
  word,
} from '../yamlNodes.ts'

export function envFile(scene: Scene): void {
  values(scene)
  longForm(scene)
}

/** Marks a generated copy, so that it is not parsed with Compose rules again and stripped of its quotes. */
const head = '# For docker stack deploy: all that follows the = is the value, quotes and # too.\n'

interface Copy {
  readonly item: unknown
  /** `original` and `written` are paths as they appear in the service. `path` is relative to the project root. */
  readonly was: string
  readonly written: string
  readonly path: string
  readonly text: string
}

/** Compose strips quotes and comments and interpolates variables. A stack reads each line literally. */
function values(scene: Scene): void {
  const { node, stack } = scene
  const given = valueOf(node, 'env_file')
  const soFar: EnvSoFar = { values: new Map(), open: new Map() }
  const own = environmentOf(scene)
  const outside = outsideOf(scene, own)
  const copies: Copy[] = []
  const long: string[] = []
  for (const item of isSeq(given) ? given.items : [given]) {
    const was = filledIn(scene, pathOf(item) ?? '')
    const text = textAt(scene, was)
    if (text === null) continue
    if (text.startsWith(head) || (isMap(item) && textIn(item, 'format') === 'raw')) {
      for (const line of text.split('\n')) soFar.open.delete(line.trimStart().split('=', 1)[0] ?? '')
      continue
    }
    const rewritten = rewriteEnv(text, soFar, outside)
    long.push(...rewritten.long)
    if (rewritten.differs) copies.push({ item, was, ...placeOf(scene, was, head + rewritten.text) })
  }
  const longOnes = [...new Set(long)].join(', ')
  const stays = `${longOnes}: multiline values are not supported in a stack’s env file and were left unchanged.`
  if (longOnes !== '') noteLong(scene, stays)
  if (copies.length === 0) return
  const open = [...soFar.open].filter(([name]) => !own.has(name))
  const { on } = scene.tell({
    key: 'env_file',
    as: 'env_file.values',
    effect: 'changed',
    title: `${copies.map(({ was }) => was).join(', ')} becomes ${copies.map(({ written }) => written).join(', ')}, with the values as Compose would read them`,
    reason: `Swarm reads each line literally. Quotes and comments would become part of the value, and variables would not be substituted.${longOnes === '' ? '' : ` ${stays}`}`,
    hint: `Make any future changes in the copy too.${open.length === 0 ? '' : ` Values that use stack variables move to environment: ${open.map(([name]) => name).join(', ')}.`}`,
  })
  if (!on) return
  for (const { item, written, path, text } of copies) {
    stack.files.set(path, { path, text, encoding: 'utf8' })
    if (isMap(item)) setKey(item, 'path', word(written))
    else if (isSeq(given)) given.items[given.items.indexOf(item)] = word(written)
    else setKey(node, 'env_file', word(written))
  }
  for (const [name, value] of open) {
    const listed = seqIn(node, 'environment')
    if (listed === null) setKey(within(node, 'environment'), name, quoted(value))
    else listed.items.push(quoted(`${name}=${value}`))
  }
}

const pathOf = (item: unknown): string | null => textOf(isMap(item) ? valueOf(item, 'path') : item)

/** For example `db.swarm.env`, next to the original. The `.env` suffix signals that it may contain secrets. */
function placeOf(scene: Scene, was: string, text: string): Omit<Copy, 'item' | 'was'> {
  const begin = was.replace(/\.env$/, '')
  for (let count = 1; ; count++) {
    const written = `${begin}.swarm${count === 1 ? '' : count}.env`
    const path = fromTop(scene, written)
    const known = scene.stack.files.get(path)
    // Services that read the same file share its copy.
    if (known === undefined || known.text === text) return { written, path, text }
  }
}

/** The service's `environment`, which overrides its env files. */
function environmentOf({ node }: Scene): ReadonlyMap<string, string | null> {
  const given = valueOf(node, 'environment')
  if (isMap(given)) return new Map(given.items.map(({ key, value }) => [keyOf(key), textOf(value)]))
  const items = isSeq(given) ? given.items : []
  return new Map(
    items.map((item) => {
      const [name = '', value = null] = (textOf(item) ?? '').split(/=(.*)/s)
      return [name, value]
    }),
  )
}

/** Stack variables may be secret or change later, so they stay as references and are not inlined. */
function outsideOf({ stack }: Scene, own: ReadonlyMap<string, string | null>): Find {
  const inFile = dotEnvOf(stack.source)
  return (name) => {
    const value = stack.lookup(name)
    if (value === undefined) return own.get(name) ?? undefined
    return value === '' || inFile.get(name) === value ? doubled(value) : `\${${name}}`
  }
}

function noteLong(scene: Scene, message: string): void {
  scene.stack.problems.push({
    severity: 'warning',
    code: 'adapt.envFileLines',
    message,
    hint: 'Use a secret, or set the value under environment.',
    path: `${scene.path}.env_file`,
    place: scene.file.place(pairOf(scene.node, 'env_file')?.key),
  })
}

/** Converts the long syntax to plain paths and drops optional files that are missing. */
function longForm(scene: Scene): void {
  const { node, stack } = scene
  const value = valueOf(node, 'env_file')
  if (!isSeq(value) || !value.items.some((item) => isMap(item))) return
  const kept: string[] = []
  const left: string[] = []
  for (const item of value.items) {
    const path = pathOf(item)
    if (path === null) continue
    const isNeeded = !isMap(item) || textIn(item, 'required') !== 'false'
    const isThere = stack.files.has(fromTop(scene, filledIn(scene, path)))
    if (isNeeded || isThere) kept.push(path)
    else left.push(path)
  }
  scene.tell({
    key: 'env_file',
    effect: 'changed',
    title: `env_file becomes a plain list${left.length > 0 ? ` without ${left.join(', ')} (not found)` : ''}`,
    reason:
      'Stack files accept only paths in env_file. The variables in those files are added to the service.',
    switchable: false,
  })
  if (kept.length === 0) dropKey(node, 'env_file')
  else setKey(node, 'env_file', list(kept.map(word)))
}

// Converts an env file from Compose syntax (quotes, comments, `export`, variables) to the syntax of
// `docker stack deploy`, in which everything after the = is the value.

/** Variables set by a service's env files so far, with `$` escaped as in a stack file. Later files win. */
interface EnvSoFar {
  readonly values: Map<string, string>
  /** Values that contain `${NAME}`, which a stack's env file cannot express. */
  readonly open: Map<string, string>
}

interface Rewritten {
  readonly text: string
  /** Whether Compose and Swarm would read the original differently. */
  readonly differs: boolean
  /** Variables with multiline values. A stack's env file cannot express them, so they are left unchanged. */
  readonly long: readonly string[]
}

/** @param externalLookup takes precedence over values set earlier in the env files */
function rewriteEnv(text: string, { values, open }: EnvSoFar, outside: Find): Rewritten {
  const lines: string[] = []
  const long: string[] = []
  let differs = false
  for (let at = 0; at < text.length;) {
    // A dollar sign before an unknown name is probably literal, as in a password hash.
    let hasSigns = false
    const { name, value, end } = statementAt(
      text,
      at,
      (each) => outside(each) ?? values.get(each),
      () => {
        hasSigns = true
      },
    )
    const written = text.slice(at, end).replace(/\r$/, '')
    at = end + 1
    if (hasSigns && name !== null && !written.includes('\n')) {
      values.set(name, doubled(written.slice(written.search(/[=:]/) + 1)))
      open.delete(name)
      lines.push(written)
      continue
    }
    const line = name === null ? written : value === null ? name : set(name, value)
    if (line === null && name !== null && !open.has(name)) {
      long.push(name)
      lines.push(written)
    } else {
      if (line !== null) lines.push(line)
      differs ||= line !== written
    }
  }
  return { text: lines.map((line) => `${line}\n`).join(''), differs, long }

  /** Returns null if the value cannot be written as one literal line. */
  function set(name: string, value: string): string | null {
    values.set(name, value)
    open.delete(name)
    if (value.replaceAll('$$', '').includes('$')) open.set(name, value)
    const plain = value.replaceAll('$$', () => '$')
    return open.has(name) || /[\r\n\0]/.test(plain) ? null : `${name}=${plain}`
  }
}
