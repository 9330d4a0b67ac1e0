// Decides which volumes belong to a stack, for `down --volumes` and for the window's removal dialog.
import { createFolderFinder, folderSnapshotLabel } from './folderVolumes.ts'
import { parseComposeRoot } from '../yaml/parseComposeRoot.ts'
import type { Volume } from '../model/data/volume.ts'
import type { StackSource } from '../model/swarm/stack.ts'
import { STACK_LABEL } from '../util/dockerLabels.ts'
import { recordOf, textOf } from '../util/json.ts'

export type StackVolume = Volume['on'][number] & {
  readonly name: string
  /**
   * As with Compose, only an `own` volume goes with its stack.
   * - `folder`: it holds the mounted folder `folder`.
   * - `external`: the stack did not create it, or declares it as external.
   * - `shared`: another stack or service mounts it.
   */
  readonly owner: 'own' | 'folder' | 'external' | 'shared'
  readonly folder?: string | undefined
}

/**
 * Returns one entry for each node's copy.
 * @param deployed the files of the newest revision
 * @param current the files that the running services correspond to
 */
export function listStackVolumes(
  stack: string,
  volumes: readonly Volume[],
  deployed: StackSource | undefined,
  current = deployed,
): StackVolume[] {
  const external = current ? listExternalVolumes(current) : []
  const findFolder = createFolderFinder(stack, deployed)
  return volumes.flatMap(({ name, on, services, stack: mainStack }) =>
    on.flatMap((copy): StackVolume | [] => {
      // Docker labels a volume only when it creates it for the stack.
      const isCreated = copy.labels[STACK_LABEL] === stack
      const isRelated = isCreated || mainStack === stack || services.some((each) => each.stack === stack)
      if (!isRelated || folderSnapshotLabel in copy.labels) return []
      const folder = findFolder(name, copy.labels)
      if (folder !== undefined) return { ...copy, name, owner: 'folder', folder }
      if (services.some((each) => each.stack !== stack)) return { ...copy, name, owner: 'shared' }
      return { ...copy, name, owner: isCreated && !external.includes(name) ? 'own' : 'external' }
    }),
  )
}

const listExternalVolumes = ({ files, compose }: StackSource): string[] =>
  files
    .filter(({ path }) => compose.includes(path))
    .flatMap(({ text }) => Object.entries(recordOf(parseComposeRoot(text)['volumes'])))
    .flatMap(([key, volume]) => {
      const { external, name } = recordOf(volume)
      return external ? textOf(name ?? recordOf(external)['name'] ?? key) : []
    })
