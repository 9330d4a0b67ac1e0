// Collects the desktop's dependencies, and loads the backend while the last cluster connects.
import { homedir } from 'node:os'
import { app, net, safeStorage } from 'electron'
import { loadWhileConnecting, openCoreBase } from '#core/coreBase.ts'
import type { AppDeps } from '#core/deps.ts'
import { osUser } from '#core/platform/osUser.ts'
import { loginShellEnvironment } from '#core/platform/loginShell.ts'
import { keychainSecrets } from '#core/store/keychain.ts'
import { version } from '#core/version.ts'
import type { DesktopApplication } from './application.ts'
import { systemFetch } from './systemFetch.ts'

/** Each is a bundle already. A feature as a part would split the bundles that `ps` loads, and slow it down. */
const PARTS = [
  () => import('#shared/actions/index.ts'),
  () => import('#shared/contract/index.ts'),
  () => import('#core/core.ts'),
  () => import('../readerApp.ts'),
  () => import('../app.ts'),
  () => import('./application.ts'),
]

export async function loadApplication(
  shellDeps: Required<Pick<AppDeps, 'dataDir' | 'log' | 'confirm'>> & Pick<AppDeps, 'build'>,
  lastCluster: string | undefined,
  pageScript: Promise<void> | null,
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
  const deps: AppDeps = {
    ...shellDeps,
    ...secrets,
    host: 'desktop',
    version,
    worksInBackground: true,
    siteChecks: {},
    homeDir: homedir(),
    env,
    platform,
    user: osUser(env),
    fetch: systemFetch,
    isOnline: () => net.isOnline(),
  }
  const base = await openCoreBase(deps, async () => lastCluster)
  // Loading the backend blocks the main process. Serve the page's script first, so that the page and the
  // backend load in parallel.
  await Promise.all([pageScript, loadWhileConnecting(base, [async () => pageScript, ...PARTS])])
  const { openApplication } = await import('./application.ts')
  return openApplication(deps, base)
}
