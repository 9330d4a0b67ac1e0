// Automation rules that Swarmdeck suggests for services that have swarm-cronjob labels.
import { z } from 'zod'
import { automationDraft } from './automation.ts'
import type { Service } from '../model/swarm/service.ts'

export const cronjobProposal = z.object({
  service: z.string(),
  /** The value of `swarm.cronjob.schedule`. */
  label: z.string(),
  /** Null if the labels cannot become a rule; `problem` then explains why. */
  rule: automationDraft.omit({ connectionId: true, on: true }).nullable(),
  problem: z.string().nullable(),
})
export type CronjobProposal = z.infer<typeof cronjobProposal>

export const cronjobProposals = z.object({
  /** Services that already have a rule are left out. */
  proposals: z.array(cronjobProposal),
  /**
   * A warning that swarm-cronjob is still running, or null. With both swarm-cronjob and the suggested rules
   * active, each job would run twice.
   */
  warning: z.string().nullable(),
})
export type CronjobProposals = z.infer<typeof cronjobProposals>

/** Accepts the same spellings of `true` as Go's ParseBool. */
export const isTrueLabel = (value: string | undefined): boolean =>
  /^(?:1|t|T|true|True|TRUE)$/.test(value ?? '')

/** The services that run swarm-cronjob itself, from any registry. */
export const findSchedulers = <T extends Pick<Service, 'image' | 'desired'>>(services: Iterable<T>): T[] =>
  [...services].filter(({ image, desired }) => desired > 0 && /(?:^|\/)swarm-cronjob(?:[:@]|$)/.test(image))
