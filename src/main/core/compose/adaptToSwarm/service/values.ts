// Rewrites values that Compose accepts, but that a stack file rejects or ignores.
import { isMap, isScalar, isSeq } from 'yaml'
import { shapesAt } from '#shared/compose/composeKeys.ts'
import {
  dropKey,
  hasKey,
  keyOf,
  list,
  mapIn,
  plainOf,
  quoted,
  setKey,
  textOf,
  textsOf,
  valueOf,
} from '#shared/yaml/yamlNodes.ts'
import { resolvePlain } from '../../load/scalars.ts'
import { expandVariables, type RuleContext } from '../ruleContext.ts'

export function adaptValues(context: RuleContext): void {
  const { node } = context
  for (const path of ['environment', 'labels', 'deploy.labels', 'sysctls']) quoteBooleans(context, path)
  for (const key of ['command', 'entrypoint'])
    if (isPlain(valueOf(node, key), /^(|~|null|Null|NULL)$/) || plainOf(valueOf(node, key)) === null)
      dropKey(node, key)
  clearEntrypoint(context)
  // Compose also takes a host's addresses as a list, or separated by commas.
  const pairs = mapIn(node, 'extra_hosts')?.items
  const hosts =
    pairs?.map(({ key, value }) => `${keyOf(key)}:${textsOf(value).join()}`) ??
    textsOf(valueOf(node, 'extra_hosts'))
  const split = hosts.flatMap((each) => each.replaceAll(',', `,${/^[^=:]*./.exec(each)?.[0]}`).split(','))
  if (split.length > hosts.length || pairs?.some(({ value }) => isSeq(value)))
    setKey(node, 'extra_hosts', list(split.map(quoted)))
  // Compose ignores an empty entry, as in `dns: ${DNS}`.
  const servers = textsOf(valueOf(node, 'dns'))
  const used = servers.filter((each) => expandVariables(context, each) !== '')
  if (used.length < servers.length) setKey(node, 'dns', list(used.map(quoted)))
}

/** Compose converts `retries: "3"` and `read_only: "true"`, but a stack file needs a number or boolean. */
export function unquoteValues(node: unknown, path: readonly string[] = []): void {
  if (isMap(node)) for (const { key, value } of node.items) unquoteValues(value, [...path, keyOf(key)])
  if (isSeq(node)) for (const item of node.items) unquoteValues(item, [...path, '[]'])
  if (!isScalar(node)) return
  const text = textOf(node) ?? ''
  const types = shapesAt(path).flatMap((shape) => (shape.kind === 'scalar' ? shape.types : []))
  if (types.length === 0 || types.includes('text')) return
  if (types.includes('flag') && /^(true|yes|y|on|false|no|n|off)$/i.test(text))
    node.value = String(/^(true|yes|y|on)$/i.test(text))
  else if (node.type === 'PLAIN' || !/^-?\d+(\.\d+)?$/.test(text)) return
  // A quoted file mode is octal.
  else if (path.at(-1) === 'mode') node.value = text.replace(/^0?/, '0')
  node.type = 'PLAIN'
}

const isPlain = (value: unknown, pattern: RegExp): boolean =>
  isScalar(value) && value.type === 'PLAIN' && pattern.test(textOf(value) ?? '')

/** Returns a scalar as Compose converts it to a string, such as `true` for an unquoted `True`. Null if it has no value. */
export function readAsText(value: unknown): string | null {
  const text = textOf(value)
  if (text === null || !isScalar(value) || value.type !== 'PLAIN' || value.tag?.endsWith(':str')) return text
  const { type, shown } = resolvePlain(text)
  return type === 'nothing' ? null : shown
}

/** YAML parses `DEBUG: true` as a boolean, but stack files require a string. */
export function quoteBooleans(context: RuleContext, path: string): void {
  const pairs = mapIn(context.node, ...path.split('.'))?.items ?? []
  const booleans = pairs.filter(({ value }) => isPlain(value, /^(true|false|yes|no|on|off)$/i))
  if (booleans.length === 0) return
  context.propose({
    key: path.split('.')[0] ?? path,
    idSuffix: `${path}.booleans`,
    effect: 'changed',
    title: `Booleans in ${path} are converted to strings: ${[...new Set(booleans.map(({ value }) => textOf(value) ?? ''))].join(', ')}`,
    reason: 'Stack files accept only strings and numbers here.',
    switchable: false,
  })
  for (const pair of booleans) pair.value = quoted(readAsText(pair.value) ?? '')
}

/** Swarm takes an empty entrypoint for none. `[""]` clears the image's entrypoint, but also its command. */
function clearEntrypoint(context: RuleContext): void {
  const isEmpty = (key: string): boolean => {
    const value = valueOf(context.node, key)
    return isSeq(value)
      ? value.items.length === 0
      : expandVariables(context, textOf(value) ?? '').trim() === ''
  }
  if (!hasKey(context.node, 'entrypoint') || !isEmpty('entrypoint')) return
  const hasCommand = !isEmpty('command')
  context.propose({
    key: 'entrypoint',
    effect: hasCommand ? 'changed' : 'refused',
    title: hasCommand ? 'The empty entrypoint becomes [""]' : 'The image’s entrypoint still runs',
    reason: 'Swarm ignores an empty entrypoint.',
    hint: hasCommand ? '' : 'To skip it, also set “command”.',
    switchable: false,
  })
  if (hasCommand) setKey(context.node, 'entrypoint', list([quoted('')]))
}
