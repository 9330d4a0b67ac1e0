// Makes a stack's deploy replace a Compose project.
import { AppError } from '#shared/errors.ts'
import { commandLine } from '#shared/actions/index.ts'
import { preventsStart } from '#shared/compose/planSummary.ts'
import { DEFAULT_POOL } from '#shared/network/addresses.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import type { Step } from '#core/actions/steps.ts'
import type { Core } from '#core/core.ts'
import { socketOf } from '#core/dockerEndpoints/endpoint.ts'
import { toAddressPool, type PrepareReplacement } from '../../stacks/index.ts'
import { findCompose } from '../findCompose.ts'
import { createDownSteps } from '../projectActions.ts'
import { getProjectNode } from '../projectNode.ts'
import { compareWithStack } from './compareWithStack.ts'
import { finding } from './finding.ts'
import { inspectProject, type InspectedProject } from './inspectProject.ts'
import { listTargets } from './listTargets.ts'
import { probeFromNode } from './probeFromNode.ts'
import { pullRelayImage } from './relayImage.ts'
import { verifyConversion } from './verifyConversion.ts'
import { findRestartLogin, toRestoreAction } from './restoreProject.ts'
import { findEligibleNodes } from '../../services/index.ts'

const toKey = ({ containers }: InspectedProject) =>
  containers.map(({ id, isStopped }) => [id, isStopped]).join()

export const prepareConversion =
  ({ clusters, nodeConnections }: Core): PrepareReplacement =>
  async ({ connectionId, stack, source }, { nodeId, name }, signal) => {
    const state = await clusters.get(connectionId).feed.synced(signal)
    const node = getProjectNode(state, nodeId)
    // The way back removes the whole stack.
    if ([...state.services.values()].some((each) => each.stack === stack))
      throw new AppError('object.name', `A stack named ${stack} is already running.`, {
        hint: 'Remove that stack, or enter another name.',
      })
    const host = await nodeConnections.host(connectionId, nodeId, signal)
    const engine = await host.engine(signal)
    const [project, cli] = await Promise.all([
      inspectProject(engine, name, signal),
      findCompose(engine, host, socketOf(clusters.connection(connectionId).endpoint), signal),
    ])
    const undo = toRestoreAction(project, stack, nodeId, Object.keys(source.env))
    const restart = await findRestartLogin(host, cli, undo, source.env, signal)
    const notices = [
      finding(
        'note',
        'plan.projectReplaced',
        `The Compose project ${name} on ${node.hostname} will be taken down first, and will be offline until the stack runs.`,
        'Its volumes and files will be kept.',
      ),
      ...(restart instanceof AppError
        ? [finding('warning', 'plan.projectNoRestart', restart.message, restart.hint)]
        : []),
    ]
    return {
      project: { nodeId, name },
      start: ({ services }, logins) => {
        const pullStep: Step = {
          title: 'Prepare the node',
          async *run(_, each) {
            yield { detail: 'Checking its images' }
            await pullRelayImage(services, await host.engine(each), logins, each)
            return { state: 'done', detail: '' }
          },
        }
        const { recordStep, verify, hasRecorded } = verifyConversion(
          async (tools, each) =>
            listTargets(project, services, {
              engine: await host.engine(each),
              state: tools.state(),
              signal: each,
            }),
          async (target, each) =>
            probeFromNode(await (host.clientShell?.(each) ?? host.shell(each)), target, each),
        )
        return {
          steps: [pullStep, recordStep, ...createDownSteps(host, cli, project, false)],
          verify,
          mayBeDown: hasRecorded,
        }
      },
      commands: commandLine({ kind: 'compose.down', project: name, volumes: false }),
      toUndo: ({ plan, services }) => ({
        ...undo,
        planId: plan.id,
        services: undo.services.map((each) => {
          const service = services.find(({ key }) => key === each.name)
          return service ? { ...each, databaseImage: imageOf(service.spec) } : each
        }),
      }),
      check: async ({ services, networks, plan }, each) => {
        const current = await host.engine(each)
        const latest = await inspectProject(current, name, each)
        if (toKey(latest) !== toKey(project))
          throw new AppError(
            'engine.conflict',
            `The containers of ${name} changed after the plan was made.`,
            {
              details: { planChanged: true },
            },
          )
        const context = {
          engine: current,
          host,
          node,
          nodes: [...state.nodes.values()],
          pool: state.info?.defaultAddressPool[0] ?? DEFAULT_POOL,
          fixedSubnets: networks.flatMap((own) => toAddressPool(own).subnets),
          signal: each,
        }
        const staying = services.filter((own) =>
          findEligibleNodes(own.name, own.spec, context.nodes).every(({ id }) => id === nodeId),
        )
        const differences = await compareWithStack(latest, services, context)
        // On its node, a service needs no registry. For a shared network, the conversion has its own advice.
        const findings = plan.findings.filter(({ code, item }) =>
          ['plan.networkScope', 'plan.nameTaken'].includes(code)
            ? !differences.some((own) => own.code === 'plan.projectNetwork' && own.item === item)
            : code !== 'plan.imageUnresolved' || !staying.some((own) => own.name === item),
        )
        return [
          // The project works, so it must not be stopped for a stack that cannot start.
          ...findings.map((own) => (preventsStart(own) ? { ...own, severity: 'error' as const } : own)),
          ...differences,
          ...notices,
        ]
      },
    }
  }
