// A terminal backend that runs its shell in a debug container. Each backend starts one shell.
import { toAppError } from '#core/docker/toAppError.ts'
import type { RegistryAuthProvider } from '#core/images/credentials.ts'
import { startDebugContainer } from './debugContainer.ts'
import {
  assertCapacity,
  createContainerBackend,
  type HostProvider,
  type TerminalBackend,
} from './terminalBackend.ts'

/** @param user if empty, the user of the task's main process is used */
export function createDebugBackend(
  getHost: HostProvider,
  container: string,
  user: string,
  name: string,
  logins: RegistryAuthProvider,
): TerminalBackend {
  let started: { readonly backend: TerminalBackend; readonly release: () => void } | null = null
  return {
    start: async (handshakeToken, shell, size, signal) => {
      try {
        const engine = await (await getHost(signal)).engine(signal)
        // One session keeps the container alive, and the other runs the shell.
        assertCapacity(engine, 2)
        const { id, taskUser, release } = await startDebugContainer(engine, container, logins, signal)
        started = { backend: createContainerBackend(getHost, id, user || taskUser, name), release }
        const pty = await started.backend.start(handshakeToken, shell, size, signal)
        void pty.ended.then(release, release)
        return pty
      } catch (error) {
        started?.release()
        throw toAppError(error, name)
      }
    },
    program: async (shell, signal) => (await started?.backend.program(shell, signal)) ?? null,
    isBusy: async () => false,
    hangUp: async () => started?.release(),
    greeting: 'Debug shell. The task’s files are in /proc/1/root.',
    disconnectHint: 'The debug container and its commands stop when the connection is lost.',
  }
}
