// Reads typed fields, and falls back to the display text of releases that lacked them. Journals and stored rows
// still have that wording, so never update it here.
import type { StackRevision } from '../model/swarm/stack.ts'
import type { OperationStep, StepFacts } from './operation.ts'
import type { Problem } from './problem.ts'

const OUTSIDE_SWARM = /^(?:Docker is running outside the swarm;|Its engine runs in no swarm yet,)/
const PREVIOUS_FOLDER = /^(?:The previous swarm data was moved to|Done; what was there is kept as) (\/.+)$/

export const getStepFacts = ({ facts, title, detail }: OperationStep): StepFacts =>
  facts ?? {
    isNotStarted: detail === 'Not started' || detail === 'Not begun',
    isReplan: title === 'Plan again',
    decryptsKey: /^(?:Decrypt the node key|Open the key)/.test(title),
    isOutsideSwarm: OUTSIDE_SWARM.test(detail),
    newLeader: /^Make (.+) the only manager$/.exec(title)?.[1],
    previousFolder: PREVIOUS_FOLDER.exec(detail)?.[1],
  }

export const isStepOfService = ({ facts, title, detail }: OperationStep, name: string): boolean =>
  facts?.services?.includes(name) ?? (title.endsWith(` ${name}`) || detail.includes(`${name}: `))

export const blamesService = ({ services, because }: Pick<Problem, 'services' | 'because'>, name: string) =>
  (services ?? (because ?? '').split(/[^\w-]+/)).includes(name)

/** @param names the names of a setup's servers, by ID */
export function getStepMachine({ facts, title }: OperationStep, names: ReadonlyMap<string, string>) {
  if (facts?.machineId !== undefined) return facts.machineId
  return [...names].find(([, name]) => `${title} `.includes(` ${name} `))?.[0] ?? null
}

/** Whether an unfinished deploy is known to have created the service. */
export function wasCreated(
  { outcome, detail, notCreated }: Pick<StackRevision, 'outcome' | 'detail' | 'notCreated'>,
  service: string,
): boolean {
  if (notCreated !== undefined) return !notCreated.includes(service)
  // The lists in the result are shortened.
  const readList = (label: string): string[] =>
    new RegExp(`${label}: (.+?)(?:\\. |\\.?$)`).exec(detail)?.[1]?.split(/, | and /) ?? []
  const applied = readList('Applied')
  if (applied.length === 0)
    return (
      ['failed', 'rolledBack'].includes(outcome) &&
      !detail.includes('Nothing was applied') &&
      !readList('Not applied').includes(service)
    )
  const step = `create ${service}`
  return (
    applied.includes(step) ||
    (/^\d+ more$/.test(applied.at(-1) ?? '') && !readList('Not started').includes(step))
  )
}

/** @param detail the result of a failed restore test that has no error code */
export const blamesPassphrase = (detail: string): boolean => detail.startsWith('The passphrase of ')
