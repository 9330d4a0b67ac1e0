// Reads the top-level networks, volumes, secrets and configs into the long syntax.
import type { ComposeFileObject, ComposeNetwork, ComposeVolume, Mapping } from '../composeFile.ts'
import { bytesOf } from './decodeText.ts'
import type { Files } from './files.ts'
import { flagOf, given, mappingOf, type Reading, set, textOf } from './reading.ts'
import { at, entriesOf, isNothing, type Tree } from './tree.ts'

type Kind = 'network' | 'volume' | 'secret' | 'config'

const each = <T>(
  section: Tree | undefined,
  build: (name: string, tree: Tree) => T,
): Readonly<Record<string, T>> => {
  const found: Record<string, T> = {}
  for (const { key, value } of entriesOf(section)) set(found, key, build(key, value))
  return found
}

function identity(
  reading: Reading,
  kind: Kind,
  name: string,
  tree: Tree,
): { readonly name?: string; readonly external?: boolean } {
  const external = at(tree, 'external')
  const own = textOf(at(tree, 'name'))
  if (external?.kind !== 'map' && flagOf(external) !== true)
    return { ...given('name', own), ...given('external', flagOf(external)) }
  const inside = textOf(at(external, 'name')) ?? ''
  if (inside !== '') {
    const path = [`${kind}s`, name, 'external', 'name']
    const span = at(external, 'name')?.span ?? tree.span
    if (own !== undefined && own !== '') {
      reading.problems.error(
        'conflict',
        path,
        span,
        `The ${kind} ${name} has two names: ${own} and ${inside}.`,
        'Keep name, and set external: true.',
      )
    } else {
      reading.problems.note(
        'deprecated',
        path,
        span,
        'external.name is deprecated.',
        `Use name: ${inside} and external: true.`,
      )
    }
  }
  return { name: inside === '' ? (own === undefined || own === '' ? name : own) : inside, external: true }
}

export const networksOf = (
  reading: Reading,
  section: Tree | undefined,
): Readonly<Record<string, ComposeNetwork>> =>
  each(section, (name, tree) => {
    if (isNothing(tree)) return {}
    const ipam = at(tree, 'ipam')
    return {
      ...identity(reading, 'network', name, tree),
      ...given('driver', textOf(at(tree, 'driver'))),
      ...given('driver_opts', mappingOf(at(tree, 'driver_opts'))),
      ...given('ipam', ipam?.kind === 'map' ? ipamOf(ipam) : undefined),
      ...given('internal', flagOf(at(tree, 'internal'))),
      ...given('attachable', flagOf(at(tree, 'attachable'))),
      ...given('labels', mappingOf(at(tree, 'labels'))),
    }
  })

function ipamOf(tree: Tree): NonNullable<ComposeNetwork['ipam']> {
  const config = at(tree, 'config')
  return {
    ...given('driver', textOf(at(tree, 'driver'))),
    ...given(
      'config',
      config?.kind === 'list'
        ? config.items.map((one) => given('subnet', textOf(at(one, 'subnet'))))
        : undefined,
    ),
  }
}

export const volumesOf = (
  reading: Reading,
  section: Tree | undefined,
): Readonly<Record<string, ComposeVolume>> =>
  each(section, (name, tree) => {
    if (isNothing(tree)) return {}
    const volume = {
      ...identity(reading, 'volume', name, tree),
      ...given('driver', textOf(at(tree, 'driver'))),
      ...given('driver_opts', mappingOf(at(tree, 'driver_opts'))),
      ...given('labels', mappingOf(at(tree, 'labels'))),
    }
    if (volume.external === true) checkExternal(reading, name, tree, volume)
    return volume
  })

const filled = (mapping: Mapping | undefined): boolean =>
  mapping !== undefined && Object.keys(mapping).length > 0

function checkExternal(reading: Reading, name: string, tree: Tree, volume: ComposeVolume): void {
  const there: readonly (readonly [string, boolean])[] = [
    ['driver', (volume.driver ?? '') !== ''],
    ['driver_opts', filled(volume.driver_opts)],
    ['labels', filled(volume.labels)],
  ]
  for (const [key, set] of there) {
    if (!set) continue
    reading.problems.error(
      'conflict',
      ['volumes', name, key],
      at(tree, key)?.span ?? tree.span,
      `The volume ${name} is external, so it cannot set ${key}.`,
      `Remove either ${key} or external.`,
    )
  }
}

/**
 * Reads secrets or configs, including the content of their files.
 * @param replaced names that a later file redefines. Their files are not read and do not have to exist.
 */
export const fileObjectsOf = (
  reading: Reading,
  files: Files,
  kind: 'secret' | 'config',
  section: Tree | undefined,
  replaced: ReadonlySet<string>,
): Readonly<Record<string, ComposeFileObject>> =>
  each(section, (name, tree) => {
    const path = [`${kind}s`, name]
    const driver = textOf(at(tree, 'driver'))
    const known = {
      ...identity(reading, kind, name, tree),
      ...given('labels', mappingOf(at(tree, 'labels'))),
      ...given('driver', driver),
      ...given('driver_opts', mappingOf(at(tree, 'driver_opts'))),
      ...given('template_driver', textOf(at(tree, 'template_driver'))),
    }
    const fileTree = at(tree, 'file')
    const file = textOf(fileTree) ?? ''
    if (known.external === true) return known
    if (driver !== undefined && driver !== '') {
      if (file !== '') {
        reading.problems.error(
          'conflict',
          [...path, 'file'],
          fileTree?.span ?? tree.span,
          `The ${kind} ${name} cannot have both a driver and a file.`,
          'Keep one of them.',
        )
      }
      return known
    }
    if (replaced.has(name)) return known
    if (file === '') {
      reading.problems.error(
        'missing',
        path,
        tree.span,
        `The ${kind} ${name} has no content.`,
        'Set file, or set external: true if it already exists in the swarm.',
      )
      return known
    }
    const neededBy = path.join('.')
    const found = kind === 'secret' ? files.ofSecret(file, neededBy) : files.named(file, neededBy)
    if (found === undefined) {
      reading.problems.error(
        'fileMissing',
        [...path, 'file'],
        fileTree?.span ?? null,
        `The file ${file} was not found.`,
        `${files.toAdd(file)}, or set external: true if the ${kind} already exists in the swarm.`,
      )
      return { ...known, file }
    }
    return found === 'kept' ? { ...known, file } : { ...known, file, data: bytesOf(found) }
  })
