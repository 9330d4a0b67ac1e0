// Creates the application backend and connects the windows to it. This module
// is imported lazily, so that the window can appear while most of the code is still loading.
import { desktopContract, type DesktopContract } from '#shared/contract/desktop.ts'
import { contract, type Caller, type Client, type Handlers } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { serve } from '#shared/rpc/server.ts'
import type { RpcTransport } from '#shared/rpc/transport.ts'
import { createApp, type App } from '../app.ts'
import type { CoreBase } from '#core/coreBase.ts'
import type { AppDeps } from '#core/deps.ts'

export interface DesktopApplication extends App {
  /** The API client that the desktop shell uses. */
  readonly client: Client
  serve(transport: RpcTransport, desktopHandlers: Handlers<DesktopContract>): void
}

export async function openApplication(deps: AppDeps, base: CoreBase): Promise<DesktopApplication> {
  const caller: Caller = { via: 'desktop', user: deps.user }
  const application = await createApp(deps, base)
  // While the modules load, these flags would cause extra garbage collections. After a cluster has loaded, the
  // heap has already grown.
  await import('#core/platform/v8MemoryFlags.ts')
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
