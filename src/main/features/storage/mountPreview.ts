// Previews adding a mount to a service, or removing one.
import { AppError } from '../../../shared/errors.ts'
import type { Consequence } from '../../../shared/model/operation.ts'
import { shareAddress, volumeKind } from '../../../shared/storage/shareOptions.ts'
import { commandLine } from '../../../shared/actions/index.ts'
import type { Asked, PreviewBody } from '../../core/actions/define.ts'
import { consequence, listed } from '../../core/actions/consequence.ts'
import { replacement, serviceScene, specFacts, type ServiceScene } from '../services/index.ts'
import { mountWish } from './mountWish.ts'
import { mountAt, mountedSpec, unmountedSpec, type MountAction, type UnmountAction } from './mountVolume.ts'
import type { VolumeScene } from './storageScene.ts'
import { isSameVolume, type VolumeWish } from './volumeVerbs.ts'

/** Throws the same errors as `mountVolume`. */
export async function previewMount(action: MountAction, asked: Asked): Promise<PreviewBody> {
  const { engine, tools, signal } = asked
  const state = await tools.picture(signal)
  const { name, target, readOnly } = action
  const [scene, { wish, scene: volume }] = await Promise.all([
    serviceScene(engine, state, action.service, signal),
    mountWish(engine, state, action, tools, signal),
  ])
  const specs = [scene.raw.Spec, mountedSpec(scene.raw.Spec, action, wish)] as const
  const service = scene.service.name
  const body = {
    subject: service,
    title: `Mount ${name} in ${service}?`,
    intro: `The volume is mounted at ${target}${readOnly ? ', read-only' : ''}.`,
    consequences: [...contents(wish, volume, scene), ...replacement(scene, specFacts(scene.raw.Spec).update)],
    commands: commandLine({ ...action, driver: wish.driver, options: { ...wish.options }, service }),
    confirm: `Mount ${name}`,
    destructive: false,
    typedName: null,
    note: 'You can undo this by unmounting it.',
  }
  return tools.stackFile.preview(asked, action, specs, body, (stack) => [
    `The file of stack ${stack} does not include this mount.`,
    'Add it to the file too, or the next deploy will remove it.',
  ])
}

function contents(wish: VolumeWish, { held }: VolumeScene, { service }: ServiceScene): Consequence[] {
  const { name, driver, options } = wish
  const isShared = ['nfs', 'cifs'].includes(volumeKind(driver, options))
  const others = held.filter(
    (each) => !isSameVolume({ Name: name, Driver: each.driver, Options: { ...each.options } }, wish),
  )
  const there = held.map(({ node }) => node.hostname)
  return [
    isShared
      ? consequence('ok', `Every task sees the same files, from ${shareAddress(options) ?? 'the share'}.`)
      : consequence(
          service.desired > 1 ? 'warn' : 'idle',
          'Each node has a separate volume, so a task sees only the data on its own node.',
          there.length === 0
            ? 'No node has it yet, so it starts empty on each node.'
            : `It currently exists on ${listed(there)}.`,
        ),
    ...(others.length === 0
      ? []
      : [
          consequence(
            'warn',
            `${listed(others.map(({ node }) => node.hostname))} ${others.length === 1 ? 'has' : 'have'} a volume named ${name} with different options.`,
            'Tasks there will use the existing volume. Choose another name, or remove that volume first.',
          ),
        ]),
  ]
}

/** Errors: `engine.notFound` if nothing is mounted at the target. */
export async function previewUnmount(action: UnmountAction, asked: Asked): Promise<PreviewBody> {
  const { engine, tools, signal } = asked
  const scene = await serviceScene(engine, await tools.picture(signal), action.service, signal)
  const { Spec: spec } = scene.raw
  const specs = [spec, unmountedSpec(spec, action.target)] as const
  const there = mountAt(spec, action.target)
  if (there === undefined)
    throw new AppError('internal', 'The mount is unexpectedly missing from the service spec.')
  const service = scene.service.name
  const source = there.Source ?? ''
  const isVolume = (there.Type ?? 'volume') === 'volume'
  const body = {
    subject: service,
    title: `Unmount ${source === '' ? action.target : source} from ${service}?`,
    intro: `Containers will see the image’s own content at ${action.target} instead.`,
    consequences: [
      ...(isVolume && source !== ''
        ? [consequence('ok', `${source} is kept, with its data.`)]
        : isVolume
          ? [consequence('warn', 'This volume is anonymous, so future tasks cannot reuse it.')]
          : []),
      ...replacement(scene, specFacts(spec).update),
    ],
    commands: commandLine({ ...action, service }),
    confirm: 'Unmount',
    destructive: false,
    typedName: null,
    note: 'You can undo this by rolling back the service.',
  }
  // Roll back would not restore the file, so the dialog does not offer to change it.
  const { stackFile: _, ...preview } = await tools.stackFile.preview(asked, action, specs, body, (stack) => [
    `The file of stack ${stack} still includes this mount.`,
    'Remove it from the file too, or the next deploy will mount it again.',
  ])
  return preview
}
