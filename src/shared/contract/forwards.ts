// Forwards container ports to this computer.
import { z } from 'zod'
import { canSeeCluster } from '../access/access.ts'
import { portForward } from '../model/containers/portForward.ts'
import { onConnection } from './cluster.ts'
import { command, query, stream } from './defineMethod.ts'
import { scopedById, scopedByField } from './stackAccessRules.ts'
import { serviceOfTask } from '../access/stackScope.ts'

const port = z.number().int().min(1).max(65_535)
const onTask = onConnection.extend({ task: z.string().min(1) })

export const forwardsContract = {
  /** The open forwards of all connections. Emits on every change. */
  watch: stream('latest', z.void(), z.array(portForward), {
    clusters: 'none',
    show: (all, access) => all.filter(({ connectionId }) => canSeeCluster(access, connectionId)),
    stacks: {
      show: (all, scope) =>
        all.filter(({ connectionId, name }) => scope.has(connectionId, serviceOfTask(name))),
    },
  }),
  /** The ports that the container's image exposes. */
  ports: query(onTask, z.array(z.number().int()), { stacks: scopedByField('task') }),
  /**
   * `localPort` defaults to the container's port number if that is free, and otherwise to any free port.
   * Throws AppError `host.noShell` if the node is not connected over SSH, and `input.invalid` if the
   * local port is in use. Can also fail with `connection.readOnly` or `engine.notFound`.
   */
  open: command(onTask.extend({ port, localPort: port.optional() }), portForward, {
    stacks: scopedByField('task'),
  }),
  close: command(z.object({ id: z.string().min(1) }), z.void(), {
    needs: ({ id }, find) => find('forward', [id]),
    stacks: scopedById('forward'),
  }),
}
