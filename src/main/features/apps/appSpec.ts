// The service of an app: made anew, with another version, or with other settings. Pure.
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

/** On nodes that have this version's image; its tasks start on no other. One label a version: changing one would end tasks. */
export const versionLabels = (app: string, commit: string): string => `${imageLabels}${app}.${commit}`
const placedBy = (app: string, commit: string): string => `node.labels.${versionLabels(app, commit)}==1`
export const isPlacement = (app: string, constraint: string): boolean =>
  constraint.startsWith(`node.labels.${versionLabels(app, '')}`)

function newestOf({ versions: [newest] }: AppRecord): AppVersion {
  if (newest === undefined) throw new AppError('internal', 'An app without a version was to be deployed.')
  return newest
}

/** A secret of the swarm; its file in the container has its name. */
export interface SecretReference {
  readonly id: string
  readonly name: string
}

/** What the action names, looked up in the swarm. */
export interface Around {
  /** Null where no domain is wanted. */
  readonly proxy: Proxy | null
  /** It has yet to be set up. */
  readonly isProxyComing?: boolean
  /** Id or name, of the proxy; null where it is not known or not needed. */
  readonly network: string | null
  /** Id of the one by which the proxy reached it so far; null where it did not. */
  readonly formerNetwork?: string | null
  /** Null: they stay as they are. */
  readonly secrets: readonly SecretReference[] | null
  /** Null: they stay as they are. */
  readonly volumes: FoundVolumes | null
  /** Null: they stay as they are. */
  readonly networks: FoundNetworks | null
  /** How often the engines look whether a task is healthy. */
  readonly pace: Partial<HealthCheck>
}

/** What `app.deploy` and `app.settings` may both change; what is left out stays. */
export type Settings = Pick<ActionOf<'app.settings'>, 'app' | 'env' | 'address' | 'memoryLimit'> &
  Pick<DeployApp, 'domain'> & {
    /** `user:hash` of a password that was typed; empty: none was. */
    readonly login: string
    /** Set before all else, so that its route takes them up. */
    readonly labels?: Readonly<Record<string, string>>
  }

/** The service of a new app, as `POST /services/create` takes it. */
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

/** The service with the new version; what the action leaves out stays. */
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

/** Errors: `input.invalid` at `address.password` where a user has none yet. */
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

/** Those that it has already keep their place in the container. */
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
/** @param bytes 0: none */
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

/** Without a wish, what the image allows. Errors: `input.invalid` at `healthCheck` where the image cannot do it. */
export function withHealthCheck(
  spec: RawSpec,
  { healthCheck: wish, port }: Pick<AppRecord, 'healthCheck' | 'port'>,
  { hasShell, hasCheck }: ImageMeans,
  pace: Partial<HealthCheck>,
): RawSpec {
  if (wish && !hasShell)
    throw new AppError('input.invalid', 'The image has no shell that could check its health.', {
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

/** Everything that leads to the app's port leads to the new one. */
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
 * Its spec with the ports that the engine chose: it would choose others as soon as one leads elsewhere in the container, and
 * the app's address would change.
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
 * Leads requests to it by its domains; without any, every node answers for it on a published port. Labels for Traefik that somebody
 * else wrote stay.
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

/** The answer of `POST /services/create`. */
export const created = z.looseObject({ ID: z.string() })

const endpointSpec = z
  .looseObject({ Ports: z.array(z.looseObject({ TargetPort: z.number().nullish() })).nullish() })
  .nullish()
  .transform((found) => found ?? {})

export const labelsOf = (spec: RawSpec): Record<string, string> =>
  z.record(z.string(), z.string()).catch({}).parse(spec['Labels'])

/** A port of a node is free for a new task only once the old one has stopped. */
export const startsFirst = (spec: RawSpec): boolean =>
  updateOrder.parse(spec['UpdateConfig']).Order === 'start-first' &&
  !(endpointSpec.parse(spec['EndpointSpec']).Ports ?? []).some((port) => port['PublishMode'] === 'host')

const updateOrder = z
  .looseObject({ Order: z.string().nullish() })
  .nullish()
  .transform((found) => found ?? {})

/** With the order of its updates as its ports allow. */
export const inOrder = (spec: RawSpec): RawSpec => {
  const config = updateOrder.parse(spec['UpdateConfig'])
  return config.Order !== 'start-first' || startsFirst(spec)
    ? spec
    : { ...spec, UpdateConfig: { ...config, Order: 'stop-first' } }
}

/** How a change replaces its tasks, for who is asked before. */
export const replacing = (spec: RawSpec): string =>
  startsFirst(spec)
    ? 'New tasks start before the old ones stop.'
    : 'Old tasks stop before the new ones start: it does not answer for a moment.'

/** The same service with another version, on the nodes that have it. */
export function switched(
  spec: RawSpec,
  app: string,
  { image, commit }: Pick<AppVersion, 'image' | 'commit'>,
): RawSpec {
  const { TaskTemplate: template } = spec
  const others = (template.Placement?.Constraints ?? []).filter((each) => !isPlacement(app, each))
  // What is in a registry can start anywhere.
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
