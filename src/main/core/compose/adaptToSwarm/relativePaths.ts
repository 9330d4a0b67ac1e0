// Paths in an included or extended file are relative to that file's folder. After merging, all paths are
// relative to the first file's folder, so they must be rebased.
import { isMap, isSeq, type YAMLMap } from 'yaml'
import { hasDriveLetter, normalizeMountSource } from '../load/paths.ts'
import { definitionsOf, type RuleContext } from './ruleContext.ts'
import { splitMount } from './service/parseMount.ts'
import {
  hasKey,
  mapIn,
  pairOf,
  seqIn,
  setKey,
  textIn,
  textOf,
  plainScalar,
} from '../../../../shared/yaml/yamlNodes.ts'

/** Returns the base folder of this file's relative paths before the merge (`from`) and after it (`to`). */
export function foldersOf({ file, stack }: RuleContext): readonly [from: string, to: string] {
  const to = folderOf(stack.source.compose[0] ?? '')
  return [stack.included.get(file.path)?.folder ?? to, to]
}

/** Converts a path relative to `from` into a path relative to `to`. */
export function rebasePath(path: string, from: string, to: string): string {
  if (path.startsWith('/') || path.startsWith('~') || hasDriveLetter(path)) return path
  const baseSegments = to === '' ? [] : to.split('/')
  const targetSegments = joinPath(from, path).split('/')
  let commonLength = 0
  while (commonLength < baseSegments.length && baseSegments[commonLength] === targetSegments[commonLength])
    commonLength++
  const up = baseSegments.length === commonLength ? './' : '../'.repeat(baseSegments.length - commonLength)
  return `${up}${targetSegments.slice(commonLength).join('/')}`.replace(/\/$/, '')
}

export function rebaseIncluded(context: RuleContext): void {
  const [from, to] = foldersOf(context)
  if (from === to) return
  const earlier = definitionsOf(context).slice(0, definitionsOf(context).indexOf(context))
  rebaseService(
    context.node,
    from,
    to,
    earlier.some(({ node }) => hasKey(node, 'build')),
  )
  context.markChanged()
}

export function rebaseService(node: YAMLMap, from: string, to: string, inheritsBuild = false): void {
  if (from === to) return
  const build = mapIn(node, 'build')
  if (build !== null && !inheritsBuild && !hasKey(build, 'context'))
    setKey(build, 'context', plainScalar('.'))
  const convertPath = (path: string): string => rebasePath(path, from, to)
  for (const key of ['env_file', 'label_file']) mapStrings(node, key, 'path', convertPath)
  const mounts = seqIn(node, 'volumes')
  if (mounts !== null)
    mounts.items = mounts.items.map((item) =>
      rebaseMount(item, (path) => convertPath(normalizeMountSource(path))),
    )
  mapStrings(node, 'build', 'context', (context) =>
    isRepositoryUrl(context) ? context : convertPath(context),
  )
}

/**
 * Applies `change` to the string at `key`, or to each item if the value is a list. If an item is a mapping,
 * only the field named by `inner` is changed.
 */
function mapStrings(node: YAMLMap, key: string, inner: string, change: (text: string) => string): void {
  const pair = pairOf(node, key)
  if (pair === undefined) return
  const changedText = (value: unknown): unknown => {
    const text = textOf(value)
    return text === null ? value : plainScalar(change(text))
  }
  const changed = (value: unknown): unknown => {
    const innerPair = isMap(value) ? pairOf(value, inner) : undefined
    if (innerPair !== undefined) innerPair.value = changedText(innerPair.value)
    return changedText(value)
  }
  if (isSeq(pair.value)) pair.value.items = pair.value.items.map(changed)
  else pair.value = changed(pair.value)
}

function rebaseMount(item: unknown, convertPath: (path: string) => string): unknown {
  if (isMap(item)) {
    // The type may be a variable, but a source that starts with a dot is always a path.
    if (textIn(item, 'type') !== 'bind' && textIn(item, 'source')?.startsWith('.') !== true) return item
    // In a long-syntax bind mount, a source without `./` is also a relative path. Skip sources that start with a
    // variable, because they may be absolute.
    for (const key of ['source', 'src'])
      mapStrings(item, key, key, (path) => (path.startsWith('$') ? path : convertPath(path)))
    return item
  }
  const text = textOf(item)
  if (text === null) return item
  const [source = '', ...rest] = splitMount(text)
  const isRelative = rest.length > 0 && /^\.{1,2}([/\\]|$)/.test(source)
  return isRelative ? plainScalar([convertPath(source), ...rest].join(':')) : item
}

export const isRepositoryUrl = (context: string): boolean =>
  /^([a-z][a-z+-]*:\/\/|git@|github\.com\/)/.test(context)

export const folderOf = (path: string): string =>
  path.includes('/') ? path.slice(0, path.lastIndexOf('/')) : ''

/** `stacks/web` + `../common.yml` → `stacks/common.yml` */
export function joinPath(folder: string, path: string): string {
  const segments = folder === '' ? [] : folder.split('/')
  for (const segment of path.split('/')) {
    if (segment === '' || segment === '.') continue
    if (segment === '..' && segments.length > 0 && segments.at(-1) !== '..') segments.pop()
    else segments.push(segment)
  }
  return segments.join('/')
}
