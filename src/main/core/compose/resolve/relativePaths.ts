// Paths in an included or extended file start at that file's folder. This makes them start at the project's folder.
import { isMap, isScalar, type YAMLMap } from 'yaml'
import { hasKey, mapIn, plainScalar, setKey, textIn, textOf, valueOf } from '#shared/yaml/yamlNodes.ts'
import { escapeDollars } from '#shared/compose/parseEnvStatement.ts'
import { cleanPath, hasDriveLetter, normalizeMountSource } from '../load/paths.ts'
import { toList } from './mergeRules.ts'
import { expandPath, type Scope } from './scope.ts'
import { splitMount } from './shortSyntax.ts'

export const isRepositoryUrl = (context: string): boolean =>
  /^([a-z][a-z+-]*:\/\/|git@|github\.com\/)/.test(context)

/** Starts a relative path with `./`, as a mount needs. */
export const withDotPrefix = (path: string): string => (/^\.\.?(\/|$)/.test(path) ? path : `./${path}`)

export function rebaseProject(scope: Scope, root: YAMLMap, folder: string): void {
  if (folder === '.') return
  const listValues = (kind: string) =>
    (mapIn(root, kind)?.items ?? []).map(({ value }) => value).filter(isMap)
  for (const service of listValues('services')) {
    const build = mapIn(service, 'build')
    if (build !== null && !hasKey(build, 'context')) setKey(build, 'context', plainScalar('.'))
    rebaseService(scope, service, folder)
  }
  for (const each of [...listValues('secrets'), ...listValues('configs')]) rebase(scope, each, 'file', folder)
  for (const volume of listValues('volumes')) {
    const options = mapIn(volume, 'driver_opts')
    if (textIn(options, 'o') === 'bind') rebase(scope, options, 'device', folder)
  }
}

export function rebaseService(scope: Scope, service: YAMLMap, folder: string): void {
  if (folder === '.') return
  for (const key of ['env_file', 'label_file'])
    for (const item of toList(valueOf(service, key)).items) rebase(scope, item, 'path', folder)
  rebase(scope, valueOf(service, 'build'), 'context', folder)
  for (const mount of toList(valueOf(service, 'volumes')).items) {
    if (isMap(mount)) {
      if (scope.expand(textIn(mount, 'type') ?? '') === 'bind') rebase(scope, mount, 'source', folder)
      continue
    }
    const [source = '', target] = splitMount(expandPath(scope, textOf(mount) ?? '', '/'))
    if (isScalar(mount) && target !== undefined && source.startsWith('.')) {
      const [written = '', ...rest] = splitMount(textOf(mount) ?? '')
      mount.value = [joinPath(folder, written), ...rest].join(':')
    }
  }
}

/** @param key the key of the path, if `node` is a mapping */
function rebase(scope: Scope, node: unknown, key: string, folder: string): void {
  const scalar = isMap(node) ? valueOf(node, key) : node
  const written = textOf(scalar)
  const path = expandPath(scope, written ?? '', '/')
  if (isScalar(scalar) && written && !/^[/~]/.test(path) && !hasDriveLetter(path) && !isRepositoryUrl(path))
    scalar.value = joinPath(folder, written)
}

/** A variable may stand for several segments, so a path with one is not normalized. */
function joinPath(folder: string, written: string): string {
  const joined = `${escapeDollars(folder)}/${normalizeMountSource(written)}`
  return withDotPrefix(written.includes('$') ? joined : cleanPath(joined))
}
