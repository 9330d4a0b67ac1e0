// Converts secrets and configs that are defined with `content` or `environment`. Stack files support only
// `file` and `external` for them.
import { posix } from 'node:path'
import { isMap } from 'yaml'
import { mayBeSecret } from '#shared/access/mayBeSecret.ts'
import { getPath } from '#shared/util/json.ts'
import { dotEnvOf } from '../../load/loadFiles.ts'
import { toProjectPath } from '../referencedFiles.ts'
import { nameFromPath, uniqueName } from '../generatedNames.ts'
import { expandPath, expandVariables, type RuleContext } from '../ruleContext.ts'
import {
  dropKey,
  ensureMap,
  hasKey,
  list,
  mapIn,
  plainOf,
  mapping,
  quoted,
  seqIn,
  textOf,
  setKey,
  textIn,
  plainScalar,
} from '#shared/yaml/yamlNodes.ts'

export function adaptFileObject(context: RuleContext, kind: 'secrets' | 'configs', name: string): void {
  if (hasKey(context.node, 'content')) adaptInlineContent(context, kind, name)
  if (hasKey(context.node, 'environment')) adaptEnvironmentSource(context, kind, name)
  // Compose needs the file only if a service uses it. Often, that service's profile is off.
  const { files, root } = context.stack
  const path = expandPath(context, textIn(context.node, 'file') ?? '')
  if (path === '' || files.has(toProjectPath(context, path))) return
  const uses = Object.values(plainOf(mapIn(root, 'services')) ?? {}).map((each) => getPath(each, kind))
  if (!expandVariables(context, JSON.stringify(uses)).includes(`"${name}"`))
    dropKey(ensureMap(root, kind), name)
}

function adaptInlineContent(context: RuleContext, kind: 'secrets' | 'configs', name: string): void {
  const { node } = context
  const { text, filled, unresolved, hasSecret } = interpolateContent(context, textIn(node, 'content') ?? '')
  const path = uniquePath(context, `${hasSecret ? 'secrets' : kind}/${nameFromPath(name)}`)
  context.propose({
    key: 'content',
    effect: 'changed',
    title: `The inline content moves to the ${hasSecret ? 'secret ' : ''}file ${path}`,
    reason: 'Swarm stacks do not support inline config content.',
    hint: [
      ...(filled.size === 0
        ? []
        : [
            `The file contains the current values of ${[...filled].join(', ')}. If the values change, update the file.`,
          ]),
      ...(unresolved.size === 0
        ? []
        : [
            `These variables were not substituted: ${[...unresolved].join(', ')}. Either they are not set, or their saved values are hidden. Enter their values in the file manually.`,
          ]),
    ].join(' '),
    report: () => (unresolved.size > 0 ? ['warning', 'variableUnset'] : undefined),
    switchable: false,
  })
  addFile(context, path, text)
  dropKey(node, 'content')
  setKey(node, 'file', plainScalar(`./${path}`))
  if (hasSecret && kind === 'configs') moveToSecrets(context, name)
}

/** Viewers and the history can read a config. A secret can be mounted at the same path. */
function moveToSecrets({ stack, node }: RuleContext, name: string): void {
  const key = uniqueName(stack.root, 'secrets', name)
  dropKey(ensureMap(stack.root, 'configs'), name)
  setKey(ensureMap(stack.root, 'secrets'), key, node)
  for (const service of stack.services.values()) {
    const [configs, secrets] = [seqIn(service.node, 'configs'), seqIn(service.node, 'secrets') ?? list([])]
    for (const item of configs?.items ?? []) {
      const use = isMap(item) ? item : mapping({ source: plainScalar(textOf(item) ?? '') })
      if (configs === null || textIn(use, 'source') !== name) continue
      setKey(use, 'source', plainScalar(key))
      setKey(
        use,
        'target',
        quoted(posix.resolve('/', expandVariables(service, textIn(use, 'target') ?? name))),
      )
      configs.items = configs.items.filter((each) => each !== item)
      secrets.items.push(use)
      setKey(service.node, 'secrets', secrets)
    }
  }
}

/** Matches `$$`, `$A` and `${A…}`, including one nested variable. */
const variablePattern = /\$(?:\$|[A-Za-z_]\w*|\{(?:[^{}]|\{[^{}]*\})*\})/g

/**
 * Interpolates the variables in a config's content as Compose would. This must happen now, because config
 * files are not interpolated at deploy time. A variable is left as written if it is unset or hidden,
 * and is then listed in `unresolved`. `hasSecret` is about variables that are not in the project's files.
 */
function interpolateContent({ stack }: RuleContext, content: string) {
  const dotEnvValues = dotEnvOf(stack.source)
  const filled = new Set<string>()
  const unresolved = new Set<string>()
  const text = content.replace(variablePattern, (raw) => {
    const { text: value, uses, issues } = stack.substitute(raw, stack.lookup)
    const isUnresolved = uses.some(({ name, fallback }) => {
      const variableValue = stack.lookup(name)
      // If a variable's value is hidden, the main process passes `${NAME}` in place of the value.
      return variableValue === undefined ? fallback === null : variableValue === `\${${name}}`
    })
    if (isUnresolved || issues.some(({ kind }) => kind !== 'foreign')) {
      unresolved.add(raw)
      return raw
    }
    for (const { name } of uses) filled.add(name)
    return value
  })
  const hasSecret = [...filled].some((name) => {
    const value = stack.lookup(name)
    return value !== dotEnvValues.get(name) && mayBeSecret(name, value)
  })
  return { text, filled, unresolved, hasSecret }
}

function adaptEnvironmentSource(context: RuleContext, kind: 'secrets' | 'configs', name: string): void {
  const { node, stack } = context
  const variableName = textIn(node, 'environment') ?? ''
  const value = stack.source.env[variableName] ?? dotEnvOf(stack.source).get(variableName) ?? null
  const isKnown = value !== null
  const noun = kind === 'secrets' ? 'secret' : 'config'
  const external = { id: 'external', label: `A ${noun} that already exists in the swarm` }
  const file = { id: 'file', label: `A file that contains the value of ${variableName}` }
  const path = uniquePath(context, `${kind}/${nameFromPath(name)}`)
  const { way } = context.propose({
    key: 'environment',
    effect: isKnown ? 'changed' : 'asked',
    title: (choice) =>
      choice.way === 'file'
        ? `The ${noun} ${name} will be read from the file ${path}`
        : `The ${noun} ${name} becomes external`,
    reason: `A stack cannot read a ${noun} from a variable.`,
    hint: (choice) =>
      choice.way === 'file' ? '' : `Create the ${noun} ${name} before the stack is deployed.`,
    switchable: false,
    ways: value === null ? [external] : [external, file],
    way: isKnown ? 'file' : 'external',
  })
  dropKey(node, 'environment')
  if (way === 'file' && value !== null) {
    addFile(context, path, value)
    setKey(node, 'file', plainScalar(`./${path}`))
  } else setKey(node, 'external', plainScalar('true'))
}

/**
 * If a file with this path exists, adds a number to the file name. The path is relative to the Compose file.
 */
function uniquePath(context: RuleContext, path: string): string {
  const isTaken = (each: string): boolean => context.stack.files.has(toProjectPath(context, each))
  if (!isTaken(path)) return path
  for (let count = 2; ; count++) if (!isTaken(`${path}_${count}`)) return `${path}_${count}`
}

function addFile(context: RuleContext, raw: string, text: string): void {
  const path = toProjectPath(context, raw)
  context.stack.files.set(path, { path, text, encoding: 'utf8' })
}
