// Update a service to another image.
import type { ActionOf } from '../../shared/actions/index.ts'
import type { Engine } from '../engine/engine.ts'
import { withoutDigest } from '../../shared/words.ts'
import { parseImage } from '../images/imageReference.ts'
import { resolveImage, type ResolvedImage } from '../images/resolveImage.ts'
import { ownLoginOf } from '../registries/ownLogin.ts'
import type { RegistryLogins } from '../registries/registryLogin.ts'
import { movedMeanwhile } from './changeService.ts'
import { changeWithFile, previewWithFile } from './changeWithFile.ts'
import { stepFor } from './databaseVersion.ts'
import { imageOf, readService, type RawService, type RawSpec } from '../live/rawService.ts'
import { defineAction, type Asked, type PreviewBody } from '../actions/define.ts'
import { consequence } from '../actions/consequence.ts'
import type { ServiceScene } from './scene.ts'
import { replacement } from './replacement.ts'
import { specFacts } from './specFacts.ts'
import { unattended } from './unattended.ts'
import { familiarImage } from '../images/imageReference.ts'

export type ImageAction = ActionOf<'service.image'>

export interface ChosenImage {
  /** The spec with this image, its digest and platforms. */
  readonly into: (spec: RawSpec) => RawSpec
  /** To send along; undefined: the service keeps the one it has. */
  readonly login: string | undefined
  readonly warningsOn: (before: RawService) => string[]
}

/** Looks an image up for a service that is there. */
export async function chosenImage(
  engine: Engine,
  { image: asked, withRegistryAuth }: Pick<ImageAction, 'image' | 'withRegistryAuth'>,
  logins: RegistryLogins,
  signal: AbortSignal,
): Promise<ChosenImage> {
  // Known here, it helps to look the image up; it goes along only where that is asked for.
  const known = await logins(asked)
  const resolved = await resolveImage(engine, asked, known ?? undefined, signal)
  return {
    into: (spec) => withImage(spec, resolved),
    login: withRegistryAuth && resolved.isLoginRefused !== true ? (known ?? undefined) : undefined,
    warningsOn: (before) => [
      ...(withRegistryAuth && known === null
        ? [
            ownLoginOf(before, asked) === null
              ? 'This machine has no login for that registry; the nodes pull without one.'
              : 'This machine has no login for that registry; the service keeps the one it has.',
          ]
        : []),
      ...(resolved.warning === null ? [] : [resolved.warning]),
    ],
  }
}

/** The spec with another image; everything else as it was. */
export function withImage(spec: RawSpec, { image, platforms }: ResolvedImage): RawSpec {
  const { TaskTemplate: template } = spec
  return {
    ...spec,
    TaskTemplate: {
      ...template,
      ContainerSpec: { ...template.ContainerSpec, Image: image },
      ...(platforms === null ? {} : { Placement: { ...template.Placement, Platforms: platforms } }),
    },
  }
}

/** Errors: `engine.conflict` where the image is another than `from` by now. */
export function imagePreview(action: ImageAction, scene: ServiceScene): PreviewBody {
  const { name } = scene.service
  const now = imageOf(scene.raw.Spec)
  if (action.from !== undefined && action.from !== now)
    throw movedMeanwhile(`The image of ${name}`, action.from, now)
  const asked = familiarImage(action.image)
  const facts = specFacts(scene.raw.Spec)
  return {
    title: `Update ${name} to ${withoutDigest(asked)}?`,
    intro: '',
    consequences: [
      consequence(
        'idle',
        `Now it runs ${withoutDigest(now)}.`,
        'The tag is looked up once, so that every node runs the same image.',
      ),
      ...replacement(scene, facts.update),
      ...(action.withRegistryAuth
        ? [
            consequence(
              'idle',
              'This machine’s registry login is sent along.',
              'The nodes use it to pull the image.',
            ),
          ]
        : ownLoginOf(scene.raw, action.image) === null
          ? [
              consequence(
                'idle',
                `The nodes pull from ${parseImage(action.image).registry} without a login.`,
                `One that the service has is for ${parseImage(now).registry} and does not go there.`,
              ),
            ]
          : []),
    ],
    confirm: `Update ${name}`,
    destructive: false,
    typedName: null,
    note: 'Can be undone with Roll back.',
    unattended: unattended(scene),
  }
}

/** Errors: `engine.conflict` where the image is another than `from`. */
function reimaged(spec: RawSpec, { image: asked, from }: ImageAction): RawSpec {
  const now = imageOf(spec)
  if (from !== undefined && from !== now) throw movedMeanwhile(`The image of ${spec.Name}`, from, now)
  // As a stack's file has it: the digest is looked up with each deploy.
  return withImage(spec, { image: asked, platforms: null, warning: null })
}

export const image = defineAction<'service.image'>({
  preview: async (later, asked) => {
    const wish = await presentWish(later, asked)
    return previewWithFile(
      asked,
      wish,
      (spec) => reimaged(spec, wish),
      (scene) => imagePreview(wish, scene),
    )
  },
  /**
   * Changes ContainerSpec.Image, and Placement.Platforms as the docker CLI does. The login that the service has is kept for
   * images of its registry, unless this machine's is asked for and there is one.
   */
  run: async (later, asked) => {
    const { engine, tools, signal } = asked
    const wish = await presentWish(later, asked)
    return changeWithFile(asked, wish, {
      apply: (spec) => reimaged(spec, wish),
      image: await chosenImage(engine, wish, tools.logins, signal),
      undo: (before, after) => imageBefore(before, after, wish),
      done: (before) => ({ ...wish, service: before.Name, from: imageOf(before) }),
    })
  },
})

/** With the image that is the newest by now, where that is asked for. @throws AppError `engine.notFound` */
async function presentWish(wish: ImageAction, { engine, tools, signal }: Asked): Promise<ImageAction> {
  // A service that is not there should say so before a registry is asked.
  const { Spec: spec } = await readService(engine, wish.service, signal)
  if (wish.newest === undefined) return wish
  if (wish.newest === 'build') return { ...wish, image: withoutDigest(imageOf(spec)), newest: undefined }
  const image = await tools.newestImage(
    withoutDigest(imageOf(spec)),
    stepFor(spec, wish.newest),
    signal,
    wish.except,
  )
  return { ...wish, image, newest: undefined, except: undefined }
}

function imageBefore(before: RawSpec, after: RawSpec, { stackFile }: ImageAction): ImageAction | null {
  const [was, is] = [imageOf(before), imageOf(after)]
  if (was === is || was === '') return null
  // The service may have lost its login for the registry before by then.
  const withRegistryAuth = parseImage(was).registry !== parseImage(is).registry
  return { kind: 'service.image', service: before.Name, image: was, from: is, withRegistryAuth, stackFile }
}
