// What makes images, and what frees the space that they take.
import { z } from 'zod'
import { imageReference } from '../model/serviceSpec.ts'
import { shellLine } from '../text/shellQuote.ts'
import { describeAction, on } from './describe.ts'

/** What is typed before volumes are removed along with the rest. */
export const volumesWord = 'volumes'

/** In place of nodes: all that are ready by then. In a rule that waits for an alert about nodes, space is freed on those. */
export const allNodes = '*'
const whereOf = (nodes: readonly string[]): string =>
  nodes.includes(allNodes) ? 'all nodes' : nodes.length === 1 ? (nodes[0] ?? '') : `${nodes.length} nodes`

/** Removes from each node what neither a task nor a service nor its rollback needs. */
export const freeSpace = describeAction(
  z.object({
    kind: z.literal('image.prune'),
    /** By id or host name, or `*`. */
    nodes: z.array(z.string().trim().min(1)).min(1).max(3000),
    /** `untagged`: only those that builds have left. */
    images: z.enum(['unused', 'untagged', 'none']).default('unused'),
    /** Also images that no task was ever seen to use, or that are in no registry. */
    uncertain: z.boolean().default(false),
    buildCache: z.boolean().default(true),
    /** Ended containers of tasks. */
    containers: z.boolean().default(true),
    /** Stopped containers that are of no service. */
    stopped: z.boolean().default(false),
    networks: z.boolean().default(true),
    volumes: z.boolean().default(false),
    /** What was used in the last so many hours stays. */
    keepHours: z.number().min(0).max(100_000).default(1),
    /** `volumes`, where they are to go. */
    typedName: z.string().default(''),
  }),
  {
    repeats: true,
    verb: () => 'Free space on',
    words: ({ nodes }) => {
      const where = whereOf(nodes)
      return on('image')(where, `Freeing space on ${where}`, 'free space')
    },
    // Which images go, only their nodes tell: main names them.
    commands: ({ images, buildCache, keepHours }) => [
      ...(images === 'none'
        ? []
        : [`# docker image rm: images that no service needs, unused for ${keepHours} h`]),
      ...(buildCache ? ['docker builder prune -f --filter until=24h'] : []),
    ],
  },
)

/** Removes chosen images from every node, but for those that something there needs. */
export const removeImages = describeAction(
  z.object({
    kind: z.literal('image.remove'),
    images: z
      .array(z.object({ /** The digest, else the id. */ id: z.string().min(1), name: z.string().min(1) }))
      .min(1)
      .max(5000),
  }),
  {
    verb: () => 'Remove',
    words: ({ images }) => {
      const name = images.length === 1 ? (images[0]?.name ?? '') : `${images.length} images`
      return on('image')(name, `Removing ${name}`, 'remove from the nodes')
    },
    commands: ({ images }) => [shellLine(['docker', 'image', 'rm', ...images.map(({ name }) => name)])],
  },
)

/** Has nodes pull an image before a task needs it. */
export const pullImage = describeAction(
  z.object({
    kind: z.literal('image.pull'),
    image: imageReference,
    /** By id or host name, or `*`. */
    nodes: z.array(z.string().trim().min(1)).min(1).max(3000),
  }),
  {
    repeats: true,
    verb: () => 'Pull',
    words: ({ image }) => on('image')(image, `Pulling ${image}`, 'pull on the nodes'),
    commands: ({ image }) => [shellLine(['docker', 'pull', image])],
  },
)

/** Builds an image on a node and pushes it. `context` was held before (builds.hold), since it may be large. */
export const buildImage = describeAction(
  z.object({
    kind: z.literal('image.build'),
    /** Of the node that builds; null: the connected engine. */
    node: z.string().min(1).nullable().default(null),
    context: z.string().min(1),
    dockerfile: z.string().trim().min(1).default('Dockerfile'),
    target: z.string().trim().optional(),
    args: z.record(z.string(), z.string()).default({}),
    /** What `RUN --mount=type=secret,id=NAME` reads; in no layer and no history. */
    secrets: z.record(z.string().min(1), z.string()).default({}),
    image: z.string().trim().min(1, 'Name the image.'),
    push: z.boolean().default(true),
  }),
  {
    verb: () => 'Build',
    words: ({ image, push }) => on('image')(image, `Building ${image}`, push ? 'build and push' : 'build'),
    commands: ({ image, dockerfile, target, args, secrets, push }) => [
      shellLine([
        'docker',
        'build',
        '-t',
        image,
        ...(dockerfile === 'Dockerfile' ? [] : ['-f', dockerfile]),
        ...(target === undefined ? [] : ['--target', target]),
        ...Object.entries(args).flatMap(([key, value]) => ['--build-arg', `${key}=${value}`]),
        ...Object.keys(secrets).flatMap((id) => ['--secret', `id=${id}`]),
        '.',
      ]),
      ...(push ? [shellLine(['docker', 'push', image])] : []),
    ],
    // Build arguments often are passwords.
    withoutSecrets: (wish) => ({
      ...wish,
      args: hidden(wish.args),
      secrets: hidden(wish.secrets),
    }),
  },
)

const hidden = (values: Readonly<Record<string, string>>): Record<string, string> =>
  Object.fromEntries(Object.keys(values).map((key) => [key, '…']))
