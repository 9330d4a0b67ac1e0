// Replaces `extends` with the settings inherited from a service in the same or another file.
import { isMap, isNode, isSeq, Pair, Scalar, type YAMLMap } from 'yaml'
import { folderOf, foldersOf, joinPath, rebaseService } from './relativePaths.ts'
import { getMergeTag, resolveMergeTags } from './resetTags.ts'
import type { RuleContext, AdaptContext } from './ruleContext.ts'
import { targetOf } from './service/parseMount.ts'
import {
  dropKey,
  hasKey,
  keyOf,
  mapIn,
  mapping,
  pairOf,
  plainOf,
  quoted,
  seqIn,
  setKey,
  textIn,
  textOf,
  valueOf,
  ensureMap,
} from '../../../../shared/yaml/yamlNodes.ts'

/**
 * For these keys, the extending service's list is added to the base service's list instead of replacing it.
 */
const concatenatedKeys = new Set([
  'ports',
  'expose',
  'external_links',
  'dns',
  'dns_search',
  'tmpfs',
  'cap_add',
  'cap_drop',
  'configs',
  'secrets',
  'env_file',
  'devices',
  'security_opt',
  'group_add',
  'profiles',
])
/** Mappings that can also be written as lists, usually of `KEY=value`. */
const mappingKeys = new Set(['environment', 'labels', 'networks', 'sysctls', 'args', 'depends_on'])
const MAX_EXTENDS_DEPTH = 20

interface ServiceReference {
  readonly file: string
  readonly service: string
}

export function inlineExtends(context: RuleContext): void {
  const { node, file, service, stack } = context
  if (!hasKey(node, 'extends')) return
  const [folder] = foldersOf(context)
  const reference = parseExtends(node, file.path, folder)
  const base = reference === null ? null : resolveService(stack, reference, [`${file.path}#${service ?? ''}`])
  context.propose({
    key: 'extends',
    effect: base === null ? 'refused' : 'changed',
    title:
      base === null
        ? `The “extends” key is removed, because ${reference?.service ?? 'the base service'} was not found`
        : `The settings inherited from ${reference?.service ?? ''} are copied into the service`,
    reason: 'Stack files do not support “extends”.',
    hint: base === null ? `Add the file ${reference?.file ?? ''} in the stack editor.` : '',
    switchable: false,
  })
  dropKey(node, 'extends')
  if (base === null || reference === null) return
  if (reference.file !== file.path) rebaseService(base, folderOf(reference.file), folder)
  inherit(node, base)
}

/** @param chain the services visited so far, as `file#service`, to detect cycles */
function resolveService(
  stack: AdaptContext,
  { file, service }: ServiceReference,
  chain: readonly string[],
): YAMLMap | null {
  const id = `${file}#${service}`
  if (chain.includes(id) || chain.length > MAX_EXTENDS_DEPTH) return null
  const node = copyService(stack, file, service)
  if (node === null) return null
  const next = parseExtends(node, file)
  dropKey(node, 'extends')
  const base = next === null ? null : resolveService(stack, next, [...chain, id])
  if (next !== null && base !== null) {
    rebaseService(base, folderOf(next.file), folderOf(file))
    inherit(node, base)
  }
  resolveMergeTags(node)
  return node
}

/**
 * Copies a service definition from any of the stack's files, including files that are referenced only by
 * `extends`.
 */
function copyService(stack: AdaptContext, path: string, service: string): YAMLMap | null {
  const file = stack.yaml(path)
  if (file === null) return null
  const value = valueOf(mapIn(file.root, 'services') ?? file.root, service)
  const node = isNode(value) ? file.expand(value) : null
  return isMap(node) ? node : null
}

function parseExtends(
  node: YAMLMap,
  currentFile: string,
  folder = folderOf(currentFile),
): ServiceReference | null {
  const value = valueOf(node, 'extends')
  const short = textOf(value)
  if (short !== null) return { file: currentFile, service: short }
  if (!isMap(value)) return null
  const service = textIn(value, 'service')
  const file = textIn(value, 'file')
  return service === null ? null : { service, file: file === null ? currentFile : joinPath(folder, file) }
}

/**
 * Copies the settings of `base` into `child`. Mappings and some lists are merged. For any other setting, the
 * value in `child` wins.
 */
function inherit(child: YAMLMap, base: YAMLMap): void {
  for (const node of hasKey(child, 'build') && hasKey(base, 'build') ? [child, base] : []) {
    const context = textIn(node, 'build')
    if (context !== null) setKey(node, 'build', mapping({ context: quoted(context) }))
  }
  for (const pair of base.items) {
    const key = keyOf(pair.key)
    const childEntry = pairOf(child, key)
    if (childEntry === undefined) {
      child.items.push(new Pair(pair.key, pair.value))
      continue
    }
    if (getMergeTag(childEntry.value) !== null) continue
    if (mappingKeys.has(key)) mergeMappings(child, base, key)
    else if (isMap(childEntry.value) && isMap(pair.value)) inherit(childEntry.value, pair.value)
    else if (key === 'volumes' && isSeq(childEntry.value) && isSeq(pair.value)) {
      const existing = new Set(childEntry.value.items.map(targetOf))
      childEntry.value.items.unshift(...pair.value.items.filter((item) => !existing.has(targetOf(item))))
    } else if (concatenatedKeys.has(key) && isSeq(childEntry.value) && isSeq(pair.value)) {
      const existing = new Set(childEntry.value.items.map((item) => JSON.stringify(plainOf(item))))
      childEntry.value.items.unshift(
        ...pair.value.items.filter((item) => !existing.has(JSON.stringify(plainOf(item)))),
      )
    }
  }
}

function mergeMappings(child: YAMLMap, base: YAMLMap, key: string): void {
  const childEntry = seqIn(child, key)
  const baseList = seqIn(base, key)
  if (childEntry !== null && baseList !== null) {
    const names = new Set(childEntry.items.map((item) => (textOf(item) ?? '').split('=', 1)[0]))
    childEntry.items.unshift(
      ...baseList.items.filter((item) => !names.has((textOf(item) ?? '').split('=', 1)[0])),
    )
    return
  }
  convertToMapping(child, key)
  convertToMapping(base, key)
  const into = mapIn(child, key)
  const from = mapIn(base, key)
  if (into !== null && from !== null) inherit(into, from)
}

function convertToMapping(node: YAMLMap, key: string): void {
  const items = seqIn(node, key)?.items
  if (items === undefined) return
  dropKey(node, key)
  for (const item of items) {
    const [name = '', value] = (textOf(item) ?? '').split(/=(.*)/s)
    if (name !== '')
      setKey(ensureMap(node, key), name, value === undefined ? new Scalar(null) : quoted(value))
  }
}
