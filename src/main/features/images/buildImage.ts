// Builds an image on one node and pushes it, so that every node can pull it. Output goes to the operation's log.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { tryParseJson } from '#core/platform/tryParseJson.ts'
import type { ActionOf } from '#shared/actions/index.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { applyIgnoreFile } from './buildContext.ts'
import { parseImage } from '#core/docker/imageReference.ts'
import { readInfo } from '#core/docker/api/system.ts'
import { inspectImage } from '#core/docker/api/images.ts'
import { runSteps, type Step } from '#core/actions/steps.ts'
import { repositoryOf } from '#core/images/repoDigests.ts'
import { runBuild, pushImage, type BuildOptions } from './buildStream.ts'
import { pullImage } from '#core/images/pullImage.ts'
import { readDockerfile, findBaseImages } from './dockerfile.ts'
import { streamOutput } from '#core/actions/streamOutput.ts'
import type { ImageTools } from './imageTools.ts'

export type BuildAction = ActionOf<'image.build'>

/** Starts the build. Throws AppError `input.invalid` if the build context has expired or lacks the Dockerfile. */
export async function buildImage(
  engine: Engine,
  action: BuildAction,
  tools: ImageTools,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const fullContext = tools.context(action.context)
  const text = await readDockerfile(fullContext, action.dockerfile)
  const context = await applyIgnoreFile(fullContext, action.dockerfile)
  const nodeName =
    action.node === null ? 'the connected Docker host' : await getNodeName(action.node, tools, signal)
  const getBuildEngine = async (each: AbortSignal): Promise<Engine> =>
    action.node === null ? engine : (await tools.nodeHost(action.node, each)).engine(each)
  let id = ''
  let digest = ''

  const build: Step = {
    title: `Build ${action.image} on ${nodeName}`,
    async *run(_, stepSignal) {
      try {
        id = yield* streamOutput(async (log) => {
          const { dockerfile, target, args, secrets, image } = action
          const build = {
            context,
            dockerfile,
            target,
            args,
            secrets,
            image,
            node: nodeName,
            cacheKey: repositoryOf(image),
          }
          return buildDockerfile(await getBuildEngine(stepSignal), text, build, tools.logins, log, stepSignal)
        })
      } catch (error) {
        if (stepSignal.aborted) return { state: 'stopped' }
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
    async *run(_, stepSignal) {
      try {
        const registryAuth = await tools.logins(action.image)
        digest = yield* streamOutput(async (log) =>
          pushImage(await getBuildEngine(stepSignal), action.image, registryAuth, log, stepSignal),
        )
      } catch (error) {
        if (stepSignal.aborted) return { state: 'stopped' }
        throw error
      }
      return { state: 'done', detail: `Pushed as ${digest}` }
    },
  }
  const summary = {
    done: () => (action.push ? `Pushed ${action.image}@${digest}` : `Built ${action.image}`),
    describeState: () =>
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
      run: (stepTools, stepSignal) =>
        runSteps(action.push ? [build, push] : [build], summary, stepTools, stepSignal),
    },
    warnings: [],
    undo: null,
    action,
  }
}

export async function getNodeName(nodeId: string, tools: ActionTools, signal: AbortSignal): Promise<string> {
  const node = (await tools.clusterState(signal)).nodes.get(nodeId)
  if (node === undefined)
    throw new AppError('engine.notFound', 'The selected build node is not in this swarm.')
  return node.hostname
}

const credentialsSchema = z
  .object({ username: z.string(), password: z.string(), identitytoken: z.string() })
  .partial()
  .transform(({ username = '', password = '', identitytoken }) =>
    // BuildKit treats a password without a user name as a token.
    identitytoken ? { username: '', password: identitytoken } : { username, password },
  )

async function collectCredentials(
  images: readonly string[],
  getRegistryAuth: ActionTools['logins'],
): Promise<BuildOptions['logins']> {
  const credentialsByRegistry = new Map<string, z.infer<typeof credentialsSchema>>()
  for (const image of images) {
    const found = await getRegistryAuth(image)
    const parsed = credentialsSchema.safeParse(tryParseJson(Buffer.from(found ?? '', 'base64url').toString()))
    if (parsed.success && parsed.data.password !== '')
      credentialsByRegistry.set(parseImage(image).registry, parsed.data)
  }
  return credentialsByRegistry
}

/**
 * Pulls base images if needed, builds the image and returns its ID. Errors from `runBuild` are passed on.
 * @param text the Dockerfile's content
 */
export async function buildDockerfile(
  engine: Engine,
  text: string,
  build: Omit<BuildOptions, 'logins' | 'pullBases'>,
  getRegistryAuth: ActionTools['logins'],
  log: (line: string) => void,
  signal: AbortSignal,
): Promise<string> {
  const bases = findBaseImages(text, build.args)
  await pullBases(engine, bases, getRegistryAuth, signal)
  const pullAll = async (): Promise<void> => {
    for (const image of bases) await pullImage(engine, image, getRegistryAuth, signal)
  }
  return runBuild(
    engine,
    { ...build, logins: await collectCredentials(bases, getRegistryAuth), pullBases: pullAll },
    log,
    signal,
  )
}

const infoRecord = z.object({
  ServerVersion: z.string(),
  RegistryConfig: z.object({ IndexConfigs: z.record(z.string(), z.object({ Secure: z.boolean() })) }),
})

/**
 * Before Docker 23, BuildKit ignores `insecure-registries` and the certificates in /etc/docker/certs.d, so it
 * cannot pull from some private registries. This function pulls such base images through the daemon instead.
 */
async function pullBases(
  engine: Engine,
  images: readonly string[],
  getRegistryAuth: ActionTools['logins'],
  signal: AbortSignal,
): Promise<void> {
  const response = await readInfo(engine, signal, { about: 'the engine', noTimeout: true })
  const { data: info } = infoRecord.safeParse(response)
  const configs = info?.RegistryConfig.IndexConfigs ?? {}
  const isBeforeDocker23 = Number.parseInt(info?.ServerVersion ?? '', 10) < 23
  for (const image of images) {
    const { registry } = parseImage(image)
    // Before Docker 23, pull from a secure registry only if the image is missing locally. This matches later
    // versions, which prefer a local base image.
    const isMissing = (): Promise<boolean> =>
      inspectImage(engine, image, signal, { noTimeout: true }).then(
        () => false,
        () => true,
      )
    if (
      configs[registry]?.Secure === false ||
      (isBeforeDocker23 && registry !== 'docker.io' && (await isMissing()))
    )
      await pullImage(engine, image, getRegistryAuth, signal)
  }
}
