// A shell in a task's container or on a node. The backend owns the session, and pages only display it.
import { z } from 'zod'
import { appErrorData } from '../../errors.ts'

export const terminalSize = z.object({
  cols: z.number().int().min(2).max(1000),
  rows: z.number().int().min(1).max(500),
})
export type TerminalSize = z.infer<typeof terminalSize>

export const terminalTarget = z.discriminatedUnion('kind', [
  /** A shell in the task's container. With `debug`, in a temporary container that shares its processes and network. */
  z.object({ kind: z.literal('task'), id: z.string().min(1), debug: z.boolean().optional() }),
  /** A shell on the node itself, running as the user that Swarmdeck logs in with. */
  z.object({ kind: z.literal('node'), id: z.string().min(1) }),
])
export type TerminalTarget = z.infer<typeof terminalTarget>

export const isDebugTarget = (target: TerminalTarget): boolean =>
  target.kind === 'task' && target.debug === true

export const terminalState = z.discriminatedUnion('state', [
  z.object({ state: z.literal('starting') }),
  /** `silentSince` is set while the node is not responding. The shell keeps running. */
  z.object({ state: z.literal('running'), silentSince: z.string().optional() }),
  /** The shell exited. `code` is null if a signal killed it. */
  z.object({ state: z.literal('ended'), code: z.number().int().nullable() }),
  /** The shell failed to start, or the connection was lost (`link.lost`). */
  z.object({ state: z.literal('failed'), error: appErrorData }),
])
export type TerminalState = z.infer<typeof terminalState>

export const terminal = z.object({
  id: z.string(),
  connectionId: z.string(),
  target: terminalTarget,
  /** The task's name, such as `shop_api.3`, or the node's host name. */
  name: z.string(),
  nodeId: z.string(),
  /** The host name of the node that runs the shell. */
  node: z.string(),
  /** The requested shell. If empty, the best available shell is used. */
  wantedShell: z.string(),
  /** Empty for the container's default user. */
  wantedUser: z.string(),
  /** For example, `/bin/bash`. Empty until it is known. */
  shell: z.string(),
  user: z.string(),
  /** All available shells, best first. */
  shells: z.array(z.string()),
  state: terminalState,
})
export type Terminal = z.infer<typeof terminal>
