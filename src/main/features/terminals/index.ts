// Provides interactive terminals in containers and on nodes.
import type { Caller } from '#shared/contract/index.ts'
import { terminalResources, terminalRole } from '#shared/contract/terminals.ts'
import type { Core } from '#core/core.ts'
import type { RegistryAuthProvider } from '#core/images/credentials.ts'
import { terminalsHandlers } from './handlers.ts'
import { Terminals, type TaskCommand } from './terminals.ts'

export { runCommand, type CommandOutcome } from './runCommand.ts'
export type { Terminals } from './terminals.ts'

export function createTerminalsFeature(
  { store, clusters, nodeConnections }: Core,
  logins: RegistryAuthProvider,
) {
  const terminals = new Terminals({ clusters, nodeConnections, logins, audit: store.audit })
  return {
    terminals,
    createTaskRunner: (caller: Caller) => (options: TaskCommand, signal: AbortSignal) =>
      terminals.run(options, caller, signal),
    find: (id: string) => {
      const found = terminals.find(id)
      return (
        found && {
          connectionId: found.connectionId,
          role: terminalRole(found.target),
          parts: terminalResources(found),
        }
      )
    },
    handlers: { terminals: terminalsHandlers(terminals) },
    close: () => terminals.end(),
  }
}
