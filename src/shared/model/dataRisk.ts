// Describes how an action could make a service lose access to its data.
import { z } from 'zod'

export const dataRisk = z.object({
  service: z.string(),
  volumes: z.array(z.string()),
  text: z.string(),
  detail: z.string(),
  /**
   * A suggested fix that keeps the service on `node`. `from` and `to` are the service's placement constraints
   * before and after the fix.
   */
  pin: z.object({ node: z.string(), from: z.array(z.string()), to: z.array(z.string()) }).optional(),
})
export type DataRisk = z.infer<typeof dataRisk>

/** The details of a `data.atRisk` error. */
export const dataRiskDetails = z.object({ dataRisks: z.array(dataRisk) })
