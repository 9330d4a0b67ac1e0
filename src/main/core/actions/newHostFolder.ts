// A host folder that Swarmdeck creates before a service first mounts it.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Caller } from '#shared/contract/index.ts'
import { shellLine } from '#shared/text/shellQuote.ts'

export interface NewHostFolder {
  readonly path: string
  readonly node: Pick<SwarmNode, 'id' | 'hostname'>
  /** `UID` or `UID:GID`. If it is null, root owns the folder, as after `docker run`. */
  readonly owner: string | null
  /** The nodes that see the folder through a share. Empty for a local folder. */
  readonly shareNodeIds: readonly string[]
}

/** True for a person in the window whose access is not limited to stacks. */
export const mayCreateHostFolders = ({ via, ruleId, access }: Caller): boolean =>
  via !== 'rest' && ruleId === undefined && (access === undefined || access.stacks === null)

export const mkdirCommand = ({ path, owner }: Pick<NewHostFolder, 'path' | 'owner'>): string =>
  [['mkdir', '-p'], ...(owner === null ? [] : [['chown', owner]])]
    .map((words) => shellLine(['sudo', ...words, path]))
    .join(' && ')
