// The configured always-on host and its SSH connection, which opens on first use and reopens after a failure.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import type { AlwaysOnHost } from '../../../shared/model/alwaysOn.ts'
import { endpoint as anyEndpoint, type Endpoint } from '../../../shared/model/connection.ts'
import type { Host } from '../../core/hosts/host.ts'
import type { Core } from '../../core/core.ts'
import { shuttingDown } from '../../core/jobs/runningWork.ts'
import { inStore } from '../../core/store/database.ts'
import { splitEndpoint, type EndpointSecrets } from '../../core/store/endpointSecrets.ts'
import { owners } from '../../core/store/secrets.ts'
import { reachFarHost, withDeadline, type FarHost } from './farHost.ts'

interface Chosen {
  readonly name: string
  readonly endpoint: Endpoint
}
interface Connected {
  readonly host: Pick<Host, 'address' | 'close'>
  readonly far: FarHost
}

const row = z.object({ name: z.string(), endpoint: z.string() })
const CONNECT_TIMEOUT_MS = 30_000
const STATUS_TIMEOUT_MS = 8_000

export async function readStatus(far: FarHost): Promise<NonNullable<AlwaysOnHost['running']>> {
  const { version, since } = await withDeadline(far, STATUS_TIMEOUT_MS).client.app.info()
  return { version, since }
}

export class HostLink {
  readonly #core: Pick<Core, 'deps' | 'store' | 'openHost'>
  #connected: Promise<Connected> | null = null
  #isDisposed = false

  constructor(core: Pick<Core, 'deps' | 'store' | 'openHost'>) {
    this.#core = core
  }

  chosen(): Chosen | null {
    return inStore('read the always-on host', () => {
      const found = this.#core.store.database.prepare('SELECT name, endpoint FROM always_on_host').get()
      if (found === undefined) return null
      const { name, endpoint } = row.parse(found)
      return { name, endpoint: anyEndpoint.parse(JSON.parse(endpoint)) }
    })
  }

  /** Errors: `engine.notFound` */
  require(): Chosen {
    const chosen = this.chosen()
    if (chosen !== null) return chosen
    throw new AppError('engine.notFound', 'No always-on host is configured.', {
      hint: 'Choose one in Settings.',
    })
  }

  /** Runs `task` a second time if an open connection turns out to be broken. Errors: see `require` and `connect`. */
  async use<T>(task: (far: FarHost) => Promise<T>): Promise<T> {
    for (let isRetry = false; ; isRetry = true) {
      if (this.#isDisposed) throw shuttingDown()
      // The host may have been changed or forgotten since the first attempt.
      const { endpoint } = this.require()
      const wasOpen = this.#connected !== null
      const secrets = this.#core.store.secrets.of(owners.alwaysOn, endpoint)
      const used = (this.#connected ??= this.connect(endpoint, secrets))
      // Another caller may have opened the next connection already.
      const drop = () => (this.#connected === used ? this.close() : undefined)
      const { far } = await used.catch(async (error: unknown) => {
        await drop()
        throw error
      })
      try {
        return await task(far)
      } catch (error) {
        const isBroken = !(error instanceof AppError) || error.code === 'rpc.disconnected'
        if (isBroken) await drop()
        if (!isBroken || !wasOpen || isRetry) throw error
      }
    }
  }

  /** Errors: `host.otherVersion` */
  async requireSameVersion(far: FarHost): Promise<FarHost> {
    const { version } = await readStatus(far)
    const own = this.#core.deps.version
    if (version === own) return far
    throw new AppError(
      'host.otherVersion',
      `${far.name} runs Swarmdeck ${version}, but this computer runs ${own}.`,
    )
  }

  /** Errors: `ssh.*`, `host.*`, `port.closed`, `timeout` */
  async connect(endpoint: Endpoint, secrets: EndpointSecrets): Promise<Connected> {
    const host = this.#core.openHost(endpoint, secrets)
    const signal = AbortSignal.timeout(CONNECT_TIMEOUT_MS)
    try {
      return { host, far: await reachFarHost(host, signal) }
    } catch (error) {
      await host.close()
      if (!signal.aborted) throw error
      throw new AppError('timeout', `${host.address} is not responding.`, { cause: error })
    }
  }

  /** Saves the host only after it has responded. */
  async attach(given: Endpoint): Promise<AlwaysOnHost> {
    const { database, secrets } = this.#core.store
    const { endpoint, hops, sudo } = splitEndpoint(given)
    const known = secrets.of(owners.alwaysOn, endpoint)
    const isSame = JSON.stringify(this.chosen()?.endpoint) === JSON.stringify(endpoint)
    const credentials = {
      hops: hops.map((secret, hop) => secret ?? (isSame ? (known.hops[hop] ?? null) : null)),
      sudo: sudo ?? (isSame ? (known.sudo ?? null) : null),
    }
    const next = await this.connect(endpoint, credentials)
    await this.close()
    this.#connected = Promise.resolve(next)
    const { name } = next.far
    inStore('save the always-on host', () =>
      database
        .prepare('INSERT OR REPLACE INTO always_on_host VALUES (1, ?, ?)')
        .run(name, JSON.stringify(endpoint)),
    )
    secrets.forgetAll(owners.alwaysOn)
    await secrets.keepAll(owners.alwaysOn, credentials)
    return { name, address: next.host.address, endpoint, running: await readStatus(next.far), error: null }
  }

  async detach(): Promise<void> {
    const { database, secrets } = this.#core.store
    inStore('forget the always-on host', () => database.prepare('DELETE FROM always_on_host').run())
    secrets.forgetAll(owners.alwaysOn)
    await this.close()
  }

  dispose(): Promise<void> {
    this.#isDisposed = true
    return this.close()
  }

  async close(): Promise<void> {
    const before = this.#connected
    this.#connected = null
    const open = await before?.catch(() => null)
    open?.far.close()
    await open?.host.close()
  }
}
