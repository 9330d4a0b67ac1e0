// Checks for changes that would start a stopped stack. A user may do that, but a rule may not.
import { type StackResource } from '#shared/access/stackScope.ts'
import { AppError } from '#shared/errors.ts'
import { findStoppedStacks, isCoveredByStop, isStopped } from '#shared/model/swarm/stoppedService.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { isStoppedSpec } from '#core/state/read/stoppedSpec.ts'
import { warning, type Check } from '../check.ts'

const stackStoppedError = (stack: string): AppError =>
  new AppError('stack.stopped', `The stack ${stack} is stopped.`)

export const checkStoppedStack: Check = (services, { managesStack, isUnattended, state }) => {
  if (managesStack) return []
  const started = services.filter(
    ({ before, after }) => before !== null && isStoppedSpec(before) && !isStoppedSpec(after),
  )
  const byStack = Map.groupBy(started, ({ before }) => before?.Labels?.[STACK_LABEL] ?? '')
  return [...byStack].map(([stack, members]) => {
    if (isUnattended) throw stackStoppedError(stack)
    const names = members.map(({ name }) => name)
    const isPartial = [...state.services.values()].some(
      (each) => each.stack === stack && isStopped(each) && !names.includes(each.name),
    )
    const message = isPartial
      ? `${stack} is stopped. Only ${formatList(names)} will start.`
      : `${stack} is stopped and will start.`
    return { ...warning('plan.stackStopped', stack, message, ''), item: null }
  })
}

/**
 * Throws AppError `stack.stopped` if one of the resources is a stopped stack, or one of its services that
 * the user has not started since.
 */
export function assertNotStopped(resources: readonly StackResource[], { services }: ClusterState): void {
  const stacks = findStoppedStacks(services.values())
  if (stacks.size === 0) return
  for (const { kind, id } of resources) {
    if (kind === 'stack' && stacks.has(id)) throw stackStoppedError(id)
    if (kind !== 'service') continue
    const service = services.get(id) ?? [...services.values()].find(({ name }) => name === id)
    if (service?.stack && stacks.has(service.stack) && isCoveredByStop(service))
      throw stackStoppedError(service.stack)
  }
}
