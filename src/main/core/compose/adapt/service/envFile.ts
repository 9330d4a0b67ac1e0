// `env_file`: a stack reads other forms of it, and the files themselves otherwise than Compose does.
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

/** At the top of each copy, so that nobody takes it for a file of Compose and reads its quotes away. */
const head = '# For docker stack deploy: all that follows the = is the value, quotes and # too.\n'

interface Copy {
  readonly item: unknown
  /** As the service names it, and the same from the top of all files. */
  readonly was: string
  readonly written: string
  readonly path: string
  readonly text: string
}

/** Compose takes quotes and comments off and fills variables in; a stack takes each line as it is. */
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
  const stays = `${longOnes}: a value of several lines fits no such file and stays as it is.`
  if (longOnes !== '') noteLong(scene, stays)
  if (copies.length === 0) return
  const open = [...soFar.open].filter(([name]) => !own.has(name))
  const { on } = scene.tell({
    key: 'env_file',
    as: 'env_file.values',
    effect: 'changed',
    title: `${copies.map(({ was }) => was).join(', ')} becomes ${copies.map(({ written }) => written).join(', ')}, with the values that Compose reads there`,
    reason: `A stack takes each line as it is: quotes and comments would become part of the value, and variables would not be filled in.${longOnes === '' ? '' : ` ${stays}`}`,
    hint: `What changes later has to be changed in the copy, too.${open.length === 0 ? '' : ` ${open.map(([name]) => name).join(', ')} moves to environment, as it takes variables that are given beside the files.`}`,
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

/** Beside the file, as `db.swarm.env` or `.swarm.env`: by its end everybody knows what it may hold. */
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

/** What the service says itself, which wins over its files. */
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

/** What is given beside the files may be a secret, and another one tomorrow: it stays a variable. */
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
    hint: 'Make it a secret, or write it under environment.',
    path: `${scene.path}.env_file`,
    place: scene.file.place(pairOf(scene.node, 'env_file')?.key),
  })
}

/** The long form of Compose: where it is not required and not there, it goes. */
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
    title: `env_file becomes a plain list${left.length > 0 ? ` without ${left.join(', ')}, which is not there` : ''}`,
    reason: 'A stack file names files only. Their variables become those of the service.',
    switchable: false,
  })
  if (kept.length === 0) dropKey(node, 'env_file')
  else setKey(node, 'env_file', list(kept.map(word)))
}

// A file of env_file as Compose reads it (quotes, comments, `export`, variables), written anew as `docker stack deploy` reads
// one: everything after the = is the value.

/** What the files of one service have set so far; of several the later one wins. As texts of a stack file. */
interface EnvSoFar {
  readonly values: Map<string, string>
  /** Those that hold `${NAME}`, which such a file cannot. */
  readonly open: Map<string, string>
}

interface Rewritten {
  readonly text: string
  /** Whether the two readings differ anywhere. */
  readonly differs: boolean
  /** Names of values of several lines, which such a file cannot hold: they stay as they are. */
  readonly long: readonly string[]
}

/** @param outside what wins over all that the files have set before */
function rewriteEnv(text: string, { values, open }: EnvSoFar, outside: Find): Rewritten {
  const lines: string[] = []
  const long: string[] = []
  let differs = false
  for (let at = 0; at < text.length;) {
    // Whoever writes a dollar sign before a name that nobody knows means the sign, as in the hash of a password.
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

  /** Null where it fits no line. */
  function set(name: string, value: string): string | null {
    values.set(name, value)
    open.delete(name)
    if (value.replaceAll('$$', '').includes('$')) open.set(name, value)
    const plain = value.replaceAll('$$', () => '$')
    return open.has(name) || /[\r\n\0]/.test(plain) ? null : `${name}=${plain}`
  }
}
