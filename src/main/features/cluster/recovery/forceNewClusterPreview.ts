// Previews the effects of forcing a new cluster.
import { forceExpiredCommands } from '#shared/actions/cluster.ts'
import type { Engine } from '#core/docker/engine.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import { previewStandaloneContainers } from '../engine/standaloneContainers.ts'
import { addressesOf } from './forceNewClusterSteps.ts'
import { readSurvivor, type ForceNewAction } from './survivingManager.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import type { ClusterTools } from '../clusterTools.ts'

/** Throws the same errors as forcing the new cluster. */
export async function forceNewClusterPreview(
  engine: Engine,
  action: ForceNewAction,
  tools: ClusterTools,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const survivor = await readSurvivor(engine, action, tools, signal)
  const { membership, key, outside } = survivor
  const { name } = membership
  const { advertise } = addressesOf(survivor, action.advertiseAddr)
  const lostManagers = membership.managers
    .filter(({ nodeId }) => nodeId !== membership.nodeId)
    .map(
      ({ nodeId, address }) =>
        tools.knownManagers().find((each) => each.nodeId === nodeId)?.hostname ?? address,
    )
  return {
    title: `Force a new cluster on ${name}?`,
    intro: `${name} will become the only manager and keep its copy of the swarm state.`,
    consequences: [
      consequence(
        'bad',
        `The swarm will continue without ${formatList(lostManagers) || 'the other managers'}.`,
        'Continue only if the other managers are permanently lost. If they still have quorum, reconnecting to this node will discard their recent changes.',
      ),
      consequence(
        'warn',
        `Tasks on ${name} will restart.`,
        'They can be down for a minute, and lose their anonymous volumes. A service that is not pinned may start on another node, without its local data.',
      ),
      outside
        ? consequence(
            'warn',
            'Other nodes with expired certificates must rejoin.',
            'If another node’s certificate has also expired, run “docker swarm leave --force” on that node and join it again. All other nodes will reconnect automatically as workers.',
          )
        : consequence(
            'warn',
            'Some nodes may need to rejoin manually.',
            `Nodes that can reach ${name} at ${advertise} will reconnect within two minutes, in their previous roles. The other nodes must run “docker swarm leave --force” and join again.`,
          ),
      consequence(
        'warn',
        'Recent changes may be lost.',
        `The swarm will keep only the changes that ${name} received before it lost contact with the other managers.`,
      ),
      consequence(
        'ok',
        'Services, secrets, configs and networks will be kept.',
        `Tasks on other nodes will keep running, and missing tasks will start on ${name} and the reachable workers. Traffic between containers on different nodes may fail for up to a minute.`,
      ),
      ...(outside
        ? [
            consequence(
              'warn',
              `Docker on ${name} will restart without rejoining the swarm.`,
              'The node’s certificate has expired, and Docker issues a new certificate only when the node creates a new cluster. If the node does not become the leader, the change will be rolled back.',
            ),
          ]
        : []),
      ...(key === null
        ? []
        : [
            consequence(
              'warn',
              `Docker on ${name} will restart so that the node key can be decrypted.`,
              'Autolock is on. The node key will be stored unencrypted on disk until the node becomes the leader. Swarm will then encrypt the key again.',
            ),
          ]),
      ...(outside || key !== null ? await previewStandaloneContainers(async () => engine, name, signal) : []),
    ],
    confirm: 'Force new cluster',
    destructive: true,
    typedName: name,
    ...(outside ? { commands: forceExpiredCommands(action.advertiseAddr) } : {}),
    note: 'Cannot be undone. If possible, bring a majority of the managers back online instead.',
  }
}
