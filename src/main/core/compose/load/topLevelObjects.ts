// Parses the top-level `networks`, `volumes`, `secrets` and `configs` sections.
import type { ComposeFileObject, ComposeNetwork, ComposeVolume, Mapping } from '../composeFile.ts'
import { bytesOf } from './decodeText.ts'
import type { Files } from './stackFileLookup.ts'
import { flagOf, optionalField, mappingOf, type ValueReader, setOwn, textOf } from './valueReader.ts'
import { at, entriesOf, isNullOrMissing, type Tree } from './yamlTree.ts'

type Kind = 'network' | 'volume' | 'secret' | 'config'

const mapSection = <T>(
  section: Tree | undefined,
  build: (name: string, tree: Tree) => T,
): Readonly<Record<string, T>> => {
  const found: Record<string, T> = {}
  for (const { key, value } of entriesOf(section)) setOwn(found, key, build(key, value))
  return found
}

function readNameAndExternal(
  reader: ValueReader,
  kind: Kind,
  name: string,
  tree: Tree,
): { readonly name?: string; readonly external?: boolean } {
  const external = at(tree, 'external')
  const explicitName = textOf(at(tree, 'name'))
  if (external?.kind !== 'map' && flagOf(external) !== true)
    return { ...optionalField('name', explicitName), ...optionalField('external', flagOf(external)) }
  const externalName = textOf(at(external, 'name')) ?? ''
  if (externalName !== '') {
    const path = [`${kind}s`, name, 'external', 'name']
    const span = at(external, 'name')?.span ?? tree.span
    if (explicitName !== undefined && explicitName !== '') {
      reader.problems.error(
        'conflict',
        path,
        span,
        `The ${kind} ${name} has two names: ${explicitName} and ${externalName}.`,
        'Remove “external.name”, keep “name”, and set “external: true”.',
      )
    } else {
      reader.problems.note(
        'deprecated',
        path,
        span,
        'external.name is deprecated.',
        `Use “name: ${externalName}” and “external: true” instead.`,
      )
    }
  }
  return {
    name:
      externalName === ''
        ? explicitName === undefined || explicitName === ''
          ? name
          : explicitName
        : externalName,
    external: true,
  }
}

export const networksOf = (
  reader: ValueReader,
  section: Tree | undefined,
): Readonly<Record<string, ComposeNetwork>> =>
  mapSection(section, (name, tree) => {
    if (isNullOrMissing(tree)) return {}
    const ipam = at(tree, 'ipam')
    return {
      ...readNameAndExternal(reader, 'network', name, tree),
      ...optionalField('driver', textOf(at(tree, 'driver'))),
      ...optionalField('driver_opts', mappingOf(at(tree, 'driver_opts'))),
      ...optionalField('ipam', ipam?.kind === 'map' ? ipamOf(ipam) : undefined),
      ...optionalField('internal', flagOf(at(tree, 'internal'))),
      ...optionalField('attachable', flagOf(at(tree, 'attachable'))),
      ...optionalField('labels', mappingOf(at(tree, 'labels'))),
    }
  })

function ipamOf(tree: Tree): NonNullable<ComposeNetwork['ipam']> {
  const config = at(tree, 'config')
  return {
    ...optionalField('driver', textOf(at(tree, 'driver'))),
    ...optionalField(
      'config',
      config?.kind === 'list'
        ? config.items.map((pool) => optionalField('subnet', textOf(at(pool, 'subnet'))))
        : undefined,
    ),
  }
}

export const volumesOf = (
  reader: ValueReader,
  section: Tree | undefined,
): Readonly<Record<string, ComposeVolume>> =>
  mapSection(section, (name, tree) => {
    if (isNullOrMissing(tree)) return {}
    const volume = {
      ...readNameAndExternal(reader, 'volume', name, tree),
      ...optionalField('driver', textOf(at(tree, 'driver'))),
      ...optionalField('driver_opts', mappingOf(at(tree, 'driver_opts'))),
      ...optionalField('labels', mappingOf(at(tree, 'labels'))),
    }
    if (volume.external === true) checkExternal(reader, name, tree, volume)
    return volume
  })

const hasEntries = (mapping: Mapping | undefined): boolean =>
  mapping !== undefined && Object.keys(mapping).length > 0

function checkExternal(reader: ValueReader, name: string, tree: Tree, volume: ComposeVolume): void {
  const settings: readonly (readonly [string, boolean])[] = [
    ['driver', (volume.driver ?? '') !== ''],
    ['driver_opts', hasEntries(volume.driver_opts)],
    ['labels', hasEntries(volume.labels)],
  ]
  for (const [key, set] of settings) {
    if (!set) continue
    reader.problems.error(
      'conflict',
      ['volumes', name, key],
      at(tree, key)?.span ?? tree.span,
      `The volume ${name} is external, so it cannot set “${key}”.`,
      `Remove either “${key}” or “external”.`,
    )
  }
}

/**
 * Reads secrets or configs, including the content of their files.
 * @param replaced the names of the secrets or configs that a later Compose file redefines. For these entries,
 * the `file` is not read and does not have to exist.
 */
export const fileObjectsOf = (
  reader: ValueReader,
  files: Files,
  kind: 'secret' | 'config',
  section: Tree | undefined,
  replaced: ReadonlySet<string>,
): Readonly<Record<string, ComposeFileObject>> =>
  mapSection(section, (name, tree) => {
    const path = [`${kind}s`, name]
    const driver = textOf(at(tree, 'driver'))
    const object = {
      ...readNameAndExternal(reader, kind, name, tree),
      ...optionalField('labels', mappingOf(at(tree, 'labels'))),
      ...optionalField('driver', driver),
      ...optionalField('driver_opts', mappingOf(at(tree, 'driver_opts'))),
      ...optionalField('template_driver', textOf(at(tree, 'template_driver'))),
    }
    const fileTree = at(tree, 'file')
    const file = textOf(fileTree) ?? ''
    if (object.external === true) return object
    if (driver !== undefined && driver !== '') {
      if (file !== '') {
        reader.problems.error(
          'conflict',
          [...path, 'file'],
          fileTree?.span ?? tree.span,
          `The ${kind} ${name} cannot have both a driver and a file.`,
          'Remove either “driver” or “file”.',
        )
      }
      return object
    }
    if (replaced.has(name)) return object
    if (file === '') {
      reader.problems.error(
        'missing',
        path,
        tree.span,
        `The ${kind} ${name} has no content.`,
        'Set “file” to the path of a file, or set “external: true” if the object already exists in the swarm.',
      )
      return object
    }
    const neededBy = path.join('.')
    const found = files.resolveObject(kind, file, neededBy)
    if (found === undefined) {
      reader.problems.error(
        'fileMissing',
        [...path, 'file'],
        fileTree?.span ?? null,
        `The file ${file} was not found.`,
        `${files.missingFileHint(file)}, or set “external: true” if the ${kind} already exists in the swarm.`,
      )
      return { ...object, file }
    }
    return found === 'kept' ? { ...object, file } : { ...object, file, data: bytesOf(found) }
  })
