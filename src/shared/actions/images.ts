// Actions that build, pull and remove images.
import { z } from 'zod'
import { imageReference } from '../services/serviceSpec.ts'
import { formatCachePrune, toCacheFilter } from '../storage/prunePlan.ts'
import { shellLine } from '../text/shellQuote.ts'
import { describeAction, labelsFor } from './describeAction.ts'

/** The word that the user must type to confirm that a prune may remove volumes. */
export const volumesConfirmation = 'volumes'

/**
 * Selects all nodes that are ready when the action runs. If a node alert triggered the action, it selects
 * only the nodes in that alert.
 */
export const allNodes = '*'
const formatNodes = (nodes: readonly string[]): string =>
  nodes.includes(allNodes) ? 'all nodes' : nodes.length === 1 ? (nodes[0] ?? '') : `${nodes.length} nodes`

/** Frees disk space on each node by removing resources that no task, service or rollback needs. */
export const freeSpace = describeAction(
  z.object({
    kind: z.literal('image.prune'),
    /** Node IDs or hostnames, or `*` for all nodes. */
    nodes: z.array(z.string().trim().min(1)).min(1).max(3000),
    /** `untagged` removes only images left over from builds. */
    images: z.enum(['unused', 'untagged', 'none']).default('unused'),
    /**
     * If true, also removes two kinds of images that are riskier to delete:
     * - Images with no record of a task that used them.
     * - Images that cannot be pulled again from a registry.
     */
    uncertain: z.boolean().default(false),
    buildCache: z.boolean().default(true),
    /** Whether `keepHours` also applies to the build cache. Off by default, because older rules keep a day of it. */
    allBuildCache: z.boolean().default(false),
    /** Whether to remove the containers of exited tasks. */
    containers: z.boolean().default(true),
    /** Whether to remove stopped containers that do not belong to a service. */
    stopped: z.boolean().default(false),
    networks: z.boolean().default(true),
    volumes: z.boolean().default(false),
    /** Keeps anything used within this many hours. */
    keepHours: z.number().min(0).max(100_000).default(1),
    /** To remove volumes, the user must confirm by typing the word `volumes` here. */
    typedName: z.string().default(''),
  }),
  {
    repeats: true,
    verb: () => 'Free space on',
    labels: ({ nodes }) => {
      const nodesLabel = formatNodes(nodes)
      return labelsFor('image')(nodesLabel, `Freeing space on ${nodesLabel}`, 'free space')
    },
    // This is a placeholder, because only the backend knows which images to remove from each node.
    commands: (action) => [
      ...(action.images === 'none'
        ? []
        : [`# docker image rm: images that no service needs, unused for ${action.keepHours} h`]),
      ...(action.buildCache ? [formatCachePrune(toCacheFilter(action))] : []),
    ],
  },
)

/** Removes the selected images from every node that does not need them. */
export const removeImages = describeAction(
  z.object({
    kind: z.literal('image.remove'),
    images: z
      .array(
        z.object({
          /** The image's digest, or its ID if it has no digest. */ id: z.string().min(1),
          name: z.string().min(1),
        }),
      )
      .min(1)
      .max(5000),
  }),
  {
    verb: () => 'Remove',
    labels: ({ images }) => {
      const name = images.length === 1 ? (images[0]?.name ?? '') : `${images.length} images`
      return labelsFor('image')(name, `Removing ${name}`, 'remove from the nodes')
    },
    commands: ({ images }) => [shellLine(['docker', 'image', 'rm', ...images.map(({ name }) => name)])],
  },
)

/** Pulls an image on nodes before a task needs it. */
export const pullImage = describeAction(
  z.object({
    kind: z.literal('image.pull'),
    image: imageReference,
    /** Node IDs or hostnames, or `*` for all nodes. */
    nodes: z.array(z.string().trim().min(1)).min(1).max(3000),
  }),
  {
    repeats: true,
    verb: () => 'Pull',
    labels: ({ image }) => labelsFor('image')(image, `Pulling ${image}`, 'pull on the nodes'),
    commands: ({ image }) => [shellLine(['docker', 'pull', image])],
  },
)

/**
 * Builds an image on a node and pushes it. The build context can be large, so it is prepared beforehand with
 * the `builds.hold` API call.
 */
export const buildImage = describeAction(
  z.object({
    kind: z.literal('image.build'),
    /**
     * The node to build on. If null, the image is built on the Docker Engine that Swarmdeck is connected to.
     */
    node: z.string().min(1).nullable().default(null),
    context: z.string().min(1),
    dockerfile: z.string().trim().min(1).default('Dockerfile'),
    target: z.string().trim().optional(),
    args: z.record(z.string(), z.string()).default({}),
    /** Values for `RUN --mount=type=secret,id=NAME`. They are not stored in layers or the image history. */
    secrets: z.record(z.string().min(1), z.string()).default({}),
    image: z.string().trim().min(1, 'Enter an image name.'),
    push: z.boolean().default(true),
  }),
  {
    verb: () => 'Build',
    labels: ({ image, push }) =>
      labelsFor('image')(image, `Building ${image}`, push ? 'build and push' : 'build'),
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
    // Build arguments often contain passwords.
    withoutSecrets: (action) => ({
      ...action,
      args: maskValues(action.args),
      secrets: maskValues(action.secrets),
    }),
  },
)

const maskValues = (values: Readonly<Record<string, string>>): Record<string, string> =>
  Object.fromEntries(Object.keys(values).map((key) => [key, '…']))

export const imageDescriptions = [buildImage, freeSpace, removeImages, pullImage] as const
