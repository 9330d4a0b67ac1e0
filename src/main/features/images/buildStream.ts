// Builds and pushes through the Engine API: what the engine says line by line, and which step failed.
import type { IncomingMessage } from 'node:http'
import { Readable } from 'node:stream'
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import { preciseBytes } from '../../../shared/text/units.ts'
import { tarOf } from '../../core/docker/tar.ts'
import type { BuildContext } from './buildContext.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { jsonLines } from '../../core/state/read/jsonLines.ts'
import { streamFailure } from '../../core/docker/streamFailure.ts'
import { swarmError } from '../../core/docker/swarmError.ts'
import { parseImage } from '../../core/docker/imageReference.ts'
import type { BuildProgress } from './buildProgress.ts'
import type { BuildSession } from './buildSession.ts'

const said = z.looseObject({
  stream: z.string().nullish(),
  status: z.string().nullish(),
  id: z.string().nullish(),
  progressDetail: z.looseObject({ current: z.number().nullish(), total: z.number().nullish() }).nullish(),
  aux: z
    .union([z.string(), z.looseObject({ ID: z.string().nullish(), Digest: z.string().nullish() })])
    .nullish(),
})

export interface Build {
  readonly context: BuildContext
  readonly dockerfile: string
  readonly target: string | undefined
  readonly args: Readonly<Record<string, string>>
  readonly image: string
  /** By registry, Docker Hub's as `docker.io`. */
  readonly logins: ReadonlyMap<string, { readonly username: string; readonly password: string }>
  readonly secrets: Readonly<Record<string, string>>
  /** The name of the node that builds. */
  readonly node: string
  /** Has the engine pull what the Dockerfile begins from, with its logins: asked where BuildKit cannot ask for those. */
  readonly pullBases: () => Promise<void>
}

/**
 * POST /build with the context as tar, by BuildKit. @param say hears each line
 * @returns the image's id, empty where the engine does not say. Errors: `build.failed` with the step that failed, `link.lost`, those of the engine.
 */
export async function buildOn(
  engine: Engine,
  build: Build,
  say: (line: string) => void,
  signal: AbortSignal,
): Promise<string> {
  const { context, dockerfile, target, args, image, logins, secrets, node } = build
  // Imported on first use to keep gRPC and protobuf out of startup.
  const { BuildProgress } = await import('./buildProgress.ts')
  const { openBuildSession } = await import('./buildSession.ts')
  const progress = new BuildProgress(say)
  const tar = Readable.from(tarOf(context.entries), { objectMode: false })
  let session: BuildSession | null = null
  let id = ''
  try {
    session = await openBuildSession(
      engine,
      {
        login: (host) => logins.get(host === 'registry-1.docker.io' ? 'docker.io' : host) ?? null,
        secret: (name) => secrets[name] ?? null,
      },
      signal,
    )
    if (session === null) {
      const [secret] = Object.keys(secrets)
      if (secret !== undefined)
        throw new AppError(
          'build.failed',
          `The engine of ${node} takes no build secrets from here: ${secret}.`,
          {
            hint: 'Build on a node with another release of Docker, or build with docker build --secret there.',
          },
        )
      await build.pullBases()
    }
    const query = {
      version: '2',
      ...(session === null ? {} : { session: session.id }),
      t: image,
      dockerfile,
      ...(target === undefined || target === '' ? {} : { target }),
      ...(Object.keys(args).length === 0 ? {} : { buildargs: JSON.stringify(args) }),
    }
    const answer = await dialled(engine, { path: '/build?', options: query, file: tar }, signal)
    for await (const each of jsonLines(answer, signal)) {
      const { aux, stream } = said.parse(each)
      if (typeof aux === 'string') progress.read(Buffer.from(aux, 'base64'))
      else if (aux?.ID) id = aux.ID
      if (stream) say(stream)
      const failure = streamFailure(each)
      if (failure !== null) throw failed(failure, progress.failed, node)
    }
  } catch (error) {
    if (signal.aborted) throw new AppError('cancelled', 'The build was stopped.', { cause: error })
    if (error instanceof AppError) throw error
    const known = swarmError(error, `the build of ${image}`)
    // What is wrong with the Dockerfile as such is refused before the first step.
    throw known.code === 'engine.invalid' || /dockerfile/i.test(known.message)
      ? failed(known.message, progress.failed, node)
      : known
  } finally {
    tar.destroy()
    session?.close()
  }
  signal.throwIfAborted()
  return id
}

/**
 * POST /images/{name}/push. @param login X-Registry-Auth, null where there is none
 * @returns the digest, `sha256:…`. Errors: `registry.refused`, `registry.unreachable`, `link.lost`, those of the engine.
 */
export async function pushFrom(
  engine: Engine,
  image: string,
  login: string | null,
  say: (line: string) => void,
  signal: AbortSignal,
): Promise<string> {
  const { registry, path, tag } = parseImage(image)
  const name = registry === 'docker.io' ? path.replace(/^library\//, '') : `${registry}/${path}`
  let digest = ''
  const seen = new Map<string, string>()
  try {
    const answer = await dialled(
      engine,
      {
        path: `/images/${name}/push?`,
        options: { tag: tag ?? 'latest' },
        authconfig: { base64: login ?? Buffer.from('{}').toString('base64url') },
      },
      signal,
    )
    for await (const each of jsonLines(answer, signal)) {
      const { status: words, id, aux, progressDetail: sent } = said.parse(each)
      const status = words === 'Pushing' ? pushedInWords(sent) : words
      if (status && seen.get(id ?? '') !== status) say(id ? `${id}: ${status}` : status)
      if (status) seen.set(id ?? '', status)
      // With containerd's image store, the engine tells the digest in words only.
      const told = typeof aux === 'object' ? aux?.Digest : undefined
      digest = told || /: digest: (sha256:[0-9a-f]{64}) /.exec(words ?? '')?.[1] || digest
      const failure = streamFailure(each)
      if (failure !== null) throw refused(failure, registry, login !== null)
    }
  } catch (error) {
    if (signal.aborted) throw new AppError('cancelled', 'The push was stopped.', { cause: error })
    throw error instanceof AppError ? error : swarmError(error, `the push of ${image}`)
  }
  signal.throwIfAborted()
  if (digest === '')
    throw new AppError('engine.failed', `The engine did not say under which digest ${image} was pushed.`)
  return digest
}

/** What is smaller is there before anybody reads of it. */
const longPush = 16 * 2 ** 20
/** In quarters, so that a log stays short; null where nothing new is to be told. */
function pushedInWords(sent: z.infer<typeof said>['progressDetail']): string | null {
  const { current, total } = sent ?? {}
  if (!current || !total || total < longPush) return null
  const quarter = Math.floor((4 * Math.min(current, total)) / total)
  return quarter === 0 ? null : `${25 * quarter} % of ${preciseBytes(total)} sent`
}

/** @param step as in `[build 2/4] RUN npm ci` */
function failed(because: string, step: BuildProgress['failed'], node: string): AppError {
  const words = because
    .trim()
    .replace(/^(?:failed to (?:solve|build): )+/, '')
    .replace(/\.$/, '')
  const unreached = registryFailure(words, node)
  if (unreached !== null) return unreached
  if (/no space left on device/i.test(`${words} ${step?.output.join(' ') ?? ''}`))
    return new AppError('build.failed', 'The build failed: the disk of the node that builds is full.', {
      hint: 'Free space on the Images page, or build on another node.',
    })
  if (step === null) return new AppError('build.failed', `The build failed: ${words}.`)
  const [, number = '', what = step.name] = /^\[([^\]]*)\] (.*)$/s.exec(step.name) ?? []
  const at = number === '' ? what : `Step ${number} (${what.slice(0, 120)})`
  const why = (step.first ?? words).slice(0, 300).replace(/\.$/, '')
  const status = step.first === null ? undefined : /exit code: \d+/.exec(words)?.[0].replace(':', '')
  const failure = status === undefined ? 'failed' : `failed with ${status}`
  return new AppError('build.failed', `${at} ${failure}: ${why}.`, {
    details: { step: number, instruction: what, output: step.output },
    ...(step.output.length === 0
      ? /pull access denied|unauthorized|authorization failed|insufficient_scope/i.test(words)
        ? { hint: 'Save a login for the registry of the base image in Settings ▸ Registries.' }
        : {}
      : { hint: `Its last output: ${step.output.join(' ⏎ ').slice(0, 400)}` }),
  })
}

/** Where a base image could not be asked for; null where something else failed. */
function registryFailure(words: string, node: string): AppError | null {
  const [, registry = '', why = ''] =
    /(?:failed to do request|failed to fetch \S+ token): (?:Head|Get|Post) "?https?:\/\/([^/"]+)[^ ]*: (.*)$/s.exec(
      words,
    ) ?? []
  if (registry === '') return null
  const who = node.replace(/^the /, 'The ')
  const unreachable = (message: string, hint: string): AppError =>
    new AppError('registry.unreachable', message, { hint, details: { said: words } })
  if (/no such host|lookup .*(?:misbehaving|timeout|refused)|name resolution/.test(why))
    return unreachable(
      `${who} cannot resolve ${registry}.`,
      `The build needs a base image from there. Check DNS on ${node}: getent hosts ${registry.replace(/:\d+$/, '')}`,
    )
  if (/x509|certificate|HTTP response to HTTPS/.test(why))
    return unreachable(
      `${who} does not trust ${registry}: ${why.replace(/^.*(?:tls: |x509: )/s, '')}.`,
      `Put its certificate authority into /etc/docker/certs.d/${registry}/ca.crt on ${node}.`,
    )
  return unreachable(
    `${who} cannot reach ${registry}: ${why.replace(/^.*: /s, '')}.`,
    `The build needs a base image from there. Check the firewall and the proxy of Docker on ${node}: curl -I https://${registry}/v2/`,
  )
}

function refused(because: string, registry: string, hasLogin: boolean): AppError {
  const words = because.trim().replace(/\.$/, '')
  if (/unauthorized|denied|authentication|no basic auth/i.test(words))
    return hasLogin
      ? new AppError('registry.refused', `${registry} refused the push: ${words}.`)
      : new AppError('registry.refused', `${registry} refused the push: ${words}.`, {
          hint: `Log in to ${registry} first: no login for it is known here.`,
        })
  if (/no such host|connection refused|timeout|i\/o|dial tcp|server gave HTTP|x509|no route/i.test(words))
    return new AppError('registry.unreachable', `The push to ${registry} failed: ${words}.`, {
      hint: 'The node that builds must reach the registry: check its address, certificate, and insecure-registries there.',
    })
  return new AppError('engine.failed', `The push to ${registry} failed: ${words}.`)
}

interface Dial {
  readonly path: string
  readonly options: Readonly<Record<string, string | boolean>>
  readonly file?: Readable
  readonly authconfig?: { readonly base64: string }
}

function dialled(engine: Engine, dial: Dial, signal: AbortSignal): Promise<IncomingMessage> {
  signal.throwIfAborted()
  return new Promise((resolve, reject) => {
    engine.docker.modem.dial(
      {
        method: 'POST',
        ...dial,
        options: { ...dial.options },
        abortSignal: signal,
        isStream: true,
        statusCodes: { 200: true },
      },
      (error: unknown, answer: unknown) => {
        if (error !== null && error !== undefined)
          reject(error instanceof Error ? error : new Error('the request failed', { cause: error }))
        else if (isResponse(answer)) resolve(answer)
        else reject(new Error('the engine gave no stream'))
      },
    )
  })
}

const isResponse = (answer: unknown): answer is IncomingMessage =>
  typeof answer === 'object' && answer !== null && Symbol.asyncIterator in answer
