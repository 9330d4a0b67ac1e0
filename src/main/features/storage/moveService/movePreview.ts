import { readDatabaseRecord } from '../../../../shared/databases/databaseStateLabels.ts'
import type { Consequence } from '../../../../shared/model/operation.ts'
import { formatPreciseBytes } from '../../../../shared/text/units.ts'
import { consequence, formatList } from '../../../core/actions/previewText.ts'
import type { ActionContext, PreviewBody } from '../../../core/actions/defineAction.ts'
import { labelMap } from '../../../core/docker/fieldSchemas.ts'
import { mountsOf } from '../../services/index.ts'
import { withStackFiles } from '../migrationPreview.ts'
import { planMove, type MoveAction, type MovePlan } from './movePlan.ts'
import { specForSide, type MoveTools } from './moveJournalEntry.ts'

export async function previewMove(
  action: MoveAction,
  context: ActionContext<MoveTools>,
): Promise<PreviewBody> {
  const plan = await planMove(action, context)
  const { record, requested, services } = plan
  const body = {
    title: `Move ${requested.Spec.Name} to ${plan.nodes.target.hostname}?`,
    intro:
      'Swarmdeck will copy the data while the service runs, then stop the service to copy the last changes.',
    consequences: [...describeServices(plan), ...describeData(plan, context.tools)],
    confirm: 'Move',
    destructive: false,
    typedName: null,
    note: 'To undo, move the service back.',
  }
  const changes = services.map(({ raw, moved }) => ({
    id: moved.id,
    specs: [
      specForSide(raw.Spec, moved, record, 'source'),
      specForSide(raw.Spec, moved, record, 'target'),
    ] as const,
  }))
  return withStackFiles(body, context, action.stackFile, changes, (stack) => [
    `The stack file for ${stack} does not reflect this move.`,
    'Update the file before the next deploy, or the service may go back to using its old data.',
  ])
}

function describeServices({ services, requested, nodes: { target } }: MovePlan): Consequence[] {
  return services.flatMap(({ raw, moved: { name, replicas, constraints } }) => {
    const removed = constraints.source.filter((each) => !constraints.target.includes(each))
    const paths = mountsOf(raw.Spec).flatMap(({ Type, Source }) => (Type === 'bind' ? Source : []))
    const otherVersions = readDatabaseRecord(labelMap.parse(raw.Spec['Labels']))?.others ?? []
    return [
      ...(raw === requested
        ? []
        : [consequence('warn', `${name} will also move, because it uses one of the same volumes.`)]),
      consequence(
        replicas === 0 ? 'ok' : 'busy',
        replicas === 0
          ? `${name} will stay stopped.`
          : `${name} will stop briefly, then start on ${target.hostname}.`,
        `The service will use the placement constraint ${constraints.target.at(-1)}${removed.length === 0 ? '' : ` instead of ${removed.join(', ')}`}.`,
      ),
      ...otherVersions
        .filter(({ node }) => node !== target.hostname)
        .map(({ volume, node }) =>
          consequence(
            'warn',
            `The volume ${volume} holds data from another version of the database and will stay on ${node}.`,
            `Switching the database to that version will move ${name} back to ${node}.`,
          ),
        ),
      ...(paths.length === 0
        ? []
        : [
            consequence(
              'warn',
              `${name} mounts ${formatList(paths)}, which must exist on ${target.hostname}.`,
              'Host paths will not be copied.',
            ),
          ]),
    ]
  })
}

function describeData(
  { record: { volumes }, nodes: { source, target } }: MovePlan,
  tools: MoveTools,
): Consequence[] {
  const { diskTotal = null, diskUsed = null } =
    tools.nodeMetrics().find(({ nodeId }) => nodeId === target.id) ?? {}
  return [
    consequence(
      'ok',
      `The data in ${formatList(volumes.map((each) => each.source))} will be copied and verified by checksum.`,
      'File owners, permissions and links will be preserved.',
    ),
    consequence('idle', 'ACLs, extended attributes and anonymous volumes will not be copied.'),
    ...volumes
      .filter((each) => each.source !== each.target)
      .map((each) =>
        consequence(
          'warn',
          `${target.hostname} already has a volume named ${each.source}, so the copy will be named ${each.target}.`,
          'The existing volume will not be changed.',
        ),
      ),
    ...(source.architecture === target.architecture
      ? []
      : [
          consequence(
            'warn',
            `${target.hostname} has a different CPU architecture.`,
            'Check that the service’s data files work on both architectures.',
          ),
        ]),
    consequence(
      'ok',
      'Free space will be checked before the copy starts.',
      diskTotal === null || diskUsed === null
        ? ''
        : `${target.hostname} has ${formatPreciseBytes(Math.max(0, diskTotal - diskUsed))} free.`,
    ),
    consequence(
      'ok',
      `The old data will stay on ${source.hostname} until you remove it.`,
      'Backup rules and the backup history will be updated to point to the new node.',
    ),
  ]
}
