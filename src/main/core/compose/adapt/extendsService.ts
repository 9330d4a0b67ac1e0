// Replaces `extends` with the settings inherited from a service in the same or another file.
import { isMap, isNode, isSeq, Pair, Scalar, type YAMLMap } from 'yaml'
import { folderOf, foldersOf, joined, rebase } from './relativePaths.ts'
import { placeTag, settleTags } from './resetTags.ts'
import type { Scene, StackScene } from './scene.ts'
import { targetOf } from './service/mount.ts'
import {
  dropKey,
  hasKey,
  keyOf,
  mapIn,
  pairOf,
  plainOf,
  quoted,
  seqIn,
  setKey,
  textIn,
  textOf,
  valueOf,
  within,
} from './yamlNodes.ts'

/** These lists are concatenated. All other lists are replaced. */
const growing = new Set([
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
const pairs = new Set(['environment', 'labels', 'networks', 'sysctls'])
const mostDeep = 20

interface Named {
  readonly file: string
  readonly service: string
}

export function writeOutExtends(scene: Scene): void {
  const { node, file, service, stack } = scene
  if (!hasKey(node, 'extends')) return
  const [folder] = foldersOf(scene)
  const wanted = namedBy(node, file.path, folder)
  const base = wanted === null ? null : resolved(stack, wanted, [`${file.path}#${service ?? ''}`])
  scene.tell({
    key: 'extends',
    effect: base === null ? 'refused' : 'changed',
    title:
      base === null
        ? `extends is removed: ${wanted?.service ?? 'the base service'} was not found`
        : `The settings inherited from ${wanted?.service ?? ''} are copied into the service`,
    reason: 'Stack files do not support extends.',
    hint: base === null ? `Add the file ${wanted?.file ?? ''} to the stack’s files.` : '',
    switchable: false,
  })
  dropKey(node, 'extends')
  if (base === null || wanted === null) return
  if (wanted.file !== file.path) rebase(base, folderOf(wanted.file), folder)
  inherit(node, base)
}

/** @param chain the services visited so far, as `file#service`, to detect cycles */
function resolved(stack: StackScene, { file, service }: Named, chain: readonly string[]): YAMLMap | null {
  const link = `${file}#${service}`
  if (chain.includes(link) || chain.length > mostDeep) return null
  const node = serviceAt(stack, file, service)
  if (node === null) return null
  const next = namedBy(node, file)
  dropKey(node, 'extends')
  const base = next === null ? null : resolved(stack, next, [...chain, link])
  if (next !== null && base !== null) {
    rebase(base, folderOf(next.file), folderOf(file))
    inherit(node, base)
  }
  settleTags(node)
  return node
}

/** `path` can be any of the stack's files, even one that is not merged. */
function serviceAt(stack: StackScene, path: string, service: string): YAMLMap | null {
  const file = stack.yaml(path)
  if (file === null) return null
  const value = valueOf(mapIn(file.root, 'services') ?? file.root, service)
  const node = isNode(value) ? file.spelledOut(value) : null
  return isMap(node) ? node : null
}

function namedBy(node: YAMLMap, here: string, folder = folderOf(here)): Named | null {
  const value = valueOf(node, 'extends')
  const short = textOf(value)
  if (short !== null) return { file: here, service: short }
  if (!isMap(value)) return null
  const service = textIn(value, 'service')
  const file = textIn(value, 'file')
  return service === null ? null : { service, file: file === null ? here : joined(folder, file) }
}

/** The child's values take precedence. Mappings and some lists are merged. */
function inherit(own: YAMLMap, base: YAMLMap): void {
  for (const pair of base.items) {
    const key = keyOf(pair.key)
    const mine = pairOf(own, key)
    if (mine === undefined) {
      own.items.push(new Pair(pair.key, pair.value))
      continue
    }
    if (placeTag(mine.value) !== null) continue
    if (pairs.has(key)) putTogether(own, base, key)
    else if (isMap(mine.value) && isMap(pair.value)) inherit(mine.value, pair.value)
    else if (key === 'volumes' && isSeq(mine.value) && isSeq(pair.value)) {
      const taken = new Set(mine.value.items.map(targetOf))
      mine.value.items.unshift(...pair.value.items.filter((item) => !taken.has(targetOf(item))))
    } else if (growing.has(key) && isSeq(mine.value) && isSeq(pair.value)) {
      const taken = new Set(mine.value.items.map((item) => JSON.stringify(plainOf(item))))
      mine.value.items.unshift(
        ...pair.value.items.filter((item) => !taken.has(JSON.stringify(plainOf(item)))),
      )
    }
  }
}

function putTogether(own: YAMLMap, base: YAMLMap, key: string): void {
  const mine = seqIn(own, key)
  const theirs = seqIn(base, key)
  if (mine !== null && theirs !== null) {
    const names = new Set(mine.items.map((item) => (textOf(item) ?? '').split('=', 1)[0]))
    mine.items.unshift(...theirs.items.filter((item) => !names.has((textOf(item) ?? '').split('=', 1)[0])))
    return
  }
  asMapping(own, key)
  asMapping(base, key)
  const into = mapIn(own, key)
  const from = mapIn(base, key)
  if (into !== null && from !== null) inherit(into, from)
}

function asMapping(node: YAMLMap, key: string): void {
  const items = seqIn(node, key)?.items
  if (items === undefined) return
  dropKey(node, key)
  for (const item of items) {
    const [name = '', value] = (textOf(item) ?? '').split(/=(.*)/s)
    if (name !== '') setKey(within(node, key), name, value === undefined ? new Scalar(null) : quoted(value))
  }
}
