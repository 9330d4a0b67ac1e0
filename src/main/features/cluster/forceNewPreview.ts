// What going on alone means: for the other managers, for what runs, for the key under autolock.
import { forceExpiredCommands } from '../../../shared/actions/cluster.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { consequence, listed } from '../../core/actions/consequence.ts'
import { plainStopping } from './backupContainers.ts'
import { addressesOf } from './forceNewSteps.ts'
import { readSurvivor, type ForceNewAction } from './survivor.ts'
import type { PreviewBody } from '../../core/actions/define.ts'
import type { ClusterTools } from './tools.ts'

/** GET /info, /nodes, and a look at the machine. Errors: as the action itself. */
export async function forceNewPreview(
  engine: Engine,
  action: ForceNewAction,
  tools: ClusterTools,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const survivor = await readSurvivor(engine, action, tools, signal)
  const { standing, key, outside } = survivor
  const { name } = standing
  const { advertise } = addressesOf(survivor, action.advertiseAddr)
  const lost = standing.managers
    .filter(({ nodeId }) => nodeId !== standing.nodeId)
    .map(({ address }) => address)
  return {
    title: `Force a new cluster on ${name}?`,
    intro: `${name} becomes the only manager, with all it knows.`,
    consequences: [
      consequence(
        'bad',
        lost.length === 0
          ? 'The other managers are managers no more.'
          : `${listed(lost)} ${lost.length === 1 ? 'is a manager' : 'are managers'} no more.`,
        'Only if they are gone for good: should they still decide among themselves, what they decided since is lost once they meet this one.',
      ),
      outside
        ? consequence(
            'warn',
            'Nodes whose certificate has expired too have to join again.',
            'Each that was off, or without a leader, for as long leaves by force and joins. The others come back by themselves, as workers.',
          )
        : consequence(
            'warn',
            'The other nodes come back by themselves, or have to join again.',
            `Those that reach ${name} at ${advertise} are back within two minutes, as managers where they were managers. The others leave by force and join.`,
          ),
      consequence(
        'warn',
        'What only they had heard of is lost.',
        `Changes that had not reached ${name} before it lost them.`,
      ),
      consequence(
        'ok',
        'Services, secrets, configs and networks stay.',
        `Tasks go on; what is missing is started on ${name} and the workers that answer. For up to a minute containers may not reach those on other nodes.`,
      ),
      ...(outside
        ? [
            consequence(
              'warn',
              `The engine of ${name} stops, and starts in no swarm.`,
              'Its certificate has expired, and Docker gives it a new one only in a new cluster. Should it not come to lead it, all is put back.',
            ),
          ]
        : []),
      ...(key === null
        ? []
        : [
            consequence(
              'warn',
              `The engine of ${name} stops and starts, to open its key.`,
              'Autolock is on. The key lies open on its disk until it leads; then swarm locks it again.',
            ),
          ]),
      ...(outside || key !== null ? await plainStopping(async () => engine, name, signal) : []),
    ],
    confirm: 'Force new cluster',
    destructive: true,
    typedName: name,
    ...(outside ? { commands: forceExpiredCommands(action.advertiseAddr) } : {}),
    note: 'Cannot be undone. Bring a majority of the managers back instead wherever that is possible.',
  }
}
