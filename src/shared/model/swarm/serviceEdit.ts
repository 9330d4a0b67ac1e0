// The one-click edits that fix a plan finding. Each changes one service in a stack file.
import { z } from 'zod'

const text = z.string().min(1).max(1000)

export const serviceEdit = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('setLabel'), label: text, value: text }),
  /** Moves the Traefik labels from `labels` to `deploy.labels`. */
  z.object({ kind: z.literal('moveLabels') }),
  z.object({ kind: z.literal('repairRule'), label: text, syntax: z.enum(['v2', 'v3']).nullable() }),
  z.object({ kind: z.literal('joinNetwork'), network: text }),
  /** `prefix` is the start of a definition's labels, such as `traefik.http.routers.web`. */
  z.object({ kind: z.literal('renameRoutes'), names: z.array(z.object({ prefix: text, name: text })) }),
  /** `targets` are container ports. */
  z.object({ kind: z.literal('unpublish'), targets: z.array(z.number().int()).max(65_535) }),
  z.object({ kind: z.literal('stopFirst') }),
])
export type ServiceEdit = z.infer<typeof serviceEdit>
