// Recognizes a deploy that had to wait for another deploy of the same stack.
import type { AppErrorData } from '../errors.ts'
import type { Operation } from './operation.ts'
import { getStepFacts } from './legacyText.ts'

/** True if the deploy is still waiting, or ended before it applied anything. */
export const isBeforeTurn = ({ steps }: Pick<Operation, 'steps'>): boolean =>
  steps.some((step) => step.state !== 'done' && getStepFacts(step).isReplan === true)

export const isPlanChanged = (error: AppErrorData | null): boolean => error?.details?.['planChanged'] === true
