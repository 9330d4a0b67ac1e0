// What the backups say together with the managers: how old the last one is, and which manager to copy next. Pure.
import { byName } from '../../../shared/text/byName.ts'
import { majority } from '../../../shared/swarm/majority.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { NodeLink } from '../../../shared/model/nodeLink.ts'
import type { Backup } from '../../../shared/model/swarm.ts'
import type { StatusAndWord } from '../../ui/status.ts'
import { formatAge } from '../../ui/format.ts'

const day = 86_400_000
/** From here on a copy is old: what changed since would be lost. Milliseconds. */
const oldAfter = 7 * day

/** The head of the panel: `none yet`, `2 h old`, `9 d old`. */
export function backupAge(last: Backup | null, now: number): StatusAndWord {
  if (last === null) return { status: 'warn', word: 'None yet' }
  const age = formatAge(last.at, now)
  const word = age === 'now' ? 'Just now' : `${age} old`
  return { status: now - Date.parse(last.at) > oldAfter ? 'warn' : 'ok', word }
}

export interface BackupChoice {
  readonly id: string
  readonly name: string
  /** What the action calls it: its name, which reads better in a command, where no other node has the same. */
  readonly reference: string
  readonly reachable: boolean
  /** As in `leads` or `this connection talks to it`; empty where there is nothing to say. */
  readonly note: string
}

/**
 * The managers, best to copy first: one that answers, lets Swarmdeck become root, does not lead (its engine stops for some
 * seconds) and is not the one that this connection goes through.
 * @param links by node id; what is not tested yet is taken for good
 */
export function backupChoices(
  nodes: readonly SwarmNode[],
  ownNodeId: string | null,
  links: ReadonlyMap<string, Pick<NodeLink, 'state'>> | null,
): readonly BackupChoice[] {
  return nodes
    .flatMap((node) => {
      if (node.manager === null) return []
      const reachable = node.manager.reachability === 'reachable'
      const obstacle = obstacleOf(links?.get(node.id)?.state)
      const notes = [
        ...(reachable ? [] : ['does not answer']),
        ...(obstacle === null ? [] : [obstacle]),
        ...(node.manager.leader ? ['leads, so another one takes over'] : []),
        ...(node.id === ownNodeId ? ['this connection goes through it and is away meanwhile'] : []),
      ]
      const rank =
        (reachable ? 0 : 8) +
        (obstacle === null ? 0 : 4) +
        (node.manager.leader ? 2 : 0) +
        (node.id === ownNodeId ? 1 : 0)
      const isAlone = nodes.every((each) => each.id === node.id || each.hostname !== node.hostname)
      const reference = isAlone ? node.hostname : node.id
      return [{ id: node.id, name: node.hostname, reference, reachable, note: notes.join('; '), rank }]
    })
    .sort((a, b) => a.rank - b.rank || byName(a.name, b.name))
    .map(({ id, name, reference, reachable, note }) => ({ id, name, reference, reachable, note }))
}

/** What keeps a copy from being made there. */
function obstacleOf(link: NodeLink['state'] | undefined): string | null {
  if (link?.state === 'failed') return 'Swarmdeck cannot log in there'
  return link?.state === 'ready' && link.root === 'none' ? 'the login there cannot become root' : null
}

/** Managers that stay while one is copied, of those needed: `Quorum stays, 2 of 3.` */
export function quorumMeanwhile(
  managers: number,
  reachable: number,
): { readonly holds: boolean; readonly words: string } {
  const needed = majority(managers)
  const left = reachable - 1
  return left >= needed
    ? { holds: true, words: `Quorum stays, ${left} of ${managers}.` }
    : {
        holds: false,
        words:
          managers === 1
            ? 'It is the only manager: nothing can be changed meanwhile.'
            : `Quorum is lost meanwhile: ${left} of ${managers} answer, ${needed} are needed.`,
      }
}

/** As in `prod-eu-node3-2026-11-20-1404.tar.gz`: safe as a file's name everywhere. */
export function backupFileName({ connectionName, node, at }: Backup): string {
  const stamp = at.slice(0, 16).replace('T', '-').replace(':', '')
  const name = `${connectionName}-${node}-${stamp}`.replaceAll(/[^\p{L}\p{N}._-]+/gu, '-')
  return `${name}.tar.gz`
}

/** ` · Engine 28.5.2`; nothing for one that came as a file, which does not say. */
export const engineInWords = ({ engineVersion }: Pick<Backup, 'engineVersion'>): string =>
  engineVersion === '' ? '' : ` · Engine ${engineVersion}`

/** Where the archives lie, in the manner of the machine that Swarmdeck runs on. */
export const backupFolder = (dataDir: string): string =>
  `${dataDir}${dataDir.includes('\\') ? '\\' : '/'}backups`
