// After a restart, the agent on macOS is empty until Apple's ssh unlocks a key with its passphrase from the Keychain.
import { AppError } from '#shared/errors.ts'
import type { TransportDeps } from '../dockerEndpoints/transportDeps.ts'
import { runProcess } from '../platform/processes.ts'
import type { AgentWait } from './agentWait.ts'
import { findAgent, matchAgentKeys } from './authAgent.ts'
import { openPrivateKey } from './privateKey.ts'
import { DEFAULT_AGENT, type SshSettings } from './sshSettings.ts'

/** Only Apple's build of ssh-add has this flag. It never prompts for a passphrase. */
const LOAD_KEYCHAIN = ['/usr/bin/ssh-add', '--apple-load-keychain'] as const
const TIMEOUT_MS = 10_000

/** Finds the agent. On macOS, first loads the Keychain's keys if the agent lacks one of the host's locked keys. */
export async function findLoginAgent({
  settings,
  deps,
  agentWait,
}: {
  settings: SshSettings
  deps: Pick<TransportDeps, 'env' | 'platform'>
  agentWait: AgentWait
}) {
  const found = await findAgent(settings.identityAgent, deps, agentWait)
  if (deps.platform !== 'darwin' || found.agent === null || settings.identityAgent !== DEFAULT_AGENT)
    return found
  const { others } = await matchAgentKeys(settings.identityFiles, found)
  if (!(await Promise.all(others.map(isLocked))).includes(true)) return found
  // If this fails, the login asks for the passphrase.
  await runProcess(LOAD_KEYCHAIN, { env: deps.env, timeoutMs: TIMEOUT_MS }).catch(() => null)
  return findAgent(settings.identityAgent, deps, agentWait)
}

const isLocked = (path: string): Promise<boolean> =>
  openPrivateKey(path, null, 0).then(
    () => false,
    (error: unknown) => error instanceof AppError && error.code === 'ssh.passphraseNeeded',
  )
