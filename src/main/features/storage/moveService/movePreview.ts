import { readDatabaseRecord } from '#shared/databases/databaseStateLabels.ts'
import type { Consequence, CopyEstimate } from '#shared/state/operation.ts'
import { isNetworkFileSystem } from '#shared/storage/classifyMount.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import { consequence, formatList, pluralize } from '#core/actions/previewText.ts'
import type { ActionContext, PreviewBody } from '#core/actions/defineAction.ts'
import { labelMap } from '#core/docker/fieldSchemas.ts'
import { publishedPorts } from '../../services/index.ts'
import { withStackFiles } from '../migration/migrationPreview.ts'
import { SHARE_BEFORE_PREFIX } from '../replaceData/replaceShareContents.ts'
import { estimateCopy } from './estimateCopy.ts'
import { checkMove, draftMove, type MoveAction, type MovePlan } from './movePlan.ts'
import { specForSide, type MoveTools, type Side } from './moveJournalEntry.ts'

/** From this duration on, a copy through Swarmdeck gets a warning. */
const LONG_RELAY_SECONDS = 15 * 60

export async function previewMove(
  action: MoveAction,
  context: ActionContext<MoveTools>,
): Promise<PreviewBody> {
  const plan = await draftMove(action, context)
  const { record, requested, services } = plan
  const volumes = record.volumes.map(({ source }) => source)
  const paths = listCopiedPaths(plan).map(({ info }) => info.source.realPath)
  const [copy] = await Promise.all([
    volumes.length + paths.length === 0 ? undefined : estimateCopy(plan.nodes, { volumes, paths }, context),
    checkMove(plan, context),
  ])
  const isRunning = record.services.some(({ replicas }) => replicas > 0)
  const body = {
    title: `Move ${requested.Spec.Name} to ${plan.nodes.target.hostname}?`,
    intro: copy
      ? `${describeCopy(copy, plan.nodes)}${isRunning ? ' The service stops briefly at the end.' : ''}`
      : '',
    consequences: [
      ...describeServices(plan),
      ...(copy ? describeRelay(copy) : []),
      ...describePaths(plan),
      ...describeData(plan, context.tools),
    ],
    ...(copy && { copy }),
    movedServices: record.services.map(({ name }) => name),
    confirm: 'Move',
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

function formatEstimate(seconds: number): string {
  if (seconds < 45) return 'under a minute'
  const minutes = Math.round(seconds / 60)
  return `about ${minutes < 90 ? pluralize(minutes, 'minute') : pluralize(Math.round(minutes / 60), 'hour')}`
}

export function describeCopy(
  { bytes, route, seconds }: CopyEstimate,
  { source, target }: Readonly<Record<Side, { readonly hostname: string }>>,
): string {
  const size = bytes === null ? 'the data' : formatPreciseBytes(bytes)
  const nodes = `from ${source.hostname} to ${target.hostname}`
  const routes = { direct: `directly ${nodes}`, relay: `${nodes} through this computer` }
  return `Copies ${size} ${route === null ? nodes : routes[route]}${seconds === null ? '' : `, in ${formatEstimate(seconds)}`}.`
}

export function describeRelay({ relayReason, seconds }: CopyEstimate): Consequence[] {
  if (relayReason === null) return []
  const reason = consequence(
    'idle',
    `The data passes through this computer, because ${relayReason}.`,
    seconds === null ? '' : 'The estimate assumes a home internet connection.',
  )
  if (seconds === null || seconds < LONG_RELAY_SECONDS) return [reason]
  return [
    consequence('warn', 'This computer must stay awake and online until the move has finished.'),
    reason,
  ]
}

function describeServices({ services, requested, nodes: { source, target } }: MovePlan): Consequence[] {
  return services.flatMap(({ raw, moved: { name, replicas, constraints } }) => {
    const removed = constraints.source.filter((each) => !constraints.target.includes(each))
    const otherVersions = readDatabaseRecord(labelMap.parse(raw.Spec['Labels']))?.others ?? []
    const ports = publishedPorts(name, raw.Spec).flatMap(({ port, host }) => (host ? port : []))
    return [
      ...(raw === requested
        ? []
        : [
            {
              ...consequence('warn', `${name} will also move, because it uses some of the same data.`),
              code: 'move.sharesData',
            },
          ]),
      consequence(
        replicas === 0 ? 'ok' : 'busy',
        replicas === 0
          ? `${name} will stay stopped.`
          : `${name} will stop briefly, then start on ${target.hostname}.`,
        `The service will use the placement constraint ${constraints.target.at(-1)}${removed.length === 0 ? '' : ` instead of ${removed.join(', ')}`}.`,
      ),
      ...(ports.length === 0
        ? []
        : [
            consequence(
              'warn',
              `${name} will stop responding on port ${formatList(ports)} of ${source.hostname}.`,
              `A host port moves with its service. Point its clients to ${target.hostname}.`,
            ),
          ]),
      ...otherVersions
        .filter(({ node }) => node !== target.hostname)
        .map(({ volume, node }) =>
          consequence(
            'warn',
            `The volume ${volume} holds data from another version of the database and will stay on ${node}.`,
            `Switching the database to that version will move ${name} back to ${node}.`,
          ),
        ),
    ]
  })
}

/** Omits paths that are copied as part of another path. */
const listCopiedPaths = ({ paths }: MovePlan): MovePlan['paths'] => {
  const copied = paths.filter(
    ({ use, info }) => use === 'write' || (use === 'read' && info.target.kind === 'missing'),
  )
  return copied.filter((each) => !copied.some((other) => other !== each && isInFolder(each.path, other.path)))
}

function describePaths(plan: MovePlan): Consequence[] {
  const { source, target } = plan.nodes
  const copied = listCopiedPaths(plan)
  return plan.paths.flatMap((each): Consequence[] => {
    const { path, use, info } = each
    const exists = info.target.kind !== 'missing'
    if (use === 'system')
      return exists
        ? []
        : [
            consequence(
              'warn',
              `${target.hostname} lacks ${path}.`,
              'System paths are not copied, so create it there first.',
            ),
          ]
    if (use === 'shared') {
      const isLocal =
        isNetworkFileSystem(info.source.fileSystem) &&
        info.target.fileSystem !== null &&
        !isNetworkFileSystem(info.target.fileSystem)
      return [
        !exists || isLocal
          ? consequence(
              'warn',
              `The shared folder ${path} is not mounted on ${target.hostname}, and will not be copied.`,
              'Mount it there first, unless that node is the file server.',
            )
          : consequence('ok', `${path} is shared, so it will not be copied.`),
      ]
    }
    if (!copied.includes(each)) {
      if (copied.some((other) => isInFolder(path, other.path))) return []
      if (use === 'disposable')
        return [consequence('idle', `${path} will ${exists ? 'not be copied' : 'start empty'}.`)]
      return [
        info.target.kind === 'unknown'
          ? consequence('idle', `The read-only ${path} will be copied only if ${target.hostname} lacks it.`)
          : consequence('warn', `${target.hostname} has its own ${path}, which will be used as it is.`),
      ]
    }
    const setAside = consequence(
      info.target.kind === 'unknown' ? 'idle' : 'warn',
      `Any data that ${target.hostname} has in ${path} will be set aside.`,
      `It will be kept in a folder named ${SHARE_BEFORE_PREFIX}…, next to that path or, if that is a mount point, inside it.`,
    )
    const unknownType = consequence(
      'warn',
      `The file system of ${path} on ${source.hostname} is unknown.`,
      'If both nodes turn out to see the same files, they will not be copied.',
    )
    return [...(exists ? [setAside] : []), ...(info.source.fileSystem === null ? [unknownType] : [])]
  })
}

function describeData(plan: MovePlan, tools: MoveTools): Consequence[] {
  const { source, target } = plan.nodes
  const data = [
    ...plan.record.volumes.map((each) => each.source),
    ...listCopiedPaths(plan).map(({ path }) => path),
  ]
  if (data.length === 0) return []
  const { diskTotal = null, diskUsed = null } =
    tools.nodeMetrics().find(({ nodeId }) => nodeId === target.id) ?? {}
  return [
    consequence(
      'ok',
      `The data in ${formatList(data)} will be copied and verified by checksum.`,
      'File owners, permissions and links will be preserved.',
    ),
    consequence('idle', 'ACLs, extended attributes and anonymous volumes will not be copied.'),
    ...plan.staleVolumes.map((volume) =>
      consequence(
        'warn',
        `The data that ${target.hostname} has in ${volume} will be set aside.`,
        `It will be kept in a volume named ${volume}-before-….`,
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
