// Pure functions that build an app's service spec for a new app, a new version or changed settings.
import { z } from 'zod'
import type { ActionOf } from '../../../shared/actions/index.ts'
import { addressIn, loginKey, networkOfProxy } from '../../../shared/apps/appAddress.ts'
import { imageLabels, recordIn, recordLabel, type AppRecord } from '../../../shared/apps/appRecord.ts'
import { AppError } from '../../../shared/errors.ts'
import type { AppVersion } from '../../../shared/model/app.ts'
import { serviceDraft } from '../../../shared/model/serviceSpec.ts'
import { rawSpec, type RawService, type RawSpec } from '../../core/state/read/rawService.ts'
import { draftToSpec } from '../services/index.ts'
import { attached, detached, withNetworks, type FoundNetworks } from './appNetworks.ts'
import { withVolumes, type FoundVolumes } from './appVolumes.ts'
import { healthCheckOf, type HealthCheck } from './healthCheck.ts'
import type { ImageMeans } from './imageMeans.ts'
import {
  noAddress,
  portKey,
  routeLabels,
  withoutRoute,
  type Proxy,
  type Route,
} from '../../core/proxy/proxy.ts'
import { shippedName } from './shipImage.ts'

export type DeployApp = ActionOf<'app.deploy'>

/**
 * The label on nodes that have this version's image. Tasks start only on those nodes. Each version has its own
 * label, because changing the value of a shared label would stop running tasks.
 */
export const versionLabels = (app: string, commit: string): string => `${imageLabels}${app}.${commit}`
const placedBy = (app: string, commit: string): string => `node.labels.${versionLabels(app, commit)}==1`
export const isPlacement = (app: string, constraint: string): boolean =>
  constraint.startsWith(`node.labels.${versionLabels(app, '')}`)

function newestOf({ versions: [newest] }: AppRecord): AppVersion {
  if (newest === undefined) throw new AppError('internal', 'Cannot deploy an app that has no version.')
  return newest
}

/** A swarm secret, mounted in the container as a file of the same name. */
export interface SecretReference {
  readonly id: string
  readonly name: string
}

/** The swarm resources that the action refers to. */
export interface Around {
  /** Null if the app has no domain. */
  readonly proxy: Proxy | null
  /** Traefik still has to be set up. */
  readonly isProxyComing?: boolean
  /** ID or name of Traefik's network. Null if unknown or not needed. */
  readonly network: string | null
  /** ID of the network that Traefik used to reach the app before this change, or null. */
  readonly formerNetwork?: string | null
  /** Null leaves the secrets unchanged. */
  readonly secrets: readonly SecretReference[] | null
  /** Null leaves the volumes unchanged. */
  readonly volumes: FoundVolumes | null
  /** Null leaves the networks unchanged. */
  readonly networks: FoundNetworks | null
  readonly pace: Partial<HealthCheck>
}

/** Settings shared by `app.deploy` and `app.settings`. Omitted fields stay unchanged. */
export type Settings = Pick<ActionOf<'app.settings'>, 'app' | 'env' | 'address' | 'memoryLimit'> &
  Pick<DeployApp, 'domain'> & {
    /** `user:hash` for a newly entered password, or empty if none was entered. */
    readonly login: string
    /** Applied first, so that the generated route takes them into account. */
    readonly labels?: Readonly<Record<string, string>>
  }

/** Builds the `POST /services/create` body for a new app. */
export function newSpec(
  { replicas = 1, publishedPort, ...wish }: Settings & Pick<DeployApp, 'replicas' | 'publishedPort'>,
  record: AppRecord,
  around: Around,
): RawSpec {
  const { image, commit } = newestOf(record)
  const draft = serviceDraft.parse({
    name: wish.app,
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
  const bare = rawSpec.parse(draftToSpec(draft, { image, platforms: null }, []))
  const first = { ...wish, env: wish.env ?? {}, domain: wish.domain ?? '' }
  return withSettings(switched(bare, wish.app, { image, commit }), first, record, around)
}

/** Applies the new version. Settings that the action omits stay unchanged. */
export function updated(
  spec: RawSpec,
  { replicas, ...wish }: Settings & Pick<DeployApp, 'replicas'>,
  record: AppRecord,
  around: Around,
): RawSpec {
  const next = withSettings(switched(spec, wish.app, newestOf(record)), wish, record, around)
  return replicas === undefined
    ? next
    : { ...next, Mode: { ...next.Mode, Replicated: { ...next.Mode.Replicated, Replicas: replicas } } }
}

/** Throws `input.invalid` at `address.password` if the user has no password yet. */
export function withSettings(
  given: RawSpec,
  { app, env, address, domain, memoryLimit, login: typed, labels }: Settings,
  record: AppRecord,
  { proxy, network, formerNetwork, secrets, volumes, networks }: Around,
): RawSpec {
  const spec = { ...given, Labels: { ...labelsOf(given), ...labels } }
  const { port } = record
  const former = recordIn(labelsOf(spec))?.port ?? port
  let next: RawSpec = port === former ? spec : withPort(spec, app, former, port)
  if (env !== undefined) next = withEnv(next, { PORT: String(port), ...env })
  if (secrets !== null) next = withSecrets(next, secrets)
  if (memoryLimit !== undefined) next = withMemoryLimit(next, memoryLimit)
  let pinnedTo = record.pinnedTo
  if (volumes !== null) {
    next = withVolumes(next, volumes, pinnedTo, (constraint) => isPlacement(app, constraint))
    ;({ pinnedTo } = volumes)
  }
  const present = addressIn(app, labelsOf(spec))
  const renewed = proxy === null ? undefined : (present ?? undefined)
  const wanted =
    address ??
    (domain === undefined ? renewed : { ...noAddress, ...present, domains: domain === '' ? [] : [domain] })
  if (wanted !== undefined) {
    const kept = labelsOf(spec)[loginKey(app)] ?? ''
    if (wanted.user !== '' && typed === '' && !kept.startsWith(`${wanted.user}:`))
      throw new AppError('input.invalid', `Enter a password for ${wanted.user}.`, {
        field: 'address.password',
      })
    const login = wanted.user === '' ? '' : typed || kept
    next = withAddress(next, { app, address: wanted, port, login, proxy, network, formerNetwork })
  }
  if (networks !== null) next = withNetworks(next, networks, networkOfProxy(labelsOf(next)))
  return withRecord(inOrder(next), { ...record, pinnedTo })
}

export const withRecord = (spec: RawSpec, record: AppRecord): RawSpec => ({
  ...spec,
  Labels: { ...labelsOf(spec), ...recordLabel(record) },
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

const kept = z.array(z.looseObject({ SecretID: z.string(), SecretName: z.string() })).nullish()
export const secretsOf = (spec: RawSpec): SecretReference[] =>
  (kept.parse(spec.TaskTemplate.ContainerSpec?.['Secrets']) ?? []).map(
    ({ SecretID: id, SecretName: name }) => ({ id, name }),
  )

/** Secrets that are already mounted keep their path in the container. */
export function withSecrets(spec: RawSpec, secrets: readonly SecretReference[]): RawSpec {
  const present = kept.parse(spec.TaskTemplate.ContainerSpec?.['Secrets']) ?? []
  return withContainer(spec, {
    Secrets: secrets.map(
      ({ id, name }) =>
        present.find(({ SecretID }) => SecretID === id) ?? {
          File: { Name: name, UID: '0', GID: '0', Mode: 0o444 },
          SecretID: id,
          SecretName: name,
        },
    ),
  })
}

const resources = z
  .looseObject({ Limits: z.looseObject({}).nullish() })
  .nullish()
  .transform((found) => found ?? {})
/** @param bytes 0 removes the limit */
function withMemoryLimit(spec: RawSpec, bytes: number): RawSpec {
  const { Limits, ...others } = resources.parse(spec.TaskTemplate['Resources'])
  const { MemoryBytes: _, ...limits } = { MemoryBytes: 0, ...Limits }
  return {
    ...spec,
    TaskTemplate: {
      ...spec.TaskTemplate,
      Resources: { ...others, Limits: bytes === 0 ? limits : { ...limits, MemoryBytes: bytes } },
    },
  }
}

const health = z
  .looseObject({ Test: z.array(z.string()).nullish() })
  .nullish()
  .transform((found) => (found?.Test?.length ? { ...found, Test: found.Test } : null))

export const hasHealthCheck = (spec: RawSpec): boolean =>
  health.parse(spec.TaskTemplate.ContainerSpec?.['Healthcheck']) !== null

/**
 * If no check is configured, picks one that the image supports.
 * Throws `input.invalid` at `healthCheck` if the image cannot run the configured check.
 */
export function withHealthCheck(
  spec: RawSpec,
  { healthCheck: wish, port }: Pick<AppRecord, 'healthCheck' | 'port'>,
  { hasShell, hasCheck }: ImageMeans,
  pace: Partial<HealthCheck>,
): RawSpec {
  if (wish && !hasShell)
    throw new AppError('input.invalid', 'The image has no shell to run the health check.', {
      field: 'healthCheck',
      hint: 'Leave the health check empty, or start from an image with /bin/sh.',
    })
  const present = health.parse(spec.TaskTemplate.ContainerSpec?.['Healthcheck'])
  const found = healthCheckOf(wish, port, pace, present, addressIn(spec.Name, labelsOf(spec))?.domains[0])
  const isFit = wish !== undefined || found === present || (hasShell && !hasCheck)
  return withContainer(spec, { Healthcheck: isFit ? (found ?? undefined) : undefined })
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

const published = z.looseObject({
  Ports: z
    .array(
      z.looseObject({ TargetPort: z.number(), Protocol: z.string(), PublishedPort: z.number().nullish() }),
    )
    .nullish(),
})

/**
 * Writes the published ports that Docker assigned into the spec. Otherwise Docker would assign new ones when a
 * target port changes, and the app's address would change.
 */
export function withPublished({ Spec: spec, Endpoint: endpoint }: RawService): RawSpec {
  const { Ports: chosen } = published.catch({}).parse(endpoint)
  const { Ports: asked, ...rest } = endpointSpec.parse(spec['EndpointSpec'])
  if (!chosen || !asked) return spec
  const Ports = asked.map((port) => ({
    ...chosen.find(
      ({ TargetPort, Protocol }) => TargetPort === port.TargetPort && Protocol === port['Protocol'],
    ),
    ...port,
  }))
  return { ...spec, EndpointSpec: { ...rest, Ports } }
}

interface Addressed extends Route, Pick<Around, 'proxy' | 'network' | 'formerNetwork'> {
  readonly app: string
}

/**
 * Routes the app's domains to it. An app without a domain gets a published port on every node instead.
 * Custom Traefik labels are preserved.
 */
export function withAddress(
  spec: RawSpec,
  { app, proxy, network, formerNetwork, ...route }: Addressed,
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
  if (isRouted) return network === null ? next : attached(next, network)
  return formerNetwork ? detached(next, formerNetwork) : next
}

/** The response to `POST /services/create`. */
export const created = z.looseObject({ ID: z.string() })

const endpointSpec = z
  .looseObject({ Ports: z.array(z.looseObject({ TargetPort: z.number().nullish() })).nullish() })
  .nullish()
  .transform((found) => found ?? {})

export const labelsOf = (spec: RawSpec): Record<string, string> =>
  z.record(z.string(), z.string()).catch({}).parse(spec['Labels'])

/** A host-mode port rules out start-first: the new task cannot bind it until the old task has stopped. */
export const startsFirst = (spec: RawSpec): boolean =>
  updateOrder.parse(spec['UpdateConfig']).Order === 'start-first' &&
  !(endpointSpec.parse(spec['EndpointSpec']).Ports ?? []).some((port) => port['PublishMode'] === 'host')

const updateOrder = z
  .looseObject({ Order: z.string().nullish() })
  .nullish()
  .transform((found) => found ?? {})

/** Falls back to stop-first if the published ports rule out start-first. */
export const inOrder = (spec: RawSpec): RawSpec => {
  const config = updateOrder.parse(spec['UpdateConfig'])
  return config.Order !== 'start-first' || startsFirst(spec)
    ? spec
    : { ...spec, UpdateConfig: { ...config, Order: 'stop-first' } }
}

export const replacing = (spec: RawSpec): string =>
  startsFirst(spec)
    ? 'New tasks start before the old ones stop.'
    : 'Old tasks stop before the new ones start, so the app is briefly unavailable.'

/** Sets the version's image and restricts placement to the nodes that have it. */
export function switched(
  spec: RawSpec,
  app: string,
  { image, commit }: Pick<AppVersion, 'image' | 'commit'>,
): RawSpec {
  const { TaskTemplate: template } = spec
  const others = (template.Placement?.Constraints ?? []).filter((each) => !isPlacement(app, each))
  // An image in a registry can be pulled by any node.
  const own = image.startsWith(shippedName(app)) ? [placedBy(app, commit)] : []
  return {
    ...inOrder(spec),
    TaskTemplate: {
      ...template,
      ContainerSpec: { ...template.ContainerSpec, Image: image },
      Placement: { ...template.Placement, Constraints: [...others, ...own] },
    },
  }
}
