// Functions that edit a stack's files, merge order, variables and profiles. They never mutate the source.
import { pinnedImage } from '#shared/imageTags.ts'
import { byName } from '#shared/text/naturalSort.ts'
import type { StackFile, StackSource } from '#shared/model/swarm/stack.ts'

export const starterComposeFile = `services:
  web:
    image: ${pinnedImage('nginx')}
    deploy:
      replicas: 2
`

export const sourceOf = (text: string, path = 'docker-compose.yml'): StackSource => ({
  files: [{ path, text, encoding: 'utf8' }],
  compose: [path],
  env: {},
  profiles: [],
})

export const findSourceFile = (source: StackSource, path: string): StackFile | undefined =>
  source.files.find((file) => file.path === path)

export function withText(source: StackSource, path: string, text: string): StackSource {
  return {
    ...source,
    files: source.files.map((file) => (file.path === path ? { ...file, text, encoding: 'utf8' } : file)),
  }
}

/** Adds files to the source, replacing any existing files with the same path. */
export function withFiles(source: StackSource, added: readonly StackFile[]): StackSource {
  const paths = new Set(added.map((file) => file.path))
  return { ...source, files: [...source.files.filter((file) => !paths.has(file.path)), ...added] }
}

/** Removes a file. Returns null if no Compose file would remain. */
export function withoutFile(source: StackSource, path: string): StackSource | null {
  const compose = source.compose.filter((each) => each !== path)
  if (compose.length === 0) return null
  return { ...source, compose, files: source.files.filter((file) => file.path !== path) }
}

export function renameFile(source: StackSource, from: string, to: string): StackSource {
  return {
    ...source,
    compose: source.compose.map((path) => (path === from ? to : path)),
    files: source.files.map((file) => (file.path === from ? { ...file, path: to } : file)),
  }
}

/** Returns an error message, or null if the path is valid. */
export function validatePath(
  source: StackSource,
  path: string,
  currentPath: string | null = null,
): string | null {
  if (path.trim() === '') return 'Enter a file name.'
  if (path.startsWith('/') || path.split('/').includes('..')) return 'Use a path inside the stack’s folder.'
  if (path !== currentPath && source.files.some((file) => file.path === path))
    return `A file named ${path} already exists.`
  return null
}

/** Adds a file to the list of merged Compose files, or removes it. The list always keeps at least one file. */
export function withMerged(source: StackSource, path: string, merged: boolean): StackSource {
  const others = source.compose.filter((each) => each !== path)
  if (merged) return { ...source, compose: [...others, path] }
  return others.length === 0 ? source : { ...source, compose: others }
}

export function moveFileUp(source: StackSource, path: string): StackSource {
  const index = source.compose.indexOf(path)
  if (index < 1) return source
  const compose = [...source.compose]
  compose.splice(index - 1, 2, path, source.compose[index - 1] ?? path)
  return { ...source, compose }
}

/** Overrides a variable's value. Pass null to remove the override. */
export function withVariable(source: StackSource, name: string, value: string | null): StackSource {
  const { [name]: _old, ...others } = source.env
  return { ...source, env: value === null ? others : { ...others, [name]: value } }
}

/** Stops the variable from inheriting its value from the last deploy. */
export const withoutVariable = (source: StackSource, name: string): StackSource => ({
  ...source,
  withoutVariables: [...new Set([...(source.withoutVariables ?? []), name])],
})

export function withProfile(source: StackSource, profile: string, on: boolean): StackSource {
  const others = source.profiles.filter((each) => each !== profile)
  return { ...source, profiles: on ? [...others, profile] : others }
}

/** Returns the Compose files in merge order, followed by all other files sorted by path. */
export function orderedFiles(source: StackSource): readonly StackFile[] {
  const merged = source.compose.flatMap((path) => findSourceFile(source, path) ?? [])
  const others = source.files
    .filter((file) => !source.compose.includes(file.path))
    .sort((a, b) => byName(a.path, b.path))
  return [...merged, ...others]
}

export const isYaml = (path: string): boolean => /\.ya?ml$/i.test(path)
