// What Compose needs to start a converted project again.
import { z } from 'zod'
import { stackName } from './stack.ts'

const text = z.string().max(4096)
const texts = z.array(text).max(1000)
const mounts = z.array(z.object({ source: text, target: text })).max(1000)

export const projectStart = z.object({
  project: stackName,
  folder: text,
  files: texts,
  envFiles: texts,
  /** `image` is set if the tag has moved to another image. `volumes` are the anonymous volumes. */
  services: z
    .array(
      z.object({
        name: text.regex(/^[\w.][\w.-]*$/),
        image: text.optional(),
        volumes: mounts,
        isStopped: z.boolean().optional(),
        /** The image that the conversion deployed. Version 0.3 saved it only for databases, hence the name. */
        databaseImage: text.optional(),
      }),
    )
    .max(1000),
  /** The host paths that the files must mount. */
  paths: texts,
  /** The names of the variables that the files do not set. */
  variables: texts,
  /** The ID of the conversion's plan. Its revision has the values of `variables`. */
  planId: text.optional(),
})
export type ProjectStart = z.infer<typeof projectStart>
