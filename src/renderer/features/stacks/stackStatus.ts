// The status of a stack is the worst status among its services.
import { healthStatus, type LabeledStatus } from '#ui/status/status.ts'
import type { StackRow } from './stackRows.ts'

export function stackStatus({ health, isDown, running, services, deployProblem }: StackRow): LabeledStatus {
  if (health !== 'degraded') return healthStatus(health)
  if (isDown) return { status: 'bad', word: running === 0 ? 'Down' : 'Partly down' }
  if (deployProblem === undefined)
    return services.every(({ reason }) => reason?.final)
      ? { status: 'warn', word: 'Failed' }
      : healthStatus(health)
  return {
    status: 'warn',
    word: deployProblem.kind === 'deployIncomplete' ? 'Incomplete' : 'Migration failed',
  }
}
