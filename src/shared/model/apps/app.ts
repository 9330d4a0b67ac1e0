// An app is built from a Git repository and runs as a service with its own URL.
import { z } from 'zod'
import { previewMark } from './appPreview.ts'

export const appType = z.enum([
  'dockerfile',
  'nodejs',
  'static',
  'python',
  'go',
  'php',
  'java',
  'ruby',
  'rust',
  'dotnet',
  'deno',
])
export type AppType = z.infer<typeof appType>

/** A single shell command line, as in a Dockerfile or package.json. */
const commandLine = z
  .string()
  .trim()
  .max(2000)
  .regex(/^[^\r\n\0]*$/, 'Enter the command on a single line.')

/** The user's settings for an app. Omitted values are detected from the repository. */
export const appOverrides = z.object({
  type: appType.optional(),
  /** The language version. */
  version: z
    .string()
    .trim()
    .max(40)
    .regex(/^\w[\w.-]*$/, 'Enter a version, such as 24 or 3.13.')
    .optional(),
  port: z.number().int().min(1).max(65_535).optional(),
  /**
   * An empty command skips the build step. If the language cannot run without a build, empty means the
   * detected command.
   */
  build: commandLine.optional(),
  /** If empty, the detected command is used. */
  start: commandLine.optional(),
})
export type AppOverrides = z.infer<typeof appOverrides>

/**
 * Data that an app stores in local files. Without a volume, each task has a separate copy of the data, which
 * is lost when the task exits.
 */
export const appData = z.object({
  /** The kind of storage that was detected, such as `SQLite`. */
  because: z.string(),
  /** The container folders in which the app stores the data. Empty if unknown. */
  paths: z.array(z.string()),
})
export type AppData = z.infer<typeof appData>

/** The settings detected from a repository. The user can change all of them before the build. */
export const appPlan = z.object({
  type: appType,
  /** The framework or language, such as `Next.js`. */
  title: z.string(),
  /** The language version, such as `24`. Empty if the Dockerfile determines it. */
  version: z.string(),
  port: z.number().int().min(1).max(65_535),
  /** Empty if there is no build step. */
  build: z.string(),
  /** Empty if the image's default command is used. */
  start: z.string(),
  /** The settings that can be overridden for this app type. */
  takes: z.array(z.enum(['version', 'build', 'start'])),
  dockerfile: z.string(),
  /** How the type was detected, such as `package.json with the script "start"`. */
  because: z.string(),
  /**
   * The variables from `.env.example`, plus any variables that the framework needs. A value is left empty if
   * it may be a secret.
   */
  variables: z.array(z.object({ name: z.string(), value: z.string() })),
  /** True if the build needs files from outside the app's folder, as in a monorepo workspace. */
  inWorkspace: z.boolean().optional(),
  /** Omitted if the app stores no local data. */
  data: appData.optional(),
})
export type AppPlan = z.infer<typeof appPlan>

export const appSource = z.object({
  url: z.string().trim().min(1, 'Enter the repository URL.').max(2000),
  /** A branch, tag or commit. Empty for the default branch. */
  ref: z.string().trim().max(300).default(''),
  /** The app's folder in the repository. Empty for the root. */
  path: z.string().trim().max(1000).default(''),
})
export type AppSource = z.infer<typeof appSource>

/** The registry to push images to, optionally followed by a path. If empty, images are not pushed. */
export const imagePrefix = z
  .string()
  .trim()
  .max(200)
  .regex(
    /^(?:(?:localhost|[a-z0-9-]+(?:\.[a-z0-9-]+)+|[a-z0-9-]+(?=:))(?::\d{1,5})?(?:\/[a-z0-9]+(?:[._-]+[a-z0-9]+)*)*)?$/,
    'Enter a lowercase image prefix that starts with the registry, such as registry.example.com/shop.',
  )

export const appVersion = z.object({
  /** The image reference, pinned to the digest that the nodes have. */
  image: z.string(),
  /** The first 12 characters of the commit hash. */
  commit: z.string(),
  at: z.iso.datetime(),
  /** The first line of the commit's message. */
  subject: z.string().default(''),
  /** Who deployed this version. */
  by: z.string().default(''),
})
export type AppVersion = z.infer<typeof appVersion>

/** All app settings are stored in the service's labels, so every Swarmdeck instance sees the same app. */
export const app = z.object({
  name: z.string(),
  serviceId: z.string(),
  source: appSource,
  type: appType,
  port: z.number().int(),
  /**
   * Set only if the user edited the Dockerfile. Otherwise the Dockerfile is detected or generated for each
   * build.
   */
  dockerfile: z.string().optional(),
  /** Whether new commits are deployed automatically. */
  autoDeploy: z.boolean(),
  /** The full hash of a commit that auto-deploy skips, because the user deliberately deployed a different commit. */
  skipped: z.string().optional(),
  /** A command that runs once before each new version is deployed. Empty if not set. */
  before: z.string(),
  /** Whether new versions start as a canary next to the current one. */
  blueGreen: z.boolean(),
  /** The ID of the build node. Empty if none was chosen. */
  buildOn: z.string(),
  /** The registry that images are pushed to. If empty, Swarmdeck copies the images directly to each node. */
  registry: z.string(),
  /**
   * An HTTP path, a command, or the word `port` to check that the app's port is open. An empty string
   * disables the health check. If omitted, Swarmdeck chooses a check that suits the image.
   */
  healthCheck: z.string().optional(),
  /** Names of the secrets that the build reads with `RUN --mount=type=secret`. */
  buildSecrets: z.array(z.string()),
  /** The Dockerfile stage to build. Defaults to the last one. */
  target: z.string().optional(),
  /** Names of build-time variables that have changed since the last build. */
  unbuilt: z.array(z.string()).optional(),
  /** Set only if this app is a preview. */
  preview: previewMark.optional(),
  /** The built versions, newest first. `current` is the image in the service's spec. */
  versions: z.array(appVersion),
  current: z.string(),
  /** The images of the running tasks. They differ from `current` during an update, and after a failed one. */
  runningImages: z.array(z.string()).optional(),
  /** Null if the app is not exposed. */
  url: z.string().nullable(),
  running: z.number().int(),
  desired: z.number().int(),
  /** The canary version, or null if none is running. */
  next: z
    .object({
      serviceId: z.string(),
      version: appVersion,
      /** The canary's share of all requests. */
      percent: z.number().int(),
      /** When `percent` last changed. */
      since: z.iso.datetime(),
      /** Whether `percent` increases automatically in steps. */
      grows: z.boolean(),
      /**
       * How many errors per minute the current version logged before the canary received traffic. Null if
       * unknown.
       */
      errorsBefore: z.number().nullable(),
      /** Why traffic was automatically moved off the canary. Empty if it was not. */
      wentBack: z.string(),
      running: z.number().int(),
      desired: z.number().int(),
    })
    .nullable(),
})
export type App = z.infer<typeof app>

export const siteCause = z.enum(['dns', 'proxy', 'route', 'certificate', 'service'])

/** The result of a test request to a URL. */
export const siteCheck = z.object({
  status: z.enum(['ok', 'warn', 'bad']),
  /** Omitted if nothing is wrong, or if the site could not be checked. */
  cause: siteCause.optional(),
  /** The HTTP status code. `code` and `responseMs` are omitted if there was no response. */
  code: z.number().int().optional(),
  responseMs: z.number().optional(),
  /** A short summary, such as `DNS points elsewhere`. */
  text: z.string(),
  /** The cause and the fix. May be empty. */
  hint: z.string(),
  /** The DNS record to set, such as `shop.example.com A 203.0.113.5`. Null if DNS is correct or unknown. */
  record: z.string().nullable(),
  /** True if the domain leads to Traefik, which has not obtained its certificate. */
  isCertificateMissing: z.boolean().optional(),
  /** Null for HTTP, or if no certificate was issued for the domain. */
  certificate: z
    .object({
      /** For example, `Let's Encrypt`. */
      issuer: z.string(),
      /** True for a staging certificate, which browsers reject. */
      staging: z.boolean(),
      validTo: z.iso.datetime(),
      /** When Traefik renews the certificate. */
      renewsAt: z.iso.datetime(),
      expiresSoon: z.boolean().optional(),
      /** The DNS names and IP addresses that the certificate covers, such as `*.example.com`. */
      names: z.array(z.string()).optional(),
      /** The SHA-256 fingerprint, as uppercase hex pairs with colons. */
      fingerprint: z.string().optional(),
    })
    .nullable(),
})
export type SiteCheck = z.infer<typeof siteCheck>

export const repositoryCommit = z.object({
  /** The full hash. */
  commit: z.string(),
  /** The first line of the commit message. */
  subject: z.string(),
  by: z.string(),
  at: z.iso.datetime({ offset: true }),
})
export type RepositoryCommit = z.infer<typeof repositoryCommit>

export const MAX_COMMITS = 50

export const repositoryRefs = z.object({
  /** The default branch. Empty if there is none. */
  head: z.string(),
  branches: z.array(z.string()),
  tags: z.array(z.string()),
})
export type RepositoryRefs = z.infer<typeof repositoryRefs>

/** The result of the last check of an app's repository. */
export const appCommits = z.object({
  app: z.string(),
  /** The full hash of the branch head. Null until the first check. */
  newest: z.string().nullable(),
  /** The latest commits on the branch. Empty if the newest commit is already deployed or the history is unavailable. */
  recent: z.array(repositoryCommit).default([]),
  readAt: z.iso.datetime().nullable(),
  /** Why the last check or deploy failed. Null if it succeeded. */
  problem: z.string().nullable(),
})
export type AppCommits = z.infer<typeof appCommits>

export const appBuild = z.object({
  id: z.number().int(),
  app: z.string(),
  /** The first 12 characters of the commit hash. */
  commit: z.string(),
  /** The first line of the commit message. Empty if unknown. */
  subject: z.string(),
  by: z.string(),
  state: z.enum(['deployed', 'failed', 'stopped']),
  /** A one-clause summary of the outcome. */
  detail: z.string(),
  at: z.iso.datetime(),
  seconds: z.number(),
  /** The hostname of the build node. Empty if unknown. */
  node: z.string().default(''),
  /**
   * The port that the app actually listens on, if it differs from the configured port. Null if the ports
   * match or the actual port is unknown.
   */
  listensOn: z.number().int().nullable().default(null),
})
export type AppBuild = z.infer<typeof appBuild>

export const buildLine = z.object({
  /** Seconds since the build started. */
  at: z.number(),
  text: z.string(),
})
export type BuildLine = z.infer<typeof buildLine>
