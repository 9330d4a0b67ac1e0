// A stack as files, as a plan, and as what was deployed before.
import { z } from 'zod'
import { dataRisk } from './dataRisk.ts'
import { templateAnswers } from './template.ts'

/** What `docker stack deploy` takes as a stack's name. */
export const stackName = z
  .string()
  .trim()
  .min(1, 'Enter a name.')
  .max(63)
  .regex(/^[A-Za-z0-9][A-Za-z0-9_.-]*$/, 'A stack’s name holds letters, digits, -, _ and . only.')

const filePath = z.string().trim().min(1, 'Name the file.').max(1024)

/** One file beside others, by its path from the stack's folder, with / between the parts. */
export const stackFile = z.object({
  path: filePath,
  text: z.string().max(8_000_000),
  /** base64 for what is no text. */
  encoding: z.enum(['utf8', 'base64']).default('utf8'),
})
export type StackFile = z.infer<typeof stackFile>

/** An empty `ref` is the default branch, and an empty `path` is the repository's root. */
export const gitLocation = z.object({
  url: z.string().trim().min(1, 'Enter the repository’s address.').max(4096),
  ref: z.string().trim().max(300),
  path: z.string().trim().max(4096),
})
export type GitLocation = z.infer<typeof gitLocation>

const gitOrigin = gitLocation.extend({
  commit: z.string().max(64),
  /** When the files were read from the repository. A rollback keeps the old time. */
  readAt: z.iso.datetime().optional(),
  /** Of the Compose files as they were committed. It shows whether they were edited, even if the commit is gone. */
  composeDigest: z.string().max(64).optional(),
})
export type GitOrigin = z.infer<typeof gitOrigin>

/**
 * The origin that a stack follows: that of the files which were read from Git last. A rollback does not change it.
 * Undefined if the newest revision is not from Git.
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
  // Older releases recorded no time. For those, a commit that was deployed before indicates a rollback.
  return origins.find(({ commit }, at) => origins.slice(at + 1).every((older) => older.commit !== commit))
}

/** All that loading a stack needs; nothing else is read from anywhere. */
export const stackSource = z.object({
  /** Compose files, `.env`, files of env_file, configs and secrets. What a secret reads is never stored. */
  files: z.array(stackFile).min(1).max(500),
  /** Which of them are merged, in this order. */
  compose: z.array(filePath).min(1).max(20),
  /** Variables given beside the files; they win over `.env`. */
  env: z.record(z.string(), z.string()).default({}),
  /** False: as for `docker stack deploy`, `.env` is a file like others, and fills in nothing. */
  readsDotEnv: z.boolean().optional(),
  /** Profiles that are on; services of others stay out. */
  profiles: z.array(z.string()).default([]),
  /** True: so it is when the file is read, as for `docker compose`; else a file with profiles is adapted first. */
  choosesProfiles: z.boolean().optional(),
  /** Files of secrets that are not given again: those secrets stay as they are live. */
  kept: z.array(filePath).max(500).optional(),
  /** A revision, by its id: the variables that were given for it hold where `env` has none of the name. */
  variablesOf: z.string().max(100).optional(),
  /** Names of those that do not hold any more. */
  withoutVariables: z.array(z.string()).max(1000).optional(),
  /**
   * Where they were read, on the machine that Swarmdeck runs on: relative binds begin at the folder, as the docker CLI
   * makes them, and PWD and HOME stand for both.
   */
  origin: z.object({ folder: z.string().max(4096), home: z.string().max(4096) }).optional(),
  /** The repository that they were read from, and the commit of then. */
  git: gitOrigin.optional(),
  /** The template that they were made of, with what was answered, but for passwords. */
  template: z
    .object({
      catalogue: z.string().max(4096),
      id: z.string().max(300),
      name: z.string().max(300),
      version: z.string().max(100),
      digest: z.string().max(64),
      answers: templateAnswers,
      /** The compose file as the template made it, and digests of the files beside it: what was changed since is told from them. */
      compose: z.string().max(8_000_000),
      files: z.record(z.string(), z.string()),
    })
    .optional(),
})
export type StackSource = z.infer<typeof stackSource>
export type StackSourceInput = z.input<typeof stackSource>

/** Where in which file; lines and columns from 1, the end exclusive. */
export const composePlace = z.object({
  file: z.string(),
  line: z.number().int(),
  column: z.number().int(),
  endLine: z.number().int(),
  endColumn: z.number().int(),
})
export type ComposePlace = z.infer<typeof composePlace>

/** One thing to say about a file, at its place, in a plain sentence. */
export const composeProblem = z.object({
  /** `error`: cannot be deployed as it is. `warning`: is ignored, or likely not meant. `note`: good to know. */
  severity: z.enum(['error', 'warning', 'note']),
  /** Stable, as in `compose.unknownKey`. */
  code: z.string(),
  /** What is wrong and why. */
  message: z.string(),
  /** What to do; may be empty. */
  hint: z.string(),
  /** As in `services.web.ports[0]`; empty for the file as such. */
  path: z.string(),
  place: composePlace.nullable(),
})
export type ComposeProblem = z.infer<typeof composeProblem>

/** What a look at the files alone tells; no engine is asked. */
export const stackCheck = z.object({
  problems: z.array(composeProblem),
  /** Of the files as loaded; empty where they could not be. */
  services: z.array(z.object({ name: z.string(), image: z.string(), place: composePlace.nullable() })),
  networks: z.array(z.string()),
  volumes: z.array(z.string()),
  secrets: z.array(z.string()),
  configs: z.array(z.string()),
  profiles: z.array(z.string()),
  variables: z.array(
    z.object({
      name: z.string(),
      /** Null where it has none, or where it may be a secret (`hidden`). */
      value: z.string().nullable(),
      /** `revision`: given for the deploy that the files go on from. */
      from: z.enum(['given', 'revision', 'envFile', 'default', 'missing']),
      places: z.array(composePlace),
    }),
  ),
  /** Files that are named and were not given. */
  missingFiles: z.array(z.object({ path: z.string(), neededBy: z.string() })),
  /** Whether Swarm takes it as it is; else it was written for one machine and wants adapting. */
  fitsSwarm: z.boolean(),
})
export type StackCheck = z.infer<typeof stackCheck>

/** One change that makes a file for one machine fit a swarm. */
export const adaptation = z.object({
  /** Stable, as in `services.web.build`. */
  id: z.string(),
  /** Null where it concerns the file as such. */
  service: z.string().nullable(),
  key: z.string(),
  /** `changed`: becomes something else. `dropped`: Swarm ignores it. `refused`: Swarm cannot do it at all. `asked`: the user chooses. */
  effect: z.enum(['changed', 'dropped', 'refused', 'asked']),
  /** As in `build becomes the image registry.lab:5000/shop_web:1`. */
  title: z.string(),
  reason: z.string(),
  /** What the user may do about it; may be empty. */
  hint: z.string(),
  /** Whether it is applied; one that is off leaves the key as it is. */
  on: z.boolean(),
  switchable: z.boolean(),
  /** Where there is more than one way, as for volumes: local, NFS, CIFS. */
  ways: z.array(z.object({ id: z.string(), label: z.string() })),
  way: z.string().nullable(),
  /** Text that the way needs, such as the image's name. */
  text: z.string().nullable(),
  /** Where it is about a build: what is built, for the form of image.build, variables filled in. The folder is as the file gives it. */
  build: z
    .object({
      /** `text` as an engine takes it. */
      image: z.string(),
      context: z.string(),
      dockerfile: z.string(),
      /** What the Dockerfile says, where the Compose file holds it. */
      inline: z.string().optional(),
      target: z.string().nullable(),
      args: z.record(z.string(), z.string()),
    })
    .optional(),
  place: composePlace.nullable(),
})
export type Adaptation = z.infer<typeof adaptation>

/** What the user decided about an adaptation, by its id. */
export const adaptChoices = z.record(
  z.string(),
  z.object({ on: z.boolean().optional(), way: z.string().optional(), text: z.string().optional() }),
)
export type AdaptChoices = z.infer<typeof adaptChoices>

export const resolveImage = z.enum(['always', 'changed', 'never'])

/** One field that differs, in words and values as a reader would write them. */
export const planField = z.object({
  /** As in `image` or `update_config.parallelism`. */
  name: z.string(),
  /** Null: not there. */
  now: z.string().nullable(),
  after: z.string().nullable(),
  /** True where the live value was not made by the last deploy from here: somebody changed it by hand. */
  drift: z.boolean(),
})
export type PlanField = z.infer<typeof planField>

/** A volume as the nodes have it that may run its tasks, and any other that has it. */
export const planVolume = z.object({
  /** What the files make it of, as in `type: nfs`, the driver first; passwords left out. Null: it is made elsewhere. */
  asked: z.record(z.string(), z.string()).nullable(),
  nodes: z.array(
    z.object({
      hostname: z.string(),
      /** `differs`: it is there with other options, and stays so. `unread`: the node could not be asked. */
      state: z.enum(['there', 'differs', 'absent', 'unread']),
      options: z.record(z.string(), z.string()),
      /** The keys that differ; `password` for what the options leave out. */
      differs: z.array(z.string()),
    }),
  ),
})
export type PlanVolume = z.infer<typeof planVolume>

export const planItem = z.object({
  kind: z.enum(['service', 'network', 'secret', 'config', 'volume']),
  /** As the engine calls it, as in `shop_api`. */
  name: z.string(),
  id: z.string().nullable(),
  /** `leave`: no field differs. `replace`: removed and made anew, as for a network whose driver changes. */
  verb: z.enum(['create', 'update', 'replace', 'leave', 'remove']),
  /** Whether tasks restart; false for what changes in place. */
  restarts: z.boolean(),
  /** Tasks that restart or start. */
  tasks: z.number().int(),
  fields: z.array(planField),
  /** How many fields there are in all, for `7 of 41 fields`. */
  fieldCount: z.number().int(),
  /** One clause: why it restarts or not, or what stays. */
  note: z.string(),
  /** Of volumes only. */
  volume: planVolume.optional(),
})
export type PlanItem = z.infer<typeof planItem>

/** What a secret or config is to be called in the swarm, so that it is made anew with its changed content. */
export const newObjectName = z.object({
  kind: z.enum(['secret', 'config']),
  /** What the files call it. */
  key: z.string(),
  /** The next free one, as in `shop_motd_v2`. */
  name: z.string(),
})
export type NewObjectName = z.infer<typeof newObjectName>

/** Something that stands in the way, or that a reader should know before. */
export const planFinding = z.object({
  severity: z.enum(['error', 'warning', 'note']),
  /** As in `plan.networkMissing`, `plan.portTaken`, `plan.noNodeFits`. */
  code: z.string(),
  message: z.string(),
  hint: z.string(),
  /** The item it is about. */
  item: z.string().nullable(),
  /** Of that item, where a service may have the same name: a volume, a secret, a config. */
  kind: planItem.shape.kind.optional(),
  place: composePlace.nullable(),
  /** Written into the files, this settles it. */
  newName: newObjectName.optional(),
  /** Creating this volume settles it. */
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

export const stackPlan = z.object({
  /** By this it is deployed. Kept in main's memory for an hour. */
  id: z.string(),
  connectionId: z.string(),
  stack: z.string(),
  /** In the order in which they are applied. */
  items: z.array(planItem),
  findings: z.array(planFinding),
  /** True where an error among the findings forbids deploying. */
  blocked: z.boolean(),
  /** Services that the deploy would separate from their data. It then needs `acceptDataLoss`. */
  dataRisks: z.array(dataRisk).optional(),
  prune: z.boolean(),
  resolveImage,
  /** The docker command line(s) that would do the same. */
  commands: z.array(z.string()),
  /** The revision that is live as far as known here. */
  revision: z.number().int().nullable(),
  asOf: z.iso.datetime(),
})
export type StackPlan = z.infer<typeof stackPlan>

/** One deploy of a stack from here, with what became of it. */
export const stackRevision = z.object({
  id: z.string(),
  stack: z.string(),
  /** 1, 2, 3 … a stack. */
  number: z.number().int(),
  at: z.iso.datetime(),
  who: z.string(),
  via: z.enum(['desktop', 'browser', 'rest']),
  outcome: z.enum(['running', 'converged', 'rolledBack', 'failed', 'stopped', 'detached']),
  detail: z.string(),
  created: z.number().int(),
  updated: z.number().int(),
  removed: z.number().int(),
  /** Where its files came from. */
  git: stackSource.shape.git,
})
export type StackRevision = z.infer<typeof stackRevision>

/** What is live of a service otherwise than it was deployed from here. */
export const serviceDrift = z.object({
  service: z.string(),
  /** `now`: what is live; `after`: what was deployed, null where it had none or that is not known. */
  fields: z.array(planField),
})
export type ServiceDrift = z.infer<typeof serviceDrift>
