// Terminals in tasks and on nodes. The backend holds each terminal and its scrollback, so a terminal survives
// a page reload.
import { z } from 'zod'
import { hasRequiredRole, canSeeCluster, type Access, type Role } from '../access/access.ts'
import {
  terminal,
  terminalSize,
  terminalTarget,
  type Terminal,
  type TerminalTarget,
} from '../model/containers/terminal.ts'
import { onConnection } from './cluster.ts'
import { command, stream, type Needs } from './defineMethod.ts'
import { scopedById } from './stackAccessRules.ts'
import { toStackResources, serviceOfTask, type StackResources } from '../access/stackScope.ts'

const byId = z.object({ id: z.string().min(1) })
const terminalAccess: Needs<typeof byId> & { readonly stacks: ReturnType<typeof scopedById> } = {
  needs: ({ id }, find) => find('terminal', [id]),
  stacks: scopedById('terminal'),
}
/** A node shell requires an admin, because it has all the privileges of the SSH user, such as reading join tokens. */
export const terminalRole = ({ kind }: Pick<TerminalTarget, 'kind'>): Role =>
  kind === 'node' ? 'admin' : 'operator'
export const mayOpenTaskTerminal = ({ role }: Pick<Access, 'role'>): boolean =>
  hasRequiredRole(role, terminalRole({ kind: 'task' }))
export const terminalResources = ({ target, name }: Pick<Terminal, 'target' | 'name'>): StackResources =>
  target.kind === 'task' ? serviceOfTask(name) : null
const shell = z
  .string()
  .max(200)
  .regex(/^[^\s-][^\n\0]*$|^$/, 'Enter a program, such as /bin/bash or /busybox sh.')
const user = z
  .string()
  .max(100)
  .regex(/^[\w.][\w.-]*(?::[\w.-]+)?$|^$/, 'Enter a username or ID, such as root or 1000.')

/** Longer input is sent in chunks. */
export const MAX_INPUT_CHARS = 32 * 1024

export const terminalsContract = {
  /** The terminals of all connections. Emits on every change. */
  watch: stream('latest', z.void(), z.array(terminal), {
    clusters: 'none',
    show: (all, access) =>
      all.filter(
        ({ connectionId, target }) =>
          canSeeCluster(access, connectionId) && hasRequiredRole(access.role, terminalRole(target)),
      ),
    stacks: {
      show: (all, scope) => all.filter((each) => scope.has(each.connectionId, terminalResources(each))),
    },
  }),
  /**
   * Returns without waiting for the shell to start. Use `terminals.watch` to get the outcome. Can fail with
   * error code `connection.readOnly` or `engine.notFound`.
   */
  open: command(
    onConnection.extend({
      target: terminalTarget,
      /** The shell command, such as `/busybox sh`. If empty, a shell is detected. Nodes always use the login shell. */
      shell: shell.default(''),
      /** Empty for the container's default user. */
      user: user.default(''),
      size: terminalSize,
    }),
    terminal,
    {
      needs: ({ target }) => ({ role: terminalRole(target) }),
      stacks: { about: ({ target: { kind, id } }) => (kind === 'task' ? toStackResources(kind, id) : null) },
    },
  ),
  /** Emits the current screen with its scrollback, then live output. */
  read: stream(
    'lossless',
    byId,
    z.discriminatedUnion('kind', [
      z.object({ kind: z.literal('screen'), text: z.string(), size: terminalSize }),
      z.object({ kind: z.literal('output'), text: z.string() }),
    ]),
    terminalAccess,
  ),
  /**
   * Resolves once the input is forwarded. To keep keystrokes in order, await each call before making the
   * next.
   */
  write: command(byId.extend({ text: z.string().max(MAX_INPUT_CHARS) }), z.void(), terminalAccess),
  resize: command(byId.extend({ size: terminalSize }), z.void(), terminalAccess),
  /** Stops the current shell and starts a new one in the same terminal, keeping the scrollback. */
  restart: command(byId.extend({ shell: shell.optional(), user: user.optional() }), z.void(), terminalAccess),
  /** The foreground program, such as `top`. Null if the shell is at its prompt. */
  program: command(byId, z.object({ name: z.string().nullable() }), terminalAccess),
  /** Stops the shell and removes the terminal. */
  close: command(byId, z.void(), terminalAccess),
}
