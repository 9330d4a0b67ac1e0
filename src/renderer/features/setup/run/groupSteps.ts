// Groups the steps of a running setup by server.
// The steps of an operation have no server ID, so each step's server is found from its title:
// 1. If a planned step or fix has the same title, use its server.
// 2. Otherwise, use the server whose name appears in the title.
import type { Operation, OperationStep } from '../../../../shared/state/operation.ts'
import type { Setup } from '../../../../shared/model/setup/setup.ts'

export interface GroupedSteps {
  readonly byMachine: ReadonlyMap<string, readonly OperationStep[]>
  /** Steps that apply to the whole swarm. */
  readonly others: readonly OperationStep[]
}

export function groupSteps(
  { steps, repairs }: Pick<Setup, 'steps' | 'repairs'>,
  names: ReadonlyMap<string, string>,
  operation: Pick<Operation, 'steps'> | null,
): GroupedSteps {
  const byMachine = new Map<string, OperationStep[]>()
  const others: OperationStep[] = []
  // Try longer names first, so that `fra-10` is not mistaken for `fra-1`.
  const longestNamesFirst = [...names].toSorted(([, a], [, b]) => b.length - a.length)
  for (const step of operation?.steps ?? []) {
    const planned = steps.find((each) => each.title === step.title)
    const machineId =
      planned === undefined
        ? (repairs.find((each) => each.title === step.title)?.machineId ??
          longestNamesFirst.find(([, name]) => mentions(step.title, name))?.[0] ??
          null)
        : planned.machineId
    if (machineId === null) others.push(step)
    else byMachine.set(machineId, [...(byMachine.get(machineId) ?? []), step])
  }
  return { byMachine, others }
}

/** Whether `text` contains `name` as a whole word. For example, `fra-1` does not match `fra-10`. */
export const mentions = (text: string, name: string): boolean => {
  const index = text.indexOf(name)
  return (
    index >= 0 && !/[\w-]/.test(text[index - 1] ?? ' ') && !/[\w-]/.test(text[index + name.length] ?? ' ')
  )
}
