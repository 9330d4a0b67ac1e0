// Sets up Traefik as the reverse proxy for apps and projects, or changes its settings.
import { isDeepStrictEqual } from 'node:util'
import { commandLine, withoutSecrets, type ActionOf } from '#shared/actions/index.ts'
import { createNetwork as createNetworkDescription } from '#shared/actions/networks.ts'
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { ProxySettings } from '#shared/model/apps/proxy.ts'
import {
  updateProxyArgs,
  isTraefik,
  minEngineVersion,
  hostnameConstraint,
  proxyDraft,
  proxyLabels,
  proxyName,
  proxyNetwork,
  proxyPorts,
  proxyVersion,
  readProxySettings,
} from '#shared/network/proxyService.ts'
import type { ServiceChange } from '#shared/services/serviceChange.ts'
import { shellLine, shlexJoin } from '#shared/text/shellQuote.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import { watchServiceUpdate } from '#core/actions/watchServiceUpdate.ts'
import { runSteps, watch, type Step } from '#core/actions/steps.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { readService, type RawSpec } from '#core/state/read/rawService.ts'
import { createNetwork } from '../../networks/index.ts'
import { createService } from '../../services/index.ts'
import { inspectNodes } from '../model/inspectNodes.ts'
import { pickReachableAddress } from '#shared/network/reachableAddress.ts'
import { isVersionBelow } from '#shared/util/compareVersions.ts'
import { constraintsOf } from '#shared/services/dockerSpec.ts'
import { planDnsChallenge, type ProxyPlan } from './planDnsChallenge.ts'
import {
  removeUnusedFiles,
  toCreateCommands,
  toFileFlags,
  toFileSettings,
  updateProxy,
  withNewFiles,
} from './proxyFiles.ts'

type SetUpProxy = ActionOf<'app.proxy'>

const createNetworkAction = createNetworkDescription.schema.parse(proxyNetwork)

interface ProxyContext {
  readonly node: SwarmNode
  /** The Traefik service that Swarmdeck set up earlier. */
  readonly existing: Service | null
}

/** Throws AppError `input.invalid` for an unusable node, or `engine.conflict` if another service conflicts with Traefik. */
function resolveProxyContext(
  { node: hostname }: ProxySettings,
  { nodes, services }: ClusterState,
): ProxyContext {
  const node = [...nodes.values()].find((each) => each.hostname === hostname && each.role === 'manager')
  if (node === undefined)
    throw new AppError('input.invalid', `There is no manager ${hostname} in this swarm.`, {
      field: 'node',
      hint: 'Traefik must run on a manager, because only managers can list the swarm’s services.',
    })
  if (node.state !== 'ready' || node.availability !== 'active')
    throw new AppError('input.invalid', `${hostname} is not accepting tasks.`, {
      field: 'node',
      hint: 'Choose another manager, or activate this node.',
    })
  // An unknown version counts as new enough.
  if (/^\d/.test(node.engineVersion) && isVersionBelow(node.engineVersion, minEngineVersion))
    throw new AppError(
      'input.invalid',
      `${proxyVersion} needs Docker Engine ${minEngineVersion} or newer; ${hostname} has ${node.engineVersion}.`,
      { field: 'node', hint: 'Choose another manager, or upgrade Docker on this node.' },
    )
  const existing = [...services.values()].find(({ labels }) => readProxySettings(labels) !== null) ?? null
  const conflictingService = [...services.values()].find(
    ({ name, image }) => name === proxyName || isTraefik(image),
  )
  if (existing === null && conflictingService !== undefined)
    throw new AppError(
      'engine.conflict',
      isTraefik(conflictingService.image)
        ? `${conflictingService.name} already runs Traefik.`
        : `A service named ${proxyName} already exists.`,
      {
        hint: isTraefik(conflictingService.image)
          ? 'Apps will use the existing Traefik service.'
          : 'Rename or remove that service first.',
      },
    )
  return { node, existing }
}

const hasProxyNetwork = ({ networks }: ClusterState): boolean =>
  [...networks.values()].some(({ name }) => name === proxyNetwork.name)

/**
 * Also throws AppError `engine.conflict`, naming the service or container that uses port 80 or 443 on the node.
 * @param leaving the services that give up those ports first
 */
export async function checkProxySetup(
  settings: ProxySettings,
  state: ClusterState,
  tools: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
  leaving: readonly string[] = [],
): Promise<ProxyContext> {
  const context = resolveProxyContext(settings, state)
  const { node, existing } = context
  const isOther = (service: string | null) => service !== existing?.name && !leaving.includes(service ?? '')
  const ingressPorts = [...state.services.values()].flatMap(({ name, ports }) =>
    ports
      .filter(({ mode, protocol }) => mode === 'ingress' && protocol === 'tcp' && isOther(name))
      .map(({ published }) => ({ port: `${published}/tcp`, holder: `Service ${name}` })),
  )
  const ports = new Set(proxyPorts.map((port) => `${port}/tcp`))
  const nodeState = { ...state, nodes: new Map([[node.id, node]]) }
  const request = { volumes: new Set<string>(), ports }
  const usage = await inspectNodes(
    nodeState,
    '',
    request,
    (id, stopSignal) => tools.nodeHost(id, stopSignal),
    signal,
  )
  const hostPorts = (usage.holders.get(node.id) ?? [])
    .filter(({ service }) => isOther(service))
    .map(({ port, service, container }) => ({
      port,
      holder: service === null ? `Container ${container}` : `Service ${service}`,
    }))
  const portsInUse = [...ingressPorts, ...hostPorts].filter(({ port }) => ports.has(port))
  if (portsInUse.length === 0) return context
  const holders = Map.groupBy(portsInUse, ({ holder }) => holder)
  const messages = [...holders].map(([holder, usedPorts]) => {
    const numbers = [...new Set(usedPorts.map(({ port }) => port.replace('/tcp', '')))]
    return `${holder} uses ${numbers.length === 1 ? 'port' : 'ports'} ${formatList(numbers)} on ${node.hostname}.`
  })
  throw new AppError('engine.conflict', messages.join(' '), {
    hint: 'Free the port first, or choose another manager.',
  })
}

/** Throws the same errors as `setUpProxy`. */
export async function previewProxy(
  request: SetUpProxy,
  engine: Engine,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const state = await tools.clusterState(signal)
  const { node, existing } = await checkProxySetup(request, state, tools, signal)
  const plan = await planDnsChallenge(engine, request, readProxySettings(existing?.labels ?? {}), signal)
  const { dns } = plan.options
  const isChangingNode = existing !== null && plan.previous?.node !== request.node
  const isSame = hasSameSettings(plan)
  return {
    title:
      existing === null
        ? 'Set up Traefik?'
        : isSame
          ? 'Update Traefik’s options?'
          : 'Change Traefik’s settings?',
    consequences: [
      existing === null
        ? consequence(
            'busy',
            `${proxyVersion} will start on ${node.hostname} and use ports 80 and 443.`,
            `Point your domains at ${(pickReachableAddress([node]) ?? node).address}${dns ? '' : ', or at the public address that forwards to it'}.`,
          )
        : consequence('busy', 'Traefik will restart, so domains will be unavailable for a few seconds.'),
      ...(isChangingNode
        ? [
            consequence(
              'warn',
              `Existing certificates will stay on the previous node.`,
              `${node.hostname} will get new certificates.`,
            ),
          ]
        : []),
      request.staging
        ? consequence('warn', 'Staging certificates are for testing. Browsers do not trust them.')
        : consequence(
            'ok',
            'Let’s Encrypt will issue a certificate for each domain.',
            dns
              ? `Every domain must be in your ${dns.provider} account.`
              : 'Port 80 must be reachable from the internet.',
          ),
      ...(deletesValue(plan)
        ? [consequence('warn', 'The DNS provider’s previous token will be deleted.')]
        : []),
      ...(existing === null
        ? [
            consequence(
              'hold',
              'The Docker socket will be mounted read-only in Traefik’s container.',
              'A read-only mount still gives full access to the Docker API, so anyone who compromises Traefik controls the swarm.',
            ),
          ]
        : []),
    ],
    confirm: existing === null ? 'Set up Traefik' : isSame ? 'Update options' : 'Change settings',
    note:
      existing === null ? 'To undo, remove Traefik.' : isSame || deletesValue(plan) ? '' : 'Can be undone.',
    commands:
      existing === null
        ? [
            ...(hasProxyNetwork(state) ? [] : commandLine(createNetworkAction)),
            ...toCreateCommands(plan.files),
            ...commandLine(toCreateAction(plan)),
          ]
        : updateCommands(plan, (await readService(engine, existing.id, signal)).Spec),
  }
}

/**
 * True if the user changed no settings. In that case, the action only brings Traefik's arguments up to date
 * with this Swarmdeck release.
 */
const hasSameSettings = ({ previous, options, files }: ProxyPlan): boolean =>
  previous !== null &&
  files.added.length === 0 &&
  isDeepStrictEqual(proxyLabels(previous), proxyLabels(options))

/** An undo cannot bring a deleted value back. */
const deletesValue = ({ previous, options }: ProxyPlan): boolean =>
  Object.keys(previous?.dns?.variables ?? {}).some((name) => options.dns?.variables[name] !== null)

export const proxyNetworkStep = (tools: Pick<ActionTools, 'clusterState'>): Step => ({
  title: `Create the network ${proxyNetwork.name}`,
  async *run(stepTools, signal) {
    yield { detail: '' }
    if (hasProxyNetwork(await tools.clusterState(signal)))
      return { state: 'skipped', detail: 'Already exists' }
    await createNetwork(await stepTools.engine(signal), createNetworkAction, signal)
    return { state: 'done', detail: 'Created' }
  },
})

const isPlacement = (constraint: string): boolean => constraint.startsWith(hostnameConstraint(''))
const toArgs = ({ options, previous }: ProxyPlan, spec: RawSpec): string[] =>
  updateProxyArgs(spec.TaskTemplate.ContainerSpec?.Args ?? [], options, previous ?? options)

const toSettings = (plan: ProxyPlan, spec: RawSpec): ServiceChange[] => [
  ...Object.entries(proxyLabels(plan.options)).map(([name, to]) => ({ field: 'labels' as const, name, to })),
  ...plan.env,
  { field: 'args', to: toArgs(plan, spec) },
  {
    field: 'constraints',
    to: [...constraintsOf(spec).filter((each) => !isPlacement(each)), hostnameConstraint(plan.options.node)],
  },
]

const toCreateAction = ({ options, env, files }: ProxyPlan): ActionOf<'service.create'> => ({
  kind: 'service.create',
  draft: {
    ...proxyDraft(options),
    settings: [...env.filter(({ to }) => to !== null), ...toFileSettings(null, files)],
  },
})

function updateCommands(plan: ProxyPlan, spec: RawSpec): string[] {
  const { options, env, files } = plan
  const before = constraintsOf(spec).filter(isPlacement)
  const after = hostnameConstraint(options.node)
  const isMoved = !before.includes(after)
  return [
    ...toCreateCommands(files),
    shellLine([
      'docker',
      'service',
      'update',
      ...Object.entries(proxyLabels(options)).flatMap(([key, value]) => ['--label-add', `${key}=${value}`]),
      ...(isMoved ? before.flatMap((each) => ['--constraint-rm', each]) : []),
      ...(isMoved ? ['--constraint-add', after] : []),
      ...env.flatMap(({ name, to }) => (to === null ? ['--env-rm', name] : ['--env-add', `${name}=${to}`])),
      ...toFileFlags(spec, files),
      '--args',
      shlexJoin(toArgs(plan, spec)),
      spec.Name,
    ]),
  ]
}

/**
 * @throws AppError `input.invalid` if the node is unusable
 * @throws AppError `engine.conflict` if a service or container conflicts with Traefik
 */
export async function setUpProxy(
  engine: Engine,
  request: SetUpProxy,
  tools: ActionTools,
  signal: AbortSignal,
  leaving: readonly string[] = [],
): Promise<AcceptedAction> {
  const state = await tools.clusterState(signal)
  const { existing } = await checkProxySetup(request, state, tools, signal, leaving)
  const plan = await planDnsChallenge(engine, request, readProxySettings(existing?.labels ?? {}), signal)
  const verify: Required<AcceptedAction>['verify'] = async (stepTools, stopSignal) =>
    removeUnusedFiles(await stepTools.engine(stopSignal), 'dns', stopSignal)
  if (existing !== null) {
    const edit = (spec: RawSpec) => toSettings(plan, spec)
    const { before, warnings } = await updateProxy(engine, existing.id, plan.files, edit, signal)
    const previous = hasSameSettings(plan) || deletesValue(plan) ? null : plan.previous
    return {
      target: { kind: 'service', id: existing.id, name: existing.name },
      follow: { kind: 'serviceConverges', serviceId: existing.id, rollback: false },
      warnings,
      undo: previous === null ? null : { kind: 'app.proxy', dns: null, ...previous },
      action: withoutSecrets(request),
      commands: updateCommands(plan, before.Spec),
      verify,
    }
  }
  const service: Step = {
    title: `Start ${proxyVersion} on ${request.node}`,
    async *run(stepTools, stopSignal) {
      const stepEngine = await stepTools.engine(stopSignal)
      const create = () => createService(stepEngine, toCreateAction(plan), tools.logins, stopSignal)
      const { follow } = await withNewFiles(stepEngine, plan.files, create, stopSignal)
      if (follow.kind !== 'serviceConverges') return { state: 'done', detail: 'Created' }
      const outcome = yield* watch(stepTools, stopSignal, watchServiceUpdate(follow.serviceId, false))
      if (outcome === null) return { state: 'stopped' }
      if (outcome.state !== 'converged') throw new AppError('engine.failed', `Traefik: ${outcome.detail}.`)
      return { state: 'done', detail: `Running on ${request.node}` }
    },
  }
  return {
    target: { kind: 'service', id: null, name: proxyName },
    follow: {
      kind: 'steps',
      run: (stepTools, stopSignal) =>
        runSteps(
          [proxyNetworkStep(tools), service],
          {
            done: () => `Traefik is running on ${request.node}`,
            describeState: () => 'Traefik may have been created but is not running',
          },
          stepTools,
          stopSignal,
        ),
    },
    warnings: [],
    undo: { kind: 'service.remove', service: proxyName },
    action: withoutSecrets(request),
    commands: [
      ...commandLine(createNetworkAction),
      ...toCreateCommands(plan.files),
      ...commandLine(toCreateAction(plan)),
    ],
    verify,
  }
}
