// Finds the files that a Compose file references, so that an import can include them.
import { posix } from 'node:path'
import { parseYamlDocument } from '../../../../shared/yaml/yamlDocument.ts'
import { isAbsoluteLocalPath } from '../../../../shared/text/localPath.ts'
import { normalizeMountSource } from '../../../core/compose/load/paths.ts'
import { getPath, isRecord, textOf } from '../../../../shared/util/json.ts'

export interface ReferencedFiles {
  /** Files that the Compose loader may need: env files, configs, secrets, label files and credential specs. */
  readonly files: readonly string[]
  /** Compose files from `include` and `extends`, which may reference further files. */
  readonly compose: readonly string[]
  /** The relative source paths of bind mounts. These files or folders may be converted to configs. */
  readonly mounts: readonly string[]
}

/** Returns paths as written. Skips absolute paths and paths that contain variables other than PWD. Never throws. */
export function findReferencedFiles(text: string): ReferencedFiles {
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
        const source = mount.split(':', 1)[0] ?? ''
        if (mount.includes(':') && source.startsWith('.')) add(mounts, source)
      } else if (isRecord(mount) && mount['type'] === 'bind') add(mounts, mount['source'])
    }
  }
  return { files: [...files], compose: [...compose], mounts: [...mounts] }
}

/**
 * Returns the Dockerfiles that show whether an image contains the mounted files. Omits a Dockerfile in a mounted
 * folder, because a folder that is too large to read would then seem to have only that file.
 */
export function findDockerfiles(text: string, mounts: readonly string[]): string[] {
  const isMounted = (path: string) => mounts.some((mount) => !posix.relative(mount, path).startsWith('..'))
  return (mounts.length === 0 ? [] : values(parseComposeRoot(text)['services'])).flatMap((service) => {
    const build = getPath(service, 'build')
    if (!build || !getPath(service, 'volumes')) return []
    const path = posix.join(
      textOf(isRecord(build) ? build['context'] : build),
      textOf(getPath(build, 'dockerfile')) || 'Dockerfile',
    )
    return isMounted(path) || /^[/~]|[$:\0]/.test(path) ? [] : path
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
