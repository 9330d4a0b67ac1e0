import { z } from 'zod'
import type { ActionOf } from '../../../shared/actions/index.ts'
import { fittingNodes } from '../../../shared/swarm/constraintMatch.ts'
import { AppError, assertNever } from '../../../shared/errors.ts'
import type { ActionPreview, Consequence } from '../../../shared/model/operation.ts'
import type { Service } from '../../../shared/model/service.ts'
import type { ServiceDraft, UpdatePolicy } from '../../../shared/model/serviceSpec.ts'
import { withSetting } from '../../../shared/services/serviceSettings.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { engineRequest } from '../../core/docker/engineRequest.ts'
import { familiarImage } from '../../core/docker/imageReference.ts'
import { resolveImage, type ResolvedImage } from '../../core/images/resolveImage.ts'
import type { RegistryLogins } from '../../core/images/credentials.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { meshCause, meshRemedy, withoutMesh } from '../../core/state/health/routingMesh.ts'
import { consequence, counted, listed } from '../../core/actions/consequence.ts'
import { defineAction } from '../../core/actions/define.ts'
import { namesFor } from './specNames.ts'

export type CreateAction = ActionOf<'service.create'>

const created = z.looseObject({
  ID: z.string(),
  Warning: z.string().nullish(),
  Warnings: z.array(z.string()).nullish(),
})
const network = z.looseObject({ Id: z.string() })

/**
 * POST /services/create. Errors: `input.invalid` for a missing network, `engine.conflict` on `draft.name` if
 * the name is taken, `engine.invalid` if Docker rejects the spec.
 */
export async function createService(
  engine: Engine,
  action: CreateAction,
  logins: RegistryLogins,
  signal: AbortSignal,
): Promise<Accepted> {
  const { draft } = action
  const networks = await Promise.all(
    draft.networks.map((name, index) => networkId(engine, name, `draft.networks.${index}`, signal)),
  )
  const { settings = [] } = draft
  const names = await namesFor(engine, settings, signal)
  // Stored credentials are always used for the image lookup, but are sent to the swarm only on request.
  const stored = await logins(draft.image)
  const resolved = await resolveImage(engine, draft.image, stored ?? undefined, signal)
  const login = draft.withRegistryAuth && resolved.isLoginRefused !== true ? stored : null
  const answer = created.parse(
    await engineRequest(
      engine,
      {
        method: 'POST',
        path: '/services/create',
        body: settings.reduce(
          (spec, setting) => withSetting(spec, setting, names),
          draftToSpec(draft, resolved, networks),
        ),
        registryAuth: login ?? undefined,
        about: `service ${draft.name}`,
      },
      signal,
    ).catch((error: unknown) => {
      throw atItsField(error, draft.name)
    }),
  )
  return {
    target: { kind: 'service', id: answer.ID, name: draft.name },
    follow: { kind: 'serviceConverges', serviceId: answer.ID, rollback: false },
    warnings: [
      ...(draft.withRegistryAuth && stored === null
        ? ['This computer has no credentials for that registry.']
        : []),
      ...(resolved.warning === null ? [] : [resolved.warning]),
      ...(answer.Warnings ?? []),
      ...(answer.Warning ? [answer.Warning] : []),
    ],
    undo: { kind: 'service.remove', service: draft.name },
    action,
  }
}

/** Like the CLI, send IDs, so that a network created later with the same name has no effect. */
async function networkId(engine: Engine, name: string, field: string, signal: AbortSignal): Promise<string> {
  const path = `/networks/${encodeURIComponent(name)}`
  try {
    const answer = await engineRequest(
      engine,
      { method: 'GET', path, query: { scope: 'swarm' }, about: `network ${name}` },
      signal,
    )
    return network.parse(answer).Id
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'engine.notFound') throw error
    throw new AppError('input.invalid', `There is no network ${name} in the swarm.`, { field, cause: error })
  }
}

function atItsField(error: unknown, name: string): unknown {
  if (!(error instanceof AppError) || !/name conflicts|already exists/i.test(error.message)) return error
  return new AppError('engine.conflict', `A service named ${name} already exists.`, {
    field: 'draft.name',
    hint: 'Choose another name, or update the existing service.',
    cause: error,
  })
}

/** The Engine API's ServiceSpec, without the fields that the CLI omits. */
export type NewServiceSpec = Readonly<Record<string, unknown>>

/** @param networks the IDs of the draft's networks, in the same order */
export function draftToSpec(
  draft: ServiceDraft,
  { image, platforms }: Pick<ResolvedImage, 'image' | 'platforms'>,
  networks: readonly string[],
): NewServiceSpec {
  return {
    Name: draft.name,
    Labels: draft.labels,
    TaskTemplate: {
      ContainerSpec: {
        Image: image,
        ...unlessEmpty('Labels', draft.containerLabels),
        ...unlessEmpty('Command', draft.command),
        ...unlessEmpty('Args', draft.args),
        ...unlessEmpty(
          'Env',
          draft.env.map(({ name, value }) => `${name}=${value}`),
        ),
        Init: false,
        ...unlessEmpty('Mounts', draft.mounts.map(mountOf)),
        ...healthcheckOf(draft.healthcheck),
        DNSConfig: {},
      },
      Resources: { Limits: resourcesOf(draft.limits), Reservations: resourcesOf(draft.reservations) },
      ...(draft.restart === null
        ? {}
        : {
            RestartPolicy: {
              Condition: draft.restart.condition,
              Delay: draft.restart.delayNs,
              MaxAttempts: draft.restart.maxAttempts,
            },
          }),
      Placement: {
        ...unlessEmpty('Constraints', draft.constraints),
        ...(draft.maxPerNode > 0 ? { MaxReplicas: draft.maxPerNode } : {}),
        ...(platforms === null ? {} : { Platforms: platforms }),
      },
      ...unlessEmpty(
        'Networks',
        networks.map((id) => ({ Target: id })),
      ),
      ForceUpdate: 0,
    },
    Mode: draft.mode.kind === 'global' ? { Global: {} } : { Replicated: { Replicas: draft.mode.replicas } },
    ...(draft.update === null ? {} : { UpdateConfig: policyOf(draft.update) }),
    ...(draft.rollback === null ? {} : { RollbackConfig: policyOf(draft.rollback) }),
    EndpointSpec: { Mode: 'vip', ...unlessEmpty('Ports', draft.ports.map(portOf)) },
  }
}

function unlessEmpty(key: string, value: object): Record<string, unknown> {
  return Object.keys(value).length === 0 ? {} : { [key]: value }
}

const portOf = (port: ServiceDraft['ports'][number]): Record<string, unknown> => ({
  Protocol: port.protocol,
  TargetPort: port.target,
  ...(port.published === null ? {} : { PublishedPort: port.published }),
  PublishMode: port.mode,
})

function mountOf(mount: ServiceDraft['mounts'][number]): Record<string, unknown> {
  switch (mount.type) {
    case 'tmpfs':
      return {
        Type: 'tmpfs',
        Target: mount.target,
        ...(mount.sizeBytes === null ? {} : { TmpfsOptions: { SizeBytes: mount.sizeBytes } }),
      }
    case 'bind':
    case 'volume':
      return {
        Type: mount.type,
        ...(mount.source === '' ? {} : { Source: mount.source }),
        Target: mount.target,
        ...(mount.readOnly ? { ReadOnly: true } : {}),
      }
    default:
      return assertNever(mount)
  }
}

function healthcheckOf(check: ServiceDraft['healthcheck']): Record<string, unknown> {
  if (check === null) return {}
  if (check.kind === 'none') return { Healthcheck: { Test: ['NONE'] } }
  return {
    Healthcheck: {
      Test: ['CMD-SHELL', check.command],
      ...unlessZero('Interval', check.intervalNs),
      ...unlessZero('Timeout', check.timeoutNs),
      ...unlessZero('StartPeriod', check.startPeriodNs),
      ...unlessZero('Retries', check.retries),
    },
  }
}

const resourcesOf = (amount: ServiceDraft['limits']): Record<string, number> => ({
  ...unlessZero('NanoCPUs', amount.nanoCpus),
  ...unlessZero('MemoryBytes', amount.memoryBytes),
})

const unlessZero = (key: string, amount: number | null): Record<string, number> =>
  amount === null || amount === 0 ? {} : { [key]: amount }

const policyOf = (policy: UpdatePolicy): Record<string, unknown> => ({
  Parallelism: policy.parallelism,
  ...unlessZero('Delay', policy.delayNs),
  FailureAction: policy.onFailure,
  Monitor: policy.monitorNs,
  MaxFailureRatio: policy.maxFailureRatio,
  Order: policy.order,
})

type Known = Pick<ClusterState, 'nodes' | 'services' | 'networks' | 'strains'>

export function createPreview(draft: ServiceDraft, known: Known): Omit<ActionPreview, 'commands' | 'asOf'> {
  return {
    title: `Create ${draft.name}?`,
    intro: '',
    consequences: [
      ...nameTaken(draft, known),
      start(draft, known),
      ...places(draft, known),
      ...portsTaken(draft.ports, known.services.values()),
      ...portsUnanswered(draft.ports, known),
      ...networksMissing(draft, known),
      consequence(
        'idle',
        `Image ${familiarImage(draft.image)}.`,
        'The tag is resolved once, so every node runs the same image.',
      ),
    ],
    confirm: `Create ${draft.name}`,
    destructive: false,
    typedName: null,
    note: 'To undo, remove the service.',
  }
}

function nameTaken(draft: ServiceDraft, { services }: Known): Consequence[] {
  const taken = [...services.values()].some(({ name }) => name === draft.name)
  return taken
    ? [
        consequence(
          'bad',
          `A service named ${draft.name} already exists.`,
          'Docker will reject the duplicate name.',
        ),
      ]
    : []
}

function start(draft: ServiceDraft, { nodes }: Known): Consequence {
  if (draft.mode.kind === 'global') {
    const count = fittingNodes(nodes.values(), draft.constraints).length
    return consequence(
      'busy',
      `${counted(count, 'task')} ${count === 1 ? 'starts' : 'start'}, one on each eligible node.`,
    )
  }
  const { replicas } = draft.mode
  if (replicas === 0) return consequence('idle', 'No tasks start until the service is scaled up.')
  return consequence('busy', `${counted(replicas, 'task')} ${replicas === 1 ? 'starts' : 'start'}.`)
}

function places(draft: ServiceDraft, { nodes }: Known): Consequence[] {
  const fitting = fittingNodes(nodes.values(), draft.constraints)
  const rules = draft.constraints.length === 0 ? '' : ` (${listed(draft.constraints)})`
  if (fitting.length === 0) {
    return [
      consequence(
        'bad',
        `No node is currently eligible${rules}.`,
        'Tasks stay pending until a node is ready, active and meets every constraint.',
      ),
    ]
  }
  const hostPort = draft.ports.some(({ mode, published }) => mode === 'host' && published !== null)
  const perNode = hostPort ? 1 : draft.maxPerNode
  const room = perNode * fitting.length
  if (draft.mode.kind === 'replicated' && perNode > 0 && draft.mode.replicas > room) {
    const why = hostPort
      ? 'Only one task per node can use a host-mode port.'
      : `The limit is ${perNode} per node.`
    return [
      consequence('warn', `Only ${room} of ${draft.mode.replicas} tasks can be scheduled${rules}.`, why),
    ]
  }
  return [
    consequence(
      'ok',
      `${fitting.length} of ${counted(nodes.size, 'node')} can run the service${rules}.`,
      listed(fitting.map(({ hostname }) => hostname)),
    ),
  ]
}

/** @param services the services that may already publish these ports */
export function portsTaken(
  wanted: ServiceDraft['ports'],
  services: Iterable<Pick<Service, 'name' | 'ports'>>,
): Consequence[] {
  const others = [...services]
  return wanted.flatMap((port) => {
    if (port.published === null) return []
    const holder = others.find(({ ports }) =>
      ports.some((other) => other.published === port.published && other.protocol === port.protocol),
    )
    if (holder === undefined) return []
    const what = `${port.published}/${port.protocol}`
    const both =
      port.mode === 'ingress' &&
      holder.ports.some(({ published, mode }) => published === port.published && mode === 'ingress')
    return [
      both
        ? consequence('bad', `Port ${what} is already published by ${holder.name}.`, 'Docker will reject it.')
        : consequence(
            'warn',
            `Port ${what} is also used by ${holder.name}.`,
            'If both run on the same node, the second one cannot bind the port.',
          ),
    ]
  })
}

/** Warns about ingress ports if a node's kernel is known not to support the routing mesh. */
export function portsUnanswered(
  wanted: ServiceDraft['ports'],
  known: Pick<ClusterState, 'nodes' | 'strains'>,
): Consequence[] {
  const nodes = withoutMesh(known)
  const ports = wanted
    .filter(({ mode }) => mode === 'ingress')
    .map(({ published, target }) => published ?? target)
  if (nodes.length === 0 || ports.length === 0) return []
  return [
    consequence(
      'warn',
      `Port ${listed(ports.map(String))} will be unreachable on ${listed(nodes)}.`,
      `${meshCause.charAt(0).toUpperCase()}${meshCause.slice(1)}. ${meshRemedy}.`,
    ),
  ]
}

function networksMissing(draft: ServiceDraft, { networks }: Known): Consequence[] {
  return draft.networks
    .filter(
      (wanted) =>
        ![...networks.values()].some(
          ({ id, name, scope }) => (id === wanted || name === wanted) && scope === 'swarm',
        ),
    )
    .map((name) => consequence('bad', `There is no network ${name} in the swarm.`, 'Create it first.'))
}

export const create = defineAction<'service.create'>({
  preview: async ({ draft }, { tools, signal }) => createPreview(draft, await tools.picture(signal)),
  run: (wish, { engine, tools, signal }) => createService(engine, wish, tools.logins, signal),
})
