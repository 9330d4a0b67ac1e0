// The schema and validation messages for a new service. The form and the main process both validate with it.
import { z } from 'zod'
import { noCopy, serviceChange } from './serviceChange.ts'

/** Docker's own rule for object names. */
export const serviceName = z
  .string()
  .trim()
  .min(1, 'Give the service a name.')
  .max(63, 'The name must be at most 63 characters.')
  .regex(
    /^[a-zA-Z0-9](?:[-_.a-zA-Z0-9]*[a-zA-Z0-9])?$/,
    'Use only letters, digits, hyphens, underscores and dots. Start and end with a letter or digit.',
  )

/** An image reference: [registry[:port]/]path[:tag][@sha256:digest], lower-case path, no spaces. */
export const imageReference = z
  .string()
  .trim()
  .min(1, 'Enter an image.')
  .max(512, 'The image reference must be at most 512 characters.')
  .regex(
    /^(?:(?:[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?(?:\.[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?)*|\[[0-9a-fA-F:]+\])(?::[0-9]+)?\/)?[a-z0-9]+(?:(?:\.|_|__|-+)[a-z0-9]+)*(?:\/[a-z0-9]+(?:(?:\.|_|__|-+)[a-z0-9]+)*)*(?::[\w][\w.-]{0,127})?(?:@[A-Za-z][A-Za-z0-9]*(?:[-_+.][A-Za-z][A-Za-z0-9]*)*:[0-9a-fA-F]{32,})?$/,
    'Use the format [registry/]name[:tag], in lowercase and without spaces, such as nginx:1.27.',
  )

/** Swarm stores replicas as uint64, but more than a million is almost certainly a typo. */
export const replicaCount = z
  .number('Enter a whole number.')
  .int('Enter a whole number.')
  .min(0, 'Replicas cannot be negative.')
  .max(1_000_000, 'The maximum is 1,000,000 replicas.')

/**
 * A placement constraint in the syntax that SwarmKit accepts (constraint.Parse), such as
 * `node.labels.disk==ssd` or `node.role!=manager`.
 */
export const constraint = z
  .string()
  .trim()
  .regex(
    /^(?:node\.(?:id|hostname|role|ip|platform\.(?:os|arch)|labels\.[\w][\w.-]*)|engine\.labels\.[\w][\w.-]*)\s*(?:==|!=)\s*(?=\S)[\w\s:.*()?+[\]\\^$|/-]+$/i,
    'Use == or !=, as in node.labels.disk==ssd, without quotes.',
  )

const protoReason = 'A key cannot be __proto__.'
export const labelKey = z
  .string()
  .trim()
  .min(1, 'Enter a key.')
  .max(128, 'A key must be at most 128 characters.')
  .regex(/^[^\s=]+$/, 'A key cannot contain spaces or “=”.')
  .refine((key) => key !== '__proto__', protoReason)
/** z.record silently drops a `__proto__` key, so it is rejected before the record is parsed. */
export const labels = z
  .custom<Record<string, string>>(() => true)
  .superRefine((given, context) => {
    if (typeof given === 'object' && given !== null && Object.hasOwn(given, '__proto__')) {
      context.addIssue({ code: 'custom', path: ['__proto__'], message: protoReason })
    }
  })
  .pipe(z.record(labelKey, z.string().max(4096, 'A value must be at most 4096 characters.')))

const envName = z.string().regex(/^[^=\s\0]+$/, 'A variable name cannot contain spaces or “=”.')
export const containerPath = z
  .string()
  .trim()
  .regex(/^(?:\/|[A-Za-z]:\\)/, 'The container path must start with /.')
/** The Engine API's unit for durations. */
const nanoseconds = z.number().int().min(0)

export const updatePolicy = z.object({
  /** How many tasks are updated at a time. 0 updates all tasks at once. */
  parallelism: z.number().int('Enter a whole number.').min(0, 'Enter 0 or more.').max(10_000),
  delayNs: nanoseconds,
  order: z.enum(['stop-first', 'start-first']),
  onFailure: z.enum(['pause', 'continue', 'rollback']),
  /** How long a task is watched for failure after it starts. */
  monitorNs: nanoseconds,
  maxFailureRatio: z.number().min(0, 'Enter a ratio from 0 to 1.').max(1, 'Enter a ratio from 0 to 1.'),
})
export type UpdatePolicy = z.infer<typeof updatePolicy>

export const serviceDraft = z
  .object({
    name: serviceName,
    image: imageReference,
    mode: z.discriminatedUnion('kind', [
      z.object({ kind: z.literal('replicated'), replicas: replicaCount }),
      z.object({ kind: z.literal('global') }),
    ]),
    /** If empty, the image's default is used. */
    command: z.array(z.string()).default([]),
    args: z.array(z.string()).default([]),
    env: z.array(z.object({ name: envName, value: z.string() })).default([]),
    labels: labels.default({}),
    containerLabels: labels.default({}),
    ports: z
      .array(
        z.object({
          /** If null, Docker assigns a port from 30000 to 32767. */
          published: z
            .number()
            .int()
            .min(1, 'The port must be between 1 and 65535.')
            .max(65535, 'The port must be between 1 and 65535.')
            .nullable(),
          target: z
            .number('Enter a port.')
            .int()
            .min(1, 'The port must be between 1 and 65535.')
            .max(65535, 'The port must be between 1 and 65535.'),
          protocol: z.enum(['tcp', 'udp', 'sctp']).default('tcp'),
          mode: z.enum(['ingress', 'host']).default('ingress'),
        }),
      )
      .default([]),
    mounts: z
      .array(
        z.discriminatedUnion('type', [
          z.object({
            type: z.literal('volume'),
            source: z.string().trim().default(''),
            target: containerPath,
            readOnly: z.boolean().default(false),
            noCopy,
          }),
          z.object({
            type: z.literal('bind'),
            source: z
              .string()
              .trim()
              .regex(/^(?:\/|[A-Za-z]:\\)/, 'A bind mount needs an absolute path on the node.'),
            target: containerPath,
            readOnly: z.boolean().default(false),
          }),
          z.object({
            type: z.literal('tmpfs'),
            target: containerPath,
            sizeBytes: z.number().int().min(0).nullable().default(null),
          }),
        ]),
      )
      .default([]),
    /** Names or ids of swarm-scoped networks. */
    networks: z.array(z.string().trim().min(1)).default([]),
    constraints: z.array(constraint).default([]),
    /** The maximum number of replicas per node. 0 means no limit. */
    maxPerNode: z.number().int().min(0).default(0),
    limits: z
      .object({
        nanoCpus: z.number().int().min(0).nullable(),
        memoryBytes: z.number().int().min(0).nullable(),
      })
      .default({ nanoCpus: null, memoryBytes: null }),
    reservations: z
      .object({
        nanoCpus: z.number().int().min(0).nullable(),
        memoryBytes: z.number().int().min(0).nullable(),
      })
      .default({ nanoCpus: null, memoryBytes: null }),
    restart: z
      .object({
        condition: z.enum(['none', 'on-failure', 'any']),
        delayNs: nanoseconds,
        maxAttempts: z.number().int().min(0),
      })
      .nullable()
      .default(null),
    update: updatePolicy.nullable().default(null),
    rollback: updatePolicy.nullable().default(null),
    healthcheck: z
      .discriminatedUnion('kind', [
        z.object({ kind: z.literal('none') }),
        z.object({
          kind: z.literal('command'),
          /** Run by the container's shell. */
          command: z.string().trim().min(1, 'Enter the health check command.'),
          intervalNs: nanoseconds,
          timeoutNs: nanoseconds,
          startPeriodNs: nanoseconds,
          retries: z.number().int().min(0),
        }),
      ])
      .nullable()
      .default(null),
    /** Further settings, such as secrets, configs, logging and user, in the same format as a service edit. */
    settings: z.array(serviceChange).max(1000).optional(),
    /** Sends this computer's registry credentials to the swarm (`--with-registry-auth`). */
    withRegistryAuth: z.boolean().default(false),
  })
  .superRefine((draft, context) => {
    if (draft.mode.kind === 'global' && draft.maxPerNode > 0) {
      context.addIssue({
        code: 'custom',
        path: ['maxPerNode'],
        message:
          'A per-node limit applies only to replicated services. A global service runs one task on each node.',
      })
    }
    const publishedPorts = new Set<string>()
    for (const [index, port] of draft.ports.entries()) {
      if (port.published === null) continue
      // Docker identifies a port by its number and protocol, regardless of the mode.
      const key = `${port.published}/${port.protocol}`
      if (publishedPorts.has(key)) {
        context.addIssue({
          code: 'custom',
          path: ['ports', index, 'published'],
          message: `Port ${port.published}/${port.protocol} is published twice.`,
        })
      }
      publishedPorts.add(key)
    }
    const targets = new Set<string>()
    for (const [index, mount] of draft.mounts.entries()) {
      if (targets.has(mount.target)) {
        context.addIssue({
          code: 'custom',
          path: ['mounts', index, 'target'],
          message: `${mount.target} is mounted twice.`,
        })
      }
      targets.add(mount.target)
    }
  })
export type ServiceDraft = z.infer<typeof serviceDraft>
export type ServiceDraftInput = z.input<typeof serviceDraft>
