// What becomes of the managers' quorum, in words. Pure.
import { majority } from '../../../shared/swarm/majority.ts'
import type { Consequence } from '../../../shared/model/operation.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { consequence, counted, listed } from '../../core/actions/consequence.ts'
import { quorumOf, spare, type Demotion, type Quorum } from './quorum.ts'

/** What the managers are after one of them goes; the last clause compares with now. */
export function shrinking({ before, after, silent, breaks }: Demotion): Consequence[] {
  const names = listed(silent.map(({ hostname }) => hostname))
  const isOne = silent.length === 1
  if (breaks) {
    return [
      consequence(
        'bad',
        'The swarm may lose its quorum.',
        `Of the ${counted(after.managers, 'manager')} that stay ${after.answering} ${after.answering === 1 ? 'answers' : 'answer'}, and ${after.needed} are needed: ` +
          `nothing could be changed until ${names} ${isOne ? 'is' : 'are'} back. What runs goes on running.`,
      ),
    ]
  }
  const tone = spare(after) === 0 ? 'warn' : 'ok'
  const loss =
    spare(after) === 0
      ? `No further loss is survivable; today ${survivable(before)}.`
      : `${spare(after)} may be lost; today ${survivable(before)}.`
  const even = after.managers % 2 === 0 && after.managers > 2 ? ` ${evenIsNoBetter(after)}` : ''
  return [
    consequence(tone, staying(after), `${loss}${even}`),
    ...(silent.length === 0
      ? []
      : [
          consequence(
            'warn',
            `${names} ${isOne ? 'does' : 'do'} not answer.`,
            `${isOne ? 'It counts' : 'They count'} as lost already.`,
          ),
        ]),
  ]
}

function staying({ managers, needed }: Quorum): string {
  if (managers === 1) return '1 manager stays, and decides alone.'
  if (managers === 2) return '2 managers stay, and both are needed.'
  return `${managers} managers stay, and ${needed} are needed.`
}

const survivable = (quorum: Quorum): string =>
  spare(quorum) <= 0 ? 'none is' : `${spare(quorum)} ${spare(quorum) === 1 ? 'is' : 'are'}`

const evenIsNoBetter = ({ managers }: Quorum): string =>
  `${managers} managers survive no more losses than ${managers - 1}: an odd number is better.`

/** What the managers are with one more. */
export function growing(node: SwarmNode, nodes: Iterable<SwarmNode>): Consequence[] {
  const before = quorumOf(nodes)
  const managers = before.managers + 1
  const after = { managers, answering: before.answering + 1, needed: majority(managers) }
  const lost = spare(after)
  const even = managers % 2 === 0
  const survives = lost <= 0 ? 'none may be lost' : `${lost} may be lost`
  const today = `today ${spare(before) <= 0 ? 'none' : spare(before)} may be`
  return [
    consequence(
      even ? 'warn' : 'ok',
      `${managers} managers then, and ${after.needed} are needed.`,
      `So ${survives}; ${today}.${even ? ` ${evenIsNoBetter(after)}` : ''}`,
    ),
    ...(node.state === 'ready'
      ? [
          consequence(
            'hold',
            `${node.hostname} gets all the swarm knows.`,
            'Secrets and join tokens too. The other managers must reach it on 2377/tcp.',
          ),
        ]
      : [consequence('warn', `${node.hostname} is ${node.state}.`, 'It becomes a manager when it is back.')]),
    ...(managers > 7
      ? [consequence('warn', 'More than 7 managers slow every change.', 'Each of them has to agree.')]
      : []),
  ]
}

/** Where the one that goes leads, or is the one the connection leads to. */
export function lead(node: SwarmNode, nodes: Iterable<SwarmNode>, connected: string | null): Consequence[] {
  const others = [...nodes].filter(({ manager, id }) => manager !== null && id !== node.id)
  return [
    ...(node.manager?.leader === true
      ? [
          consequence(
            'hold',
            `${node.hostname} leads.`,
            'Another manager takes the lead; for some seconds nothing can be changed, and nodes show as unknown. Where one has only just come, this waits until it knows the others, up to 45 s.',
          ),
        ]
      : []),
    ...(node.id === connected
      ? [
          consequence(
            'warn',
            `This connection leads to ${node.hostname}.`,
            `A worker cannot show the swarm: after this, Swarmdeck must reach ${others.map(({ hostname }) => hostname).join(' or ') || 'another manager'}.`,
          ),
        ]
      : []),
  ]
}
