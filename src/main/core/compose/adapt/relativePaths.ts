// Paths in an included or extended file are relative to that file's folder. After merging, all paths are
// relative to the first file's folder, so they must be rebased.
import { isMap, isSeq, type YAMLMap } from 'yaml'
import type { Scene } from './scene.ts'
import { mountParts } from './service/mount.ts'
import { pairOf, seqIn, textIn, textOf, word } from './yamlNodes.ts'

/** The base folder for this file's relative paths, before and after merging. */
export function foldersOf({ file, stack }: Scene): readonly [from: string, to: string] {
  const to = folderOf(stack.source.compose[0] ?? '')
  return [stack.included.get(file.path)?.folder ?? to, to]
}

/** Converts a path relative to `from` into a path relative to `to`. */
export function led(path: string, from: string, to: string): string {
  if (path.startsWith('/') || path.startsWith('~')) return path
  const here = to === '' ? [] : to.split('/')
  const there = joined(from, path).split('/')
  let same = 0
  while (same < here.length && here[same] === there[same]) same++
  const up = here.length === same ? './' : '../'.repeat(here.length - same)
  return `${up}${there.slice(same).join('/')}`.replace(/\/$/, '')
}

export function leadIncluded(scene: Scene): void {
  const [from, to] = foldersOf(scene)
  if (from === to) return
  rebase(scene.node, from, to)
  scene.touch()
}

export function rebase(node: YAMLMap, from: string, to: string): void {
  if (from === to) return
  const lead = (path: string): string => led(path, from, to)
  for (const key of ['env_file', 'label_file']) changeEach(node, key, 'path', lead)
  const mounts = seqIn(node, 'volumes')
  if (mounts !== null) mounts.items = mounts.items.map((item) => mountLed(item, lead))
  changeEach(node, 'build', 'context', (context) => (isElsewhere(context) ? context : lead(context)))
}

/** Transforms the string or each list item at `key`. For a mapping, transforms its `inner` field. */
function changeEach(node: YAMLMap, key: string, inner: string, change: (text: string) => string): void {
  const pair = pairOf(node, key)
  if (pair === undefined) return
  const changedText = (value: unknown): unknown => {
    const text = textOf(value)
    return text === null ? value : word(change(text))
  }
  const changed = (value: unknown): unknown => {
    const own = isMap(value) ? pairOf(value, inner) : undefined
    if (own !== undefined) own.value = changedText(own.value)
    return changedText(value)
  }
  if (isSeq(pair.value)) pair.value.items = pair.value.items.map(changed)
  else pair.value = changed(pair.value)
}

function mountLed(item: unknown, lead: (path: string) => string): unknown {
  if (isMap(item)) {
    if (textIn(item, 'type') !== 'bind') return item
    // In the long syntax, a bare `data` is a folder too. A path that starts with a variable may be absolute.
    for (const key of ['source', 'src'])
      changeEach(item, key, key, (path) => (path.startsWith('$') ? path : lead(path)))
    return item
  }
  const text = textOf(item)
  if (text === null) return item
  const [source = '', ...rest] = mountParts(text)
  const isBeside = rest.length > 0 && /^\.{1,2}(\/|$)/.test(source)
  return isBeside ? word([lead(source), ...rest].join(':')) : item
}

const isElsewhere = (context: string): boolean => /^([a-z][a-z+-]*:\/\/|git@|github\.com\/)/.test(context)

export const folderOf = (path: string): string =>
  path.includes('/') ? path.slice(0, path.lastIndexOf('/')) : ''

/** `stacks/web` + `../common.yml` → `stacks/common.yml` */
export function joined(folder: string, path: string): string {
  const parts = folder === '' ? [] : folder.split('/')
  for (const part of path.split('/')) {
    if (part === '' || part === '.') continue
    if (part === '..' && parts.length > 0 && parts.at(-1) !== '..') parts.pop()
    else parts.push(part)
  }
  return parts.join('/')
}
