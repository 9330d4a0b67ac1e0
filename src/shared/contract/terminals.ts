// Terminals in tasks and on nodes. The program owns each one with its scrollback, so that it outlives pages.
import { z } from 'zod'
import { mayAct, maySee, type Access, type Role } from '../access/access.ts'
import {
  terminal,
  terminalSize,
  terminalTarget,
  type Terminal,
  type TerminalTarget,
} from '../model/terminal.ts'
import { onConnection } from './cluster.ts'
import { command, stream, type Needs } from './define.ts'
import { byIdOf } from './forStacks.ts'
import { parts, serviceOfTask, type Parts } from '../access/stackParts.ts'

const one = z.object({ id: z.string().min(1) })
const ofIt: Needs<typeof one> & { readonly stacks: ReturnType<typeof byIdOf> } = {
  needs: ({ id }, find) => find('terminal', [id]),
  stacks: byIdOf('terminal'),
}
/** On a node, a shell can do all that its login can, as reading join tokens. */
export const terminalRole = ({ kind }: Pick<TerminalTarget, 'kind'>): Role =>
  kind === 'node' ? 'admin' : 'operator'
export const mayOpenTaskTerminal = ({ role }: Pick<Access, 'role'>): boolean =>
  mayAct(role, terminalRole({ kind: 'task' }))
export const terminalParts = ({ target, name }: Pick<Terminal, 'target' | 'name'>): Parts =>
  target.kind === 'task' ? serviceOfTask(name) : null
const shell = z
  .string()
  .max(200)
  .regex(/^[^\s-][^\n\0]*$|^$/, 'Enter a program, as in /bin/bash or /busybox sh.')
const user = z
  .string()
  .max(100)
  .regex(/^[\w.][\w.-]*(?::[\w.-]+)?$|^$/, 'Enter a name or number, as in root or 1000.')

/** More is sent in pieces. */
export const maxTyped = 32 * 1024

export const terminalsContract = {
  /** All terminals of all connections, again with each change. */
  watch: stream('latest', z.void(), z.array(terminal), {
    clusters: 'none',
    show: (all, access) =>
      all.filter(
        ({ connectionId, target }) =>
          maySee(access, connectionId) && mayAct(access.role, terminalRole(target)),
      ),
    stacks: { show: (all, own) => all.filter((each) => own.has(each.connectionId, terminalParts(each))) },
  }),
  /** Answers at once; `watch` tells how it went. Errors: `connection.readOnly`, `engine.notFound`. */
  open: command(
    onConnection.extend({
      target: terminalTarget,
      /** With arguments where it takes some, as in `/busybox sh`. Empty: the best one there. For a node always the login's own. */
      shell: shell.default(''),
      /** Empty: the container's default user. */
      user: user.default(''),
      size: terminalSize,
    }),
    terminal,
    {
      needs: ({ target }) => ({ role: terminalRole(target) }),
      stacks: { about: ({ target: { kind, id } }) => (kind === 'task' ? parts(kind, id) : null) },
    },
  ),
  /** What it shows: first the whole screen with its scrollback, then output as it comes. */
  read: stream(
    'lossless',
    one,
    z.discriminatedUnion('kind', [
      z.object({ kind: z.literal('screen'), text: z.string(), size: terminalSize }),
      z.object({ kind: z.literal('output'), text: z.string() }),
    ]),
    ofIt,
  ),
  /** Answers once it was passed on. Callers wait for that before they send the next piece, so that keys keep their order. */
  write: command(one.extend({ text: z.string().max(maxTyped) }), z.void(), ofIt),
  resize: command(one.extend({ size: terminalSize }), z.void(), ofIt),
  /** Starts it again in the same place, below what it shows. Ends the one that runs. */
  restart: command(one.extend({ shell: shell.optional(), user: user.optional() }), z.void(), ofIt),
  /** The program that runs in the foreground, as in `top`; null where the shell waits for a command. */
  program: command(one, z.object({ name: z.string().nullable() }), ofIt),
  /** Ends the shell and forgets the terminal. */
  close: command(one, z.void(), ofIt),
}
