import { assertNever } from '#shared/errors.ts'
import { isDebugTarget, type Terminal } from '#shared/model/containers/terminal.ts'
import type { Status } from '#ui/status/status.ts'

export function terminalStatus({ state }: Terminal): Status {
  switch (state.state) {
    case 'starting':
      return 'busy'
    case 'running':
      return state.silentSince === undefined ? 'ok' : 'warn'
    case 'ended':
      return 'idle'
    case 'failed':
      return 'bad'
    default:
      return assertNever(state)
  }
}

/** The text next to the terminal's name, such as `ash on node5`, `as deploy` or `exited with code 0`. */
export function terminalNote({ state, target, shell, user, node }: Terminal): string {
  switch (state.state) {
    case 'starting':
      return 'starting'
    case 'running':
      if (state.silentSince !== undefined) return `${node} is not responding`
      if (isDebugTarget(target)) return `debug shell on ${node}`
      return target.kind === 'node' ? `as ${user}` : `${shell.split('/').at(-1) || 'sh'} on ${node}`
    case 'ended':
      return state.code === null ? 'exited' : `exited with code ${state.code}`
    case 'failed':
      return state.error.code === 'link.lost' ? 'connection lost' : 'not started'
    default:
      return assertNever(state)
  }
}
