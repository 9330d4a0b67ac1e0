// Recognizes a deploy that had to wait for another deploy of the same stack.
import type { AppErrorData } from '../errors.ts'
import type { Operation } from './operation.ts'

/** The title of the step that follows the wait. */
export const PLAN_AGAIN_STEP = 'Plan again'

/** True if the deploy is still waiting, or ended before it applied anything. */
export const isBeforeTurn = ({ steps }: Pick<Operation, 'steps'>): boolean =>
  steps.some(({ title, state }) => title === PLAN_AGAIN_STEP && state !== 'done')

export const isPlanChanged = (error: AppErrorData | null): boolean => error?.details?.['planChanged'] === true
