// A process in a container, as listed by `docker top`.
import { z } from 'zod'

export const containerProcess = z.object({
  /** The PID on the node, not inside the container. */
  pid: z.number().int(),
  /** `root` or a numeric user ID. */
  user: z.string(),
  /** Total CPU time. Null if the node's `ps` does not report it. */
  cpuSeconds: z.number().nullable(),
  elapsedSeconds: z.number().nullable(),
  memoryBytes: z.number().nullable(),
  command: z.string(),
})
export type ContainerProcess = z.infer<typeof containerProcess>
