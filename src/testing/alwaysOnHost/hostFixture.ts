// Runs two Swarmdeck instances in one test process: a desktop app and the always-on server that it connects
// to. SSH, Docker and outgoing HTTP requests are faked.
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { onTestFinished, vi } from 'vitest'
import { contract, type Client } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { Operation } from '#shared/state/operation.ts'
import { callMethod, buildTypedClient, findMethod, openStream } from '#shared/rpc/dispatch.ts'
import { abortable } from '#shared/rpc/flowControl.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { keychain, testApp } from '../appFixture.ts'
import type { AppDeps } from '#core/deps.ts'
import { Clusters } from '#core/state/clusters.ts'
import type { RemoteHost } from '../../main/features/alwaysOnHost/remoteHost.ts'
import { HostConnection } from '../../main/features/alwaysOnHost/hostConnection.ts'

export const fakeHost = (client: Client): RemoteHost => ({
  name: 'server',
  account: 'ops',
  key: null,
  uiUrl: '',
  client,
  close: () => {},
})

export async function waitForEnd(client: Client, id: string): Promise<Operation> {
  for await (const { operations } of client.actions.watch()) {
    const operation = operations.find((each) => each.id === id)
    if (operation !== undefined && operation.state !== 'running') return operation
  }
  throw new Error('The operation did not finish.')
}

/** Installs fake timers, so that polling happens only when the test calls `advance`. */
export function fakePolling(): void {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'Date'] })
  vi.spyOn(Clusters.prototype, 'connectAll').mockResolvedValue()
  onTestFinished(() => {
    vi.useRealTimers()
    vi.restoreAllMocks()
  })
}

export async function advance(seconds: number): Promise<void> {
  for (let passed = 0; passed < seconds; passed += 5) {
    vi.advanceTimersByTime(5_000)
    await new Promise(setImmediate)
  }
}

export type Instance = Awaited<ReturnType<typeof openInstance>>

export async function openInstance(deps: Partial<AppDeps> = {}) {
  const homeDir = deps.homeDir ?? mkdtempSync(join(tmpdir(), 'swarmdeck-test-'))
  const requests: Array<{ url: string; init: RequestInit | undefined }> = []
  const network = { respond: async (_init?: RequestInit) => new Response('OK') }
  const app = await testApp({
    homeDir,
    secrets: keychain,
    fetch: (url, init) => {
      requests.push({ url: new Request(url).url, init })
      return network.respond(init)
    },
    ...deps,
  })
  onTestFinished(async () => {
    await app.close()
    if (deps.homeDir === undefined) rmSync(homeDir, { recursive: true, force: true })
  })
  return {
    app,
    requests,
    network,
    client: localClient(contract, app.handlers, app.context.caller),
    /** Simulates a crash by copying the instance's files as they are now. Returns the home folder of the copy. */
    snapshot: (): string => {
      const copy = mkdtempSync(join(tmpdir(), 'swarmdeck-test-'))
      const filter = (path: string) => /^(?:data|swarmdeck\.db(?:-wal)?)$/.test(basename(path))
      cpSync(join(homeDir, 'data'), join(copy, 'data'), { recursive: true, filter })
      onTestFinished(() => rmSync(copy, { recursive: true, force: true }))
      return copy
    },
  }
}

/** Makes a running instance report another version. Returns a function that undoes this. */
export async function reportVersion({ app, client }: Instance, version: string): Promise<() => void> {
  const info = { ...(await client.app.info()), version }
  const spy = vi.spyOn(app.handlers.app, 'info').mockResolvedValue(info)
  return () => spy.mockRestore()
}

export interface FakeLink {
  /** While this is set, requests and new connections fail. */
  error: AppError | null
  attempts: number
  /** Called twice per request: before the server receives it, and before the desktop app gets the response. */
  intercept: (method: string, moment: 'before' | 'after') => unknown
}

export const lostConnection = new AppError('rpc.disconnected', 'The connection was lost.')

/** Connects the desktop app to the always-on server, and makes both instances report the same swarm ID. */
export async function attach(desktop: Instance, host: Instance): Promise<FakeLink> {
  const link: FakeLink = { error: null, attempts: 0, intercept: () => {} }
  const { handlers, context } = host.app
  const engine = { engineVersion: '28.0.0', apiVersion: '1.48', nodeName: 'node1', swarmId: 'swarm' }
  vi.spyOn(Clusters.prototype, 'test').mockResolvedValue({
    ...engine,
    via: 'socket',
    latencyMs: 1,
    swarm: 'manager',
  })
  const pass = async (name: string, moment: 'before' | 'after', signal = context.signal): Promise<void> => {
    if (link.error === null) await abortable(Promise.resolve(link.intercept(name, moment)), signal)
    if (link.error !== null) throw lostConnection
  }
  const client = buildTypedClient(contract, {
    call: async (name, _, input, signal) => {
      await pass(name, 'before', signal)
      const result =
        name === 'connections.list'
          ? (await host.client.connections.list()).map((each) => ({ ...each, swarmId: 'swarm' }))
          : await callMethod(findMethod(contract, handlers, name), input, context)
      await pass(name, 'after', signal)
      return result
    },
    async *listen(name, _, input, signal) {
      await pass(name, 'before', signal)
      yield* openStream(findMethod(contract, handlers, name), input, context).source
    },
  })
  vi.spyOn(HostConnection.prototype, 'connect').mockImplementation(async () => {
    link.attempts += 1
    if (link.error !== null) throw link.error
    return { host: { address: 'ops@server', close: async () => {} }, remote: fakeHost(client) }
  })
  const endpoint = { kind: 'ssh', host: 'server.invalid', user: 'ops', auth: { kind: 'auto' } } as const
  await desktop.client.alwaysOn.attach({ endpoint })
  return link
}
