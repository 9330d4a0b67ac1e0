// Stack files, deploy plans and revisions.
import { z } from 'zod'
import { withFixes } from '../../fix.ts'
import { serviceEdit } from './serviceEdit.ts'
import { risks } from '../data/dataRisk.ts'
import { templateAnswers } from '../apps/template.ts'
import { shareMove } from '../data/networkShare.ts'

/** The names that `docker stack deploy` accepts. */
export const stackName = z
  .string()
  .trim()
  .min(1, 'Enter a name.')
  .max(63)
  .regex(
    /^[A-Za-z0-9][A-Za-z0-9_.-]*$/,
    'Use only letters, digits, hyphens, underscores and dots in the stack name.',
  )

const filePath = z.string().trim().min(1, 'Enter a file name.').max(1024)

/** `path` is relative to the stack's folder and uses / as the separator. */
export const stackFile = z.object({
  path: filePath,
  text: z.string().max(8_000_000),
  /** Binary files use base64. */
  encoding: z.enum(['utf8', 'base64']).default('utf8'),
})
export type StackFile = z.infer<typeof stackFile>

/** An empty `ref` is the default branch, and an empty `path` is the repository's root. */
export const gitLocation = z.object({
  url: z.string().trim().min(1, 'Enter the repository URL.').max(4096),
  ref: z.string().trim().max(300),
  path: z.string().trim().max(4096),
})
export type GitLocation = z.infer<typeof gitLocation>

const gitOrigin = gitLocation.extend({
  commit: z.string().max(64),
  /** When the files were read from the repository. A rollback keeps the old time. */
  readAt: z.iso.datetime().optional(),
  /**
   * A digest of the Compose files as they were committed. It lets Swarmdeck detect local edits, even if the
   * commit no longer exists.
   */
  composeDigest: z.string().max(64).optional(),
})
export type GitOrigin = z.infer<typeof gitOrigin>

/**
 * Returns the repository and commit that were most recently fetched for a stack. A rollback fetches nothing,
 * so it does not change the result. Returns undefined if the newest revision is not from Git.
 * @param revisions newest first
 */
export function lastReadFromGit(
  revisions: ReadonlyArray<{ readonly git?: GitOrigin | undefined }>,
): GitOrigin | undefined {
  if (revisions[0]?.git === undefined) return undefined
  const origins = revisions.flatMap(({ git }) => git ?? [])
  const readAt = (origin: GitOrigin): string => origin.readAt ?? ''
  const latest = origins.reduce((found, each) => (readAt(each) > readAt(found) ? each : found))
  if (latest.readAt !== undefined) return latest
  // Older releases did not record `readAt`. A revision that repeats an earlier commit is assumed to be a
  // rollback, so return the newest revision that does not.
  return origins.find(({ commit }, index) =>
    origins.slice(index + 1).every((older) => older.commit !== commit),
  )
}

/** The commit that a stack's files and builds came from. */
export const stackCode = z.object({
  commit: z.hex().max(64),
  subject: z.string().max(200),
  /** True if the checkout had uncommitted changes. */
  isDirty: z.boolean().optional(),
  /** True for an upload, whose files were not compared with the commit. */
  isUnverified: z.boolean().optional(),
  /** The first commit of a folder's repository. A shallow clone does not know it. */
  firstCommit: z.hex().max(64).optional(),
})

/** What a bind mount's source contains. The lists have the shallowest files, with paths as in `stackFile`. */
const mountListing = z.object({
  /** Without Git, all files count as tracked. */
  tracked: z.array(z.string().max(4096)).max(1000),
  untracked: z.array(z.string().max(4096)).max(1000),
  /** Symbolic links that are broken or leave the project, and the submodules of a clone. */
  skippedLinks: z.array(z.string().max(4096)).max(1000),
  /** The executable files, and the links that stay inside the mount. The other fields treat a link as its target. */
  modes: z
    .array(
      z.object({ path: z.string().max(4096), isTracked: z.boolean(), link: z.string().max(4096).optional() }),
    )
    .max(120_000)
    .optional(),
  /** Which of the files are in the source's `files`. */
  read: z.enum(['all', 'tracked', 'none']),
  /** True if a subfolder with tracked files could not be listed. */
  isPartial: z.boolean().optional(),
  /** Set if the folder is too large for `files`. A deploy then reads it from its origin. */
  digests: z.partialRecord(z.enum(['all', 'tracked']), z.string().regex(/^[0-9a-f]{8}$/)).optional(),
})
export type MountListing = z.infer<typeof mountListing>

/** Everything that is needed to load a stack. No other files or environment variables are read. */
export const stackSource = z.object({
  /** Compose files, `.env`, and the files for env_file, configs and secrets. Secret files are never stored. */
  files: z.array(stackFile).min(1).max(500),
  /** The Compose files to merge, in order. */
  compose: z.array(filePath).min(1).max(20),
  /** Additional variables. They take precedence over `.env`. */
  env: z.record(z.string(), z.string()).default({}),
  /** If false, `.env` is not used for interpolation, which matches `docker stack deploy`. */
  readsDotEnv: z.boolean().optional(),
  /** The active profiles. Services in other profiles are excluded. */
  profiles: z.array(z.string()).default([]),
  /**
   * If true, only the services in the active `profiles` are loaded, as with `docker compose`. Otherwise, a
   * file that uses profiles must first be adapted for Swarm.
   */
  choosesProfiles: z.boolean().optional(),
  /**
   * The paths of secret files that are omitted from `files`. The deploy keeps the existing Docker secrets for
   * these files.
   */
  kept: z.array(filePath).max(500).optional(),
  /** The ID of the revision to inherit variables from. Values in `env` take precedence. */
  variablesOf: z.string().max(100).optional(),
  /** Names of variables to skip when inheriting from the `variablesOf` revision. */
  withoutVariables: z.array(z.string()).max(1000).optional(),
  /**
   * The local folder that the files came from, and the user's home folder. These paths become the variables
   * PWD and HOME. As in the Docker CLI, relative bind mounts are resolved against `folder`.
   */
  origin: z
    .object({
      folder: z.string().max(4096),
      home: z.string().max(4096),
      /** By service, the fields of a project that were changed in Swarmdeck since the folder was read. */
      edits: z.record(z.string(), z.array(z.string())).optional(),
    })
    .optional(),
  /** By mounted path. A path without a listing has only what is in `files`. Listings are never stored. */
  listings: z.record(z.string(), mountListing).optional(),
  /** The repository and commit that the files came from. */
  git: gitOrigin.optional(),
  /** Set for files from a repository, or from a folder that is a Git checkout. Edits and rollbacks keep it. */
  code: stackCode.optional(),
  /**
   * The secret versions that a script's files asked for, before rotated versions replaced them. The author's next
   * deploy compares its files with these names.
   */
  requestedSecrets: z.object({ author: z.string(), names: z.array(z.string()) }).optional(),
  /** The template that generated the files, and the user's answers without passwords. */
  template: z
    .object({
      catalogue: z.string().max(4096),
      id: z.string().max(300),
      name: z.string().max(300),
      version: z.string().max(100),
      digest: z.string().max(64),
      answers: templateAnswers,
      /**
       * `compose` is the generated Compose file, and `files` has the digests of the other generated files.
       * Both are used to detect later edits.
       */
      compose: z.string().max(8_000_000),
      files: z.record(z.string(), z.string()),
    })
    .optional(),
})
export type StackSource = z.infer<typeof stackSource>
export type StackSourceInput = z.input<typeof stackSource>

/** A key that was changed both in Swarmdeck (`ours`) and in the repository or template (`theirs`). */
export const mergeConflict = z.object({
  /** Changes if either value changes, so that a choice never applies to values that the user has not seen. */
  id: z.string(),
  file: z.string(),
  /** A YAML path, a variable's name or a line number. Empty if the whole file conflicts. */
  key: z.string(),
  /** Secrets are masked. Null if that side deleted the key. */
  ours: z.string().nullable(),
  theirs: z.string().nullable(),
})
export type MergeConflict = z.infer<typeof mergeConflict>

const mergeSide = z.enum(['ours', 'theirs'])
/** The side to use for all conflicts, or for each conflict by its ID. */
export const mergeChoices = z.union([mergeSide, z.record(z.string().max(64), mergeSide)])
export type MergeChoices = z.infer<typeof mergeChoices>

/** A range in a file. Lines and columns are 1-based, and the end is exclusive. */
export const composeLocation = z.object({
  file: z.string(),
  line: z.number().int(),
  column: z.number().int(),
  endLine: z.number().int(),
  endColumn: z.number().int(),
})
export type ComposeLocation = z.infer<typeof composeLocation>

/** A diagnostic for a Compose file. */
export const composeProblem = z.object({
  /** `error` blocks a deploy. `warning` marks something that is ignored or probably a mistake. */
  severity: z.enum(['error', 'warning', 'note']),
  /** A stable code, such as `compose.unknownKey`. */
  code: z.string(),
  /** What is wrong and why. */
  message: z.string(),
  /** How to fix the problem. May be empty. */
  hint: z.string(),
  /** For example, `services.web.ports[0]`. Empty for the file as a whole. */
  path: z.string(),
  place: composeLocation.nullable(),
})
export type ComposeProblem = z.infer<typeof composeProblem>

/** The result of validating the files without contacting Docker. */
export const stackCheck = z.object({
  problems: z.array(composeProblem),
  /** These lists are empty if the files could not be loaded. */
  services: z.array(
    z.object({
      name: z.string(),
      image: z.string(),
      place: composeLocation.nullable(),
      /** The services that must start or complete first. */
      after: z.array(z.string()).optional(),
      runsOnce: z.boolean().optional(),
      /** The published ports. */
      ports: z.array(z.number()).optional(),
    }),
  ),
  networks: z.array(z.string()),
  volumes: z.array(z.string()),
  secrets: z.array(z.string()),
  configs: z.array(z.string()),
  profiles: z.array(z.string()),
  variables: z.array(
    z.object({
      name: z.string(),
      /** Null if the variable is unset, or hidden because it may be a secret. */
      value: z.string().nullable(),
      /** `revision` means that the value is inherited from an earlier deploy. */
      from: z.enum(['given', 'revision', 'envFile', 'default', 'missing']),
      places: z.array(composeLocation),
    }),
  ),
  /** Files that are referenced but were not supplied. */
  missingFiles: z.array(z.object({ path: z.string(), neededBy: z.string() })),
  /** False if the files were written for a single host and must be adapted for Swarm. */
  fitsSwarm: z.boolean(),
})
export type StackCheck = z.infer<typeof stackCheck>

/** One change that adapts a single-host Compose file for Swarm. */
export const adaptation = z.object({
  /** A stable ID, such as `services.web.build`. */
  id: z.string(),
  /** Null if the change applies to the file as a whole. */
  service: z.string().nullable(),
  key: z.string(),
  /**
   * What happens to the Compose key:
   * - `changed`: it is rewritten.
   * - `dropped`: Swarm ignores it.
   * - `refused`: Swarm does not support it.
   * - `asked`: the user must choose how to adapt it.
   */
  effect: z.enum(['changed', 'dropped', 'refused', 'asked']),
  /** A summary of the change to the Compose key, such as `Port 80 is no longer published`. */
  title: z.string(),
  reason: z.string(),
  /** Suggested next steps for the user. May be empty. */
  hint: z.string(),
  /** Whether this adaptation is applied. If false, the Compose key stays unchanged. */
  on: z.boolean(),
  switchable: z.boolean(),
  /** The alternatives that the user can choose from, such as local, NFS or CIFS storage for a volume. */
  ways: z.array(z.object({ id: z.string(), label: z.string() })),
  way: z.string().nullable(),
  /** Input for the selected alternative, such as a path on the node. */
  text: z.string().nullable(),
  place: composeLocation.nullable(),
})
export type Adaptation = z.infer<typeof adaptation>

/** The user's choices, keyed by adaptation ID. */
export const adaptChoices = z.record(
  z.string(),
  z.object({ on: z.boolean().optional(), way: z.string().optional(), text: z.string().optional() }),
)
export type AdaptChoices = z.infer<typeof adaptChoices>

export const resolveImage = z.enum(['always', 'changed', 'never'])

/** A changed field, with its values formatted for display. */
export const planField = z.object({
  /** For example, `image` or `update_config.parallelism`. */
  name: z.string(),
  /** Null means not set. */
  now: z.string().nullable(),
  after: z.string().nullable(),
  /** True if the live value was changed manually after Swarmdeck's last deploy. */
  drift: z.boolean(),
})
export type PlanField = z.infer<typeof planField>

/**
 * The state of a volume on each relevant node. A node is listed if it already has the volume, or if it can
 * run a task that mounts the volume.
 */
export const planVolume = z.object({
  /**
   * The driver and options that the stack files request, such as `type: nfs`. Passwords are removed. Null for
   * an external volume.
   */
  asked: z.record(z.string(), z.string()).nullable(),
  nodes: z.array(
    z.object({
      hostname: z.string(),
      /**
       * - `differs`: the volume exists with different options. A deploy does not change them.
       * - `unread`: the node was unreachable.
       */
      state: z.enum(['there', 'differs', 'absent', 'unread']),
      options: z.record(z.string(), z.string()),
      /** The option keys that differ. Can include `password`, even though `options` omits it. */
      differs: z.array(z.string()),
    }),
  ),
})
export type PlanVolume = z.infer<typeof planVolume>

export const planItem = z.object({
  kind: z.enum(['service', 'network', 'secret', 'config', 'volume']),
  /** The name in Docker, such as `shop_api`. */
  name: z.string(),
  id: z.string().nullable(),
  /** `leave`: unchanged. `replace`: removed and recreated, such as a network whose driver changes. */
  verb: z.enum(['create', 'update', 'replace', 'leave', 'remove']),
  /** False if the change applies without restarting tasks. */
  restarts: z.boolean(),
  /** The service keeps its image reference, which has no digest, but starts a new build of it. */
  isRebuilt: z.boolean().optional(),
  /** The service changes only if its pending build results in another image. Set by `withoutBuildFields`. */
  mayStay: z.boolean().optional(),
  /** Set if the deploy runs this service as the command before the release of the named service. */
  runsBefore: z.string().optional(),
  /** The number of tasks that will start or restart. */
  tasks: z.number().int(),
  fields: z.array(planField),
  /** The total number of fields, including unchanged fields, such as the 41 in `7 of 41 fields`. */
  fieldCount: z.number().int(),
  /** A short explanation, such as why the tasks will restart or what is left unchanged. */
  note: z.string(),
  /** Set only for volumes. */
  volume: planVolume.optional(),
})
export type PlanItem = z.infer<typeof planItem>

/**
 * A new name for a secret or config whose content changed. Docker cannot update the content of an existing
 * object, so the deploy must create a new one.
 */
export const newObjectName = z.object({
  kind: z.enum(['secret', 'config']),
  /** The key of the secret or config in the Compose file. */
  key: z.string(),
  /** The next unused name, such as `shop_motd_v2`. */
  name: z.string(),
})
export type NewObjectName = z.infer<typeof newObjectName>

/**
 * Selects ports of a service. `service` is its key in the Compose file, and `targets` are container ports.
 */
const servicePorts = z.object({
  service: z.string().max(255),
  targets: z.array(z.number().int().min(1).max(65_535)).max(65_535),
})

/** A problem that blocks a deploy, or something the user should know before deploying. */
export const planFinding = z.object({
  severity: z.enum(['error', 'warning', 'note']),
  /** For example, `plan.networkMissing`, `plan.portTaken`, `plan.noNodeFits`. */
  code: z.string(),
  message: z.string(),
  hint: z.string(),
  ...withFixes,
  /** The name of the affected plan item. */
  item: z.string().nullable(),
  /** Distinguishes a volume, secret or config from a service with the same name. */
  kind: planItem.shape.kind.optional(),
  place: composeLocation.nullable(),
  /** Set if the problem can be fixed by giving a secret or config this name in the stack files. */
  newName: newObjectName.optional(),
  /** Set if the problem can be fixed by removing these published ports from the stack files. */
  unpublish: servicePorts.optional(),
  /** True if the service has this problem already, and the deploy does not change the service. */
  isUnrelated: z.boolean().optional(),
  /** The service label at fault, or the start of its key. */
  label: z.string().optional(),
  /** Set if the problem can be fixed by this edit of the service in the stack files. */
  edit: serviceEdit.optional(),
  /**
   * Set if the problem can be fixed with `endpoint_mode: dnsrr`. Lists the services to change, by their keys
   * in the stack files.
   */
  dnsrrServices: z.array(z.string()).optional(),
  /** Set if the problem can be fixed by resolving only changed images. */
  canKeepImage: z.boolean().optional(),
  /** Set if the problem can be fixed by `fileChoices` for these paths. */
  conflicts: z.object({ folder: z.string(), paths: z.array(z.string()), canReplace: z.boolean() }).optional(),
  /** Set if the problem can be fixed by `volume.relocate`. */
  relocate: shareMove.optional(),
  /** Set if the problem can be fixed by creating this volume. */
  newVolume: z
    .object({
      name: z.string(),
      nodes: z.array(z.string()),
      driver: z.string(),
      options: z.record(z.string(), z.string()),
    })
    .optional(),
})
export type PlanFinding = z.infer<typeof planFinding>

/** The node to which a deploy pins services that share local data. */
export const storageNode = z.object({
  services: z.array(z.string()),
  /** A node ID, or null if the user turned the pin off. */
  node: z.string().nullable(),
  description: z.string(),
  /** True if the services are already pinned to the node. */
  isKept: z.boolean().optional(),
  /** The nodes to choose from, best first. `free` is the disk space in bytes. */
  nodes: z.array(z.object({ id: z.string(), hostname: z.string(), free: z.number().nullable() })),
})
export type StorageNode = z.infer<typeof storageNode>

/** Node IDs by service name. Null turns the pin off. A node that is not on offer is ignored. */
export const storageChoices = z.record(z.string(), z.string().nullable())
export type StorageChoices = z.infer<typeof storageChoices>

/**
 * By the project's path of a file or folder, whether to `keep` the volume's version of a file that both the project and
 * the app have changed, or to `replace` it. The choices apply to one deploy.
 */
export const fileChoices = z.record(z.string().min(1).max(4096), z.enum(['keep', 'replace']))
export type FileChoices = z.infer<typeof fileChoices>

export const stackPlan = z.object({
  /** Pass this ID to `stack.deploy`. The main process keeps the plan in memory for an hour. */
  id: z.string(),
  connectionId: z.string(),
  stack: z.string(),
  /** In the order in which they are applied. */
  items: z.array(planItem),
  /** The host folders that the deploy creates first. `node` is a hostname. */
  folders: z.array(z.object({ path: z.string(), node: z.string() })).optional(),
  /** The images that the deploy builds first. `stack.build` only builds them. `node` is a hostname. */
  builds: z
    .array(z.object({ services: z.array(z.string()), image: z.string(), node: z.string() }))
    .optional(),
  code: stackCode.optional(),
  findings: z.array(planFinding),
  /** Only plans from the window choose storage nodes. */
  storage: z.array(storageNode).optional(),
  /** True if an error in `findings` prevents the deploy. */
  blocked: z.boolean(),
  ...risks.shape,
  prune: z.boolean(),
  resolveImage,
  /** The equivalent Docker commands. */
  commands: z.array(z.string()),
  /** The number of the live revision. If nothing runs, the number of the last revision that was applied. */
  revision: z.number().int().nullable(),
  /** Whether all of that revision's services run it, or only some. Absent if none does. */
  live: z.enum(['all', 'partly']).optional(),
  asOf: z.iso.datetime(),
})
export type StackPlan = z.infer<typeof stackPlan>

/** One deploy of a stack by Swarmdeck, and its outcome. */
export const stackRevision = z.object({
  id: z.string(),
  stack: z.string(),
  /** Counts from 1 for each stack. */
  number: z.number().int(),
  at: z.iso.datetime(),
  who: z.string(),
  /** A token's name, `user@computer`, a pipeline or a rule. Only backups of older releases lack it. */
  author: z.string().optional(),
  /** The new services that the deploy did not create. Set once it has failed or was stopped. */
  notCreated: z.array(z.string()).optional(),
  /** The commit of the files, or of the pipeline that deployed them. */
  commit: z.string().optional(),
  ...stackCode.pick({ subject: true, isDirty: true, isUnverified: true }).partial().shape,
  /** True if this installation has the log of the deploy. */
  hasLog: z.boolean().optional(),
  /** True if only the author has the files, because the record in the swarm is too large or unreadable. */
  filesUnavailable: z.boolean().optional(),
  /**
   * Marks the release before the newest, which is the default target of a rollback. This field and the next four are
   * set only in a list of revisions.
   */
  isPrevious: z.boolean().optional(),
  /** Whether all of the revision's services run it, or only some. Jobs and migrations do not count. */
  live: z.enum(['all', 'partly']).optional(),
  /** The number of the revision that this rollback returned to. */
  rollbackTo: z.number().int().optional(),
  /** The images that Swarmdeck built for the revision. */
  builds: z.array(z.string()).optional(),
  /** True if one of `builds` was removed from the nodes, so that a rollback cannot use it. */
  isBuildRemoved: z.boolean().optional(),
  via: z.enum(['desktop', 'browser', 'rest']),
  outcome: z.enum(['running', 'converged', 'rolledBack', 'failed', 'stopped', 'detached']),
  detail: z.string(),
  created: z.number().int(),
  updated: z.number().int(),
  removed: z.number().int(),
  /** For example, `checkout: memory 256 → 512 MiB`. Absent if only the counts are known. */
  summary: z.string().optional(),
  /** The repository and commit that the revision's files came from. */
  git: stackSource.shape.git,
})
export type StackRevision = z.infer<typeof stackRevision>

export const describeUnavailableFiles = ({ number, stack, author, who }: StackRevision): string =>
  `Only ${author ?? who} has the files of revision ${number} of ${stack}.`

/** The differences between a live service and its last deploy by Swarmdeck. */
export const serviceDrift = z.object({
  service: z.string(),
  /**
   * `now` is the current value. `after` is the value from the last deploy, or null if that value was unset or
   * is unknown.
   */
  fields: z.array(planField),
})
export type ServiceDrift = z.infer<typeof serviceDrift>
