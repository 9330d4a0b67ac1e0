// Reads the stack files of a project's last revision, so that the next translation keeps what the services rely on.
import { isMap, type YAMLMap } from 'yaml'
import { readProjectRecord, type ProjectRecord } from '#shared/compose/projectRecord.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { namesNode } from '#shared/swarm/dataPin.ts'
import { createYamlReader } from '#shared/yaml/yamlFile.ts'
import { keyOf, mapIn, seqIn, textIn, textsOf, valueOf } from '#shared/yaml/yamlNodes.ts'
import { folderLabel } from '#shared/compose/folderVolumes.ts'
import { splitVolumeEntry, type VolumeEntry } from './service/parseMount.ts'

export interface DeployedMount extends VolumeEntry {
  readonly service: string
  /** The project's path that the mount stands for. Conversions and version 0.3 recorded none. */
  readonly folder: string | undefined
}

export interface DeployedProject {
  readonly record: ProjectRecord
  /** True if the stack came from a conversion, also once a project has taken it over. */
  readonly isConverted: boolean
  /** Each service's definitions. Version 0.3 kept the project's files apart, and a later one takes precedence. */
  readonly services: ReadonlyMap<string, readonly YAMLMap[]>
  readonly mounts: readonly DeployedMount[]
  /** Returns a copy of the volume's definition. */
  volume(key: string): YAMLMap | null
  /** The project's folder that the volume was made for. */
  folderOf(key: string): string | null
  isAttachable(network: string): boolean
  /** The constraint that names the service's node. */
  pinOf(service: string): string | undefined
}

/** Returns null if the files were not translated from a Compose project. */
export function readDeployedProject(source: StackSource): DeployedProject | null {
  const record = readProjectRecord(source)
  if (record === null) return null
  const read = createYamlReader(new Map(source.files.map((file) => [file.path, file])))
  const roots = source.compose.flatMap((path) => {
    const file = read(path)
    const root = file?.root && file.expand(file.root)
    return isMap(root) ? [root] : []
  })
  const services = new Map<string, readonly YAMLMap[]>()
  for (const { key, value } of roots.flatMap((root) => mapIn(root, 'services')?.items ?? []))
    if (isMap(value)) services.set(keyOf(key), [...(services.get(keyOf(key)) ?? []), value])
  const volume = (key: string) => {
    const copy = roots
      .map((root) => valueOf(mapIn(root, 'volumes'), key))
      .findLast(isMap)
      ?.clone()
    return isMap(copy) ? copy : null
  }
  return {
    record,
    isConverted: record.origin === 'conversion' || record.adopted === true,
    services,
    mounts: [...services].flatMap(([service, nodes]) =>
      nodes
        .flatMap((node) => seqIn(node, 'volumes')?.items.map(splitVolumeEntry) ?? [])
        .map((entry) => ({ ...entry, service, folder: record.sources[service]?.[entry.target] })),
    ),
    volume,
    folderOf: (key) => textIn(mapIn(volume(key), 'labels'), folderLabel),
    isAttachable: (key) =>
      roots.some((root) => textIn(mapIn(root, 'networks', key), 'attachable') === 'true'),
    pinOf: (service) => findPin(services.get(service) ?? []),
  }
}

export const findPin = (definitions: readonly YAMLMap[]): string | undefined =>
  definitions
    .flatMap((node) => textsOf(valueOf(mapIn(node, 'deploy', 'placement'), 'constraints')))
    .find(namesNode)
