// Finds the files that a Compose file references, so that an import can include them.
import { posix } from 'node:path'
import { isAbsoluteLocalPath } from '#shared/text/localPath.ts'
import { parseComposeRoot } from '#shared/yaml/parseComposeRoot.ts'
import { listDockerfileNames, readDockerfileStages } from '#core/compose/dockerfileStages.ts'
import { listProxyConfigSources } from '#core/compose/proxyConfig.ts'
import { normalizeMountSource } from '#core/compose/load/paths.ts'
import { getPath, isRecord, textOf } from '#shared/util/json.ts'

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

/** Returns the relative paths in one file, as written. Skips paths with variables other than PWD. Never throws. */
export function findReferencedFiles(text: string): ReferencedFiles {
  const found = findReferences(parseComposeRoot(text.replaceAll(/\$(?:\{PWD\}|PWD\b)/g, '.')), String)
  const isKnown = (path: string) => !path.includes('$') && !isAbsoluteLocalPath(path)
  return {
    files: found.files.filter(isKnown),
    compose: found.compose.filter(isKnown),
    mounts: found.mounts.filter(isKnown),
  }
}

export function findReferences(root: Record<string, unknown>, expand: Expand): ReferencedFiles {
  const files = new Set<string>()
  const compose = new Set<string>()
  const mounts = new Set<string>()
  const add = (to: Set<string>, value: unknown): void => {
    const path = to === mounts ? normalizeMountSource(textOf(value)) : expand(textOf(value))
    if (path !== '' && !/^~|\0/.test(path) && !(to === mounts && isAbsoluteLocalPath(path))) to.add(path)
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
        const [source = '', target] = expand(mount).split(':')
        if (target !== undefined && source.startsWith('.')) add(mounts, source)
      } else if (isRecord(mount) && expand(textOf(mount['type'])) === 'bind')
        add(mounts, expand(textOf(mount['source'])))
    }
  }
  return { files: [...files], compose: [...compose], mounts: [...mounts] }
}

/** Returns the Dockerfiles and ignore files, which show what the built images contain. */
export const findBuildFiles = (root: Record<string, unknown>, expand: Expand): string[] =>
  listBuilds(root, expand).flatMap(({ dockerfile, toPaths }) =>
    toPaths([...listDockerfileNames(dockerfile), `${dockerfile}.dockerignore`, '.dockerignore']),
  )

/** Returns the files and folders that a Dockerfile copies into a proxy's configuration. */
export const findProxyConfigs = (root: Record<string, unknown>, expand: Expand, read: Expand): string[] =>
  listBuilds(root, expand).flatMap(({ dockerfile, target, toPaths }) => {
    const text = toPaths(listDockerfileNames(dockerfile)).map(read).find(Boolean) ?? ''
    const sources = listProxyConfigSources(readDockerfileStages(text, target))
    // A wildcard needs its folder, unless that is the whole project.
    return toPaths(sources.map((each) => each.replace(/(^|\/)[^/]*[*?].*/, ''))).filter(
      (path) => path !== '.',
    )
  })

const listBuilds = (root: Record<string, unknown>, expand: Expand) =>
  values(root['services']).flatMap((service) => {
    const written = getPath(service, 'build')
    if (!written) return []
    const build = isRecord(written) ? written : { context: written }
    const toPaths = (names: readonly string[]) =>
      names
        .map((name) => posix.join(expand(textOf(build['context'])), expand(name), '.'))
        .filter((path) => !/^[/~]|[$:\0]/.test(path))
    const dockerfile = textOf(build['dockerfile']) || 'Dockerfile'
    return { dockerfile, target: expand(textOf(build['target'])), toPaths }
  })

const toArray = (value: unknown): readonly unknown[] =>
  Array.isArray(value) ? value : value === undefined || value === null ? [] : [value]
const values = (value: unknown): readonly unknown[] => (isRecord(value) ? Object.values(value) : [])
