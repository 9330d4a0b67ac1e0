// Finds the volumes that hold a project's mounted folders. Compose never deletes such a folder.
import type { StackSource } from '../model/swarm/stack.ts'
import { mountsOf, type ServiceSpec } from '../services/dockerSpec.ts'
import { cleanPath } from '../storage/hostPaths.ts'
import { getPath, listOf, textOf } from '../util/json.ts'
import { YamlFile } from '../yaml/yamlFile.ts'
import { plainOf } from '../yaml/yamlNodes.ts'
import { readProjectRecord } from './projectRecord.ts'

/**
 * The label on a volume that replaces a bind-mounted project folder. Its value is the folder to copy into the
 * volume at deploy time.
 */
export const folderLabel = 'swarmdeck.folder'

/** Marks a volume that is named after its files, and that no service writes to. Such a copy can be removed. */
export const folderCopyLabel = 'swarmdeck.folder-copy'

/** Marks a copy that has one version of a writable folder's tracked files. The next update compares with it. */
export const folderSnapshotLabel = 'swarmdeck.folder-snapshot'

/** The ID of the choice that turns the updates of a folder's volume on (`update`) or off (`keep`). */
export const folderChoiceId = (folder: string): string => `folders.${folder}`
export const FOLDER_WAYS = [
  { id: 'update', label: 'Update its tracked files in each deploy' },
  { id: 'keep', label: 'Never change the files in its volume' },
]

export const FILES_LABEL_PREFIX = 'swarmdeck.files.'

/** The version of a folder's tracked files that a service expects in the volume at `target`. */
export interface FolderVersion {
  readonly folder: string
  readonly digest: string
  readonly target: string
}

/** Returns the name and value of a container label. */
export const toFilesLabel = ({ folder, digest, target }: FolderVersion) =>
  [FILES_LABEL_PREFIX + folder, `${digest} ${target}`] as const

export const listFolderVersions = (spec: ServiceSpec): Array<FolderVersion & { readonly volume: string }> =>
  Object.entries(spec.TaskTemplate?.ContainerSpec?.Labels ?? {}).flatMap(([name, value]) => {
    const [, digest, target = ''] = /^([0-9a-f]{8}) (\/.*)$/.exec(value) ?? []
    const volume = mountsOf(spec).find(
      ({ Type, Target }) => Type === 'volume' && cleanPath(Target ?? '') === cleanPath(target),
    )?.Source
    return name.startsWith(FILES_LABEL_PREFIX) && digest && volume
      ? { folder: name.slice(FILES_LABEL_PREFIX.length), digest, target: cleanPath(target), volume }
      : []
  })

/**
 * Returns a function that finds a volume's folder. A restored volume, or one that started empty, has no label.
 * @param deployed the files of the stack's newest revision
 */
export function createFolderFinder(stack: string, deployed: StackSource | undefined) {
  const file = deployed?.files.find(({ path }) => path === deployed.compose[0])
  const root = file && plainOf(new YamlFile(file.path, file.text).root)
  const folders = new Map<string, string>()
  for (const [service, byTarget] of Object.entries((deployed && readProjectRecord(deployed))?.sources ?? {}))
    for (const mount of listOf(getPath(root, 'services', service, 'volumes'))) {
      const [key = '', target = ''] =
        typeof mount === 'string'
          ? mount.split(':')
          : ['source', 'target'].map((each) => textOf(getPath(mount, each)))
      const folder = byTarget[target.replace(/(.)\/+$/, '$1')]
      if (folder) folders.set(textOf(getPath(root, 'volumes', key, 'name')) || `${stack}_${key}`, folder)
    }
  return (name: string, labels: Readonly<Record<string, string>>): string | undefined =>
    folders.get(name) ?? (folderCopyLabel in labels ? undefined : labels[folderLabel])
}
