// Removes unused volumes from their nodes.
import { AppError } from '#shared/errors.ts'
import { overrideFix } from '#shared/fix.ts'
import { type ActionOf, commandLine } from '#shared/actions/index.ts'
import { volumeKind } from '#shared/storage/shareOptions.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import { readServiceMounts, type ServiceMounts } from '../mounts/serviceMounts.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { checkReachability } from '../../nodes/index.ts'
import { consequence, pluralize, formatList } from '#core/actions/previewText.ts'
import { resolveNodes } from './volumeUsage.ts'
import { runBatch } from '#core/actions/runBatch.ts'
import { findContainerError, listVolumeContainers, removeVolume, inspectVolume } from './volumeApi.ts'

export type RemoveVolumesAction = ActionOf<'volume.remove'>

/**
 * Throws AppError `volume.inUse` if a service mounts one of the volumes, because the service's next task would get an
 * empty volume. `force` skips this check, but never removes a volume that a running container uses. Checks every
 * node before it removes anything.
 */
export async function removeVolumes(
  engine: Engine,
  action: RemoveVolumesAction,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const targets = resolveTargets(await tools.clusterState(signal), action)
  const found = await inspectTargets(engine, targets, tools, signal)
  const refusal = findRefusal(await readServiceMounts(engine, signal), found, action)
  if (refusal) throw refusal
  let remaining = targets
  const removals = targets.map(({ node, name }) => ({
    title: `Remove ${name} from ${node.hostname}`,
    run: async (stepSignal: AbortSignal) => {
      const host = await tools.nodeHost(node.id, stepSignal)
      const wasRemoved = await removeVolume(
        await host.engine(stepSignal),
        name,
        action.force,
        stepSignal,
        async () => engine,
      )
      remaining = remaining.filter((each) => each.node !== node || each.name !== name)
      return wasRemoved
        ? ({ state: 'done', detail: 'Removed' } as const)
        : ({ state: 'skipped', detail: 'Already removed' } as const)
    },
  }))
  const names = listNames(targets)
  const subject = describeVolumes(names)
  const summarize = (): string =>
    `Removed ${names.filter((name) => !remaining.some((each) => each.name === name)).length} of ${pluralize(names.length, 'volume')}`
  return {
    target: { kind: 'volume', id: names.length === 1 ? subject : null, name: subject },
    follow: {
      kind: 'steps',
      run: (steps, stop) => runBatch(removals, summarize, steps, stop),
    },
    warnings: [],
    undo: null,
    action: { ...action, volumes: targets.map(({ node, name: each }) => ({ node: node.id, name: each })) },
  }
}

/** Throws AppError `volume.inUse` if a service mounts one of the volumes. The error lists those services. */
export async function assertNotMounted(
  engine: Engine,
  names: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const error = findMountError(await readServiceMounts(engine, signal), names)
  if (error) throw error
}

function findMountError(mounts: ServiceMounts, names: readonly string[]): AppError | undefined {
  const name = names.find((each) => mounts.has(each))
  if (name === undefined) return undefined
  const users = mounts.get(name) ?? []
  const services = [...new Set(users.map((service) => service.name))]
  const message = `${name} cannot be removed: ${formatList(services, 3)} ${services.length === 1 ? 'mounts' : 'mount'} it.`
  return new AppError('volume.inUse', message, {
    hint: 'Unmount the volume first.',
    details: { services },
    fixes: users.slice(0, 3).map(({ name: service, target }) => ({
      kind: 'action',
      label: `Unmount ${target} from ${service}…`,
      action: { kind: 'volume.unmount', service, target },
    })),
  })
}

/** The override comes last, so that the user is not offered one that cannot help. */
function findRefusal(
  mounts: ServiceMounts,
  found: Awaited<ReturnType<typeof inspectTargets>>,
  { force }: RemoveVolumesAction,
): AppError | undefined {
  const findHolders = (removeStopped: boolean) =>
    found.flatMap((each) =>
      each.kind === 'unreached'
        ? new AppError(
            each.error.code,
            `${each.node.hostname} cannot be reached, so no volume is removed. ${each.error.message}`,
            {
              hint: each.error.hint,
              cause: each.error,
              ...(each.error.details && { details: each.error.details }),
            },
          )
        : (findContainerError(`${each.name} on ${each.node.hostname}`, each.holders, removeStopped) ?? []),
    )[0]
  if (force) return findHolders(true)
  const stopped = findHolders(false)
  return (
    findMountError(
      mounts,
      found.map(({ name }) => name),
    ) ??
    findHolders(true) ??
    (stopped &&
      AppError.fromData({
        ...stopped.toData(),
        hint: 'Swarm keeps them for their logs.',
        fixes: [overrideFix('force', 'Also remove the stopped containers and their logs')],
      }))
  )
}

const listNames = (volumes: ReadonlyArray<{ readonly name: string }>): string[] => [
  ...new Set(volumes.map(({ name }) => name)),
]

const describeVolumes = (names: readonly string[]): string =>
  names.length === 1 ? (names[0] ?? '') : pluralize(names.length, 'volume')

const resolveTargets = (state: ClusterState, { volumes }: RemoveVolumesAction) =>
  volumes
    .map(({ node, name }) => ({ node: resolveNodes(state, [node])[0], name }))
    .flatMap(({ node, name }) => (node === undefined ? [] : [{ node, name }]))

const inspectTargets = (
  engine: Engine,
  targets: ReturnType<typeof resolveTargets>,
  tools: ActionTools,
  signal: AbortSignal,
) =>
  Promise.all(
    targets.map(async ({ node, name }) => {
      const reachability = await checkReachability(tools, node.id, signal)
      if (reachability.kind === 'failed')
        return { kind: 'unreached', node, name, error: reachability.error } as const
      const nodeEngine = await (await tools.nodeHost(node.id, signal)).engine(signal)
      const [volume, holders] = await Promise.all([
        inspectVolume(nodeEngine, name, signal),
        listVolumeContainers(nodeEngine, name, signal, async () => engine),
      ])
      return { kind: 'reached', node, name, volume, holders } as const
    }),
  )

export async function previewRemove(
  engine: Engine,
  state: ClusterState,
  action: RemoveVolumesAction,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const targets = resolveTargets(state, action)
  const mounts = await readServiceMounts(engine, signal)
  const found = await inspectTargets(engine, targets, tools, signal)
  const reached = found.filter((each) => each.kind === 'reached')
  const names = listNames(targets)
  const serviceNames = [
    ...new Set(names.flatMap((name) => (mounts.get(name) ?? []).map((service) => service.name))),
  ]
  const refusal = findRefusal(mounts, found, action)
  const stopped = reached.flatMap(({ holders }) => holders)
  const kinds = reached.flatMap(({ node, name, volume }) =>
    volume ? { node, name, kind: volumeKind(volume.Driver, volume.Options) } : [],
  )
  const local = kinds.filter(({ kind }) => !['nfs', 'cifs', 'bind'].includes(kind))
  const kept = Map.groupBy(
    kinds.filter((each) => !local.includes(each)),
    ({ kind }) => (kind === 'bind' ? 'in the host folder' : 'on the share'),
  )
  const subject = describeVolumes(names)
  const consequences = [
    serviceNames.length > 0 &&
      consequence(
        'bad',
        `${formatList(serviceNames, 3)} ${serviceNames.length === 1 ? 'mounts' : 'mount'} the volume.`,
        'The service’s next task will start with a new, empty volume.',
      ),
    local.length > 0 &&
      consequence(
        'bad',
        `The data in ${formatList(listNames(local), 10)} will be lost.`,
        `On ${formatList([...new Set(local.map(({ node }) => node.hostname))], 6)}.`,
      ),
    ...[...kept].map(([location, group]) =>
      consequence('ok', `The files of ${formatList(listNames(group))} will be kept ${location}.`),
    ),
    stopped.length > 0 &&
      consequence('idle', `${pluralize(stopped.length, 'stopped task container')} will be removed.`, ''),
  ]
  const hostnames = formatList(
    targets.map(({ node }) => node.hostname),
    6,
  )
  return {
    subject,
    title: `Remove ${subject}?`,
    intro: names.length === 1 && !refusal ? `Remove the volume from ${hostnames}.` : '',
    consequences: refusal ? [] : consequences.flatMap((each) => each || []),
    commands: commandLine(action),
    confirm: `Remove ${subject}`,
    destructive: true,
    typedName: local.length > 0 && !refusal ? subject : null,
    note: refusal ? null : 'Cannot be undone.',
    ...(refusal && { refusal: refusal.toData() }),
  }
}
