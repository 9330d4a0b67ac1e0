// Removes the always-on host's SSH key from the servers of a backup destination that it no longer has.
import { AppError } from '#shared/errors.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Login } from '../authorizeHost.ts'
import type { RemoteHost } from '../remoteHost.ts'
import { formatRevokeCommand, revokeNodeAccess } from './revokeNodeAccess.ts'

const REVOKE_TIMEOUT_MS = 30_000

/** @param outcome what happened to the destination, for the error message */
export async function revokeDestinationAccess(
  remote: RemoteHost,
  logins: readonly Login[],
  outcome: 'removed' | 'saved',
  stop: AbortSignal,
): Promise<void> {
  // A key that the installer did not generate belongs to a person, who may log in with it.
  if (!remote.key?.includes(' swarmdeck@')) return
  const signal = withTimeout(stop, REVOKE_TIMEOUT_MS)
  const failures: string[] = []
  for (const login of logins) {
    const server = { nodeId: undefined, name: login.where, address: login.address ?? login.where }
    await login
      .use(
        (host) =>
          revokeNodeAccess({ remote }, { ...server, open: async () => host }, signal, { mayBeNode: true }),
        signal,
      )
      .catch((error: unknown) => failures.push(`${login.where}: ${errorMessage(error)}`))
  }
  if (failures.length > 0)
    throw new AppError(
      'host.commandFailed',
      `The destination was ${outcome}, but ${remote.name}’s SSH key was not removed from ${failures.join(' ')}`,
      {
        hint: `Unless ${remote.name} still needs that server, run there: ${formatRevokeCommand(remote.name, remote.key)}`,
      },
    )
}
