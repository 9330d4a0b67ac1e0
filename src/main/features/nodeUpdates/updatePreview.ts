import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { UNSUPPORTED_REASON, type NodeUpdates } from '#shared/model/nodeUpdates.ts'
import type { Consequence } from '#shared/state/operation.ts'
import { consequence, formatList, pluralize } from '#core/actions/previewText.ts'
import type { ActionContext, PreviewBody } from '#core/actions/defineAction.ts'
import type { Engine } from '#core/docker/engine.ts'
import { runInSlices } from '#core/jobs/runInSlices.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import { rawService } from '#core/state/read/rawService.ts'
import { collectFromServices } from '#core/state/read/rawServices.ts'
import { isAutolocked, readSwarm } from '../cluster/index.ts'
import { buildPlacementIndex, planMoves, quorumOf, type ServiceMove } from '../nodes/index.ts'
import { readCleanMounts } from '../services/index.ts'
import { predictEncryptionConflict } from './encryptionConflict.ts'
import { selectPackages } from './packageScripts.ts'
import { describeStandaloneContainers } from './standaloneContainers.ts'
import {
  assertDrainable,
  assertSameRelease,
  findQuorumProblem,
  getPreviousAvailability,
  hasLocalData,
  hasWork,
  isNeverReplaced,
  isUnfinished,
  selectNodes,
  type UpdateAction,
  proposeMaintenance,
} from './updatePlan.ts'
import type { UpdateTools } from './updateTools.ts'

export async function previewUpdate(
  action: UpdateAction,
  { engine, tools, signal }: ActionContext<UpdateTools>,
): Promise<PreviewBody> {
  const all = await listNodes(engine, signal)
  const nodes = selectNodes(all, action, false)
  const state = await tools.clusterState(signal)
  const checks = await Promise.all(
    nodes.map(async (node) => ({ node, ...(await tools.updates.cache.read(node)) })),
  )
  const cluster = {
    nodes: state.nodes,
    services: state.services,
    tasks: [...state.tasks.values()],
    together: new Set<string>(),
  }
  const placement = await runInSlices(buildPlacementIndex(cluster))
  const moves: ServiceMove[] = []
  for (const { node, pending, error } of checks) {
    if (pending === null && error === null) continue
    const context = { ...cluster, node }
    const nodeMoves = await runInSlices(planMoves(context, placement))
    // List the expected downtime even if the node has no known updates, because its package lists may be
    // outdated.
    moves.push(...nodeMoves)
    if (pending === null || !hasWork(pending, action)) continue
    assertSameRelease(node, pending)
    assertDrainable(context, nodeMoves, action)
    await tools.preflight(proposeMaintenance(node), { engine, signal })
    const problem = nodes.some(isUnfinished) ? null : findQuorumProblem(all, node, action)
    if (problem !== null)
      throw new AppError('swarm.quorumAtRisk', `The update would break the quorum: ${problem}.`, {
        hint: 'Bring the other managers back online first.',
      })
  }
  const conflict = predictEncryptionConflict(state, checks, action)
  const subject =
    action.nodes === undefined
      ? 'all nodes'
      : formatList(
          nodes.map(({ hostname }) => hostname),
          3,
        )
  return {
    title: `Update ${subject}?`,
    intro: 'One node at a time will be drained, upgraded and rebooted if required.',
    consequences: [
      ...(conflict === null
        ? []
        : [
            consequence(
              'bad',
              'Encrypted networks will be interrupted until every node is updated.',
              `Because of a Docker bug, ${conflict}.`,
            ),
          ]),
      ...describeDowntime(moves),
      ...(await describeStandaloneContainers(
        checks.flatMap(({ node, pending, error }) => (pending === null && error === null ? [] : node)),
        tools,
        signal,
      )),
      ...(nodes.some(({ manager }) => manager !== null)
        ? describeQuorum(all, isAutolocked(await readSwarm(engine, signal)))
        : []),
      ...(await describeDockerMajor(checks, action, engine, signal)),
      ...checks.map((check) => describeNode(check.node, check, action)),
    ],
    confirm: 'Update nodes',
    destructive: true,
    note: 'The update will stop at the first failure, and cannot be undone. Swarmdeck refreshes the package lists first, so it may install more updates than are listed here.',
  }
}

function describeNode(node: SwarmNode, { pending, error }: NodeUpdates, action: UpdateAction): Consequence {
  const { hostname } = node
  const previous = getPreviousAvailability(node)
  const restored = `The node will be set back to ${previous} afterward.`
  if (isUnfinished(node))
    return consequence('hold', `${hostname}: the unfinished update will resume.`, restored)
  if (error !== null)
    return consequence(
      'warn',
      `${hostname} could not be checked.`,
      `${error.message} The update will stop at this node if the check fails again.`,
    )
  if (pending === null) return consequence('warn', `${hostname} will be skipped: ${UNSUPPORTED_REASON}.`)
  const { install } = selectPackages(pending, action.dockerMajor)
  const details = [
    install.length > 0 && `${formatList(install.map(({ name }) => name))}.`,
    pending.incomplete && 'An earlier package installation did not finish.',
    pending.rebootRequired && 'A reboot is required.',
    pending.runsSwarmdeck &&
      'Swarmdeck runs on this node, so the node will not be rebooted. Automation rules skip this node.',
    previous !== 'active' && restored,
  ]
  const count = install.length === 0 ? 'no known updates' : pluralize(install.length, 'update')
  return consequence(
    hasWork(pending, action) ? 'busy' : 'idle',
    `${hostname}: ${count}.`,
    details.filter(Boolean).join(' '),
  )
}

function describeDowntime(moves: readonly ServiceMove[]): Consequence[] {
  const describe = (title: string, detail: string, matches: (move: ServiceMove) => boolean) => {
    const names = [...new Set(moves.filter(matches).map(({ service }) => service.name))]
    return names.length === 0 ? [] : [consequence('warn', `${title}: ${formatList(names, 30)}.`, detail)]
  }
  const isStateless = (move: ServiceMove) => move.fate === 'moves' && !hasLocalData(move)
  return [
    ...describe(
      'Services that will be down during the node update',
      'They have local data, so they stay stopped for several minutes.',
      hasLocalData,
    ),
    ...describe(
      'Services that will be down or have fewer replicas',
      'Their tasks cannot run on another node.',
      (move) =>
        isStateless(move)
          ? move.placed < move.tasks
          : move.service.mode.kind === 'global' && move.runsOnlyHere,
    ),
    ...describe(
      'Services that will be down briefly',
      'Their only task restarts on another node.',
      (move) => isStateless(move) && move.placed > 0 && move.service.desired === 1,
    ),
    ...describe(
      'Services that will stop and not restart',
      'The restart policy prevents Docker from replacing the stopped tasks.',
      isNeverReplaced,
    ),
  ]
}

function describeQuorum(all: readonly SwarmNode[], hasAutolock: boolean): Consequence[] {
  if (quorumOf(all).managers >= 3)
    return [
      consequence(
        'ok',
        'The swarm will keep its quorum.',
        hasAutolock ? 'Swarmdeck will unlock each manager after the manager restarts.' : '',
      ),
    ]
  return [
    consequence(
      'warn',
      'You will not be able to manage the swarm while a manager restarts.',
      'If it does not start again, you will need to recover the swarm.',
    ),
    ...(hasAutolock
      ? [
          consequence(
            'bad',
            'Save the unlock key first.',
            'If Swarmdeck exits during the restart, only your copy of the key can unlock the swarm.',
          ),
        ]
      : []),
  ]
}

async function describeDockerMajor(
  checks: readonly NodeUpdates[],
  action: UpdateAction,
  engine: Engine,
  signal: AbortSignal,
): Promise<Consequence[]> {
  const major = Math.max(0, ...checks.map(({ pending }) => pending?.dockerMajor ?? 0))
  if (action.dockerMajor !== true)
    return major === 0
      ? []
      : [
          consequence(
            'hold',
            `Docker ${major} will not be installed.`,
            'A new major version can break services that use the Docker API.',
          ),
        ]
  const names = await collectFromServices(
    engine,
    (raw) => {
      const { Spec } = rawService.parse(raw)
      return readCleanMounts(Spec).some(({ Source }) => /\/docker\.sock$|^(?:\/var)?\/run\/?$/.test(Source))
        ? [Spec.Name]
        : []
    },
    signal,
  )
  return [
    consequence(
      'warn',
      major === 0
        ? 'A new major version of Docker will be installed if one is available.'
        : `Docker will be upgraded to version ${major}.`,
      names.length === 0
        ? 'No service mounts the Docker socket.'
        : `The Docker socket is mounted by ${names.join(', ')}. Check that each service supports the new version. For example, Docker 29 broke older Traefik versions.`,
    ),
    ...(major === 0 || major >= 29
      ? [
          consequence(
            'idle',
            'Since Docker 29, a task can open only 1,024 files by default.',
            'Set “ulimits: {nofile: 65536}” for busy proxies and databases.',
          ),
        ]
      : []),
  ]
}
