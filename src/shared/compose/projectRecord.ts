// The `x-swarmdeck` key of a stack file that was translated from a Compose project. It is part of the file, because
// older releases drop unknown fields of a source.
import { z } from 'zod'
import { composeLocation, type StackSource } from '../model/swarm/stack.ts'
import { YamlFile } from '../yaml/yamlFile.ts'
import { plainOf, valueOf } from '../yaml/yamlNodes.ts'

export const PROJECT_KEY = 'x-swarmdeck'
/** The image of a service with `build`, until a plan names the image after the build's inputs. */
export const UNBUILT_IMAGE = 'swarmdeck.invalid/unbuilt'
/** The ID of the choice whose `text` is the registry for built images. */
export const REGISTRY_CHOICE = 'registry'
/** The ID of the choice whose `text` is the hostname or ID of the node that builds the images. */
export const BUILD_NODE_CHOICE = 'buildOn'
/** The ID of the choice that includes (`in`) or leaves out (`out`) the implicit override file. */
export const OVERRIDE_CHOICE = 'override'
/** The ID of the choice that is `on` if the last command named the override file, which then is included. */
export const NAMED_OVERRIDE_CHOICE = 'namedOverride'
/** The ID of the choice whose `text` is the folder of the first file that `up` was given. */
export const FILES_FOLDER_CHOICE = 'filesFolder'
/** The ID of the choice whose `text` has the paths of `up --env-file`, one in each line. */
export const ENV_FILES_CHOICE = 'envFiles'
/** The ID of the choice for `up --keep-env`. If it is `on`, a deploy uses the live revision's variables and env files. */
export const KEEP_ENV_CHOICE = 'keepEnv'
/** The ID of the choice that is `off` if the service must not get a generated health check. */
export const portCheckChoiceId = (service: string): string => `services.${service}.portCheck`
/** The ID of the choice that is `on` if two tasks of the service may use its volumes during an update. */
export const overlapChoiceId = (service: string): string => `services.${service}.overlap`
/** Increase it if the same files are translated differently, so that a merge does not mistake that for an edit. */
export const TRANSLATOR_VERSION = 5

/** A `build` section. Variables are not expanded, because their values may be secret. */
const projectBuild = z.object({
  /** Relative to the folder of the first Compose file. */
  context: z.string().default('.'),
  dockerfile: z.string().default('Dockerfile'),
  inline: z.string().optional(),
  target: z.string().optional(),
  pull: z.coerce.string().optional(),
  noCache: z.coerce.string().optional(),
  /** `NAME=value`, or `NAME` to pass the variable of that name. */
  args: z.array(z.string()).default([]),
  /** Each names the `file` or the `environment` variable that has its value. */
  secrets: z
    .array(z.object({ id: z.string(), file: z.string().optional(), environment: z.string().optional() }))
    .optional(),
})
export type ProjectBuild = z.infer<typeof projectBuild>

export const describeContext = (context: string): string =>
  /^\.\/?$/.test(context) ? 'the project’s folder' : context

const position = z.coerce.number()

/** Something that the translation left out or refused. The loader reports errors, and the plan shows the rest. */
const projectNote = z.object({
  severity: z.enum(['error', 'warning', 'note']),
  /** Without the prefix `compose.` */
  code: z.string(),
  message: z.string(),
  hint: z.string(),
  /** Set if the note is about these services' published ports. */
  services: z.array(z.string()).optional(),
  /** In the user's file. Only errors have one, so that a moved line does not change a deployed file. */
  place: composeLocation
    .extend({ line: position, column: position, endLine: position, endColumn: position })
    .optional(),
})
export type ProjectNote = z.infer<typeof projectNote>

const projectRoute = z.object({
  domains: z.array(z.string()),
  /** The container port. */
  port: position,
  /** True if the user chose the port. */
  isPortFixed: z.stringbool().default(false),
  /** Traefik's network. */
  network: z.string().default(''),
  labels: z.record(z.string(), z.string()).default({}),
})

const upstream = z.object({
  ports: z.array(position),
  /** The proxies that resolve the service's name only when they start. */
  cachedBy: z.array(z.string()).default([]),
  /** True if such a proxy does not wait for the service, although it exits if the name does not resolve. */
  isNeededAtOnce: z.stringbool().optional(),
})

const projectRecord = z.object({
  /** `files` means that they were uploaded or pasted. */
  origin: z.enum(['folder', 'git', 'files', 'conversion']),
  /** The `TRANSLATOR_VERSION` that wrote the record. Version 0.3 wrote none. */
  translator: z.coerce.number().default(0),
  /** The Compose files that were read, including an override file that was left out. */
  files: z.array(z.string()).default([]),
  /** The other Compose files, which `include` and `extends` refer to. */
  included: z.array(z.string()).default([]),
  /** True if the translation is for a Docker Engine on the computer that has the folder. */
  local: z.stringbool().default(false),
  /** Only the choices that the user made. */
  choices: z
    .record(
      z.string(),
      z.object({ on: z.stringbool().optional(), way: z.string().optional(), text: z.string().optional() }),
    )
    .default({}),
  /** The variables that Compose sets itself, if the files use them. */
  variables: z.record(z.string(), z.string()).default({}),
  /** The variables whose values shaped the translation, although the stack file does not refer to them. */
  expanded: z.array(z.string()).default([]),
  /** The variables that the translation read, but whose values made no difference. */
  dropped: z.array(z.string()).default([]),
  notes: z.array(projectNote).default([]),
  /** By service, the targets at which Compose would keep written files, but the stack does not. */
  leftOut: z.record(z.string(), z.array(z.string())).default({}),
  /** By service and target, the project's path that a volume or a path on the node stands for. */
  sources: z.record(z.string(), z.record(z.string(), z.string())).default({}),
  /** The folders whose volumes get updates, each with the digest of its tracked files. Empty if it has none. */
  folders: z.record(z.string(), z.string()).default({}),
  /** The folders whose volumes get no updates until the user makes a choice. */
  undecidedFolders: z.array(z.string()).default([]),
  /** The digests of the mounts that still lack their executable bits and links. See `ignoreUnsentModes`. */
  ignoredModes: z.array(z.string()).default([]),
  /** By service and target, the project's paths that have no files, although the revision before sent some. */
  emptied: z.record(z.string(), z.record(z.string(), z.string())).default({}),
  /** The services whose Dockerfile has a `HEALTHCHECK`. */
  imageChecks: z.array(z.string()).default([]),
  /** The services that are built from a message broker's image. */
  builtBrokers: z.array(z.string()).default([]),
  /** The services to which the project's nginx or Caddy forwards requests. */
  upstreams: z.record(z.string(), upstream).default({}),
  /** The services with `pull_policy: always`. */
  alwaysPulled: z.array(z.string()).default([]),
  /** By service, the TCP ports from `ports`, `expose` and the Dockerfile. */
  listensOn: z.record(z.string(), z.array(position)).default({}),
  /** By service. Only a plan writes them. */
  routes: z.record(z.string(), projectRoute).default({}),
  /** True if the project took over a stack that came from a conversion. */
  adopted: z.stringbool().optional(),
  /** By service. */
  builds: z.record(z.string(), projectBuild).default({}),
})
export type ProjectRecord = z.infer<typeof projectRecord>
export type ProjectRoutes = ProjectRecord['routes']

/** Whether the loader reads env files, empty values and `{{` as Compose does. Older revisions keep their values. */
export const followsCompose = (record: ProjectRecord | null): boolean => (record?.translator ?? 0) >= 2

/** An older revision keeps the Docker CLI's rules, so that a rollback restores the command that ran. */
export const splitsLikeCompose = (record: ProjectRecord | null): boolean => (record?.translator ?? 0) >= 4

/** By the file's text. One deploy reads the record in many places, and each read would parse the whole file. */
const recentRecords = new Map<string, ProjectRecord | null>()
const MAX_RECENT_RECORDS = 8

/** Returns null for an ordinary stack file. Callers share the result, so they must not change it. */
export function readProjectRecord({
  files,
  compose,
}: Pick<StackSource, 'files' | 'compose'>): ProjectRecord | null {
  const file = files.find(({ path }) => path === compose[0])
  if (file?.text.includes(PROJECT_KEY) !== true) return null
  if (!recentRecords.has(file.text)) recentRecords.set(file.text, parseRecord(file.text))
  const [oldest = ''] = recentRecords.keys()
  if (recentRecords.size > MAX_RECENT_RECORDS) recentRecords.delete(oldest)
  return recentRecords.get(file.text) ?? null
}

export const keepsEnv = (source: StackSource): boolean =>
  readProjectRecord(source)?.choices[KEEP_ENV_CHOICE]?.on === true

export const getProjectFolder = (source: StackSource): string | undefined =>
  readProjectRecord(source)?.origin === 'folder' ? source.origin?.folder : undefined

function parseRecord(text: string): ProjectRecord | null {
  const { root } = new YamlFile('', text)
  const written = plainOf(valueOf(root, PROJECT_KEY))
  const builds = projectRecord.safeParse(written).data?.builds
  // Outside the builds, each dollar sign is escaped.
  const record = projectRecord.safeParse(JSON.parse(JSON.stringify(written), unescapeDollars)).data
  return record && builds ? { ...record, builds } : null
}

const unescapeDollars = (_: string, value: unknown): unknown =>
  typeof value === 'string' ? value.replaceAll('$$', '$') : value
