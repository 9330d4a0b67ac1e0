import type { Handlers } from '#shared/contract/index.ts'
import type { Terminals } from './terminals.ts'

export function terminalsHandlers(terminals: Terminals): Handlers['terminals'] {
  return {
    watch: (_, { signal }) => terminals.watch(signal),
    open: ({ size, ...options }, { signal, caller }) => terminals.open(options, size, caller, signal),
    read: ({ id }, { signal }) => terminals.read(id, signal),
    write: ({ id, text }) => terminals.write(id, text),
    resize: ({ id, size }) => terminals.resize(id, size),
    restart: ({ id, shell, user }, { signal }) =>
      terminals.restart(
        id,
        { ...(shell === undefined ? {} : { shell }), ...(user === undefined ? {} : { user }) },
        signal,
      ),
    program: async ({ id }) => ({ name: await terminals.program(id) }),
    close: ({ id }) => terminals.close(id),
  }
}
