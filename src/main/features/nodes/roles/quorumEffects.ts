// Describes how a promotion or demotion affects the quorum.
import { majority } from '#shared/swarm/majority.ts'
import type { Consequence } from '#shared/state/operation.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { consequence, pluralize, formatList } from '#core/actions/previewText.ts'
import { quorumOf, faultToleranceOf, type Demotion, type Quorum } from './quorum.ts'

export function describeQuorumAfterDemotion({
  before,
  after,
  unavailable,
  breaksQuorum,
}: Demotion): Consequence[] {
  const names = formatList(unavailable.map(({ hostname }) => hostname))
  const isSingle = unavailable.length === 1
  if (breaksQuorum) {
    return [
      consequence(
        'bad',
        'The swarm may lose its quorum.',
        `Only ${after.reachable} of the remaining ${pluralize(after.managers, 'manager')} ${after.reachable === 1 ? 'is' : 'are'} available, but ${after.needed} are needed. ` +
          `The swarm would accept no changes until ${names} ${isSingle ? 'is' : 'are'} back. Running tasks are not affected.`,
      ),
    ]
  }
  const tone = faultToleranceOf(after) === 0 ? 'warn' : 'ok'
  const toleranceText =
    faultToleranceOf(after) === 0
      ? `The swarm will not tolerate any manager failures (it currently tolerates ${formatTolerance(before)}).`
      : `The swarm will tolerate ${pluralize(faultToleranceOf(after), 'manager failure')} (currently ${formatTolerance(before)}).`
  const even = after.managers % 2 === 0 && after.managers > 2 ? ` ${describeEvenCount(after)}` : ''
  return [
    consequence(tone, describeRemaining(after), `${toleranceText}${even}`),
    ...(unavailable.length === 0
      ? []
      : [
          consequence(
            'warn',
            `${names} ${isSingle ? 'is' : 'are'} not responding.`,
            `${isSingle ? 'This manager is' : 'These managers are'} already counted as failed in the numbers above.`,
          ),
        ]),
  ]
}

/**
 * A demoted node leaves the Raft cluster several seconds before it gets its worker certificate. If it restarts
 * in between, it rejoins and then stays in the cluster as an unreachable manager (seen with Engine 20.10).
 */
export function describeRestartRisk({ hostname, state }: SwarmNode): Consequence[] {
  if (state === 'down') return []
  return [
    consequence(
      'warn',
      `Keep ${hostname} running until the demotion has finished.`,
      'An earlier restart can break the quorum.',
    ),
  ]
}

function describeRemaining({ managers, needed }: Quorum): string {
  if (managers === 1) return 'Only 1 manager will remain.'
  if (managers === 2) return '2 managers will remain, and both are needed for a quorum.'
  return `${managers} managers will remain, and ${needed} are needed for a quorum.`
}

const formatTolerance = (quorum: Quorum): string =>
  faultToleranceOf(quorum) <= 0 ? 'none' : String(faultToleranceOf(quorum))

const describeEvenCount = ({ managers }: Quorum): string =>
  `${managers} managers tolerate the same number of failures as ${managers - 1}, so an odd number is better.`

export function describeQuorumAfterPromotion(node: SwarmNode, nodes: Iterable<SwarmNode>): Consequence[] {
  const before = quorumOf(nodes)
  const managers = before.managers + 1
  const after = { managers, reachable: before.reachable + 1, needed: majority(managers) }
  const tolerance = faultToleranceOf(after)
  const even = managers % 2 === 0
  const toleranceText = tolerance <= 0 ? 'no manager failures' : pluralize(tolerance, 'manager failure')
  const current = `currently ${faultToleranceOf(before) <= 0 ? 'none' : faultToleranceOf(before)}`
  return [
    consequence(
      even ? 'warn' : 'ok',
      `There will be ${managers} managers, and ${after.needed} are needed for a quorum.`,
      `The swarm will tolerate ${toleranceText} (${current}).${even ? ` ${describeEvenCount(after)}` : ''}`,
    ),
    ...(node.state === 'ready'
      ? [
          consequence(
            'hold',
            `${node.hostname} will get a full copy of the swarm’s state.`,
            'The state includes secrets and join tokens.',
          ),
          consequence(
            'hold',
            'If a manager’s firewall blocks the swarm ports, Swarmdeck will open them to the other nodes.',
          ),
        ]
      : [
          consequence(
            'warn',
            `${node.hostname} is ${node.state}.`,
            'The node will become a manager when it is back online.',
          ),
        ]),
    ...(managers > 7
      ? [
          consequence(
            'warn',
            'More than 7 managers slow down the swarm.',
            'Every change is replicated to every manager.',
          ),
        ]
      : []),
  ]
}

/** Warns if the demoted node is the leader or the node that Swarmdeck is connected to. */
export function describeHandover(
  node: SwarmNode,
  nodes: Iterable<SwarmNode>,
  connectedNodeId: string | null,
): Consequence[] {
  const others = [...nodes].filter(({ manager, id }) => manager !== null && id !== node.id)
  return [
    ...(node.manager?.leader === true
      ? [
          consequence(
            'hold',
            `${node.hostname} is the leader.`,
            'Another manager will take over. For a few seconds, the swarm will not accept changes and nodes will appear as unknown. If a manager has just joined or restarted, Swarmdeck will first wait up to 45 s for that manager to catch up.',
          ),
        ]
      : []),
    ...(node.id === connectedNodeId
      ? [
          consequence(
            'warn',
            `Swarmdeck is connected through ${node.hostname}.`,
            `A worker cannot manage the swarm, so Swarmdeck will have to connect to ${others.map(({ hostname }) => hostname).join(' or ') || 'another manager'}.`,
          ),
        ]
      : []),
  ]
}
