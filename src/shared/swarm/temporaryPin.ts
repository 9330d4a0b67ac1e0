// Marks the constraints that Swarmdeck adds for the duration of a change.

/** No node has this label, so the constraint is always met. */
const PREFIX = 'node.labels.swarmdeck.previous-task!='

export const previousTaskConstraint = (taskId = 'none'): string => PREFIX + taskId
export const isPreviousTaskConstraint = (constraint: string): boolean => constraint.startsWith(PREFIX)

/** Separates a service's own constraints from the temporary ones, which start with the previous task's ID. */
export function splitUpdatePin(constraints: readonly string[]): [own: string[], pin: string[]] {
  const start = constraints.findIndex(isPreviousTaskConstraint)
  const pin =
    start === -1
      ? []
      : constraints.slice(start).filter((each, index) => index === 0 || each.startsWith('node.id'))
  return [constraints.filter((each, index) => index < start || !pin.includes(each)), pin]
}

export const findPreviousTaskId = (constraints: readonly string[]): string | undefined =>
  constraints.find(isPreviousTaskConstraint)?.slice(PREFIX.length)
