// Previews adding a mount to a service, or removing one.
import { AppError } from '#shared/errors.ts'
import type { Consequence } from '#shared/state/operation.ts'
import { shareAddress, volumeKind } from '#shared/storage/shareOptions.ts'
import { commandLine } from '#shared/actions/index.ts'
import type { ActionContext, PreviewBody } from '#core/actions/defineAction.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import {
  describeRollingUpdate,
  loadServiceContext,
  summarizeSpec,
  type ServiceContext,
  toSpecChange,
} from '../../services/index.ts'
import { resolveVolumeOptions } from '../volumes/resolveVolumeOptions.ts'
import { mountAt, mountedSpec, unmountedSpec, type MountAction, type UnmountAction } from './mountVolume.ts'
import type { VolumeUsage } from '../volumes/volumeUsage.ts'
import { isSameVolume, type VolumeSpec } from '../volumes/volumeApi.ts'

/** Throws the same errors as `mountVolume`. */
export async function previewMount(action: MountAction, context: ActionContext): Promise<PreviewBody> {
  const { engine, tools, signal } = context
  const state = await tools.clusterState(signal)
  const { name, target, readOnly } = action
  const [serviceContext, { volumeSpec, usage: volume }] = await Promise.all([
    loadServiceContext(engine, state, action.service, signal),
    resolveVolumeOptions(engine, state, action, tools, signal),
  ])
  const specs = [serviceContext.raw.Spec, mountedSpec(serviceContext.raw.Spec, action, volumeSpec)] as const
  const service = serviceContext.service.name
  const kind = volumeKind(volumeSpec.driver, volumeSpec.options)
  const body = {
    subject: service,
    title: `Mount ${name} in ${service}?`,
    intro: `The volume will be mounted at ${target}${readOnly ? ', read-only' : ''}.`,
    consequences: [
      ...describeContents(volumeSpec, volume, serviceContext),
      ...(action.noCopy === undefined && (kind === 'nfs' || kind === 'cifs')
        ? [
            consequence(
              'idle',
              action.createFolder === true
                ? 'The folder will be created if it does not exist, and the share will be tested first.'
                : 'The share will be tested first.',
              kind === 'cifs'
                ? ''
                : 'Unless it is exported with no_root_squash, the mount gets nocopy, and the image’s files are not copied to it.',
            ),
          ]
        : []),
      ...describeRollingUpdate(serviceContext, summarizeSpec(serviceContext.raw.Spec).update),
    ],
    commands: commandLine({
      ...action,
      driver: volumeSpec.driver,
      options: { ...volumeSpec.options },
      service,
    }),
    confirm: `Mount ${name}`,
    note: 'You can undo this by unmounting the volume.',
  }
  await tools.preflight({ services: [toSpecChange(serviceContext.raw, specs[1])] }, context)
  return tools.stackFile.preview(context, action, specs, body, (stack) => [
    `The stack file for ${stack} does not include this mount.`,
    'Add the mount to the stack file too, or the next deploy will remove it.',
  ])
}

function describeContents(
  volumeSpec: VolumeSpec,
  { instances }: VolumeUsage,
  { service }: ServiceContext,
): Consequence[] {
  const { name, driver, options } = volumeSpec
  const isShared = ['nfs', 'cifs'].includes(volumeKind(driver, options))
  const conflictingInstances = instances.filter(
    (each) => !isSameVolume({ Name: name, Driver: each.driver, Options: { ...each.options } }, volumeSpec),
  )
  const existing = instances.map(({ node }) => node.hostname)
  return [
    isShared
      ? consequence('ok', `Every task will see the same files from ${shareAddress(options) ?? 'the share'}.`)
      : consequence(
          service.desired > 1 ? 'warn' : 'idle',
          'Each node has a separate volume, so a task will see only the data on its own node.',
          existing.length === 0
            ? 'No node has this volume yet, so it will start empty on each node.'
            : `The volume currently exists on ${formatList(existing)}.`,
        ),
    ...(conflictingInstances.length === 0
      ? []
      : [
          consequence(
            'warn',
            `${formatList(conflictingInstances.map(({ node }) => node.hostname))} ${conflictingInstances.length === 1 ? 'has' : 'have'} a volume named ${name} with different options.`,
            'Tasks there will use the existing volume and ignore the new options. Choose another name, or remove that volume first.',
          ),
        ]),
  ]
}

/** Throws AppError `engine.notFound` if nothing is mounted at the target path. */
export async function previewUnmount(action: UnmountAction, context: ActionContext): Promise<PreviewBody> {
  const { engine, tools, signal } = context
  const serviceContext = await loadServiceContext(
    engine,
    await tools.clusterState(signal),
    action.service,
    signal,
  )
  const { Spec: spec } = serviceContext.raw
  const specs = [spec, unmountedSpec(spec, action.target)] as const
  const existing = mountAt(spec, action.target)
  if (existing === undefined)
    throw new AppError('internal', 'The mount is unexpectedly missing from the service spec.')
  const service = serviceContext.service.name
  const source = existing.Source ?? ''
  const isVolume = (existing.Type ?? 'volume') === 'volume'
  const body = {
    subject: service,
    title: `Unmount ${source === '' ? action.target : source} from ${service}?`,
    intro: `After unmounting, ${action.target} will contain only the files from the image.`,
    consequences: [
      ...(isVolume && source !== ''
        ? [consequence('ok', `${source} and its data will be kept.`)]
        : isVolume
          ? [consequence('warn', 'This volume is anonymous, so future tasks cannot reuse it.')]
          : []),
      ...describeRollingUpdate(serviceContext, summarizeSpec(spec).update),
    ],
    commands: commandLine({ ...action, service }),
    confirm: 'Unmount',
    note: 'You can undo this by rolling back the service.',
  }
  await tools.preflight({ services: [toSpecChange(serviceContext.raw, specs[1])] }, context)
  // Hide the option to update the stack file, because rolling back the service would not revert the file.
  const { stackFile: _, ...preview } = await tools.stackFile.preview(
    context,
    action,
    specs,
    body,
    (stack) => [
      `The stack file for ${stack} still includes this mount.`,
      'Remove the mount from the file too, or the next deploy will add it back.',
    ],
  )
  return preview
}
