import { z } from 'zod'

/** An item of a download stream. The first item has the name and size, and the others are chunks of the file. */
export const downloadItem = z.discriminatedUnion('kind', [
  /** `bytes` is null if the size is not known in advance. */
  z.object({ kind: z.literal('begin'), name: z.string(), bytes: z.number().nullable() }),
  z.object({ kind: z.literal('piece'), base64: z.string() }),
])
export type DownloadItem = z.infer<typeof downloadItem>
