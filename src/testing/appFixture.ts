// Starts the whole application with its own home folder, for tests and benchmarks.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { HandlerContext } from '#shared/contract/index.ts'
import { createApp, type App } from '../main/app.ts'
import type { CoreBase } from '#core/coreBase.ts'
import type { AppDeps, SecretStore } from '#core/deps.ts'

export interface TestApp extends App {
  /** The home folder. The app stores its data in the `data` subfolder. */
  readonly home: string
  /** A context for calling handlers directly, as if the call came from the REST API. */
  readonly context: HandlerContext
  /** One JSON string per log entry. */
  readonly logged: readonly string[]
}

const scramble = (bytes: Uint8Array): Buffer => Buffer.from(bytes.map((byte) => byte ^ 0x5a))
/** Returns the bytes that the fake `keychain` stores for a secret. */
export const fakeEncrypt = (secret: string): Buffer => scramble(Buffer.from(secret))
/** A fake keychain that scrambles secrets, so that tests can tell encrypted values from plain text. */
export const keychain: SecretStore = {
  persistent: true,
  reason: null,
  seal: async (secret) => fakeEncrypt(secret),
  open: async (bytes) => scramble(bytes).toString(),
}
const noKeychain: SecretStore = {
  persistent: false,
  reason: 'a test',
  seal: () => Promise.reject(new Error('not here')),
  open: () => Promise.reject(new Error('not here')),
}

/** If `homeDir` is omitted, uses a temporary folder that is removed on close. */
export async function testApp(
  deps: Partial<AppDeps> = {},
  openBase?: (deps: AppDeps) => Promise<CoreBase>,
): Promise<TestApp> {
  const home = deps.homeDir ?? mkdtempSync(join(tmpdir(), 'swarmdeck-test-'))
  const logged: string[] = []
  const user = deps.user ?? 'tester'
  const allDeps: AppDeps = {
    host: 'browser',
    version: '1.2.3',
    dataDir: join(home, 'data'),
    homeDir: home,
    env: { PATH: process.env['PATH'] },
    platform: process.platform,
    secrets: noKeychain,
    log: (level, message, details) => logged.push(JSON.stringify({ level, message, facts: details })),
    ...deps,
    user,
  }
  const app = await createApp(allDeps, await openBase?.(allDeps))
  return {
    ...app,
    home,
    logged,
    context: { signal: new AbortController().signal, caller: { via: 'rest', user } },
    close: async () => {
      const result = await app.close()
      if (deps.homeDir === undefined) rmSync(home, { recursive: true, force: true })
      return result
    },
  }
}
