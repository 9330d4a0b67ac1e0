// What one more mount of a service, or one less, would do.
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

/** Errors: those the mount itself would be refused with. */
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
    intro: `Its containers find it at ${target}${readOnly ? ', to read only' : ''}.`,
    consequences: [...contents(wish, volume, scene), ...replacement(scene, specFacts(scene.raw.Spec).update)],
    commands: commandLine({ ...action, driver: wish.driver, options: { ...wish.options }, service }),
    confirm: `Mount ${name}`,
    destructive: false,
    typedName: null,
    note: 'Can be undone by taking it out again.',
  }
  return tools.stackFile.preview(asked, action, specs, body, (stack) => [
    `The file of stack ${stack} does not name this mount.`,
    'Add it there too, or its next deploy takes it out.',
  ])
}

/** What the containers will find there. */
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
          'Each node has its own: a task sees what was written on its node only.',
          there.length === 0
            ? 'No node has it yet; each begins with an empty one.'
            : `Now it is on ${listed(there)}.`,
        ),
    ...(others.length === 0
      ? []
      : [
          consequence(
            'warn',
            `${listed(others.map(({ node }) => node.hostname))} ${others.length === 1 ? 'has' : 'have'} a ${name} with other options.`,
            'Tasks there use the one that is there. Choose another name, or remove it first.',
          ),
        ]),
  ]
}

/** Errors: `engine.notFound` where nothing is mounted there. */
export async function previewUnmount(action: UnmountAction, asked: Asked): Promise<PreviewBody> {
  const { engine, tools, signal } = asked
  const scene = await serviceScene(engine, await tools.picture(signal), action.service, signal)
  const { Spec: spec } = scene.raw
  const specs = [spec, unmountedSpec(spec, action.target)] as const
  const there = mountAt(spec, action.target)
  if (there === undefined) throw new AppError('internal', 'The mount is there and is not.')
  const service = scene.service.name
  const source = there.Source ?? ''
  const isVolume = (there.Type ?? 'volume') === 'volume'
  const body = {
    subject: service,
    title: `Take ${source === '' ? action.target : source} out of ${service}?`,
    intro: `Its containers no longer have it at ${action.target}; they find there what the image brings.`,
    consequences: [
      ...(isVolume && source !== ''
        ? [consequence('ok', `${source} stays, with what is in it.`)]
        : isVolume
          ? [consequence('warn', 'Its volume has no name: the next tasks do not find it again.')]
          : []),
      ...replacement(scene, specFacts(spec).update),
    ],
    commands: commandLine({ ...action, service }),
    confirm: 'Unmount',
    destructive: false,
    typedName: null,
    note: 'Can be undone with Roll back.',
  }
  // Roll back would not restore the file, so the dialog does not offer to change it.
  const { stackFile: _, ...preview } = await tools.stackFile.preview(asked, action, specs, body, (stack) => [
    `The file of stack ${stack} still names this mount.`,
    'Remove it there too, or the next deploy mounts it again.',
  ])
  return preview
}
