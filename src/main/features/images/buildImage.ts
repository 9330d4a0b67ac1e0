// Builds an image on one node and pushes it, so that every node can pull it. Output goes to the operation's log.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import { engineRequest } from '../../core/docker/engineRequest.ts'
import { jsonOf } from '../../core/platform/jsonOf.ts'
import type { ActionOf } from '../../../shared/actions/index.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { preciseBytes } from '../../../shared/text/units.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { contextFor } from './buildContext.ts'
import { parseImage } from '../../core/docker/imageReference.ts'
import { takeSteps, type Step } from '../../core/actions/steps.ts'
import { buildOn, pushFrom, type Build } from './buildStream.ts'
import { pullImage } from '../../core/images/pullImage.ts'
import { dockerfileIn, imagesUsed } from './dockerfile.ts'
import { whileSpeaking } from '../../core/actions/whileSpeaking.ts'
import type { ImageTools } from './tools.ts'

export type BuildAction = ActionOf<'image.build'>

/** Errors: `input.invalid` if the context has expired or lacks the Dockerfile. The build itself runs in steps. */
export async function buildImage(
  engine: Engine,
  action: BuildAction,
  tools: ImageTools,
  signal: AbortSignal,
): Promise<Accepted> {
  const held = tools.context(action.context)
  const text = await dockerfileIn(held, action.dockerfile)
  const context = await contextFor(held, action.dockerfile)
  const nodeName = action.node === null ? 'the connected engine' : await nodeNamed(action.node, tools, signal)
  const on = async (each: AbortSignal): Promise<Engine> =>
    action.node === null ? engine : (await tools.nodeHost(action.node, each)).engine(each)
  let id = ''
  let digest = ''

  const build: Step = {
    title: `Build ${action.image} on ${nodeName}`,
    async *take(_, ending) {
      const files = `${context.files} ${context.files === 1 ? 'file' : 'files'}, ${preciseBytes(context.bytes)}`
      yield { detail: `Sending ${files}`, log: [`Sending ${files} to ${nodeName}`] }
      try {
        id = yield* whileSpeaking(async (say) => {
          const { dockerfile, target, args, secrets, image } = action
          const build = { context, dockerfile, target, args, secrets, image, node: nodeName }
          return buildFrom(await on(ending), text, build, tools.logins, say, ending)
        })
      } catch (error) {
        if (ending.aborted) return { state: 'stopped' }
        throw error
      }
      return {
        state: 'done',
        detail: id === '' ? 'Built' : `Built ${id.replace('sha256:', '').slice(0, 12)}`,
      }
    },
  }
  const push: Step = {
    title: `Push ${action.image}`,
    async *take(_, ending) {
      try {
        const login = await tools.logins(action.image)
        digest = yield* whileSpeaking(async (say) =>
          pushFrom(await on(ending), action.image, login, say, ending),
        )
      } catch (error) {
        if (ending.aborted) return { state: 'stopped' }
        throw error
      }
      return { state: 'done', detail: `Pushed as ${digest}` }
    },
  }
  const closing = {
    done: () => (action.push ? `Pushed ${action.image}@${digest}` : `Built ${action.image}`),
    standing: () =>
      id === ''
        ? 'No image was built'
        : digest === '' && action.push
          ? `The image is on ${nodeName} only`
          : 'The image was built',
  }
  return {
    target: { kind: 'image', id: null, name: action.image },
    follow: {
      kind: 'steps',
      run: (around, ending) => takeSteps(action.push ? [build, push] : [build], closing, around, ending),
    },
    warnings: [],
    undo: null,
    action,
  }
}

export async function nodeNamed(nodeId: string, tools: ActionTools, signal: AbortSignal): Promise<string> {
  const node = (await tools.picture(signal)).nodes.get(nodeId)
  if (node === undefined)
    throw new AppError('engine.notFound', 'The selected build node is not in this swarm.')
  return node.hostname
}

const login = z
  .object({ username: z.string(), password: z.string(), identitytoken: z.string() })
  .partial()
  .transform(({ username = '', password = '', identitytoken }) =>
    // BuildKit treats a password without a user name as a token.
    identitytoken ? { username: '', password: identitytoken } : { username, password },
  )

async function loginsFor(images: readonly string[], logins: ActionTools['logins']): Promise<Build['logins']> {
  const known = new Map<string, z.infer<typeof login>>()
  for (const image of images) {
    const found = await logins(image)
    const read = login.safeParse(jsonOf(Buffer.from(found ?? '', 'base64url').toString()))
    if (read.success && read.data.password !== '') known.set(parseImage(image).registry, read.data)
  }
  return known
}

/** Pulls base images if needed, then builds. Throws like `runBuild`. @param text the Dockerfile's content */
export async function buildFrom(
  engine: Engine,
  text: string,
  build: Omit<Build, 'logins' | 'pullBases'>,
  logins: ActionTools['logins'],
  say: (line: string) => void,
  signal: AbortSignal,
): Promise<string> {
  const bases = imagesUsed(text, build.args)
  await pullBases(engine, bases, logins, signal)
  const pullAll = async (): Promise<void> => {
    for (const image of bases) await pullImage(engine, image, logins, signal)
  }
  return buildOn(
    engine,
    { ...build, logins: await loginsFor(bases, logins), pullBases: pullAll },
    say,
    signal,
  )
}

const infoRecord = z.object({
  ServerVersion: z.string(),
  RegistryConfig: z.object({ IndexConfigs: z.record(z.string(), z.object({ Secure: z.boolean() })) }),
})

/**
 * Before Docker 23, BuildKit ignores `insecure-registries` and the certificates in /etc/docker/certs.d. It does
 * use images that the daemon has already pulled.
 */
async function pullBases(
  engine: Engine,
  images: readonly string[],
  logins: ActionTools['logins'],
  signal: AbortSignal,
): Promise<void> {
  const answer = await engineRequest(engine, { method: 'GET', path: '/info', about: 'the engine' }, signal)
  const { data: info } = infoRecord.safeParse(answer)
  const configs = info?.RegistryConfig.IndexConfigs ?? {}
  const isOld = Number.parseInt(info?.ServerVersion ?? '', 10) < 23
  for (const image of images) {
    const { registry } = parseImage(image)
    // Like newer Docker versions, use the local image if there is one.
    const look = { method: 'GET', path: `/images/${image}/json`, about: `image ${image}` } as const
    const isMissing = (): Promise<boolean> =>
      engineRequest(engine, look, signal).then(
        () => false,
        () => true,
      )
    if (configs[registry]?.Secure === false || (isOld && registry !== 'docker.io' && (await isMissing())))
      await pullImage(engine, image, logins, signal)
  }
}
