// Runs the whole app against a fake Docker daemon and captures all output, so that tests can check for leaked
// secrets.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { HandlerContext } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { action, type ActionInput } from '#shared/actions/index.ts'
import { connectionDraft } from '#shared/model/connection.ts'
import type { App } from '../../main/app.ts'
import { keychain, testApp } from '../appFixture.ts'
import { fakeSwarm, type FakeSwarm } from '../engine/fakeSwarm.ts'
import { isLinux } from '../platform/needs.ts'

export const context: HandlerContext = {
  signal: new AbortController().signal,
  caller: { via: 'rest', user: 'ana' },
}

/** The responses needed to connect and load the cluster state. */
const defaultBodies: Readonly<Record<string, unknown>> = {
  '/version': { Version: '26.1', ApiVersion: '1.45', MinAPIVersion: '1.24' },
  '/_ping': 'OK',
  '/services': [],
  '/networks': [],
  '/tasks': [],
  '/events': '',
}

/** @param bodies additional response bodies by path */
export const respondWith =
  (bodies: Readonly<Record<string, unknown>> = {}) =>
  ({ path }: { readonly path: string }): { readonly body: unknown } | undefined => {
    const allBodies = { ...defaultBodies, ...bodies }
    return path in allBodies ? { body: allBodies[path] } : undefined
  }

export interface LeakTestApp {
  readonly app: App
  readonly fake: FakeSwarm
  readonly connectionId: string
  /** Everything that a client could see: responses, errors and operations. */
  readonly seen: unknown[]
  readonly logged: readonly string[]
  /** The raw contents of all files in the data folder. */
  readonly readDataFolder: () => string
  /** Sends a request and adds its response or error to `seen`. */
  readonly attempt: (request: () => Promise<unknown>) => Promise<void>
  readonly previewAndRun: (input: ActionInput) => Promise<void>
  readonly close: () => Promise<void>
}

/** Starts the app in its own data folder, connected to a fake swarm. */
export async function createLeakTestApp(intercept: FakeSwarm['intercept']): Promise<LeakTestApp> {
  const fake = await fakeSwarm()
  fake.intercept = intercept
  const seen: unknown[] = []
  // On Linux, Swarmdeck could take this computer for the node, and run the actions' scripts on it as root.
  const platform = isLinux ? 'darwin' : process.platform
  const app = await testApp({ user: 'ana', secrets: keychain, platform })
  const draft = connectionDraft.parse({
    name: 'prod',
    endpoint: { kind: 'local', socket: fake.socketPath },
  })
  const connectionId = (await app.handlers.connections.add(draft, context)).id
  void (async () => {
    for await (const change of app.handlers.actions.watch(undefined, context)) seen.push(change)
  })()
  const attempt = async (request: () => Promise<unknown>): Promise<void> => {
    try {
      seen.push(await request())
    } catch (error) {
      if (!(error instanceof AppError)) throw error
      seen.push(error.toData(), error.message, String(error.cause))
    }
  }
  return {
    app,
    fake,
    connectionId,
    seen,
    logged: app.logged,
    readDataFolder: () =>
      readdirSync(join(app.home, 'data'), { recursive: true, withFileTypes: true })
        .filter((each) => each.isFile())
        .map(({ parentPath, name }) => readFileSync(join(parentPath, name)).toString('latin1'))
        .join(''),
    attempt,
    previewAndRun: async (input) => {
      const parsed = action.parse(input)
      await attempt(() => app.handlers.actions.preview({ connectionId, action: parsed }, context))
      await attempt(() => app.handlers.actions.run({ connectionId, action: parsed }, context))
    },
    close: async () => {
      await app.close()
      await fake.close()
    },
  }
}
