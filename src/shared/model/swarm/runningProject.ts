// A Compose project on a node, as needed to convert it to a stack and to return it to Compose.
import { z } from 'zod'
import { stackName } from './stack.ts'

const text = z.string().max(4096)
const texts = z.array(text).max(1000)
const mounts = z.array(z.object({ source: text, target: text })).max(1000)

export const projectOnNode = z.object({ nodeId: z.string().min(1), name: stackName })
export type ProjectOnNode = z.infer<typeof projectOnNode>

export const runningProject = projectOnNode.extend({
  hostname: text,
  /** The placement constraint that selects the node. */
  constraint: text,
  folder: text,
  /** One entry per container. `exactImage` has a digest, if Docker knows one. */
  services: z
    .array(z.object({ name: text, image: text, exactImage: text, mounts, hasFinished: z.boolean() }))
    .max(1000),
})
export type RunningProject = z.infer<typeof runningProject>

export const projectStart = z.object({
  project: stackName,
  folder: text,
  files: texts,
  envFiles: texts,
  /** `image` is set if the tag has moved to another image. `volumes` are the anonymous volumes. */
  services: z
    .array(z.object({ name: text.regex(/^[\w.][\w.-]*$/), image: text.optional(), volumes: mounts }))
    .max(1000),
  /** The host paths that the files must mount. */
  paths: texts,
  /** The names of the variables that the files do not set. */
  variables: texts,
})
export type ProjectStart = z.infer<typeof projectStart>

export const isReplaced = (
  replaced: ProjectOnNode | undefined,
  nodeId: string,
  project: string | undefined,
): boolean => replaced?.nodeId === nodeId && replaced.name === project
