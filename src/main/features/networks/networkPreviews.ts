import type { Consequence } from '#shared/state/operation.ts'
import type { Network } from '#shared/model/swarm/network.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { findNodeSubnetConflict } from '#shared/network/networkValidation.ts'
import { recreatedByStackWarning, consequence, formatList } from '#core/actions/previewText.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import {
  checkNetwork,
  assertRemovable,
  type CreateNetworkAction,
  type NetworkContext,
} from './networkActions.ts'

/** Throws the same errors as `checkNetwork`. */
export function createNetworkPreview(
  action: CreateNetworkAction,
  existing: readonly Network[],
  nodes: readonly SwarmNode[],
): PreviewBody {
  checkNetwork(action, existing)
  const { name, encrypted, attachable, internal, ingress, subnets } = action
  const consequences: Consequence[] = [
    ...(ingress
      ? [consequence('ok', 'This network will carry the traffic for ports that are published on every node.')]
      : []),
    ...(subnets.length === 0
      ? [consequence('idle', 'The swarm will pick a free subnet from its address pools.')]
      : [
          consequence(
            'idle',
            `The network will use addresses from ${formatList(subnets.map(({ subnet }) => subnet))}.`,
          ),
        ]),
    ...subnets.flatMap(({ subnet }) => {
      const problem = findNodeSubnetConflict(subnet, nodes)
      return problem === null ? [] : [consequence('warn', problem)]
    }),
    ...(encrypted
      ? [
          consequence(
            'hold',
            'Traffic between nodes will be encrypted.',
            'Every node must allow IP protocol 50 (ESP). Encryption reduces throughput somewhat.',
          ),
        ]
      : []),
    ...(internal
      ? [
          consequence(
            'hold',
            'The network will have no external access.',
            'Tasks can use this network only to reach each other.',
          ),
        ]
      : []),
    ...(attachable ? [consequence('idle', 'Standalone containers can attach to this network.')] : []),
  ]
  return {
    title: `Create network ${name}?`,
    consequences,
    confirm: 'Create network',
    note: 'To undo, remove the network.',
  }
}

/** Throws AppError `object.inUse` if anything is attached to the network, and `input.invalid` if it is predefined. */
export function removeNetworkPreview(context: NetworkContext): PreviewBody {
  assertRemovable(context)
  const { name, stack, ingress } = context.network
  return {
    subject: name,
    title: `Remove ${name}?`,
    consequences: [
      consequence('ok', 'No services are attached to this network.'),
      ...(ingress
        ? [
            consequence(
              'bad',
              'Services will not be able to publish ports through the routing mesh.',
              `To restore the routing mesh, create another ingress network${context.recreateAction === null ? '' : ' or undo the removal'}.`,
            ),
          ]
        : []),
      ...(stack === null ? [] : [recreatedByStackWarning(stack)]),
    ],
    confirm: `Remove ${name}`,
    destructive: true,
    typedName: context.recreateAction === null ? name : null,
    note:
      context.recreateAction === null
        ? 'Cannot be undone.'
        : 'Can be undone by recreating the network with the same settings.',
  }
}
