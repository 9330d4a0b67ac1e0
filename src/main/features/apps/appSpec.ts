// Pure functions that build an app's service spec for a new app, a new version or changed settings.
import { z } from 'zod'
import type { ActionOf } from '#shared/actions/index.ts'
import { noAddress, readAppAddress, basicAuthKey, getProxyNetwork, portKey } from '#shared/apps/appAddress.ts'
import { readAppRecord, toAppRecordLabel, type AppRecord } from '#shared/apps/appStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import type { AppVersion } from '#shared/model/apps/app.ts'
import { serviceDraft } from '#shared/services/serviceSpec.ts'
import { rawSpec, type RawService, type RawSpec } from '#core/state/read/rawService.ts'
import { draftToSpec, summarizeSpec } from '../services/index.ts'
import { attachNetwork, detachNetwork, withNetworks, type ResolvedNetworks } from './appNetworks.ts'
import { withNodeIdPin, withVolumes, type ResolvedVolumes } from './appVolumes.ts'
import { buildHealthCheck, type HealthCheck, type ImageCapabilities } from '../images/index.ts'
import { readProxyVariables, withProxyVariables } from './proxyVariables.ts'
import { routeLabels, withoutRoute, type Proxy, type Route } from '#core/proxy/traefikLabels.ts'
import { LOG_LIMIT } from '#shared/services/logLimit.ts'
import { isLocalImage, versionLabelKey } from '#shared/apps/localImages.ts'

export type DeployApp = ActionOf<'app.deploy'>

const versionConstraint = (app: string, commit: string): string =>
  `node.labels.${versionLabelKey(app, commit)}==1`
export const isVersionConstraint = (app: string, constraint: string): boolean =>
  constraint.startsWith(`node.labels.${versionLabelKey(app, '')}`)

function getLatestVersion({ versions: [newest] }: AppRecord): AppVersion {
  if (newest === undefined) throw new AppError('internal', 'Cannot deploy an app that has no version.')
  return newest
}

/** A swarm secret, mounted in the container as a file. */
export interface SecretReference {
  readonly id: string
  readonly name: string
  /** The file's name. Defaults to the secret's. */
  readonly target?: string
}

/** The swarm resources that an app uses, looked up before a deploy or a settings change. */
export interface AppResources {
  /** Null if the app has no domain. */
  readonly proxy: Proxy | null
  /** Set if the app is pinned to a hostname that several nodes have. */
  readonly dataNodeId?: string | undefined
  /** True if Traefik has not been set up yet. */
  readonly needsProxySetup?: boolean
  /** ID or name of Traefik's network. Null if unknown or not needed. */
  readonly network: string | null
  /**
   * The ID of the network through which Traefik reached the app before this change. Null if there was none.
   */
  readonly previousNetwork?: string | null
  /** Null leaves the secrets unchanged. */
  readonly secrets: readonly SecretReference[] | null
  /** Null leaves the volumes unchanged. */
  readonly volumes: ResolvedVolumes | null
  /** Null leaves the networks unchanged. */
  readonly networks: ResolvedNetworks | null
  readonly healthTiming: Partial<HealthCheck>
  /** If true, a new app gets no log limit, because the limit would replace the cluster's log driver. */
  readonly hasCustomLogDriver?: boolean | undefined
}

/** Settings shared by `app.deploy` and `app.settings`. Omitted fields stay unchanged. */
export type Settings = Pick<ActionOf<'app.settings'>, 'app' | 'env' | 'address' | 'memoryLimit'> &
  Pick<DeployApp, 'domain'> & {
    /** The basic auth credentials as `user:hash`. Empty if the user did not enter a new password. */
    readonly login: string
    /** Extra service labels. They are applied first, because the generated Traefik labels depend on them. */
    readonly labels?: Readonly<Record<string, string>>
  }

/** Builds the `POST /services/create` body for a new app. */
export function createAppSpec(
  { replicas = 1, publishedPort, ...requested }: Settings & Pick<DeployApp, 'replicas' | 'publishedPort'>,
  record: AppRecord,
  resources: AppResources,
): RawSpec {
  const { image, commit } = getLatestVersion(record)
  const draft = serviceDraft.parse({
    name: requested.app,
    image,
    mode: { kind: 'replicated', replicas },
    ports: publishedPort === undefined ? [] : [{ published: publishedPort, target: record.port }],
    update: {
      parallelism: 1,
      delayNs: 0,
      order: 'start-first',
      onFailure: 'rollback',
      monitorNs: 5e9,
      maxFailureRatio: 0,
    },
  })
  const baseSpec = rawSpec.parse(draftToSpec(draft, { image, platforms: null }, []))
  if (!resources.hasCustomLogDriver)
    baseSpec.TaskTemplate['LogDriver'] = { Name: LOG_LIMIT.driver, Options: LOG_LIMIT.options }
  const initialSettings = { ...requested, env: requested.env ?? {}, domain: requested.domain ?? '' }
  return withSettings(
    withVersion(baseSpec, requested.app, { image, commit }),
    initialSettings,
    record,
    resources,
  )
}

/** Applies the new version. Settings that the action omits stay unchanged. */
export function updateAppSpec(
  spec: RawSpec,
  { replicas, ...requested }: Settings & Pick<DeployApp, 'replicas'>,
  record: AppRecord,
  resources: AppResources,
): RawSpec {
  const next = withSettings(
    withVersion(spec, requested.app, getLatestVersion(record)),
    requested,
    record,
    resources,
  )
  return replicas === undefined
    ? next
    : { ...next, Mode: { ...next.Mode, Replicated: { ...next.Mode.Replicated, Replicas: replicas } } }
}

/** Throws AppError `input.invalid` on the field `address.password` if basic auth has a user but no password. */
export function withSettings(
  baseSpec: RawSpec,
  { app, env, address, domain, memoryLimit, login: newCredentials, labels }: Settings,
  record: AppRecord,
  { proxy, network, previousNetwork, secrets, volumes, networks, dataNodeId }: AppResources,
): RawSpec {
  const spec = { ...baseSpec, Labels: { ...labelsOf(baseSpec), ...labels } }
  const { port } = record
  const previousRecord = readAppRecord(labelsOf(spec))
  const previousPort = previousRecord?.port ?? port
  let next: RawSpec = port === previousPort ? spec : withPort(spec, app, previousPort, port)
  if (env !== undefined) next = withEnv(next, { PORT: String(port), ...env })
  if (secrets !== null) next = withSecrets(next, secrets)
  if (memoryLimit !== undefined) next = withMemoryLimit(next, memoryLimit)
  let pinnedTo = record.pinnedTo
  if (volumes !== null) {
    next = withVolumes(next, volumes, pinnedTo, (constraint) => isVersionConstraint(app, constraint))
    ;({ pinnedTo } = volumes)
  }
  if (dataNodeId !== undefined) next = withNodeIdPin(next, pinnedTo, dataNodeId)
  const current = readAppAddress(app, labelsOf(spec))
  const fallbackAddress = proxy === null ? undefined : (current ?? undefined)
  const nextAddress =
    address ??
    (domain === undefined
      ? fallbackAddress
      : { ...noAddress, ...current, domains: domain === '' ? [] : [domain] })
  if (nextAddress !== undefined) {
    const existing = labelsOf(spec)[basicAuthKey(app)] ?? ''
    if (nextAddress.user !== '' && newCredentials === '' && !existing.startsWith(`${nextAddress.user}:`))
      throw new AppError('input.invalid', `Enter a password for ${nextAddress.user}.`, {
        field: 'address.password',
      })
    const login = nextAddress.user === '' ? '' : newCredentials || existing
    next = withAddress(next, { app, address: nextAddress, port, login, proxy, network, previousNetwork })
  }
  if (networks !== null) next = withNetworks(next, networks, getProxyNetwork(labelsOf(next)))
  const isDeploy = record.versions[0]?.at !== previousRecord?.versions[0]?.at
  // Visitors can forge the headers on a published port, and only a change of the address warns about that.
  const changesAddress = !isDeploy && (address ?? domain) !== undefined
  const mayTrust =
    !previousRecord || changesAddress || !hasPublishedPort(next) || readProxyVariables(next).length > 0
  // Other changes, such as turning on auto-deploy, must not restart an app that lacks the variables.
  if (mayTrust && (isDeploy || env !== undefined || nextAddress !== undefined))
    next = withProxyVariables(next, record, labelsOf(next)['traefik.enable'] === 'true')
  return withRecord(withValidUpdateOrder(next), { ...record, pinnedTo })
}

export const withRecord = (spec: RawSpec, record: AppRecord): RawSpec => ({
  ...spec,
  Labels: { ...labelsOf(spec), ...toAppRecordLabel(record) },
})

export const withEnv = (spec: RawSpec, env: Readonly<Record<string, string>>): RawSpec =>
  withContainer(spec, { Env: Object.entries(env).map(([name, value]) => `${name}=${value}`) })

export const variablesOf = (spec: RawSpec): Record<string, string> =>
  Object.fromEntries(
    (spec.TaskTemplate.ContainerSpec?.Env ?? []).map((line) => {
      const [name = ''] = line.split('=', 1)
      return [name, line.slice(name.length + 1)]
    }),
  )

const existing = z.array(z.looseObject({ SecretID: z.string(), SecretName: z.string() })).nullish()
export const secretsOf = (spec: RawSpec): SecretReference[] =>
  (existing.parse(spec.TaskTemplate.ContainerSpec?.['Secrets']) ?? []).map(
    ({ SecretID: id, SecretName: name }) => ({ id, name }),
  )

/** Secrets that are already mounted keep their path in the container. */
export function withSecrets(spec: RawSpec, secrets: readonly SecretReference[]): RawSpec {
  const current = existing.parse(spec.TaskTemplate.ContainerSpec?.['Secrets']) ?? []
  return withContainer(spec, {
    Secrets: secrets.map(
      ({ id, name, target = name }) =>
        current.find(({ SecretID }) => SecretID === id) ?? {
          File: { Name: target, UID: '0', GID: '0', Mode: 0o444 },
          SecretID: id,
          SecretName: name,
        },
    ),
  })
}

const resourcesSchema = z
  .looseObject({ Limits: z.looseObject({}).nullish() })
  .nullish()
  .transform((found) => found ?? {})
/** A value of 0 removes the limit. */
function withMemoryLimit(spec: RawSpec, bytes: number): RawSpec {
  const { Limits, ...others } = resourcesSchema.parse(spec.TaskTemplate['Resources'])
  const { MemoryBytes: _, ...limits } = { MemoryBytes: 0, ...Limits }
  return {
    ...spec,
    TaskTemplate: {
      ...spec.TaskTemplate,
      Resources: { ...others, Limits: bytes === 0 ? limits : { ...limits, MemoryBytes: bytes } },
    },
  }
}

const healthCheckSchema = z
  .looseObject({ Test: z.array(z.string()).nullish() })
  .nullish()
  .transform((found) => (found?.Test?.length ? { ...found, Test: found.Test } : null))

export const hasHealthCheck = (spec: RawSpec): boolean =>
  healthCheckSchema.parse(spec.TaskTemplate.ContainerSpec?.['Healthcheck']) !== null

/**
 * Sets the configured health check, or a default check that the image supports.
 * @throws AppError `input.invalid` if the image cannot run the configured check
 */
export function withHealthCheck(
  spec: RawSpec,
  { healthCheck: requested, port }: Pick<AppRecord, 'healthCheck' | 'port'>,
  { hasShell, hasCheck }: ImageCapabilities,
  healthTiming: Partial<HealthCheck>,
): RawSpec {
  if (requested && !hasShell)
    throw new AppError('input.invalid', 'The image has no shell to run the health check.', {
      field: 'healthCheck',
      hint: 'Leave the health check empty, or use a base image that includes /bin/sh.',
    })
  const current = healthCheckSchema.parse(spec.TaskTemplate.ContainerSpec?.['Healthcheck'])
  const found = buildHealthCheck(
    requested,
    port,
    healthTiming,
    current,
    readAppAddress(spec.Name, labelsOf(spec))?.domains[0],
  )
  const isUsable = requested !== undefined || found === current || (hasShell && !hasCheck)
  return withContainer(spec, { Healthcheck: isUsable ? (found ?? undefined) : undefined })
}

export const withContainer = (spec: RawSpec, part: Readonly<Record<string, unknown>>): RawSpec => ({
  ...spec,
  TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, ...part } },
})

/** Updates every reference to the container port: `PORT`, the Traefik label and the published ports. */
export function withPort(spec: RawSpec, app: string, from: number, to: number): RawSpec {
  const endpoint = endpointSpec.parse(spec['EndpointSpec'])
  const key = portKey(app)
  const labels = labelsOf(spec)
  const env = spec.TaskTemplate.ContainerSpec?.Env?.map((each) =>
    each === `PORT=${from}` ? `PORT=${to}` : each,
  )
  return {
    ...withContainer(spec, env === undefined ? {} : { Env: env }),
    Labels: labels[key] === undefined ? labels : { ...labels, [key]: String(to) },
    EndpointSpec: {
      ...endpoint,
      Ports: endpoint.Ports?.map((port) => (port.TargetPort === from ? { ...port, TargetPort: to } : port)),
    },
  }
}

const publishedPortsSchema = z.looseObject({
  Ports: z
    .array(
      z.looseObject({ TargetPort: z.number(), Protocol: z.string(), PublishedPort: z.number().nullish() }),
    )
    .nullish(),
})

/**
 * Pins automatically assigned published ports in the spec, so that the app keeps its address. Otherwise
 * Docker would assign a new published port when the target port changes.
 */
export function withAssignedPorts({ Spec: spec, Endpoint: endpoint }: RawService): RawSpec {
  const { Ports: assigned } = publishedPortsSchema.catch({}).parse(endpoint)
  const { Ports: requested, ...rest } = endpointSpec.parse(spec['EndpointSpec'])
  if (!assigned || !requested) return spec
  const Ports = requested.map((port) => ({
    ...assigned.find(
      ({ TargetPort, Protocol }) => TargetPort === port.TargetPort && Protocol === port['Protocol'],
    ),
    ...port,
  }))
  return { ...spec, EndpointSpec: { ...rest, Ports } }
}

interface AddressOptions extends Route, Pick<AppResources, 'proxy' | 'network' | 'previousNetwork'> {
  readonly app: string
}

/**
 * Adds Traefik routes for the app's domains. An app without a domain gets a published port on every node
 * instead. Custom Traefik labels are preserved.
 */
export function withAddress(
  spec: RawSpec,
  { app, proxy, network, previousNetwork, ...route }: AddressOptions,
): RawSpec {
  const { labels, others } = withoutRoute(app, labelsOf(spec))
  const isRouted = proxy !== null && route.address.domains.length > 0
  const endpoint = endpointSpec.parse(spec['EndpointSpec'])
  const needsPort = !isRouted && !endpoint.Ports?.length
  const port = { Protocol: 'tcp', TargetPort: route.port, PublishMode: 'ingress' }
  const next = {
    ...spec,
    EndpointSpec: needsPort ? { ...endpoint, Ports: [port] } : spec['EndpointSpec'],
    Labels: { ...labels, ...(isRouted ? routeLabels(app, route, proxy, others) : {}) },
  }
  if (isRouted) return network === null ? next : attachNetwork(next, network)
  return previousNetwork ? detachNetwork(next, previousNetwork) : next
}

const endpointSpec = z
  .looseObject({ Ports: z.array(z.looseObject({ TargetPort: z.number().nullish() })).nullish() })
  .nullish()
  .transform((found) => found ?? {})

export const hasPublishedPort = (spec: RawSpec): boolean =>
  Boolean(endpointSpec.parse(spec['EndpointSpec']).Ports?.length)

export const labelsOf = (spec: RawSpec): Record<string, string> =>
  z.record(z.string(), z.string()).catch({}).parse(spec['Labels'])

/**
 * Whether an update starts the new task before it stops the old task. The old task must stop first if both
 * would bind the same host port or write to the same local data.
 */
export function startsFirst(spec: RawSpec): boolean {
  const { update, written, localVolumes, hostPaths } = summarizeSpec(spec)
  return (
    update.order === 'start-first' &&
    ![...localVolumes, ...hostPaths].some((source) => written.includes(source)) &&
    !(endpointSpec.parse(spec['EndpointSpec']).Ports ?? []).some((port) => port['PublishMode'] === 'host')
  )
}

const updateOrder = z
  .looseObject({ Order: z.string().nullish() })
  .nullish()
  .transform((found) => found ?? {})

/** Changes the update order from start-first to stop-first if two tasks must not overlap. */
export const withValidUpdateOrder = (spec: RawSpec): RawSpec => {
  const config = updateOrder.parse(spec['UpdateConfig'])
  return config.Order !== 'start-first' || startsFirst(spec)
    ? spec
    : { ...spec, UpdateConfig: { ...config, Order: 'stop-first' } }
}

export const describeUpdateOrder = (spec: RawSpec): string =>
  startsFirst(spec)
    ? 'New tasks will start before the old ones stop.'
    : 'Old tasks will stop before the new ones start, so the app will be briefly unavailable.'

/** Sets the version's image, and restricts placement to the nodes that have that image. */
export function withVersion(
  spec: RawSpec,
  app: string,
  { image, commit }: Pick<AppVersion, 'image' | 'commit'>,
): RawSpec {
  const { TaskTemplate: template } = spec
  const others = (template.Placement?.Constraints ?? []).filter((each) => !isVersionConstraint(app, each))
  // An image in a registry needs no placement constraint, because any node can pull it.
  const versionConstraints = isLocalImage(image, app) ? [versionConstraint(app, commit)] : []
  return {
    ...withValidUpdateOrder(spec),
    TaskTemplate: {
      ...template,
      ContainerSpec: { ...template.ContainerSpec, Image: image },
      Placement: { ...template.Placement, Constraints: [...others, ...versionConstraints] },
    },
  }
}
