import type { Consequence } from '#shared/state/operation.ts'
import { commandLine } from '#shared/actions/index.ts'
import { shareAddress } from '#shared/storage/shareOptions.ts'
import type { ActionContext, PreviewBody } from '#core/actions/defineAction.ts'
import { consequence, pluralize, formatList } from '#core/actions/previewText.ts'
import { joinStackFilePreviews } from '#core/actions/stackFilePreviews.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import { planMigration, type MigrateAction, type MigrationPlan, proposeMigration } from './migrationPlan.ts'
import { movedSpec } from './switchVolume.ts'
import { getVolumeLocation } from '../volumes/volumeLocation.ts'
import { describeChownRisks } from './chownRisk.ts'
import { describeKeptPin, unpinnedSpec } from './unpinMigrated.ts'
import { findUnpinRisk } from '#shared/state/unpin.ts'

/** Throws the same errors as `planMigration`. */
export async function previewMigration(action: MigrateAction, context: ActionContext): Promise<PreviewBody> {
  const { engine, tools, signal } = context
  const state = await tools.clusterState(signal)
  const { volume, name } = action
  const plan = await planMigration(engine, state, action, tools, signal)
  await tools.preflight(await proposeMigration(plan, context), context)
  const { usage, services, copies, stops, keepRunning, pins } = plan
  const names = services.map((service) => service.name)
  const tasks = [...state.services.values()]
    .filter(({ id }) => services.some((service) => service.id === id))
    .reduce((sum, { running }) => sum + running, 0)
  const hostnames = usage.instances.map(({ node }) => node.hostname)
  const isRemoved = action.removeOld && hostnames.length > 0
  /** Removing a local volume deletes its files. The files of a network share stay on the file server. */
  const localInstances = usage.instances.filter((each) => getVolumeLocation(each) === null)
  const alreadyExists =
    Object.keys(action.options).length === 0 && Object.keys(plan.newVolume.options).length > 0
  const address = shareAddress(action.options)
  const creationText = `${name} will be created with the new options${address === null ? '' : ` and will point to ${address}`}`
  const body: PreviewBody = {
    subject: volume,
    title: `Migrate ${volume} to ${name}?`,
    intro: `${alreadyExists ? `${name} already exists and will not be changed` : creationText}. Services that use ${volume} will switch to ${name}.`,
    consequences: [
      ...plan.warnings.map((text) => consequence('warn', text)),
      ...pins.removed.flatMap((each) => findUnpinRisk(each) ?? []).map((risk) => consequence('warn', risk)),
      ...(await describeChownRisks(volume, plan, context)),
      ...pins.kept
        .flatMap((each) => describeKeptPin(each, state))
        .map(({ text }) => consequence('idle', text)),
      ...(plan.isShare
        ? [
            consequence(
              'ok',
              'The share will be tested before any service is changed.',
              action.createFolder === true
                ? 'The folder on the share will be created if it does not exist.'
                : '',
            ),
          ]
        : []),
      ...(stops.length === 0
        ? []
        : [
            consequence(
              'warn',
              `${formatList(stops.map((each) => each.name))} will be stopped until the copy is done.`,
              'This prevents writes during the copy.',
            ),
          ]),
      ...describeCopies(plan, action),
      ...(keepRunning.length === 0
        ? []
        : [
            consequence(
              'warn',
              `${formatList(keepRunning)} will keep running and may write data during the copy.`,
              'Data written after the copy starts may be missing from the new volume, and the copy cannot be verified.',
            ),
          ]),
      ...(services.length === 0
        ? [consequence('idle', 'No service mounts this volume.')]
        : [
            consequence(
              'busy',
              `${pluralize(services.length, 'service')} ${services.length === 1 ? 'will switch' : 'will switch one by one'} to the new volume: ${formatList(names)}.`,
              tasks === 0
                ? ''
                : `${pluralize(tasks, 'task')} will restart according to each service’s update settings.`,
            ),
          ]),
      isRemoved
        ? consequence(
            localInstances.length === 0 ? 'warn' : 'bad',
            `${volume} will be removed from ${formatList(hostnames)} after the migration.`,
            localInstances.length === 0
              ? 'Stopped containers that use the volume will also be removed. The files that the volume points to will be kept.'
              : 'The volume’s data will be deleted, along with any stopped containers that use the volume.',
          )
        : consequence(
            'ok',
            `${volume} and its data will be kept.`,
            'Remove the old volume once the new one works.',
          ),
      ...usage.unreachable.map(({ node, error }) =>
        consequence(
          'warn',
          `${node.hostname} cannot be reached, so its data will not be copied or removed.`,
          error.message,
        ),
      ),
    ],
    ...(plan.dataRisks.length > 0 && { dataRisks: plan.dataRisks }),
    commands: [
      ...commandLine({ ...action, removeOld: false }),
      ...names.map(
        (service) =>
          `docker service update --mount-rm … --mount-add type=volume,source=${name},target=… ${service}`,
      ),
      ...(action.removeOld ? commandLine(action).slice(-1) : []),
    ],
    confirm: `Migrate ${volume}`,
    destructive: isRemoved,
    typedName:
      isRemoved && localInstances.some((each) => !copies.includes(each) || keepRunning.length > 0)
        ? volume
        : null,
    note: isRemoved && localInstances.length > 0 ? 'Cannot be undone.' : describeUndo(plan, action),
  }
  const changes = services.map(({ id, spec, move }) => ({
    id,
    specs: [
      spec,
      movedSpec(pins.removed.some((each) => each.id === id) ? unpinnedSpec(spec) : spec, move),
    ] as const,
  }))
  return withStackFiles(body, context, action.stackFile, changes, (stack) => [
    `The stack file for ${stack} still references ${volume}.`,
    'Update the file too, or the next deploy will switch the services back to the old volume.',
  ])
}

/**
 * Extends a preview with the changes to each service's stack file.
 * @param getOutdatedWarning returns the warning to show if a stack file will not be updated
 */
export async function withStackFiles(
  body: PreviewBody,
  context: ActionContext,
  stackFile: boolean,
  changes: ReadonlyArray<{ readonly id: string; readonly specs: readonly [RawSpec, RawSpec] }>,
  getOutdatedWarning: (stack: string) => readonly [string, string],
): Promise<PreviewBody> {
  const previews = await Promise.all(
    changes.map(({ id, specs }) =>
      context.tools.stackFile.preview(context, { service: id, stackFile }, specs, body, getOutdatedWarning),
    ),
  )
  return joinStackFilePreviews(body, previews)
}

function describeCopies(
  { usage: { instances }, copies, inPlace, stops, newVolume: request }: MigrationPlan,
  { copy = false, volume, name }: MigrateAction,
): Consequence[] {
  const nodesOf = (volumes: typeof instances): string => formatList(volumes.map(({ node }) => node.hostname))
  const remaining = instances.filter((each) => !inPlace.includes(each))
  return [
    ...(inPlace.length === 0
      ? []
      : [
          consequence(
            'ok',
            remaining.length === 0
              ? 'Both volumes point to the same location, so nothing will be copied.'
              : `On ${nodesOf(inPlace)}, both volumes point to the same location, so nothing will be copied.`,
            `${name} will use the existing files.`,
          ),
        ]),
    ...copies.map(({ node, holders }) =>
      consequence(
        'busy',
        `The data on ${node.hostname} will be copied.`,
        holders.some(({ running }) => running) && stops.length === 0
          ? 'Running containers on this node are using the volume.'
          : '',
      ),
    ),
    ...(copies.length > 0 && getVolumeLocation(request) !== null
      ? [
          consequence(
            'idle',
            `If the target folder is empty, it will get the same owner and permissions as ${volume}.`,
            'A folder that already contains files will keep its permissions, so make sure the services can write to it.',
          ),
        ]
      : []),
    ...(copy && copies.length === 0 && inPlace.length === 0
      ? [consequence('idle', 'Nothing will be copied, because no reachable node has this volume.')]
      : []),
    ...(copy || remaining.length === 0
      ? []
      : [
          consequence(
            'warn',
            `Nothing will be copied, so services will see only the files that are already in ${name}, if any.`,
            `The data will stay in ${volume} on ${nodesOf(remaining)}.`,
          ),
        ]),
  ]
}

/** Explains how to undo the migration. Data cannot be copied back, because the copy target must be a new volume. */
function describeUndo(
  { usage: { instances }, inPlace }: MigrationPlan,
  { volume, name }: MigrateAction,
): string {
  return instances.length > 0 && inPlace.length === instances.length
    ? 'You can undo this by migrating again with the old mount options. Both volumes use the same files.'
    : `You can undo this by migrating ${name} back to ${volume} without copying the data. Data written after this migration will stay in ${name}.`
}
