// Chooses a reachable node for a one-off task.
import { AppError } from '#shared/errors.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import type { RawService, RawSpec } from '#core/state/read/rawService.ts'
import { findDataNodes, type PreflightContext } from '../preflight/index.ts'
import { findEligibleNodes, findUnschedulable, nodeNames } from '../services/index.ts'

const CONNECT_TIMEOUT_MS = 20_000

export async function chooseNode(service: RawService, spec: RawSpec, context: PreflightContext) {
  const { state, signal } = context
  const name = service.Spec.Name
  const dataNodes = await findDataNodes(service, context)
  const all = [...state.nodes.values()].filter(({ id }) => dataNodes?.includes(id) ?? true)
  const intro = dataNodes === null ? '' : `The data of ${name} is on ${nodeNames(dataNodes, state.nodes)}. `
  const eligible = findEligibleNodes(name, spec, all)
  // A node that has run the service has its image. The connected manager is the most likely to be reachable.
  const used = [...state.tasks.values()].filter(
    (task) => task.serviceId === service.ID && task.containerId !== null,
  )
  const isUsed = ({ id }: { id: string }) => used.some(({ nodeId }) => nodeId === id)
  const manager = eligible.filter(({ id }) => id === state.info?.nodeId)
  const errors: AppError[] = []
  for (const node of [
    ...new Set([...manager.filter(isUsed), ...eligible.filter(isUsed).slice(0, 2), ...manager, ...eligible]),
  ].slice(0, 4)) {
    const deadline = withTimeout(signal, CONNECT_TIMEOUT_MS)
    try {
      return { node, nodeEngine: await (await context.nodeHost(node.id, deadline)).engine(deadline) }
    } catch (error) {
      if (signal.aborted) throw error
      const { code, message, hint } = toAppError(error, node.hostname)
      errors.push(
        new AppError(code, `${intro}${node.hostname} cannot be reached. ${message}`, {
          hint,
          details: { node: node.hostname },
        }),
      )
    }
  }
  const [problem] = findUnschedulable([{ name, spec }], all)
  const { message, hint } = problem ?? { message: '', hint: 'Restore the data from a backup.' }
  throw errors[0] ?? new AppError('engine.conflict', `${intro}${message}`.trim(), { hint })
}
