// A Compose project on a node, as needed to convert it to a stack.
import { z } from 'zod'
import { stackName } from './stack.ts'

const text = z.string().max(4096)
const words = z.array(z.string().max(2 ** 17)).max(20_000)
const mounts = z.array(z.object({ source: text, target: text })).max(1000)

export const projectOnNode = z.object({ nodeId: z.string().min(1), name: stackName })
export type ProjectOnNode = z.infer<typeof projectOnNode>

const runningContainer = z.object({
  /** The name of the container's service. */
  name: text,
  image: text,
  /** Has a digest, if Docker knows one. */
  exactImage: text,
  mounts,
  hasFinished: z.boolean(),
  // Stored drafts may lack the fields below.
  container: text.optional(),
  hostname: text.optional(),
  /** True if the container is not running, although others of its project are. */
  isStopped: z.boolean().optional(),
  /** `NAME=value`. `ownEnv` leaves out the image's defaults. */
  env: words.optional(),
  ownEnv: words.optional(),
  /** The check in effect, which may be the image's. */
  healthCheck: z.object({ test: words, startPeriodNs: z.number(), isFailing: z.boolean() }).optional(),
  /** Labels that state the port that Traefik now takes from the container's exposed ports. */
  portLabels: z.record(text, text).optional(),
  /** `address` is empty for all addresses. `published` is 0 for a random port of a stopped container. */
  ports: z
    .array(z.object({ address: text, published: z.int(), target: z.int(), protocol: text }))
    .max(2 ** 17)
    .optional(),
})

export const runningProject = projectOnNode.extend({
  hostname: text,
  /** The placement constraint that selects the node. */
  constraint: text,
  folder: text,
  services: z.array(runningContainer).max(1000),
})
export type RunningProject = z.infer<typeof runningProject>

export const isReplaced = (
  replaced: ProjectOnNode | undefined,
  nodeId: string,
  project: string | undefined,
): boolean => replaced?.nodeId === nodeId && replaced.name === project
