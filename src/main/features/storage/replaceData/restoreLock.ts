// Keeps restores and moves of the same data apart, also across Swarmdeck installations. Each runs a container that
// names the data in a label, and only then looks for the containers of others. Of two operations that start at the
// same moment, at least one therefore sees the other.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import { startHelper, type Helper } from '#core/containers/startHelper.ts'
import { listContainers } from '#core/docker/api/containers.ts'
import { execInContainer } from '#core/docker/containerExec.ts'
import type { Engine } from '#core/docker/engine.ts'
import { labelMap, list, numberOrZero, parseRecord } from '#core/docker/fieldSchemas.ts'
import { isAbandoned } from '#core/containers/scratchContainers.ts'
import { copyLabel } from '../migration/copyVolumeData.ts'
import type { ScriptJob } from './replaceVolumeContents.ts'

/** The value is a volume's name, a host path or a share's address. */
const lockLabel = 'swarmdeck.restore-lock'
const RENEW_INTERVAL_MS = 10_000
const REQUEST_TIMEOUT_MS = 20_000
const RENEWAL_FILE = '/dev/shm/renewed'
const EXPIRY_SECONDS = 60

/**
 * Takes the renewal file and the expiry in seconds. The lock must expire, because Swarmdeck cannot tell whether a
 * process on another computer has crashed.
 */
export const LOCK_SCRIPT =
  'idle=0; while [ $idle -lt "$2" ]; do sleep 1; if rm "$1"; then idle=0; else idle=$((idle + 1)); fi; done'

const containerRecord = z.object({
  Id: z.string(),
  Names: list(z.string()),
  Created: numberOrZero,
  Labels: labelMap,
})

/** Lists the running containers whose label names the data, a part of it, or a folder above it. */
async function listHolders(engine: Engine, label: string, data: string, signal: AbortSignal) {
  const about = `the containers that use ${data}`
  const containers = await listContainers(engine, signal, { filters: { label: [label] }, about })
  return containers
    .map((raw) => parseRecord(containerRecord, raw, about))
    .filter(({ Labels: { [label]: held } }) => held && (isInFolder(held, data) || isInFolder(data, held)))
    .map(({ Id, Names, Created, Labels }) => ({
      id: Id,
      name: (Names[0] ?? '').replace(/^\//, ''),
      labels: Labels,
      createdAt: new Date(Created * 1000).toISOString(),
    }))
}

/** @param ownLock the container ID of the caller's lock */
export async function assertNotRestoring(
  engine: Engine,
  data: string,
  signal: AbortSignal,
  ownLock?: string,
): Promise<void> {
  const locks = await listHolders(engine, lockLabel, data, signal)
  const other = locks.find(({ id, labels, createdAt }) => id !== ownLock && !isAbandoned(labels, createdAt))
  if (other !== undefined)
    throw new AppError('volume.inUse', `Another operation is restoring ${other.labels[lockLabel] ?? data}.`, {
      hint: 'Wait until that restore has finished. If it was interrupted, try again in a minute.',
    })
}

/** Throws if a move or a migration is copying the data. */
export async function assertNotCopying(engine: Engine, data: string, signal: AbortSignal): Promise<void> {
  const [helper] = await listHolders(engine, copyLabel, data, signal)
  if (helper !== undefined)
    throw new AppError('volume.inUse', `Another operation is moving or copying ${data}.`, {
      hint: `Wait until it has finished. If it was interrupted, remove the container ${helper.name}.`,
    })
}

export class RestoreLock {
  readonly #job: ScriptJob
  readonly #data: string
  readonly #assertAlone: (ownLock: string, signal: AbortSignal) => Promise<void>
  #helper: Helper | null = null
  #timer: NodeJS.Timeout | undefined

  /** @param assertAlone throws if another operation uses the data */
  constructor(
    job: ScriptJob,
    data: string,
    assertAlone: (ownLock: string, signal: AbortSignal) => Promise<void>,
  ) {
    this.#job = job
    this.#data = data
    this.#assertAlone = assertAlone
  }

  /** Takes the lock, or takes it again if it expired while the node was unreachable. The caller must call `release`. */
  async hold(signal: AbortSignal): Promise<void> {
    if (await this.#renew()) return
    await this.release()
    const { host, image, logins } = this.#job
    const Entrypoint = ['sh', '-c', LOCK_SCRIPT, 'restore-lock', RENEWAL_FILE, String(EXPIRY_SECONDS)]
    const config = { User: '0', Entrypoint, Cmd: [] }
    const hostConfig = { LogConfig: { Type: 'none' }, AutoRemove: true }
    const [labels, about] = [{ [lockLabel]: this.#data }, `lock container for ${this.#data}`]
    const options = { image, config, hostConfig, labels, about, logins }
    this.#helper = await startHelper(host, { ...options, purpose: 'backup', needs: 'command' }, signal)
    this.#timer = setInterval(() => void this.#renew(), RENEW_INTERVAL_MS).unref()
    await this.#assertAlone(this.#helper.id, signal)
  }

  /** Never throws, because a lock that cannot be removed expires. */
  async release(): Promise<void> {
    clearInterval(this.#timer)
    await this.#helper?.[Symbol.asyncDispose]()
    this.#helper = null
  }

  /** Returns false if there is no lock container or the request fails. */
  async #renew(): Promise<boolean> {
    const id = this.#helper?.id
    if (id === undefined) return false
    const signal = abortAfter(REQUEST_TIMEOUT_MS)
    try {
      const engine = await this.#job.host.engine(signal)
      await execInContainer(engine, id, ['sh', '-c', `: >${RENEWAL_FILE}`], { signal })
      return true
    } catch {
      return false
    }
  }
}
