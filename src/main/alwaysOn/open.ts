// The machine where Swarmdeck runs always, as the desktop knows it: chosen once, reached over SSH when somebody looks.
import { hostname } from 'node:os'
import { z } from 'zod'
import type { Caller, Client, Handlers } from '../../shared/contract/index.ts'
import { AppError } from '../../shared/errors.ts'
import type { AlwaysOnHost } from '../../shared/model/alwaysOn.ts'
import { endpoint as anyEndpoint, type Endpoint } from '../../shared/model/connection.ts'
import { asAppError } from '../../shared/rpc/dispatch.ts'
import type { Host } from '../engine/hosts/host.ts'
import type { Core } from '../live/core.ts'
import { openInBrowser } from '../openInBrowser.ts'
import type { Registries } from '../registries/registries.ts'
import { inStore } from '../store/database.ts'
import { splitEndpoint } from '../store/endpointSecrets.ts'
import { owners } from '../store/secrets.ts'
import { reachFarHost, type FarHost } from './farHost.ts'
import { moveCluster, planMove, type MoveParts } from './move.ts'
import { Relay } from './relay.ts'
import { takeHandlers } from './takeHandlers.ts'

interface Chosen {
  readonly name: string
  readonly endpoint: Endpoint
}
interface Reached {
  readonly host: Host
  readonly far: FarHost
}

const row = z.object({ name: z.string(), endpoint: z.string() })
const reachMs = 30_000
const answerMs = 8_000

interface Parts extends Pick<MoveParts, 'stacks' | 'keptLogin'> {
  /** This very program. */
  readonly own: () => Client
  readonly adoptLogin: Registries['adopt']
}

export function openAlwaysOn(core: Core, { own, stacks, keptLogin, adoptLogin }: Parts) {
  const { deps, store, openHost } = core
  const { database, secrets } = store
  const relay = new Relay()
  let reached: Promise<Reached> | null = null

  const chosen = (): Chosen | null =>
    inStore('read the always-on host', () => {
      const found = database.prepare('SELECT name, endpoint FROM always_on_host').get()
      if (found === undefined) return null
      const { name, endpoint } = row.parse(found)
      return { name, endpoint: anyEndpoint.parse(JSON.parse(endpoint)) }
    })

  async function reach(host: Host): Promise<Reached> {
    const signal = AbortSignal.timeout(reachMs)
    try {
      return { host, far: await reachFarHost(host, signal) }
    } catch (error) {
      await host.close()
      if (!signal.aborted) throw error
      throw new AppError('timeout', `${host.address} does not answer.`, { cause: error })
    }
  }
  const leave = async (): Promise<void> => {
    const before = reached
    reached = null
    const open = await before?.catch(() => null)
    open?.far.close()
    await open?.host.close()
  }

  /** Errors: those of the way there; `engine.notFound` where none is chosen. */
  async function work<T>(task: (far: FarHost) => Promise<T>): Promise<T> {
    const known = chosen()
    if (known === null) throw new AppError('engine.notFound', 'No always-on host is chosen.')
    const { endpoint } = known
    for (let isAgain = false; ; isAgain = true) {
      const wasOpen = reached !== null
      const used = (reached ??= reach(openHost(endpoint, secrets.of(owners.alwaysOn, endpoint))))
      // Another caller may have opened the next link already.
      const drop = () => (reached === used ? leave() : undefined)
      const { far } = await used.catch(async (error: unknown) => {
        await drop()
        throw error
      })
      try {
        return await task(far)
      } catch (error) {
        const isBroken = !(error instanceof AppError) || error.code === 'rpc.disconnected'
        if (isBroken) await drop()
        // It was restarted meanwhile.
        if (!isBroken || !wasOpen || isAgain) throw error
      }
    }
  }

  const runningOn = async (far: FarHost): Promise<NonNullable<AlwaysOnHost['running']>> => {
    const signal = AbortSignal.timeout(answerMs)
    try {
      const { version, since } = await far.client.app.info(undefined, { signal })
      return { version, since }
    } catch (cause) {
      if (!signal.aborted) throw cause
      throw new AppError('rpc.disconnected', `Swarmdeck on ${far.name} does not answer.`, { cause })
    }
  }
  const wireTo = async (name: string) => {
    if (chosen()?.name === name) return work(sameVersion)
    throw new AppError('engine.notFound', `${name} is no longer the always-on host.`, {
      hint: 'Choose it again in the settings on this computer.',
    })
  }
  /** Pages fit only the methods of their own version. */
  const sameVersion = async (far: FarHost) => {
    const { version } = await runningOn(far)
    if (version === deps.version) return far.wire()
    throw new AppError(
      'host.otherVersion',
      `${far.name} runs Swarmdeck ${version}, this computer runs ${deps.version}.`,
    )
  }
  const withFar = <T>(
    task: (far: FarHost, there: Awaited<ReturnType<Client['connections']['list']>>) => Promise<T>,
  ) => work(async (far) => task(far, await far.client.connections.list()))
  const parts = (caller: Caller) => ({ ...core, stacks, keptLogin, own: own(), caller })

  const handlers: Handlers['alwaysOn'] = {
    ...takeHandlers({ ...core, stacks, adoptLogin }),
    get: async () => {
      const known = chosen()
      if (known === null) return null
      const { name, endpoint } = known
      const address = openHost(endpoint, { hops: [] }).address
      try {
        return { name, address, endpoint, running: await work(runningOn), error: null }
      } catch (error) {
        return { name, address, endpoint, running: null, error: asAppError(error, name).toData() }
      }
    },
    attach: async ({ endpoint: given }) => {
      const { endpoint, hops, sudo } = splitEndpoint(given)
      const known = secrets.of(owners.alwaysOn, endpoint)
      const isSame = JSON.stringify(chosen()?.endpoint) === JSON.stringify(endpoint)
      const now = {
        hops: hops.map((secret, hop) => secret ?? (isSame ? (known.hops[hop] ?? null) : null)),
        sudo: sudo ?? (isSame ? (known.sudo ?? null) : null),
      }
      const next = await reach(openHost(endpoint, now))
      await leave()
      reached = Promise.resolve(next)
      const { name } = next.far
      inStore('save the always-on host', () =>
        database
          .prepare('INSERT OR REPLACE INTO always_on_host VALUES (1, ?, ?)')
          .run(name, JSON.stringify(endpoint)),
      )
      secrets.forgetAll(owners.alwaysOn)
      await secrets.keepAll(owners.alwaysOn, now)
      return { name, address: next.host.address, endpoint, running: await runningOn(next.far), error: null }
    },
    detach: async () => {
      await leave()
      secrets.forgetAll(owners.alwaysOn)
      inStore('forget the always-on host', () => database.prepare('DELETE FROM always_on_host').run())
    },
    wire: ({ name }, { signal }) => relay.carry(() => wireTo(name), signal),
    send: async ({ id, frame }) => relay.send(id, frame),
    open: () => work(async ({ pages }) => openInBrowser(pages)),
    plan: (_, { caller }) =>
      withFar(async (far, there) => {
        const all = (await own().connections.list()).filter(({ demo }) => !demo)
        return Promise.all(all.map(async (each) => (await planMove(each, far, there, parts(caller))).plan))
      }),
    move: ({ connectionId }, { caller }) =>
      withFar(async (far, there) => {
        const connection = await own().connections.get({ id: connectionId })
        return core.work.track(
          { title: `Moving the cluster to ${far.name}`, clusterName: connection.name },
          () => moveCluster(connection, far, there, parts(caller)),
        )
      }),
  }

  return {
    handlers: { alwaysOn: handlers },
    /** For whoever asks where rules run. */
    machine: () => {
      // Set by systemd for the main process of a service.
      const isService = deps.host === 'browser' && deps.env['SYSTEMD_EXEC_PID'] === String(process.pid)
      if (isService) return { name: hostname(), here: true }
      const known = chosen()
      return known === null ? null : { name: known.name, here: false }
    },
    close: leave,
  }
}
