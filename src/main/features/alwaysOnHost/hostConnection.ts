// Manages the SSH connection to the configured always-on host. The connection opens on first use and reopens
// after a failure.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { AlwaysOnHost } from '#shared/state/alwaysOn.ts'
import { endpoint as anyEndpoint, type Endpoint } from '#shared/model/connection.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { Host } from '#core/hosts/host.ts'
import { RecentRefusal } from '#core/hosts/recentRefusal.ts'
import type { Core } from '#core/core.ts'
import { isNewerVersion } from '#core/images/newestVersion.ts'
import { createShutdownError } from '#core/jobs/runningWork.ts'
import { withStoreErrors } from '#core/store/database.ts'
import { fillMissingSecrets, type EndpointSecrets } from '#core/store/endpointSecrets.ts'
import { owners } from '#core/store/secrets.ts'
import { connectRemoteHost, withDeadline, type RemoteHost } from './remoteHost.ts'

interface ConfiguredHost {
  readonly name: string
  readonly endpoint: Endpoint
}
interface OpenConnection {
  readonly host: Pick<Host, 'address' | 'close'>
  readonly remote: RemoteHost
}

const row = z.object({ name: z.string(), endpoint: z.string() })
const CONNECT_TIMEOUT_MS = 30_000
const STATUS_TIMEOUT_MS = 8_000

export async function readStatus(remote: RemoteHost): Promise<NonNullable<AlwaysOnHost['running']>> {
  const { version, build, since } = await withDeadline(remote, STATUS_TIMEOUT_MS).client.app.info()
  return { version, build, since }
}

export class HostConnection {
  readonly #core: Pick<Core, 'deps' | 'store' | 'openHost'>
  #connected: Promise<OpenConnection> | null = null
  #isDisposed = false
  readonly #refusal = new RecentRefusal('try again in Settings ▸ Always-on host')
  readonly #listeners: Array<() => void> = []

  constructor(core: Pick<Core, 'deps' | 'store' | 'openHost'>) {
    this.#core = core
  }

  /** Fires after a host is attached or detached. */
  onChange(listener: () => void): void {
    this.#listeners.push(listener)
  }

  chosen(): ConfiguredHost | null {
    return withStoreErrors('read the always-on host', () => {
      const found = this.#core.store.database.prepare('SELECT name, endpoint FROM always_on_host').get()
      if (found === undefined) return null
      const { name, endpoint } = row.parse(found)
      return { name, endpoint: anyEndpoint.parse(JSON.parse(endpoint)) }
    })
  }

  /** Throws AppError `engine.notFound` if no always-on host is configured. */
  require(): ConfiguredHost {
    const configured = this.chosen()
    if (configured !== null) return configured
    throw new AppError('engine.notFound', 'No always-on host is configured.', {
      hint: 'Choose a host in Settings.',
    })
  }

  /**
   * Runs `task` against the always-on host. If the open connection is broken, reconnects and retries once.
   * @throws AppError `host.otherVersion`, see `assertSameVersion`
   */
  use<T>(task: (remote: RemoteHost) => Promise<T>): Promise<T> {
    return this.useAnyVersion(async (remote) => {
      this.assertSameVersion(remote.name, (await readStatus(remote)).version)
      return task(remote)
    })
  }

  /** Like `use`, for a task that only reads what every release reports. */
  async useAnyVersion<T>(task: (remote: RemoteHost) => Promise<T>): Promise<T> {
    for (let isRetry = false; ; isRetry = true) {
      if (this.#isDisposed) throw createShutdownError()
      // The always-on host may have been changed or removed since the first attempt.
      const { endpoint } = this.require()
      this.#refusal.throwIfRecent()
      const wasOpen = this.#connected !== null
      const secrets = this.#core.store.secrets.forEndpoint(owners.alwaysOn, endpoint)
      const connection = (this.#connected ??= this.connect(endpoint, secrets))
      // Close only the connection used by this attempt, because another caller may already have opened a new
      // one.
      const drop = () => (this.#connected === connection ? this.close() : undefined)
      const { remote } = await connection.catch(async (error: unknown) => {
        if (this.#connected === connection) {
          this.#connected = null
          this.#refusal.record(error)
        }
        throw error
      })
      try {
        return await task(remote)
      } catch (error) {
        const isBroken = !(error instanceof AppError) || error.code === 'rpc.disconnected'
        if (isBroken) await drop()
        if (!isBroken || !wasOpen || isRetry) throw error
      }
    }
  }

  /** Another version could drop fields of a rule or reject a request, so no rule or setting is exchanged with it. */
  assertSameVersion(name: string, version: string): void {
    const localVersion = this.#core.deps.version
    if (version === localVersion) return
    const isNewer = isNewerVersion(version, localVersion)
    throw new AppError(
      'host.otherVersion',
      `${name} runs Swarmdeck ${version}, but this computer runs ${localVersion}. Update ${isNewer ? 'this computer’s Swarmdeck' : 'the host'}.`,
      { hint: `Until then, ${name} keeps running its rules, backups and alerts.` },
    )
  }

  /** Throws AppError `ssh.*`, `host.*`, `port.closed` or `timeout` if the connection fails. */
  async connect(endpoint: Endpoint, secrets: EndpointSecrets): Promise<OpenConnection> {
    const host = this.#core.openHost(endpoint, secrets)
    const signal = abortAfter(CONNECT_TIMEOUT_MS)
    try {
      return { host, remote: await connectRemoteHost(host, signal, this.#core.deps.user) }
    } catch (error) {
      await host.close()
      if (!signal.aborted) throw error
      throw new AppError('timeout', `${host.address} is not responding.`, { cause: error })
    }
  }

  /**
   * Connects to a server and saves it as the always-on host. Nothing is saved if the connection fails.
   * @param endpoint without secrets
   * @param check throws to reject the server
   */
  async attach(
    endpoint: Endpoint,
    entered: EndpointSecrets,
    check?: (remote: RemoteHost) => Promise<void>,
  ): Promise<void> {
    const { database, secrets } = this.#core.store
    const before = this.chosen()?.endpoint
    const saved = before ? [{ endpoint: before, secrets: secrets.forEndpoint(owners.alwaysOn, before) }] : []
    const credentials = fillMissingSecrets(endpoint, entered, saved)
    const next = await this.connect(endpoint, credentials)
    await check?.(withDeadline(next.remote, STATUS_TIMEOUT_MS)).catch(async (error: unknown) => {
      next.remote.close()
      await next.host.close()
      throw error
    })
    await this.close()
    this.#connected = Promise.resolve(next)
    const { name } = next.remote
    withStoreErrors('save the always-on host', () =>
      database
        .prepare('INSERT OR REPLACE INTO always_on_host VALUES (1, ?, ?)')
        .run(name, JSON.stringify(endpoint)),
    )
    secrets.forgetAll(owners.alwaysOn)
    await secrets.saveAll(owners.alwaysOn, credentials)
    for (const listener of this.#listeners) listener()
  }

  async detach(): Promise<void> {
    const { database, secrets } = this.#core.store
    withStoreErrors('forget the always-on host', () => database.prepare('DELETE FROM always_on_host').run())
    secrets.forgetAll(owners.alwaysOn)
    for (const listener of this.#listeners) listener()
    await this.close()
  }

  dispose(): Promise<void> {
    this.#isDisposed = true
    return this.close()
  }

  /** The next use connects again, even after a rejected login. */
  async close(): Promise<void> {
    this.#refusal.forget()
    const previousConnection = this.#connected
    this.#connected = null
    const open = await previousConnection?.catch(() => null)
    open?.remote.close()
    await open?.host.close()
  }
}
