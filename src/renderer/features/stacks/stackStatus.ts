// The status of a stack is the worst status among its services.
import { healthStatus, type LabeledStatus } from '../../ui/status/status.ts'
import type { StackRow } from './stackRows.ts'

export const stackStatus = (stack: Pick<StackRow, 'health' | 'isDown'>): LabeledStatus =>
  stack.isDown && stack.health === 'degraded' ? { status: 'bad', word: 'Down' } : healthStatus(stack.health)
