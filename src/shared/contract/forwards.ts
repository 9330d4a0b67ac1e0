// Ports of containers, forwarded to this machine.
import { z } from 'zod'
import { maySee } from '../access/access.ts'
import { portForward } from '../model/portForward.ts'
import { onConnection } from './cluster.ts'
import { command, query, stream } from './define.ts'
import { byIdOf, named } from './forStacks.ts'
import { serviceOfTask } from '../access/stackParts.ts'

const port = z.number().int().min(1).max(65_535)
const ofTask = onConnection.extend({ task: z.string().min(1) })

export const forwardsContract = {
  /** All open ones of all connections, again with each change. */
  watch: stream('latest', z.void(), z.array(portForward), {
    clusters: 'none',
    show: (all, access) => all.filter(({ connectionId }) => maySee(access, connectionId)),
    stacks: {
      show: (all, own) => all.filter(({ connectionId, name }) => own.has(connectionId, serviceOfTask(name))),
    },
  }),
  /** Ports that the container's image names. */
  ports: query(ofTask, z.array(z.number().int()), { stacks: named('task') }),
  /**
   * `localPort`: on this machine; left out, the same number where that is free, else any.
   * Errors: `connection.readOnly`, `engine.notFound`; `host.noShell` where its node is not reached over SSH; `input.invalid`
   * where the local port is taken.
   */
  open: command(ofTask.extend({ port, localPort: port.optional() }), portForward, { stacks: named('task') }),
  close: command(z.object({ id: z.string().min(1) }), z.void(), {
    needs: ({ id }, find) => find('forward', [id]),
    stacks: byIdOf('forward'),
  }),
}
