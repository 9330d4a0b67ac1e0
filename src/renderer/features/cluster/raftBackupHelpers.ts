// Helpers for backups of the swarm's Raft state: formatting, and choosing the manager to back up.
import { byName } from '#shared/text/naturalSort.ts'
import { majority } from '#shared/swarm/majority.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { NodeConnectionInfo } from '#shared/model/nodeConnection.ts'
import type { Backup } from '#shared/model/swarm/swarm.ts'

export interface BackupChoice {
  readonly id: string
  readonly name: string
  /** The node reference to use in the action: the hostname if it is unique, otherwise the ID. */
  readonly reference: string
  readonly reachable: boolean
  /** Drawbacks of choosing this manager. May be empty. */
  readonly note: string
}

/**
 * Sorts managers by suitability for a backup, best first. The manager must be reachable and allow root access.
 * A backup stops Docker for a few seconds, so the leader and the node that Swarmdeck connects to rank lower.
 * @param links Swarmdeck's connection to each node, by node ID. Untested connections are assumed to work.
 */
export function backupChoices(
  nodes: readonly SwarmNode[],
  connectedNodeId: string | null,
  links: ReadonlyMap<string, Pick<NodeConnectionInfo, 'state'>> | null,
): readonly BackupChoice[] {
  return nodes
    .flatMap((node) => {
      if (node.manager === null) return []
      const reachable = node.manager.reachability === 'reachable'
      const accessProblem = describeAccessProblem(links?.get(node.id)?.state)
      const notes = [
        ...(reachable ? [] : ['not responding']),
        ...(accessProblem === null ? [] : [accessProblem]),
        ...(node.manager.leader ? ['current leader, so another manager will take over'] : []),
        ...(node.id === connectedNodeId
          ? ['Swarmdeck connects through this node and will briefly disconnect']
          : []),
      ]
      const rank =
        (reachable ? 0 : 8) +
        (accessProblem === null ? 0 : 4) +
        (node.manager.leader ? 2 : 0) +
        (node.id === connectedNodeId ? 1 : 0)
      const isNameUnique = nodes.every((each) => each.id === node.id || each.hostname !== node.hostname)
      const reference = isNameUnique ? node.hostname : node.id
      return [{ id: node.id, name: node.hostname, reference, reachable, note: notes.join('; '), rank }]
    })
    .sort((a, b) => a.rank - b.rank || byName(a.name, b.name))
    .map(({ id, name, reference, reachable, note }) => ({ id, name, reference, reachable, note }))
}

function describeAccessProblem(link: NodeConnectionInfo['state'] | undefined): string | null {
  if (link?.state === 'failed') return 'Swarmdeck cannot log in'
  return link?.state === 'ready' && link.root === 'none' ? 'no root access' : null
}

/** Whether the swarm keeps its quorum while one reachable manager is stopped. */
export const backupKeepsQuorum = (managers: number, reachable: number): boolean =>
  reachable - 1 >= majority(managers)

/** Builds a file name that is valid on every OS, such as `prod-eu-node3-2026-11-20-1404.tar.gz`. */
export function backupFileName({ connectionName, node, at }: Backup): string {
  const stamp = at.slice(0, 16).replace('T', '-').replace(':', '')
  const name = `${connectionName}-${node}-${stamp}`.replaceAll(/[^\p{L}\p{N}._-]+/gu, '-')
  return `${name}.tar.gz`
}

/** Returns a suffix such as ` · Engine 28.5.2`. Imported backups have no known version and get no suffix. */
export const formatEngineVersion = ({ engineVersion }: Pick<Backup, 'engineVersion'>): string =>
  engineVersion === '' ? '' : ` · Engine ${engineVersion}`

/** Returns the path of the backups folder. It uses a backslash if `dataDir` is a Windows path. */
export const backupFolder = (dataDir: string): string =>
  `${dataDir}${dataDir.includes('\\') ? '\\' : '/'}backups`
