// Finds the files that a Compose file references, so that an import can include them.
import { posix } from 'node:path'
import { parseYamlDocument } from '../../../../shared/yaml/yamlDocument.ts'
import { isAbsoluteLocalPath } from '../../../../shared/text/localPath.ts'
import { normalizeMountSource } from '../../../core/compose/load/paths.ts'
import { getPath, isRecord, recordOf, textOf } from '../../../../shared/util/json.ts'

export interface ReferencedFiles {
  /** Files that the Compose loader may need: env files, configs, secrets, label files and credential specs. */
  readonly files: readonly string[]
  /** Compose files from `include` and `extends`, which may reference further files. */
  readonly compose: readonly string[]
  /** The relative source paths of bind mounts. These files or folders may be converted to configs. */
  readonly mounts: readonly string[]
}

/** Substitutes the variables in a text. */
type Expand = (text: string) => string

/**
 * Returns paths as written. Skips absolute paths and paths that contain variables other than PWD. Never throws.
 * @param expand applies to the sources of mounts
 */
export function findReferencedFiles(text: string, expand: Expand = String): ReferencedFiles {
  const files = new Set<string>()
  const compose = new Set<string>()
  const mounts = new Set<string>()
  const root = parseComposeRoot(text.replaceAll(/\$(?:\{PWD\}|PWD\b)/g, '.'))
  const add = (to: Set<string>, value: unknown): void => {
    if (typeof value !== 'string' || value === '' || value.includes('$') || value.includes('\0')) return
    if (isAbsoluteLocalPath(value) || value.startsWith('~')) return
    to.add(to === mounts ? normalizeMountSource(value) : value)
  }
  const addPaths = (to: Set<string>, value: unknown): void => {
    for (const each of toArray(value)) add(to, isRecord(each) ? each['path'] : each)
  }
  for (const kind of ['configs', 'secrets'])
    for (const each of values(root[kind])) if (isRecord(each)) add(files, each['file'])
  for (const each of toArray(root['include'])) {
    addPaths(compose, isRecord(each) ? each['path'] : each)
    if (!isRecord(each)) continue
    addPaths(files, each['env_file'])
    if (typeof each['project_directory'] === 'string') add(files, `${each['project_directory']}/.env`)
  }
  const services = isRecord(root['services']) ? root['services'] : root
  for (const service of values(services)) {
    if (!isRecord(service)) continue
    addPaths(files, service['env_file'])
    addPaths(files, service['label_file'])
    if (isRecord(service['extends'])) add(compose, service['extends']['file'])
    if (isRecord(service['credential_spec'])) add(files, service['credential_spec']['file'])
    for (const mount of toArray(service['volumes'])) {
      if (typeof mount === 'string') {
        const source = expand(mount).split(':', 1)[0] ?? ''
        if (mount.includes(':') && source.startsWith('.')) add(mounts, source)
      } else if (isRecord(mount) && mount['type'] === 'bind') add(mounts, expand(textOf(mount['source'])))
    }
  }
  return { files: [...files], compose: [...compose], mounts: [...mounts] }
}

/**
 * Returns the Dockerfiles and ignore files, which show what the built images contain.
 * @param texts files that are merged, in order
 */
export function findBuildFiles(texts: readonly string[], expand: Expand): string[] {
  const builds = new Map<string, Record<string, unknown>>()
  for (const text of texts)
    for (const [name, service] of Object.entries(recordOf(parseComposeRoot(text)['services']))) {
      const build = getPath(service, 'build')
      if (build) builds.set(name, { ...builds.get(name), ...(isRecord(build) ? build : { context: build }) })
    }
  return [...builds.values()].flatMap((build) => {
    const [context, dockerfile] = [textOf(build['context']), textOf(build['dockerfile']) || 'Dockerfile']
    return [dockerfile, `${dockerfile}.dockerignore`, '.dockerignore']
      .map((name) => posix.join(expand(context), expand(name)))
      .filter((path) => !/^[/~]|[$:\0]/.test(path))
  })
}

/** Expands aliases and merge keys. Returns an empty object if the file is not a mapping. Never throws. */
export function parseComposeRoot(text: string): Record<string, unknown> {
  try {
    const { document } = parseYamlDocument(text.replace(/\r(?!\n)/g, '\n'), { typed: true })
    const value: unknown = document.toJS({ maxAliasCount: 1000 })
    return isRecord(value) ? value : {}
  } catch {
    return {}
  }
}

const toArray = (value: unknown): readonly unknown[] =>
  Array.isArray(value) ? value : value === undefined || value === null ? [] : [value]
const values = (value: unknown): readonly unknown[] => (isRecord(value) ? Object.values(value) : [])
