// For tests and benches: the whole application with a home of its own.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { HandlerContext } from '../shared/contract/index.ts'
import { createApp, type App } from '../main/app.ts'
import type { AppDeps, SecretStore } from '../main/core/deps.ts'

export interface TestApp extends App {
  /** Its data are in `data` there. */
  readonly home: string
  /** What a caller over REST hands to its handlers. */
  readonly context: HandlerContext
  /** A line each. */
  readonly logged: readonly string[]
}

const turned = (bytes: Uint8Array): Buffer => Buffer.from(bytes.map((byte) => byte ^ 0x5a))
/** How `keychain` seals a secret. */
export const sealed = (secret: string): Buffer => turned(Buffer.from(secret))
/** A keychain, so that what is sealed can be told from what lies open. */
export const keychain: SecretStore = {
  persistent: true,
  reason: null,
  seal: async (secret) => sealed(secret),
  open: async (bytes) => turned(bytes).toString(),
}
const noKeychain: SecretStore = {
  persistent: false,
  reason: 'a test',
  seal: () => Promise.reject(new Error('not here')),
  open: () => Promise.reject(new Error('not here')),
}

/** @param deps without a home folder it gets one that goes when it is closed */
export async function testApp(deps: Partial<AppDeps> = {}): Promise<TestApp> {
  const home = deps.homeDir ?? mkdtempSync(join(tmpdir(), 'swarmdeck-test-'))
  const logged: string[] = []
  const user = deps.user ?? 'tester'
  const app = await createApp({
    host: 'browser',
    version: '1.2.3',
    dataDir: join(home, 'data'),
    homeDir: home,
    env: { PATH: process.env['PATH'] },
    platform: process.platform,
    secrets: noKeychain,
    log: (level, message, facts) => logged.push(JSON.stringify({ level, message, facts })),
    ...deps,
    user,
  })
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
