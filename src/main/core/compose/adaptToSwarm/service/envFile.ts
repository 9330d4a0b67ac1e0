// Adapts `env_file`. The loader reads a project's env files as Compose does, but accepts only their paths.
import { isMap, isSeq } from 'yaml'
import { escapeDollars, LITERAL_HEADER } from '#shared/compose/parseEnvStatement.ts'
import { toProjectPath, readReferencedFile } from '../referencedFiles.ts'
import { expandVariables, type RuleContext } from '../ruleContext.ts'
import {
  dropKey,
  list,
  plainOf,
  plainScalar,
  setKey,
  textIn,
  textOf,
  valueOf,
} from '#shared/yaml/yamlNodes.ts'
import { followsCompose } from '#shared/compose/projectRecord.ts'
import { toAssignments } from './assignments.ts'

export function adaptEnvFile(context: RuleContext): void {
  const { node, stack } = context
  const value = valueOf(node, 'env_file')
  const items = isSeq(value) ? value.items : [value]
  const missing: string[] = []
  const paths = items.flatMap((item) => {
    const options = isMap(item) ? item : null
    const written = textOf(item) ?? textIn(options, 'path')
    if (written === null) return []
    const path = expandVariables(context, written)
    const isOptional = expandVariables(context, textIn(options, 'required') ?? '') === 'false'
    if (isOptional && !stack.files.has(toProjectPath(context, path))) {
      missing.push(written)
      return []
    }
    const text = readReferencedFile(context, path)
    if (text === null) return written
    const copy =
      textIn(options, 'format') === 'raw' ? `${LITERAL_HEADER}\n${text}` : keepDollars(context, path, text)
    return copy === text ? written : escapeDollars(addCopy(context, path, copy))
  })
  if (paths.every((path, index) => path === textOf(items[index])) && missing.length === 0) return
  context.propose({
    key: 'env_file',
    effect: 'changed',
    title: `env_file becomes a plain list${missing.length > 0 ? ` without ${missing.join(', ')} (not found)` : ''}`,
    reason:
      'Stack files accept only paths in env_file. The variables in those files are added to the service.',
    switchable: false,
  })
  if (paths.length === 0) dropKey(node, 'env_file')
  else setKey(node, 'env_file', list(paths.map(plainScalar)))
}

/** Returns a path next to the original, such as `db.swarm.env`. The suffix signals that it may contain secrets. */
function addCopy(context: RuleContext, original: string, text: string): string {
  for (let count = 1; ; count++) {
    const written = `${original.replace(/\.env$/, '')}.swarm${count === 1 ? '' : count}.env`
    const path = toProjectPath(context, written)
    // Services that read the same env file share one copy.
    if ((context.stack.files.get(path)?.text ?? text) !== text) continue
    context.stack.files.set(path, { path, text, encoding: 'utf8' })
    return written
  }
}

/**
 * Compose reads `PASSWORD=abc$def` as `abc`, but version 0.3 kept the whole value. A database may have been
 * initialized with it, so such a project keeps that reading as a stored choice.
 */
function keepDollars(context: RuleContext, path: string, text: string): string {
  const { stack, node } = context
  const id = `services.${context.service}.env_file.dollars.${path}`
  const wasLiteral =
    stack.deployed?.services.has(context.service ?? '') && !followsCompose(stack.deployed.record)
  if (!wasLiteral && stack.choices[id] === undefined) return text
  const defined = new Set(toAssignments(plainOf(valueOf(node, 'environment'))).map(([name]) => name))
  const isUnset = (name: string): boolean => !defined.has(name) && stack.lookup(name) === undefined
  const escaped = text.replace(/^(\w+)=(.*)$/gm, (line, name: string, value: string) => {
    const references = [...value.matchAll(/\$(?:\$|([a-z_]\w*))/gi)].flatMap(([, each]) => each ?? [])
    const isCut = !/^["']/.test(value) && references.some(isUnset)
    defined.add(name)
    return isCut ? escapeDollars(line) : line
  })
  if (escaped === text) return text
  stack.choices[id] ??= { way: 'keep' }
  const { way } = context.propose({
    id,
    key: 'env_file',
    effect: 'asked',
    title: (choice) =>
      `In ${path}, a $ before an unset name is ${choice.way === 'keep' ? 'kept' : 'removed with the name'}`,
    reason: 'Compose removes it, but earlier deploys kept it. It may be part of a password.',
    switchable: false,
    ways: [
      { id: 'keep', label: 'Keep the deployed values' },
      { id: 'compose', label: 'Read the values as Compose does' },
    ],
  })
  return way === 'keep' ? escaped : text
}
