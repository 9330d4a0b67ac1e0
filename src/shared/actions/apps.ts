// What changes apps: services that are built from a Git repository.
import { z } from 'zod'
import { appAddress } from '../apps/appAddress.ts'
import { appSource, appType, imagePrefix } from '../model/app.ts'
import { previewMark } from '../model/appPreview.ts'
import { domainName, proxySettings } from '../model/proxy.ts'
import { containerPath, replicaCount, serviceName } from '../model/serviceSpec.ts'
import { proxyDraft, proxyNetwork } from '../apps/proxyService.ts'
import { shellLine } from '../text/shellQuote.ts'
import { registryStack } from '../apps/swarmRegistry.ts'
import { acceptDataLoss, describeAction, on } from './describe.ts'
import { createNetwork } from './networks.ts'
import { createService } from './services.ts'
import { volumeName } from './storage.ts'

const onService = on('service')
/** What Docker takes in image names and Traefik in the names of routers. */
export const appName = z
  .string()
  .regex(
    /^[a-z0-9]+(?:[-_][a-z0-9]+)*$/,
    'Use lower-case letters and digits, with single - or _ between them.',
  )
  .pipe(serviceName)

const variables = z.record(z.string().regex(/^[^=\s\0]+$/), z.string())
/** Names of secrets of the swarm. Each is a file of that name in /run/secrets. */
const secretNames = z.array(z.string().min(1).max(64)).max(100)
export const hidden = (env: Readonly<Record<string, string>>): Record<string, string> =>
  Object.fromEntries(Object.keys(env).map((name) => [name, '…']))
const beforeCommand = z
  .string()
  .trim()
  .max(2000)
  .regex(/^[^\0]*$/)

const leastMemory = 6 * 1024 * 1024
/** How an app is built and runs. Left out, each stays as it is. */
const means = {
  /** The stage of the Dockerfile that becomes the image; empty: the last one. A new app has `usualStage`. */
  target: z
    .string()
    .trim()
    .regex(/^[\w.-]{0,100}$/, 'Name a stage of the Dockerfile.')
    .optional(),
  /** Id of the node that builds; empty: one with its earlier build, else one with room. */
  buildOn: z.string().max(64).optional(),
  /** Images are pushed beneath it, as in `registry.example.com/shop`; empty: to the swarm's own registry, else over the links. */
  registry: imagePrefix.optional(),
  /** What `RUN --mount=type=secret,id=NAME` reads, by name; an empty value: the one that is kept stays. */
  buildSecrets: z.record(z.string().regex(/^[\w.-]{1,100}$/), z.string().max(100_000)).optional(),
  /** All volumes of the app, by their names in the swarm. */
  volumes: z
    .array(z.object({ name: volumeName, path: containerPath }))
    .max(100)
    .refine(
      (all) => new Set(all.map(({ path }) => path)).size === all.length,
      'Two volumes have the same path.',
    )
    .optional(),
  /**
   * All overlay networks that it joins, by name: it reaches the services there by their names. The one by which Traefik reaches
   * the app comes by itself.
   */
  networks: z.array(z.string().trim().min(1)).max(100).optional(),
  /** Bytes a task may use; 0: no limit. */
  memoryLimit: z
    .number('Enter a size.')
    .int()
    .refine((bytes) => bytes === 0 || bytes >= leastMemory, 'Docker takes no limit below 6 MiB.')
    .optional(),
  /** A path that answers, as in `/healthz`, a command, or `port`: something listens there. Empty: none. Default: `port`. */
  healthCheck: z
    .string()
    .trim()
    .max(2000)
    .regex(/^[^\0\r\n]*$/, 'A health check is a path or one command.')
    .optional(),
  /** `password`: of `user`; empty: the one that is set stays. */
  address: appAddress.extend({ password: z.string().max(72).default('') }).optional(),
}

interface Secretive {
  readonly env?: Readonly<Record<string, string>> | undefined
  readonly buildSecrets?: Readonly<Record<string, string>> | undefined
  readonly address?: { readonly password: string } | undefined
}
const masked = <T extends Secretive>(wish: T): T => ({
  ...wish,
  ...(wish.env === undefined ? {} : { env: hidden(wish.env) }),
  ...(wish.buildSecrets === undefined ? {} : { buildSecrets: hidden(wish.buildSecrets) }),
  ...(wish.address === undefined
    ? {}
    : { address: { ...wish.address, password: wish.address.password && '…' } }),
})

/** Builds what `apps.look` holds, brings the image to the nodes, and creates or updates the service. */
export const deployApp = describeAction(
  z.object({
    kind: z.literal('app.deploy'),
    app: appName,
    source: appSource,
    /** As `apps.look` answered them; the Dockerfile may have been edited. */
    context: z.string().min(1),
    commit: z.string().regex(/^[0-9a-f]{7,40}$/),
    subject: z.string().max(500).default(''),
    type: appType,
    dockerfile: z.string().min(1).max(100_000),
    /** It was edited: later versions are built with it, too. */
    keepsDockerfile: z.boolean().default(false),
    /** It is committed on the branch and pushed first; that commit is built then. Only where the repository has none. */
    saveDockerfile: z.boolean().optional(),
    port: z.number().int().min(1).max(65_535),
    /** Left out, they stay as they are; a new app has `usualReplicas` and no variables. */
    replicas: replicaCount.optional(),
    env: variables.optional(),
    secrets: secretNames.optional(),
    ...means,
    /** The host name that Traefik routes to it; empty: a published port. Left out, it stays. `address` says more. */
    domain: domainName.optional(),
    /** Of a new app: where every node answers for it. Left out, Docker chooses one where there is no domain. */
    publishedPort: z.number().int().min(1).max(65_535).optional(),
    /** Of the Traefik that is set up first, where a domain is wanted and none runs. */
    proxy: proxySettings.optional(),
    /** Whether new commits are deployed by themselves. Left out, it stays. */
    autoDeploy: z.boolean().optional(),
    /** A shell command that runs once with the new image before it takes over; empty: none. Left out, it stays. */
    before: beforeCommand.optional(),
    /** Whether new versions start beside the present one and get requests when somebody says so. Left out, it stays. */
    blueGreen: z.boolean().optional(),
    /** What it is a preview of; `app.preview` says it. Left out, it stays. */
    preview: previewMark.optional(),
    /** Nobody asked for it just now: refused where somebody began to deploy this commit before. */
    automatic: z.boolean().default(false),
    acceptDataLoss,
  }),
  {
    verb: () => 'Deploy',
    words: ({ app, commit }) =>
      onService(app, `Deploying ${app}`, `build and deploy commit ${commit.slice(0, 12)}`),
    commands: ({ app, source, commit }) => [
      shellLine(['git', 'clone', source.url, app]),
      shellLine(['docker', 'build', '-t', `${app}:${commit.slice(0, 12)}`, `${app}/${source.path}`]),
      shellLine(['docker', 'service', 'update', '--image', `${app}:${commit.slice(0, 12)}`, app]),
    ],
    withoutSecrets: masked,
  },
)

/** Runs another version that was built before. */
export const switchApp = describeAction(
  z.object({ kind: z.literal('app.switch'), app: appName, image: z.string().min(1), acceptDataLoss }),
  {
    verb: () => 'Switch',
    words: ({ app }) => onService(app, `Switching ${app} to another version`, 'run another version'),
    commands: ({ app, image }) => [shellLine(['docker', 'service', 'update', '--image', image, app])],
  },
)

/** Starts another version beside the present one; it gets no requests yet. */
export const startBeside = describeAction(
  z.object({ kind: z.literal('app.beside'), app: appName, image: z.string().min(1), acceptDataLoss }),
  {
    verb: () => 'Start another version of',
    words: ({ app }) =>
      onService(app, `Starting another version of ${app}`, 'start another version beside the present one'),
    commands: () => [],
  },
)

/** How many of the requests the version beside the present one gets. */
export const shareRequests = describeAction(
  z.object({
    kind: z.literal('app.share'),
    app: appName,
    /** Of all requests. */
    percent: z.number().int().min(0).max(100),
    /** Whether it gets more by itself, every ten minutes. */
    grows: z.boolean().default(false),
    /** Of a share that nobody asked for, as after a failure. */
    why: z.string().max(300).default(''),
  }),
  {
    verb: () => 'Share requests of',
    words: ({ app, percent }) =>
      onService(app, `Sending ${percent} % to the new ${app}`, `send ${percent} % to the new version`),
    commands: () => [],
  },
)

/** Ends the time of two versions: one stays, with all requests. */
export const settleApp = describeAction(
  z.object({
    kind: z.literal('app.settle'),
    app: appName,
    keep: z.enum(['present', 'next']),
    acceptDataLoss,
  }),
  {
    verb: () => 'Settle',
    words: ({ app, keep }) =>
      keep === 'next'
        ? onService(app, `Replacing the old version of ${app}`, 'replace the old version')
        : onService(app, `Removing the new version of ${app}`, 'remove the new version'),
    commands: () => [],
  },
)

/** Removes its service, with the images of all its versions, and its previews. A preview takes its own volumes along. */
export const removeApp = describeAction(
  z.object({
    kind: z.literal('app.remove'),
    app: appName,
    /** Those that go with their data; `node` is the id of the one that has it. */
    volumes: z.array(z.object({ node: z.string().min(1), name: volumeName })).default([]),
    /** Why a preview goes by itself, as in `the branch search is gone`. */
    because: z.string().max(400).optional(),
  }),
  {
    verb: () => 'Remove',
    words: ({ app, because }) =>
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

/** Changes an app without a new version; what is left out stays. */
export const changeApp = describeAction(
  z.object({
    kind: z.literal('app.settings'),
    app: appName,
    autoDeploy: z.boolean().optional(),
    before: beforeCommand.optional(),
    blueGreen: z.boolean().optional(),
    /** All variables of the app; its tasks are replaced. */
    env: variables.optional(),
    secrets: secretNames.optional(),
    /** In the container. */
    port: z.number().int().min(1).max(65_535).optional(),
    /** Traefik asks again for certificates that it did not get: it does so when its configuration changes. */
    asksCertificates: z.literal(true).optional(),
    ...means,
    acceptDataLoss,
  }),
  {
    verb: () => 'Change settings of',
    words: ({ app }) => onService(app, `Changing settings of ${app}`, 'change settings'),
    commands: () => [],
    withoutSecrets: masked,
  },
)

/** Runs Traefik, or changes the settings of the one that this action runs already. */
/** Starts the swarm's own registry, with its images on that node, by its host name. */
export const setUpRegistry = describeAction(
  z.object({ kind: z.literal('app.registry'), node: z.string().min(1, 'Choose a node.').max(255) }),
  {
    verb: () => 'Set up',
    words: ({ node }) =>
      on('stack')(registryStack, `Setting up a registry on ${node}`, `keep images on ${node}`),
    commands: () => [shellLine(['docker', 'stack', 'deploy', '-c', 'docker-compose.yml', registryStack])],
  },
)

export const setUpProxy = describeAction(z.object({ kind: z.literal('app.proxy'), ...proxySettings.shape }), {
  verb: () => 'Set up',
  words: ({ node }) => onService('traefik', `Setting up Traefik on ${node}`, `run on ${node}`),
  commands: (wish) => [
    ...createNetwork.commands(createNetwork.schema.parse(proxyNetwork)),
    ...createService.commands({ kind: 'service.create', draft: proxyDraft(wish) }),
  ],
})
