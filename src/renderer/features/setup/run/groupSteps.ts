// Groups the steps of a running setup by server.
import type { Operation, OperationStep } from '#shared/state/operation.ts'
import { getStepMachine } from '#shared/state/legacyText.ts'
import { withoutShownReasons } from '../../operations/repeatedErrors.ts'

export interface GroupedSteps {
  readonly byMachine: ReadonlyMap<string, readonly OperationStep[]>
  /** Steps that apply to the whole swarm. */
  readonly others: readonly OperationStep[]
}

export function groupSteps(
  names: ReadonlyMap<string, string>,
  operation: Pick<Operation, 'steps'> | null,
  shownError?: string,
): GroupedSteps {
  const byMachine = new Map<string, OperationStep[]>()
  const others: OperationStep[] = []
  for (const step of withoutShownReasons(operation?.steps ?? [], shownError)) {
    const machineId = getStepMachine(step, names)
    if (machineId === null) others.push(step)
    else byMachine.set(machineId, [...(byMachine.get(machineId) ?? []), step])
  }
  return { byMachine, others }
}
