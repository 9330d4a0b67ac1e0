// The harm for which the preflight refuses an action, unless the user accepts it.
import { z } from 'zod'
import { withFixes } from '../../fix.ts'

export const dataRisk = z.object({
  service: z.string(),
  volumes: z.array(z.string()),
  text: z.string(),
  detail: z.string(),
  ...withFixes,
  /** True if setting the update order to stop-first removes the risk. */
  needsStopFirst: z.boolean().optional(),
  /**
   * A suggested fix that keeps the service on `node`. `from` and `to` are the service's placement constraints
   * before and after the fix.
   */
  pin: z.object({ node: z.string(), from: z.array(z.string()), to: z.array(z.string()) }).optional(),
})
export type DataRisk = z.infer<typeof dataRisk>

/** Part of a preview, a plan, and the details of a refusal. */
export const risks = z.object({
  /** Data that would be lost or left behind. If there is any, the action requires `acceptDataLoss`. */
  dataRisks: z.array(dataRisk).optional(),
  /** Running services or sites that would go down. If there are any, the action requires `acceptOutage`. */
  outageRisks: z.array(dataRisk.pick({ service: true, text: true, detail: true })).optional(),
})
export type Risks = z.infer<typeof risks>
