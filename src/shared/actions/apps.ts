// Actions on apps, which are services built from a Git repository.
import { z } from 'zod'
import { toSources } from '../access/access.ts'
import { addressPassword, appAddress } from '../apps/appAddress.ts'
import { appSource, appType, imagePrefix } from '../model/apps/app.ts'
import { previewMark } from '../model/apps/appPreview.ts'
import { domainName, maskDnsValues, proxyOptions, proxySettings } from '../model/apps/proxy.ts'
import { reference } from '../model/reference.ts'
import { containerPath, replicaCount, serviceName } from '../services/serviceSpec.ts'
import { proxyDraft, proxyName, proxyNetwork } from '../network/proxyService.ts'
import { shellLine } from '../text/shellQuote.ts'
import { registryStack } from '../apps/swarmRegistry.ts'
import { acceptDataLoss, describeAction, labelsFor, acceptOutage } from './describeAction.ts'
import { createNetwork } from './networks.ts'
import { createService } from './services.ts'
import { volumeName } from './storage.ts'

const onService = labelsFor('service')
/** An app name must be valid both in Docker image names and in Traefik router names. */
export const appName = z
  .string()
  .regex(
    /^[a-z0-9]+(?:[-_][a-z0-9]+)*$/,
    'Use lowercase letters and digits, separated by single hyphens or underscores.',
  )
  .pipe(serviceName)

const variables = z.record(z.string().regex(/^[^=\s\0]+$/), z.string())
/** Each swarm secret is mounted under its name in /run/secrets. */
const secretNames = z.array(z.string().min(1).max(64)).max(100)
export const maskValues = (env: Readonly<Record<string, string>>): Record<string, string> =>
  Object.fromEntries(Object.keys(env).map((name) => [name, '…']))
const preDeployCommand = z
  .string()
  .trim()
  .max(2000)
  .regex(/^[^\0]*$/)

const MIN_MEMORY_BYTES = 6 * 1024 * 1024
/** Build and runtime settings. Omitted fields stay unchanged. */
const settingsFields = {
  /**
   * The Dockerfile stage to build. If empty, the last stage is built. If omitted for a new app, Swarmdeck
   * chooses a stage from the Dockerfile.
   */
  target: z
    .string()
    .trim()
    .regex(/^[\w.-]{0,100}$/, 'Enter the name of a Dockerfile stage.')
    .optional(),
  /**
   * The ID of the node to build on. If empty, Swarmdeck picks a node that built the app before or has spare
   * capacity.
   */
  buildOn: z.string().max(64).optional(),
  /**
   * Prefix for pushed images, such as `registry.example.com/shop`. If empty, images go to the built-in registry.
   * If that registry is not set up, images are copied directly to the nodes.
   */
  registry: imagePrefix.optional(),
  /** Values for `RUN --mount=type=secret,id=NAME`. If a value is empty, the secret keeps its stored value. */
  buildSecrets: z.record(z.string().regex(/^[\w.-]{1,100}$/), z.string().max(100_000)).optional(),
  /** All of the app's volumes. `name` is the full Docker volume name. */
  volumes: z
    .array(z.object({ name: volumeName, path: containerPath }))
    .max(100)
    .refine(
      (all) => new Set(all.map(({ path }) => path)).size === all.length,
      'Two volumes have the same path.',
    )
    .optional(),
  /** The complete list of overlay networks to join, by name. The Traefik network is added automatically. */
  networks: z.array(z.string().trim().min(1)).max(100).optional(),
  /** Bytes per task; 0 for no limit. */
  memoryLimit: z
    .number('Enter a size.')
    .int()
    .refine((bytes) => bytes === 0 || bytes >= MIN_MEMORY_BYTES, 'Docker requires a limit of at least 6 MiB.')
    .optional(),
  /**
   * The health check: an HTTP path such as `/healthz`, a command, or the word `port`. The default is `port`,
   * which checks that the app's port is open. An empty string disables the health check.
   */
  healthCheck: z
    .string()
    .trim()
    .max(2000)
    .regex(/^[^\0\r\n]*$/, 'Enter a path or a single-line command.')
    .optional(),
  /** `password` is the basic auth password for `user`. If it is empty, the current password is kept. */
  address: appAddress.extend({ password: addressPassword.default('') }).optional(),
}

interface SecretFields {
  readonly env?: Readonly<Record<string, string>> | undefined
  readonly buildSecrets?: Readonly<Record<string, string>> | undefined
  readonly address?: { readonly password: string } | undefined
}
const maskSecretFields = <T extends SecretFields>(request: T): T => ({
  ...request,
  ...(request.env === undefined ? {} : { env: maskValues(request.env) }),
  ...(request.buildSecrets === undefined ? {} : { buildSecrets: maskValues(request.buildSecrets) }),
  ...(request.address === undefined
    ? {}
    : { address: { ...request.address, password: request.address.password && '…' } }),
})

/**
 * Builds an image, distributes it to the nodes, and creates or updates the app's service. The repository must
 * first be cloned with the `apps.look` API call.
 */
export const deployApp = describeAction(
  z.object({
    kind: z.literal('app.deploy'),
    app: appName,
    source: appSource,
    /**
     * The fields `context`, `commit`, `subject`, `type` and `dockerfile` come from the response of the
     * `apps.look` API call. The user may have edited `dockerfile` since then.
     */
    context: z.string().min(1),
    commit: z.string().regex(/^[0-9a-f]{7,40}$/),
    subject: z.string().max(500).default(''),
    type: appType,
    dockerfile: z.string().min(1).max(100_000),
    /** If true, `dockerfile` is saved with the app and reused for later builds. */
    keepsDockerfile: z.boolean().default(false),
    /** Commits and pushes the Dockerfile, then builds that commit. Only for repositories that have no Dockerfile. */
    saveDockerfile: z.boolean().optional(),
    port: z.number().int().min(1).max(65_535),
    /**
     * If replicas or variables are omitted, an existing app keeps its values. A new app gets the default
     * replica count and no variables.
     */
    replicas: replicaCount.optional(),
    env: variables.optional(),
    secrets: secretNames.optional(),
    ...settingsFields,
    /**
     * The domain that Traefik routes to the app. If empty, a port is published instead. If omitted, the domain
     * is unchanged. See also `address`.
     */
    domain: domainName.optional(),
    /** The ingress port of a new app. If it is omitted and there is no domain, Docker chooses one. */
    publishedPort: z.number().int().min(1).max(65_535).optional(),
    /** An app with a domain needs Traefik. If Traefik is not running, it is first set up with these settings. */
    proxy: proxySettings.optional(),
    /** Deploys new commits automatically. Unchanged if omitted. */
    autoDeploy: z.boolean().optional(),
    /**
     * A shell command that runs once in the new image before the rollout. An empty string removes the command.
     * If omitted, the command is unchanged.
     */
    before: preDeployCommand.optional(),
    /**
     * If true, each new version starts as a canary that gets no traffic until the user switches to it. If
     * omitted, the setting is unchanged.
     */
    blueGreen: z.boolean().optional(),
    /** Set by `app.preview` to mark the app as a preview. Unchanged if omitted. */
    preview: previewMark.optional(),
    /** True if auto-deploy started this action. Auto-deploy is allowed only one attempt per commit. */
    automatic: z.boolean().default(false),
    acceptDataLoss,
    acceptOutage,
  }),
  {
    sources: ({ source }) => toSources('repository', source.url),
    isRollout: true,
    verb: () => 'Deploy',
    labels: ({ app, commit }) =>
      onService(app, `Deploying ${app}`, `build and deploy commit ${commit.slice(0, 12)}`),
    commands: ({ app, source, commit }) => [
      shellLine(['git', 'clone', source.url, app]),
      shellLine(['docker', 'build', '-t', `${app}:${commit.slice(0, 12)}`, `${app}/${source.path}`]),
      shellLine(['docker', 'service', 'update', '--image', `${app}:${commit.slice(0, 12)}`, app]),
    ],
    withoutSecrets: maskSecretFields,
  },
)

/** Switches to a previously built version. */
export const switchApp = describeAction(
  z.object({
    kind: z.literal('app.switch'),
    app: appName,
    image: z.string().min(1),
    acceptDataLoss,
    acceptOutage,
  }),
  {
    isRollout: true,
    checksSitesOf: ({ app }) => app,
    verb: () => 'Switch',
    labels: ({ app }) => onService(app, `Switching ${app} to another version`, 'run another version'),
    commands: ({ app, image }) => [shellLine(['docker', 'service', 'update', '--image', image, app])],
  },
)

/** Starts another version alongside the current one. The new version receives no traffic at first. */
export const startCanary = describeAction(
  z.object({
    kind: z.literal('app.beside'),
    app: appName,
    image: z.string().min(1),
    acceptDataLoss,
    acceptOutage,
  }),
  {
    verb: () => 'Start another version of',
    labels: ({ app }) =>
      onService(app, `Starting another version of ${app}`, 'start another version as a canary'),
    commands: () => [],
  },
)

export const splitTraffic = describeAction(
  z.object({
    kind: z.literal('app.share'),
    app: appName,
    /** The canary's share of all requests. */
    percent: z.number().int().min(0).max(100),
    /** If true, the canary's share of traffic increases automatically every ten minutes. */
    grows: z.boolean().default(false),
    /** The reason for an automatic change of the traffic split, such as a failing canary. */
    why: z.string().max(300).default(''),
  }),
  {
    verb: () => 'Split traffic for',
    labels: ({ app, percent }) =>
      onService(
        app,
        `Sending ${percent}% of traffic to the new version of ${app}`,
        `send ${percent}% of traffic to the new version`,
      ),
    commands: () => [],
  },
)

/** Ends a canary release by keeping one version and routing all traffic to it. */
export const finishCanary = describeAction(
  z.object({
    kind: z.literal('app.settle'),
    app: appName,
    keep: z.enum(['present', 'next']),
    acceptDataLoss,
    acceptOutage,
  }),
  {
    checksSitesOf: ({ app }) => app,
    verb: () => 'Finish the rollout of',
    labels: ({ app, keep }) =>
      keep === 'next'
        ? onService(app, `Replacing the old version of ${app}`, 'replace the old version')
        : onService(app, `Removing the new version of ${app}`, 'remove the new version'),
    commands: () => [],
  },
)

/** Removes the app's service, images and previews. Volumes that were created for a preview are removed too. */
export const removeApp = describeAction(
  z.object({
    kind: z.literal('app.remove'),
    app: appName,
    /** Volumes to delete with their data. `node` is a node ID. */
    volumes: z.array(z.object({ node: z.string().min(1), name: volumeName })).default([]),
    /** The reason for removing a preview automatically, such as a deleted branch. */
    because: z.string().max(400).optional(),
  }),
  {
    verb: () => 'Remove',
    labels: ({ app, because }) =>
      onService(
        app,
        `Removing ${app}`,
        because === undefined ? 'remove the app' : `remove the preview: ${because}`,
      ),
    commands: ({ app, volumes }) => [
      shellLine(['docker', 'service', 'rm', app]),
      ...volumes.map(({ name }) => shellLine(['docker', 'volume', 'rm', name])),
    ],
  },
)

/** Changes settings without building a new version. Omitted fields stay unchanged. */
export const changeApp = describeAction(
  z.object({
    kind: z.literal('app.settings'),
    app: appName,
    autoDeploy: z.boolean().optional(),
    before: preDeployCommand.optional(),
    blueGreen: z.boolean().optional(),
    /** All of the app's environment variables. Changing them restarts the app's tasks. */
    env: variables.optional(),
    secrets: secretNames.optional(),
    /** The container port. */
    port: z.number().int().min(1).max(65_535).optional(),
    /**
     * If true, makes Traefik retry the app's failed certificate requests. The retry is triggered by a
     * configuration change.
     */
    asksCertificates: z.literal(true).optional(),
    ...settingsFields,
    /**
     * The values that the caller started from. For each field here, only the entries that differ from it are
     * changed, so that entries that someone else has changed since then stay.
     */
    from: z
      .object({
        env: z.record(z.string(), z.string()),
        secrets: z.array(z.string()),
        volumes: z.array(z.object({ name: z.string(), path: z.string() })),
        networks: z.array(z.string()),
        buildSecrets: z.record(z.string(), z.literal('')),
        address: appAddress,
      })
      .partial()
      .optional(),
    acceptDataLoss,
    acceptOutage,
  }),
  {
    isRollout: true,
    checksSitesOf: ({ app }) => app,
    verb: () => 'Change settings of',
    labels: ({ app, asksCertificates }) =>
      onService(
        app,
        asksCertificates ? `Requesting a certificate for ${app}` : `Changing settings of ${app}`,
        'change settings',
      ),
    commands: () => [],
    withoutSecrets: ({ from, ...request }) => ({
      ...maskSecretFields(request),
      ...(from && { from: { ...from, ...(from.env && { env: maskValues(from.env) }) } }),
    }),
  },
)

/** Starts the built-in registry. `node` is the host name of the node that stores the images. */
export const setUpRegistry = describeAction(
  z.object({ kind: z.literal('app.registry'), node: z.string().min(1, 'Choose a node.').max(255) }),
  {
    verb: () => 'Set up',
    labels: ({ node }) =>
      labelsFor('stack')(registryStack, `Setting up a registry on ${node}`, `store images on ${node}`),
    commands: () => [shellLine(['docker', 'stack', 'deploy', '-c', 'docker-compose.yml', registryStack])],
  },
)

/** Starts Traefik, or updates its settings if Swarmdeck has already set it up. */
export const setUpProxy = describeAction(z.object({ kind: z.literal('app.proxy'), ...proxyOptions.shape }), {
  withoutSecrets: (action) => (action.dns ? { ...action, dns: maskDnsValues(action.dns, '') } : action),
  checksSitesOf: () => proxyName,
  verb: () => 'Set up',
  labels: ({ node }) => onService('traefik', `Setting up Traefik on ${node}`, `run on ${node}`),
  commands: (action) => [
    ...createNetwork.commands(createNetwork.schema.parse(proxyNetwork)),
    ...createService.commands({ kind: 'service.create', draft: proxyDraft(action) }),
  ],
})

const pem = z.string().max(1_024_000)

export const addCertificate = describeAction(
  z.object({
    kind: z.literal('app.addCertificate'),
    /** PEM, with the intermediate certificates. */
    certificate: pem,
    /** PEM. If omitted, `certificate` must contain the key. */
    key: pem.optional(),
  }),
  {
    checksSitesOf: () => proxyName,
    verb: () => 'Add a certificate to',
    labels: () => onService(proxyName, 'Adding a certificate to Traefik', 'add a certificate'),
    commands: () => [],
    withoutSecrets: ({ kind }) => ({ kind, certificate: '' }),
  },
)

export const removeCertificate = describeAction(
  z.object({
    kind: z.literal('app.removeCertificate'),
    /** The name of the certificate's secret. */
    secret: reference,
  }),
  {
    checksSitesOf: () => proxyName,
    verb: () => 'Remove a certificate from',
    labels: ({ secret }) =>
      onService(proxyName, 'Removing a certificate from Traefik', `remove the certificate ${secret}`),
    commands: () => [],
  },
)

export const appDescriptions = [
  deployApp,
  switchApp,
  startCanary,
  splitTraffic,
  finishCanary,
  changeApp,
  removeApp,
  setUpProxy,
  addCertificate,
  removeCertificate,
  setUpRegistry,
] as const
