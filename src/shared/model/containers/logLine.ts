// One line of a service's or task's output.
import { z } from 'zod'
import { task } from '../swarm/task.ts'

export const logLine = z.object({
  /** Increments with each line in a stream. Used as the list key. */
  seq: z.number().int(),
  /** Docker's timestamp, in RFC 3339 format with nanoseconds. */
  at: z.string(),
  stream: z.enum(['stdout', 'stderr']),
  taskId: z.string(),
  serviceId: z.string(),
  nodeId: z.string(),
  /** The text without its line ending. A line longer than 1 MiB is truncated, and `cut` is then true. */
  text: z.string(),
  cut: z.boolean(),
})
export type LogLine = z.infer<typeof logLine>

/** Appended to a truncated line in text output. */
export const truncationMarker = ' [cut at 1 MiB]'

/** What a log stream carries: lines in time order, or a note about the stream itself. */
export const logItem = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('lines'), lines: z.array(logLine) }),
  /** The tasks in this stream, including stopped ones. Sent again when a task starts or stops. */
  z.object({ kind: z.literal('tasks'), tasks: z.array(task) }),
  /**
   * A message about the stream itself, such as a warning that the lines of an unreachable node are missing.
   */
  z.object({
    kind: z.literal('note'),
    at: z.iso.datetime(),
    text: z.string(),
    /** Set if existing lines could not be read. */
    isFailure: z.boolean().optional(),
  }),
  /**
   * Sent if the log driver does not support reading logs. Includes an explanation and a Docker command that
   * fixes the problem.
   */
  z.object({
    kind: z.literal('unreadable'),
    serviceId: z.string(),
    text: z.string(),
    command: z.string(),
  }),
  /** All past lines have been sent. The following lines are live. */
  z.object({ kind: z.literal('live') }),
])
export type LogItem = z.infer<typeof logItem>
