// Creates the application backend with the desktop dependencies and connects the windows to it. This module
// is imported lazily, so that the window can appear while most of the code is still loading.
import { homedir } from 'node:os'
import { app, net, safeStorage } from 'electron'
import { desktopContract, type DesktopContract } from '../../shared/contract/desktop.ts'
import { contract, type Caller, type Client, type Handlers } from '../../shared/contract/index.ts'
import { localClient } from '../../shared/rpc/localClient.ts'
import { serve } from '../../shared/rpc/server.ts'
import type { RpcTransport } from '../../shared/rpc/transport.ts'
import { createApp, type App } from '../app.ts'
import type { AppDeps } from '../core/deps.ts'
import { osUser } from '../core/platform/osUser.ts'
import { loginShellEnvironment } from '../core/platform/loginShell.ts'
import { keychainSecrets } from '../core/store/keychain.ts'
import { version } from '../core/version.ts'
import { systemFetch } from './systemFetch.ts'

export interface DesktopApplication extends App {
  /** The API client that the desktop shell uses. */
  readonly client: Client
  serve(transport: RpcTransport, desktopHandlers: Handlers<DesktopContract>): void
}

export async function openApplication(
  deps: Required<Pick<AppDeps, 'dataDir' | 'log' | 'confirm'>> & Pick<AppDeps, 'build'>,
): Promise<DesktopApplication> {
  const { platform, env } = process
  const [secrets, shellEnv] = await Promise.all([
    keychainSecrets(safeStorage, platform),
    loginShellEnvironment({ platform, env }),
  ])
  // Rename the app only after the keychain is opened, because Electron finds the keychain entry by the app's
  // name (see index.ts).
  app.setName('Swarmdeck')
  Object.assign(env, shellEnv)
  const caller: Caller = { via: 'desktop', user: osUser(env) }
  const application = await createApp({
    ...deps,
    ...secrets,
    host: 'desktop',
    version,
    worksInBackground: true,
    siteChecks: {},
    homeDir: homedir(),
    env,
    platform,
    user: caller.user,
    fetch: systemFetch,
    isOnline: () => net.isOnline(),
  })
  // While the modules load, these flags would cause extra garbage collections. After a cluster has loaded, the
  // heap has already grown.
  await import('../core/platform/v8MemoryFlags.ts')
  const onInternalError = (method: string, error: unknown): void =>
    deps.log('error', `${method} failed`, { error })
  const windowContract = { ...contract, ...desktopContract }
  return {
    ...application,
    client: localClient(contract, application.windowHandlers, caller),
    serve: (transport, desktopHandlers) =>
      void serve(windowContract, { ...application.windowHandlers, ...desktopHandlers }, transport, caller, {
        onInternalError,
      }),
  }
}
