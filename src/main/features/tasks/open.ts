// Tasks: their containers, files and terminals, and ports that are forwarded to them.
import { terminalParts, terminalRole } from '../../../shared/contract/terminals.ts'
import { Forwards } from '../forwards/forwards.ts'
import { forwardsHandlers } from '../forwards/handlers.ts'
import type { Core } from '../../core/core.ts'
import { terminalsHandlers } from '../terminals/handlers.ts'
import { Terminals } from '../terminals/terminals.ts'
import { Uploads } from './files/uploads.ts'
import { tasksHandlers } from './handlers.ts'
import { serviceOfTask } from '../../../shared/access/stackParts.ts'

export function openTasks({ store, clusters, nodeLinks, work }: Core) {
  const { audit } = store
  const terminals = new Terminals({ clusters, nodeLinks, audit })
  const uploads = new Uploads()
  work.signal.addEventListener('abort', () => uploads.close())
  const forwards = new Forwards({ clusters, nodeLinks, audit })
  return {
    terminals,
    find: {
      terminal: (id: string) => {
        const found = terminals.find(id)
        return (
          found && {
            connectionId: found.connectionId,
            role: terminalRole(found.target),
            parts: terminalParts(found),
          }
        )
      },
      forward: (id: string) => {
        const found = forwards.find(id)
        return found && { connectionId: found.connectionId, parts: serviceOfTask(found.name) }
      },
    },
    handlers: {
      tasks: tasksHandlers({ clusters, nodeLinks, uploads, audit, work }),
      terminals: terminalsHandlers(terminals),
      forwards: forwardsHandlers(forwards),
    },
    /** Shells are ended while their nodes can be reached. */
    close: () => {
      forwards.end()
      return terminals.end()
    },
  }
}
