// What making and removing networks would do. Pure.
import type { Consequence } from '../../../shared/model/operation.ts'
import type { Network } from '../../../shared/model/network.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { nodesNetworkFault } from '../../../shared/network/networkCheck.ts'
import { comesBack, consequence, listed } from '../../core/actions/consequence.ts'
import type { PreviewBody } from '../../core/actions/define.ts'
import {
  checkNetwork,
  refuseAttached,
  type CreateNetworkAction,
  type NetworkScene,
} from './networkActions.ts'

/** Errors: `object.name`, `input.invalid` at the field. */
export function createNetworkPreview(
  action: CreateNetworkAction,
  present: readonly Network[],
  nodes: readonly SwarmNode[],
): PreviewBody {
  checkNetwork(action, present)
  const { name, encrypted, attachable, internal, ingress, subnets } = action
  const traits: Consequence[] = [
    ...(ingress ? [consequence('ok', 'Ports are published through it, on every node.')] : []),
    ...(subnets.length === 0
      ? [consequence('idle', 'The swarm picks a free subnet from its address pools.')]
      : [consequence('idle', `Its addresses come from ${listed(subnets.map(({ subnet }) => subnet))}.`)]),
    ...subnets.flatMap(({ subnet }) => {
      const fault = nodesNetworkFault(subnet, nodes)
      return fault === null ? [] : [consequence('warn', fault)]
    }),
    ...(encrypted
      ? [
          consequence(
            'hold',
            'Traffic between nodes is encrypted.',
            'Every node must pass IP protocol 50 (ESP); it costs some throughput.',
          ),
        ]
      : []),
    ...(internal
      ? [
          consequence(
            'hold',
            'It leads nowhere else.',
            'Tasks in it reach each other, and nothing outside of it through it.',
          ),
        ]
      : []),
    ...(attachable ? [consequence('idle', 'Containers started by hand may join it too.')] : []),
  ]
  return {
    title: `Create network ${name}?`,
    intro: '',
    consequences: traits,
    confirm: 'Create network',
    destructive: false,
    typedName: null,
    note: 'Can be undone with Remove.',
  }
}

/** Errors: `object.inUse`, `input.invalid` for one that the engine keeps. */
export function removeNetworkPreview(scene: NetworkScene): PreviewBody {
  refuseAttached(scene)
  const { name, stack, ingress } = scene.network
  return {
    subject: name,
    title: `Remove ${name}?`,
    intro: '',
    consequences: [
      consequence('ok', 'No service is attached to it.'),
      ...(ingress
        ? [
            consequence(
              'bad',
              'No port can be published through the routing mesh any more.',
              `Until another ingress network is made${scene.again === null ? '' : ', as by undoing this'}.`,
            ),
          ]
        : []),
      ...(stack === null ? [] : [comesBack(stack)]),
    ],
    confirm: `Remove ${name}`,
    destructive: true,
    typedName: scene.again === null ? name : null,
    note:
      scene.again === null ? 'Cannot be undone.' : 'Can be undone: it is made again with the same settings.',
  }
}
