// Describes how a promotion or demotion affects the quorum.
import { majority } from '../../../shared/swarm/majority.ts'
import type { Consequence } from '../../../shared/model/operation.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { consequence, counted, listed } from '../../core/actions/consequence.ts'
import { quorumOf, spare, type Demotion, type Quorum } from './quorum.ts'

export function shrinking({ before, after, silent, breaks }: Demotion): Consequence[] {
  const names = listed(silent.map(({ hostname }) => hostname))
  const isOne = silent.length === 1
  if (breaks) {
    return [
      consequence(
        'bad',
        'The swarm may lose its quorum.',
        `Of the remaining ${counted(after.managers, 'manager')}, ${after.answering} ${after.answering === 1 ? 'is' : 'are'} available, but ${after.needed} are needed. ` +
          `Nothing could be changed until ${names} ${isOne ? 'is' : 'are'} back. Running tasks are not affected.`,
      ),
    ]
  }
  const tone = spare(after) === 0 ? 'warn' : 'ok'
  const loss =
    spare(after) === 0
      ? `The swarm will tolerate no manager failures (currently ${survivable(before)}).`
      : `The swarm will tolerate ${counted(spare(after), 'manager failure')} (currently ${survivable(before)}).`
  const even = after.managers % 2 === 0 && after.managers > 2 ? ` ${evenIsNoBetter(after)}` : ''
  return [
    consequence(tone, staying(after), `${loss}${even}`),
    ...(silent.length === 0
      ? []
      : [
          consequence(
            'warn',
            `${names} ${isOne ? 'is' : 'are'} not responding.`,
            `${isOne ? 'It already counts' : 'They already count'} as failed.`,
          ),
        ]),
  ]
}

function staying({ managers, needed }: Quorum): string {
  if (managers === 1) return 'Only 1 manager remains.'
  if (managers === 2) return '2 managers remain, and both are needed for a quorum.'
  return `${managers} managers remain, and ${needed} are needed for a quorum.`
}

const survivable = (quorum: Quorum): string => (spare(quorum) <= 0 ? 'none' : String(spare(quorum)))

const evenIsNoBetter = ({ managers }: Quorum): string =>
  `${managers} managers tolerate no more failures than ${managers - 1}, so an odd number is better.`

export function growing(node: SwarmNode, nodes: Iterable<SwarmNode>): Consequence[] {
  const before = quorumOf(nodes)
  const managers = before.managers + 1
  const after = { managers, answering: before.answering + 1, needed: majority(managers) }
  const lost = spare(after)
  const even = managers % 2 === 0
  const survives = lost <= 0 ? 'no manager failures' : counted(lost, 'manager failure')
  const today = `currently ${spare(before) <= 0 ? 'none' : spare(before)}`
  return [
    consequence(
      even ? 'warn' : 'ok',
      `There will be ${managers} managers, and ${after.needed} are needed for a quorum.`,
      `The swarm will tolerate ${survives} (${today}).${even ? ` ${evenIsNoBetter(after)}` : ''}`,
    ),
    ...(node.state === 'ready'
      ? [
          consequence(
            'hold',
            `${node.hostname} gets a full copy of the swarm’s state.`,
            'This includes secrets and join tokens. The other managers must be able to reach it on 2377/tcp.',
          ),
        ]
      : [consequence('warn', `${node.hostname} is ${node.state}.`, 'It becomes a manager when it is back.')]),
    ...(managers > 7
      ? [
          consequence(
            'warn',
            'More than 7 managers slow down the swarm.',
            'Every change is replicated to all of them.',
          ),
        ]
      : []),
  ]
}

/** Warns if the demoted node is the leader or the node that Swarmdeck is connected to. */
export function lead(node: SwarmNode, nodes: Iterable<SwarmNode>, connected: string | null): Consequence[] {
  const others = [...nodes].filter(({ manager, id }) => manager !== null && id !== node.id)
  return [
    ...(node.manager?.leader === true
      ? [
          consequence(
            'hold',
            `${node.hostname} is the leader.`,
            'Another manager takes over. For a few seconds, nothing can be changed and nodes appear as unknown. If a manager has just joined or restarted, Swarmdeck first waits up to 45 s for it to catch up.',
          ),
        ]
      : []),
    ...(node.id === connected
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
