// Builds and pushes images through the Engine API, streams the output, and explains failures.
import { posix } from 'node:path'
import { pipeline, type Readable } from 'node:stream'
import { createGzip } from 'node:zlib'
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { optionFix } from '#shared/fix.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import { pluralize } from '#core/actions/previewText.ts'
import { createTarStream } from '#core/docker/tar.ts'
import type { Engine } from '#core/docker/engine.ts'
import { jsonLines } from '#core/state/read/jsonLines.ts'
import { getStreamError } from '#core/docker/streamError.ts'
import { toSwarmError } from '#core/docker/swarmError.ts'
import { parseImage } from '#core/docker/imageReference.ts'
import { startBuild, startPush } from '#core/docker/api/builds.ts'
import { createBuildMask, type BuildValues } from './buildMask.ts'
import type { BuildProgress } from './buildProgress.ts'
import type { BuildSession } from './session/buildSession.ts'
import type { UploadOptions } from './session/contextUpload.ts'
import { classifyPullFailure, needsCredentials } from '#core/images/pullFailure.ts'

const streamMessage = z.looseObject({
  stream: z.string().nullish(),
  status: z.string().nullish(),
  id: z.string().nullish(),
  progressDetail: z.looseObject({ current: z.number().nullish(), total: z.number().nullish() }).nullish(),
  aux: z
    .union([z.string(), z.looseObject({ ID: z.string().nullish(), Digest: z.string().nullish() })])
    .nullish(),
})

export interface BuildOptions extends BuildValues, UploadOptions {
  readonly target: string | undefined
  readonly image: string
  readonly labels?: Readonly<Record<string, string>>
  /** If true, the build pulls its base images even if the node has them. */
  readonly pull?: boolean
  readonly noCache?: boolean | undefined
  /** Credentials by registry host. Docker Hub's key is `docker.io`. */
  readonly logins: ReadonlyMap<string, { readonly username: string; readonly password: string }>
  /** Pulls the base images in advance. Used if credentials cannot be passed through a BuildKit session. */
  readonly pullBases: () => Promise<void>
}

/**
 * Runs a BuildKit build. Returns the image ID, or '' if Docker does not report it.
 * Throws AppError `build.failed`, which names the failed step, or `link.lost`. Docker errors
 * are passed on.
 */
export async function runBuild(
  engine: Engine,
  build: BuildOptions,
  log: (line: string) => void,
  signal: AbortSignal,
  isRetry = false,
): Promise<string> {
  const { context, dockerfile, target, args, image, labels = {}, logins, secrets, node } = build
  // Imported on first use, so that loading HTTP/2 and protobuf does not slow down startup.
  const { BuildProgress } = await import('./buildProgress.ts')
  const { openBuildSession } = await import('./session/buildSession.ts')
  const { ContextUpload } = await import('./session/contextUpload.ts')
  const mask = createBuildMask(build)
  const progress = new BuildProgress(log, mask)
  const upload = new ContextUpload(build, log, isRetry)
  let archive: Readable | undefined
  let session: BuildSession | null = null
  let id = ''
  try {
    session = await openBuildSession(
      engine,
      {
        login: (host) => logins.get(host === 'registry-1.docker.io' ? 'docker.io' : host) ?? null,
        secret: (name) => secrets[name] ?? null,
        syncFiles: upload.serve,
        sharedKey: upload.sharedKey,
      },
      signal,
    )
    if (session === null) {
      const [secret] = Object.keys(secrets)
      if (secret !== undefined)
        throw new AppError(
          'build.failed',
          `Docker on ${node} cannot receive build secrets from Swarmdeck. This build uses the secret ${secret}.`,
          {
            hint: 'Build on a node with a different Docker version, or run docker build --secret directly on the build node.',
          },
        )
      await build.pullBases()
      log(`Sending ${pluralize(context.files, 'file')}, ${formatPreciseBytes(context.bytes)}`)
      // An error reaches the request through the last stream.
      archive = pipeline(createTarStream(context.entries), createGzip({ level: 1 }), () => {})
    }
    const query = {
      version: '2',
      ...(session === null
        ? { dockerfile }
        : { session: session.id, remote: 'client-session', dockerfile: posix.basename(dockerfile) }),
      t: image,
      ...(build.pull === true && { pull: '1' }),
      ...(build.noCache === true && { nocache: '1' }),
      ...(target === undefined || target === '' ? {} : { target }),
      ...(Object.keys(args).length === 0 ? {} : { buildargs: JSON.stringify(args) }),
      ...(Object.keys(labels).length === 0 ? {} : { labels: JSON.stringify(labels) }),
    }
    const response = await startBuild(engine, archive ?? Buffer.of(), signal, query)
    for await (const each of jsonLines(response, signal, 'the build')) {
      if (upload.needsRetry) break
      const { aux, stream } = streamMessage.parse(each)
      if (typeof aux === 'string') progress.read(Buffer.from(aux, 'base64'))
      else if (aux?.ID) id = aux.ID
      if (stream) log(mask(stream))
      const failure = getStreamError(each)
      if (failure !== null && upload.error instanceof AppError) throw upload.error
      if (failure !== null) throw buildError(mask(failure), progress.failed, node)
    }
  } catch (error) {
    if (signal.aborted) throw new AppError('cancelled', 'The build was stopped.', { cause: error })
    if (error instanceof AppError) throw error
    // The log also gets an error's cause, so the original error must not hold a secret either.
    if (error instanceof Error)
      for (const key of ['stack', 'message'] as const) Reflect.set(error, key, mask(error[key] ?? ''))
    const appError = toSwarmError(error, 'the build')
    // If the Dockerfile is invalid, Docker rejects the request before any step runs. Report that as a build
    // error.
    throw appError.code === 'engine.invalid' || /dockerfile/i.test(appError.message)
      ? buildError(appError.message, progress.failed, node)
      : appError
  } finally {
    archive?.destroy()
    session?.close()
  }
  signal.throwIfAborted()
  return upload.needsRetry ? runBuild(engine, build, log, signal, true) : id
}

/**
 * Returns the digest of the pushed image. Throws AppError `registry.refused`,
 * `registry.unreachable` or `link.lost`. Docker errors are passed on.
 * @param registryAuth The value of the X-Registry-Auth header, or null to push anonymously.
 */
export async function pushImage(
  engine: Engine,
  image: string,
  registryAuth: string | null,
  log: (line: string) => void,
  signal: AbortSignal,
): Promise<string> {
  const { registry, path, tag } = parseImage(image)
  const name = registry === 'docker.io' ? path.replace(/^library\//, '') : `${registry}/${path}`
  let digest = ''
  const lastStatus = new Map<string, string>()
  try {
    const response = await startPush(engine, name, signal, {
      tag: tag ?? 'latest',
      registryAuth: registryAuth ?? Buffer.from('{}').toString('base64url'),
    })
    for await (const each of jsonLines(response, signal, `the push of ${image}`)) {
      const { status: text, id, aux, progressDetail: sent } = streamMessage.parse(each)
      const status = text === 'Pushing' ? formatPushProgress(sent) : text
      if (status && lastStatus.get(id ?? '') !== status) log(id ? `${id}: ${status}` : status)
      if (status) lastStatus.set(id ?? '', status)
      // With the containerd image store, Docker reports the digest only in the status text.
      const reportedDigest = typeof aux === 'object' ? aux?.Digest : undefined
      digest = reportedDigest || /: digest: (sha256:[0-9a-f]{64}) /.exec(text ?? '')?.[1] || digest
      const failure = getStreamError(each)
      if (failure !== null) throw pushError(failure, registry, registryAuth !== null)
    }
  } catch (error) {
    if (signal.aborted) throw new AppError('cancelled', 'The push was stopped.', { cause: error })
    throw error instanceof AppError ? error : toSwarmError(error, `the push of ${image}`)
  }
  signal.throwIfAborted()
  if (digest === '')
    throw new AppError('engine.failed', `Docker did not report a digest after pushing ${image}.`)
  return digest
}

/** Smaller layers upload too quickly for progress to be useful. */
const MIN_PROGRESS_BYTES = 16 * 2 ** 20
/** Reports in steps of 25% to keep the log short. Returns null if there is nothing to report. */
function formatPushProgress(sent: z.infer<typeof streamMessage>['progressDetail']): string | null {
  const { current, total } = sent ?? {}
  if (!current || !total || total < MIN_PROGRESS_BYTES) return null
  const quarter = Math.floor((4 * Math.min(current, total)) / total)
  return quarter === 0 ? null : `${25 * quarter}% of ${formatPreciseBytes(total)} sent`
}

/** @param step The failed step, with a name such as `[build 2/4] RUN npm ci`. Null if no step failed. */
function buildError(reason: string, step: BuildProgress['failed'], node: string): AppError {
  const text = reason
    .trim()
    .replace(/^(?:failed to (?:solve|build): )+/, '')
    .replace(/\.$/, '')
  const registryError = registryFailure(text, node)
  if (registryError !== null) return registryError
  if (/no space left on device/i.test(`${text} ${step?.output.join(' ') ?? ''}`))
    return new AppError('build.failed', `The build failed because the disk of ${node} is full.`, {
      hint: 'Free up space there, for example by removing the build cache.',
      fixes: [{ kind: 'shell', command: 'docker builder prune --all', node }, optionFix('buildNode')],
    })
  const killed = /(?:exit code: 137|signal: killed)$/.test(text) && {
    hint: `The step was killed on ${node}, probably because memory ran out. Add swap, or build on a node with more memory.`,
    fixes: [optionFix('buildNode')],
  }
  if (step === null) return new AppError('build.failed', `The build failed: ${text}.`, { ...killed })
  const [, number = '', instruction = step.name] = /^\[([^\]]*)\] (.*)$/s.exec(step.name) ?? []
  const stepLabel = number === '' ? instruction : `Step ${number} (${instruction.slice(0, 120)})`
  const cause = (step.first ?? text).slice(0, 300).replace(/\.$/, '')
  const status = step.first === null ? undefined : /exit code: \d+/.exec(text)?.[0].replace(':', '')
  const failure = status === undefined ? 'failed' : `failed with ${status}`
  const output = step.output.length > 0 && { hint: `Last output: ${step.output.join(' ⏎ ').slice(0, 400)}` }
  const denied = needsCredentials(classifyPullFailure(text)) && {
    hint: 'The base image’s registry needs credentials.',
    fixes: [optionFix('buildCredentials')],
  }
  return new AppError('build.failed', `${stepLabel} ${failure}: ${cause}.`, {
    details: { step: number, instruction, output: step.output, isHintOutput: !killed && Boolean(output) },
    ...(killed || output || denied),
  })
}

/** Returns an error if a base image's registry was unreachable, and null for any other failure. */
function registryFailure(text: string, node: string): AppError | null {
  const [, registry = '', cause = ''] =
    /(?:failed to do request|failed to fetch \S+ token): (?:Head|Get|Post) "?https?:\/\/([^/"]+)[^ ]*: (.*)$/s.exec(
      text,
    ) ?? []
  if (registry === '') return null
  const subject = node.replace(/^the /, 'The ')
  const unreachable = (message: string, hint: string): AppError =>
    new AppError('registry.unreachable', message, { hint, details: { said: text } })
  const failure = classifyPullFailure(cause)
  if (failure?.kind === 'plainHttp')
    return unreachable(`${subject} cannot pull from ${registry}: ${failure.cause}.`, failure.remedy)
  if (failure?.kind === 'dns')
    return unreachable(
      `${subject} cannot resolve ${registry}.`,
      `The build needs a base image from this registry. Check DNS on ${node}: getent hosts ${registry.replace(/:\d+$/, '')}`,
    )
  if (failure?.kind === 'certificate')
    return unreachable(
      `${subject} does not trust ${registry}: ${cause.replace(/^.*(?:tls: |x509: )/s, '')}.`,
      `Save the registry’s CA certificate as /etc/docker/certs.d/${registry}/ca.crt on ${node}.`,
    )
  return unreachable(
    `${subject} cannot reach ${registry}: ${cause.replace(/^.*: /s, '')}.`,
    `The build needs a base image from this registry. Check the firewall and Docker’s proxy settings on ${node}. To test the connection, run: curl -I https://${registry}/v2/`,
  )
}

function pushError(reason: string, registry: string, hasCredentials: boolean): AppError {
  const text = reason.trim().replace(/\.$/, '')
  // A URL contains the image's name, which must not decide the error code.
  const cause = text.replaceAll(/https?:\/\/\S+/g, '')
  if (/unauthorized|denied|authentication|no basic auth/i.test(cause))
    return hasCredentials
      ? new AppError('registry.refused', `${registry} refused the push: ${text}.`)
      : new AppError('registry.refused', `${registry} refused the push: ${text}.`, {
          hint: `No credentials were found for ${registry}. Log in to the registry first.`,
        })
  if (/no such host|connection refused|timeout|i\/o|dial tcp|server gave HTTP|x509|no route/i.test(cause))
    return new AppError('registry.unreachable', `The push to ${registry} failed: ${text}.`, {
      hint: 'The build node must be able to reach the registry. Check the address, the certificate and the node’s insecure-registries setting.',
    })
  return new AppError('engine.failed', `The push to ${registry} failed: ${text}.`)
}
