// Creates Swarmdeck's temporary containers. Chooses their image, names and labels them, and removes them.
import { AppError } from '#shared/errors.ts'
import { controlContainer, createContainerWithoutPull } from '../docker/api/containers.ts'
import type { Engine } from '../docker/engine.ts'
import { isNotFound } from '../docker/notFound.ts'
import type { Host } from '../hosts/host.ts'
import type { RegistryAuthProvider } from '../images/credentials.ts'
import { findOfficialHelperImage, HELPER_IMAGE, listImagesBySize } from '../images/helperImage.ts'
import { pullImage } from '../images/pullImage.ts'
import { isNodeUnreachable } from '../jobs/retryPolicy.ts'
import {
  cleanUpScratch,
  createScratchName,
  HELPER_LABEL,
  removeScratch,
  scratchLabels,
  uninterruptibleLabel,
  type HelperPurpose,
} from './scratchContainers.ts'

export interface HelperOptions {
  readonly purpose: HelperPurpose
  /**
   * - `files`: never runs, so it can use any image of the node. Docker's archive API reads and writes its mounts.
   * - `shell`: waits for `docker exec`.
   * - `command`: runs the command of `config` or of the image.
   */
  readonly needs: 'files' | 'shell' | 'command'
  /** Names the helper in error messages. */
  readonly about: string
  /** Null if a missing image must not be pulled. */
  readonly logins: RegistryAuthProvider | null
  /** The default for a helper that runs is BusyBox or Alpine. */
  readonly image?: string
  readonly mounts?: readonly object[]
  readonly name?: string | undefined
  /** First removes the helper with this name, and the other leftovers of crashed processes. */
  readonly isExclusive?: boolean | undefined
  /** What a cleanup does after a crash. By default, it removes the helper. Use `keep` if a later run needs it. */
  readonly afterCrash?: 'letFinish' | 'keep'
  readonly labels?: Readonly<Record<string, string>>
  /** Additions to the body of Docker's request. */
  readonly config?: object
  readonly hostConfig?: object
  readonly removalTimeoutMs?: number
}

/** Disposal removes the container with its anonymous volumes, and never throws. */
export interface Helper extends AsyncDisposable {
  readonly id: string
  readonly image: string
}

type HelperHost = Pick<Host, 'engine'> | Engine

const LIFETIME_SECONDS = 7 * 24 * 3600
const ENTRYPOINTS = { files: ['none'], shell: ['sleep', String(LIFETIME_SECONDS)], command: undefined }

const toHost = (on: HelperHost) => ('engine' in on ? on : { engine: async () => on })

/** @throws AppError `image.unresolved` if the image cannot be pulled, or any Docker API error */
export async function startHelper(
  on: HelperHost,
  options: HelperOptions,
  signal: AbortSignal,
): Promise<Helper> {
  await using onFailure = new AsyncDisposableStack()
  const helper = onFailure.use(await createHelper(on, options, signal))
  if (options.needs !== 'files')
    await controlContainer(await toHost(on).engine(signal), helper.id, 'start', signal, {
      about: options.about,
    })
  onFailure.move()
  return helper
}

/** Like `startHelper`, for a caller that starts the container itself. */
export async function createHelper(
  on: HelperHost,
  options: HelperOptions,
  signal: AbortSignal,
): Promise<Helper> {
  const { purpose, needs, about, logins, afterCrash, name = createScratchName(purpose) } = options
  const host = toHost(on)
  const engine = await host.engine(signal)
  if (options.isExclusive) await Promise.all([removeScratch(host, name), cleanUpScratch(engine, signal)])
  const create = async (image: string): Promise<Helper> => {
    const body = {
      Image: image,
      Entrypoint: ENTRYPOINTS[needs],
      Healthcheck: { Test: ['NONE'] },
      ...options.config,
      Labels: {
        [HELPER_LABEL]: purpose,
        ...(afterCrash !== 'keep' && scratchLabels()),
        ...(afterCrash === 'letFinish' && { [uninterruptibleLabel]: '' }),
        ...options.labels,
      },
      HostConfig: { NetworkMode: 'none', Mounts: options.mounts, ...options.hostConfig },
    }
    const request = () => createContainerWithoutPull(engine, body, signal, { about, name })
    const id = await request().catch(async (error: unknown) => {
      // Docker may have created the container before the connection was lost.
      if (isNodeUnreachable(error) && afterCrash !== 'keep') await removeScratch(host, name)
      // Docker would look for an image ID on Docker Hub, as a tag of the repository `sha256`.
      if (!isNotFound(error) || logins === null || image.startsWith('sha256:')) throw error
      await pullImage(engine, image, logins, signal)
      return request()
    })
    return { id, image, [Symbol.asyncDispose]: () => removeScratch(host, id, options.removalTimeoutMs) }
  }
  if (options.image !== undefined) return create(options.image)
  for (const id of needs === 'files' ? await listImagesBySize(engine, signal) : []) {
    try {
      return await create(id)
    } catch (error) {
      // The containerd store also lists images that have no layers for the node's platform.
      if (!isNotFound(error)) throw error
    }
  }
  const image = needs === 'files' ? HELPER_IMAGE : await findOfficialHelperImage(engine, signal)
  return create(image).catch((error: unknown) => {
    if (!(error instanceof AppError) || error.code !== 'image.unresolved') throw error
    const hint = `If the node cannot reach Docker Hub, load BusyBox on it and tag the image as ${image}.`
    throw new AppError(error.code, error.message, { hint, cause: error })
  })
}
