// Prints the merged logs of a stack's services, with a prefix per task.
import { truncationMarker, type LogLine } from '#shared/model/containers/logLine.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { findServices, toShortName } from './findServices.ts'
import type { ReaderSession } from './session.ts'
import { INTERRUPTED_EXIT_CODE, sanitize } from './terminal.ts'

/** Returns the exit code. */
export async function showLogs(session: ReaderSession): Promise<number> {
  const { client, connectionId, options, terminal } = session
  const { stack, follow, tail, since, index } = options
  // A stack's log also follows the services that a deploy adds.
  const target =
    options.services.length === 0
      ? ({ kind: 'stack', id: stack } as const)
      : { kind: 'services' as const, ids: (await findServices(session)).map(({ id }) => id) }
  const tasks = new Map<string, Task>()
  const nameOf = (id: string) => toShortName(tasks.get(id)?.name ?? id.slice(0, 12), stack)
  let width = 0
  const format = ({ taskId, at, text, cut }: LogLine): string => {
    if (index !== undefined && tasks.get(taskId)?.slot !== index) return ''
    const prefix = options.hasLogPrefix ? `${nameOf(taskId).padEnd(width)} | ` : ''
    return `${sanitize(`${prefix}${options.timestamps ? `${at} ` : ''}${text}`)}${cut ? truncationMarker : ''}\n`
  }
  let code = 0
  const signal = terminal.interrupt
  try {
    for await (const item of client.logs.read({ connectionId, target, follow, tail, since }, { signal })) {
      if (item.kind === 'note') {
        terminal.err(item.text)
        if (item.isFailure) code = 1
      } else if (item.kind === 'unreadable') {
        terminal.err(`Error: ${item.text}`, `  ${item.command}`)
        code = 1
      } else if (item.kind === 'tasks')
        for (const task of item.tasks) {
          tasks.set(task.id, task)
          width = Math.max(width, nameOf(task.id).length)
        }
      else if (item.kind === 'lines') {
        // Waiting for each write keeps the memory constant. A closed pipe, as with `| head`, ends the command.
        const text = item.lines.map(format).join('')
        if (await new Promise((written) => terminal.stdout.write(text, written))) return code
      }
    }
  } catch (error) {
    // This names the cause if the stack does not exist, or if the host is not a manager.
    if (!signal.aborted && tasks.size === 0) await findServices(session)
    if (!signal.aborted) throw error
  }
  return signal.aborted ? INTERRUPTED_EXIT_CODE : code
}
