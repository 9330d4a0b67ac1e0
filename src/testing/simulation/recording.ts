// Everything that a user could have seen during a scenario.
import { z } from 'zod'
import type { Problem } from '#shared/state/problem.ts'
import type { FaultKind, Scenario } from './scenarios.ts'

const time = z.string().transform((text) => Date.parse(text))
export const webhookBody = z.object({
  cluster: z.string(),
  state: z.enum(['firing', 'resolved']),
  text: z.string(),
  alerts: z.array(
    z.object({
      ruleName: z.string(),
      link: z.object({ kind: z.string(), name: z.string() }).nullable(),
      since: time,
      endedAt: time.nullable(),
    }),
  ),
})
export type Message = z.infer<typeof webhookBody> & { readonly at: number }

export interface Sample {
  readonly at: number
  /** False while Swarmdeck is asleep, quitting or not running. */
  readonly isAwake: boolean
  readonly faults: readonly FaultKind[]
  readonly problems: readonly Problem[]
  readonly batchReplicas: number | undefined
  readonly filesState: 'running' | 'paused' | 'stopped'
  /** A backup can pause the service `files` again right after its release, between two samples. */
  readonly filesRanAt: number
}

export interface Recording {
  readonly scenario: Scenario
  readonly samples: Sample[]
  readonly messages: Message[]
  /** The times at which a backup's manifest reached the bucket. */
  readonly backups: number[]
  /** The times at which Swarmdeck started to read the volume. */
  readonly copies: readonly number[]
  readonly uncaughtErrors: TimelineEntry[]
  readonly log: TimelineEntry[]
}

export interface TimelineEntry {
  readonly at: number
  readonly text: string
}

export function formatTimeline(
  { samples, messages, backups, log }: Recording,
  violations: readonly TimelineEntry[],
): string {
  const listChanges = (describe: (sample: Sample) => string): TimelineEntry[] =>
    samples
      .map((sample) => ({ at: sample.at, text: describe(sample) }))
      .filter(({ text }, index, all) => index > 0 && text !== all[index - 1]?.text)
  return [
    ...listChanges(({ faults }) => `faults: ${faults.join(', ') || 'none'}`),
    ...listChanges(({ problems }) => `problems: ${problems.map(({ text }) => text).join('; ') || 'none'}`),
    ...listChanges(({ batchReplicas }) => `batch has ${batchReplicas} replicas`),
    ...listChanges(({ filesState }) => `files is ${filesState}`),
    ...backups.map((at) => ({ at, text: 'backup stored' })),
    ...messages.map(({ at, state, text }) => ({
      at,
      text: `message (${state}): ${text.replaceAll('\n', ' / ')}`,
    })),
    ...log,
    ...violations.map(({ at, text }) => ({ at, text: `BROKEN ${text}` })),
  ]
    .toSorted((one, other) => one.at - other.at)
    .map(({ at, text }) => `  day ${new Date(at).toISOString().slice(8, 19).replace('T', ' ')}  ${text}`)
    .join('\n')
}
