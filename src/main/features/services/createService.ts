import { z } from 'zod'
import type { ActionOf } from '#shared/actions/index.ts'
import { eligibleNodes } from '#shared/swarm/constraintMatch.ts'
import { AppError, assertNever } from '#shared/errors.ts'
import type { Consequence } from '#shared/state/operation.ts'
import type { ServiceDraft, UpdatePolicy } from '#shared/services/serviceSpec.ts'
import { withSetting } from '#shared/services/serviceSettings.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { Engine } from '#core/docker/engine.ts'
import { toFamiliarImage } from '#core/docker/imageReference.ts'
import { inspectNetworkById } from '#core/docker/api/networks.ts'
import { isNotFound } from '#core/docker/notFound.ts'
import { createService as createDockerService } from '#core/docker/api/services.ts'
import { resolveImage, type ResolvedImage } from '#core/images/resolveImage.ts'
import type { RegistryAuthProvider } from '#core/images/credentials.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { consequence, pluralize, formatList } from '#core/actions/previewText.ts'
import { type PreviewBody, defineAction, type ActionContext } from '#core/actions/defineAction.ts'
import type { ProposedService } from '#core/actions/proposal.ts'
import { loadSpecNames } from './referenceResolver.ts'
import { toNewService } from './proposals.ts'
import { prepareHostFolders, previewHostFolders } from './prepareHostFolders.ts'
import { checkNewMounts } from './checkNewMounts.ts'

export type CreateAction = ActionOf<'service.create'>

const network = z.looseObject({ Id: z.string() })

/**
 * Throws AppError `input.invalid` if a network does not exist, `engine.conflict` if the service
 * name is taken, and `engine.invalid` if Docker rejects the spec.
 */
export async function createService(
  engine: Engine,
  action: CreateAction,
  getRegistryAuth: RegistryAuthProvider,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const { draft } = action
  const networks = await Promise.all(
    draft.networks.map((name, index) => resolveNetworkId(engine, name, `draft.networks.${index}`, signal)),
  )
  const { settings = [] } = draft
  const names = await loadSpecNames(engine, settings, signal)
  // The image lookup always uses the saved credentials. `withRegistryAuth` only controls whether the service
  // gets them too.
  const storedCredentials = await getRegistryAuth(draft.image)
  const resolved = await resolveImage(engine, draft.image, storedCredentials ?? undefined, signal)
  const registryAuth = draft.withRegistryAuth && resolved.isLoginRefused !== true ? storedCredentials : null
  const spec = settings.reduce(
    (each, setting) => withSetting(each, setting, names),
    draftToSpec(draft, resolved, networks),
  )
  const options = { registryAuth: registryAuth ?? undefined, about: `service ${draft.name}` }
  const { id, warnings } = await createDockerService(engine, spec, signal, options).catch(
    (error: unknown) => {
      throw mapNameConflict(error, draft.name)
    },
  )
  return {
    target: { kind: 'service', id, name: draft.name },
    follow: { kind: 'serviceConverges', serviceId: id, rollback: false },
    warnings: [
      ...(draft.withRegistryAuth && storedCredentials === null
        ? ['This computer has no credentials for that registry.']
        : []),
      ...(resolved.warning === null ? [] : [resolved.warning]),
      ...warnings,
    ],
    undo: { kind: 'service.remove', service: draft.name },
    action,
  }
}

/** Like the Docker CLI, the spec refers to networks by ID, because a name could later be reused. */
async function resolveNetworkId(
  engine: Engine,
  name: string,
  field: string,
  signal: AbortSignal,
): Promise<string> {
  try {
    const response = await inspectNetworkById(engine, name, signal, { scope: 'swarm', noTimeout: true })
    return network.parse(response).Id
  } catch (error) {
    if (!isNotFound(error)) throw error
    throw new AppError('input.invalid', `There is no network named ${name} in the swarm.`, {
      field,
      cause: error,
    })
  }
}

function mapNameConflict(error: unknown, name: string): unknown {
  if (!(error instanceof AppError) || !/name conflicts|already exists/i.test(error.message)) return error
  return new AppError('engine.conflict', `A service named ${name} already exists.`, {
    field: 'draft.name',
    hint: 'Choose another name, or update the existing service.',
    cause: error,
  })
}

/** A ServiceSpec for the Engine API, with the same fields that `docker service create` sends. */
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
        ...(mount.type === 'volume' && mount.noCopy === true ? { VolumeOptions: { NoCopy: true } } : {}),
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

type PreviewState = Pick<ClusterState, 'nodes' | 'services' | 'networks'>

export function createPreview(draft: ServiceDraft, state: PreviewState): PreviewBody {
  return {
    title: `Create ${draft.name}?`,
    consequences: [
      ...checkName(draft, state),
      describeStart(draft, state),
      ...describePlacement(draft, state),
      ...checkNetworks(draft, state),
      consequence(
        'idle',
        `Image ${toFamiliarImage(draft.image)}.`,
        'The tag will be resolved to a digest, so every node will run the same image.',
      ),
    ],
    confirm: `Create ${draft.name}`,
    note: 'To undo, remove the service.',
  }
}

function checkName(draft: ServiceDraft, { services }: PreviewState): Consequence[] {
  const isNameTaken = [...services.values()].some(({ name }) => name === draft.name)
  return isNameTaken
    ? [
        consequence(
          'bad',
          `A service named ${draft.name} already exists.`,
          'Docker will reject the duplicate name.',
        ),
      ]
    : []
}

function describeStart(draft: ServiceDraft, { nodes }: PreviewState): Consequence {
  if (draft.mode.kind === 'global') {
    const count = eligibleNodes(nodes.values(), draft.constraints).length
    return consequence('busy', `${pluralize(count, 'task')} will start, one on each eligible node.`)
  }
  const { replicas } = draft.mode
  if (replicas === 0) return consequence('idle', 'No tasks will start until the service is scaled up.')
  return consequence('busy', `${pluralize(replicas, 'task')} will start.`)
}

function describePlacement(draft: ServiceDraft, { nodes }: PreviewState): Consequence[] {
  const eligible = eligibleNodes(nodes.values(), draft.constraints)
  const constraintsSuffix =
    draft.constraints.length === 0 ? '' : ` (constraints: ${formatList(draft.constraints)})`
  if (eligible.length === 0) return []
  const hostPort = draft.ports.some(({ mode, published }) => mode === 'host' && published !== null)
  const perNode = hostPort ? 1 : draft.maxPerNode
  const capacity = perNode * eligible.length
  if (draft.mode.kind === 'replicated' && perNode > 0 && draft.mode.replicas > capacity) {
    const reason = hostPort
      ? 'Only one task per node can use a host-mode port.'
      : `The service is limited to ${pluralize(perNode, 'task')} per node.`
    return [
      consequence(
        'warn',
        `Only ${capacity} of ${draft.mode.replicas} tasks can be scheduled${constraintsSuffix}.`,
        reason,
      ),
    ]
  }
  return [
    consequence(
      'ok',
      `${eligible.length} of ${pluralize(nodes.size, 'node')} can run the service${constraintsSuffix}.`,
      formatList(eligible.map(({ hostname }) => hostname)),
    ),
  ]
}

function checkNetworks(draft: ServiceDraft, { networks }: PreviewState): Consequence[] {
  return draft.networks
    .filter(
      (requested) =>
        ![...networks.values()].some(
          ({ id, name, scope }) => (id === requested || name === requested) && scope === 'swarm',
        ),
    )
    .map((name) =>
      consequence('bad', `There is no network named ${name} in the swarm.`, 'Create the network first.'),
    )
}

async function propose(draft: ServiceDraft, { engine, signal }: ActionContext): Promise<ProposedService> {
  const { settings = [] } = draft
  const names = await loadSpecNames(engine, settings, signal)
  const base = draftToSpec(draft, { image: toFamiliarImage(draft.image), platforms: null }, draft.networks)
  return toNewService(
    draft.name,
    settings.reduce((each, setting) => withSetting(each, setting, names), base),
  )
}

/** Adds the constraint that keeps the service with its local data, or warns if the node is not known. */
async function pinDraft({ draft, pinStorage }: CreateAction, { tools, signal }: ActionContext) {
  const storage = pinStorage === false ? null : await tools.planStorage?.(draft, signal)
  if (!storage) return { draft, notes: [] }
  const { constraint, description } = storage
  if (constraint === null)
    return { draft, notes: [consequence('warn', `${draft.name} is not pinned. ${description}`)] }
  return {
    draft: { ...draft, constraints: [...draft.constraints, constraint] },
    notes: [
      ...storage.findings.map(({ message, hint }) => consequence('warn', message, hint)),
      consequence('ok', `${draft.name} gets the constraint ${constraint}, so that it stays with its data.`),
    ],
  }
}

export const create = defineAction<'service.create'>({
  preview: async (action, context) => {
    const { tools, signal } = context
    const { draft, notes } = await pinDraft(action, context)
    const service = await propose(draft, context)
    const [folders] = await Promise.all([
      previewHostFolders(service, context),
      tools.preflight({ services: [service] }, context),
    ])
    const preview = createPreview(draft, await tools.clusterState(signal))
    return { ...preview, consequences: [...preview.consequences, ...notes, ...folders] }
  },
  run: async (action, context) => {
    const { engine, tools, signal } = context
    const { draft, notes } = await pinDraft(action, context)
    const current = { mounts: [], constraints: draft.constraints }
    const { mounts, warnings } = await checkNewMounts(draft.mounts, current, context)
    warnings.push(...notes.map(({ text }) => text))
    warnings.push(...(await prepareHostFolders(await propose(draft, context), context)))
    const accepted = await createService(
      engine,
      { ...action, draft: { ...draft, mounts } },
      tools.logins,
      signal,
    )
    return { ...accepted, warnings: [...warnings, ...accepted.warnings] }
  },
})
