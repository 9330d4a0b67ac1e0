// Recognizes a deploy that has not applied any change. Scripts read the errors' details over REST.
import { AppError, type AppErrorData } from '../errors.ts'
import type { Operation } from './operation.ts'
import { getStepFacts } from './legacyText.ts'

/** True if the deploy is still waiting, or ended before it applied anything. */
export const isBeforeTurn = ({ steps }: Pick<Operation, 'steps'>): boolean =>
  steps.some((step) => step.state !== 'done' && getStepFacts(step).isReplan === true)

export const isPlanChanged = (error: AppErrorData | null): boolean => error?.details?.['planChanged'] === true

export const isNotStarted = (error: AppErrorData | null): boolean => error?.details?.['notStarted'] === true

export const asNotStarted = (error: AppError): AppError =>
  AppError.fromData({ ...error.toData(), details: { ...error.details, notStarted: true } })
