import { z } from 'zod'
import { list, parseRecord, text } from '../../core/docker/fieldSchemas.ts'

const networkAttachmentsSchema = z.object({
  NetworksAttachments: list(
    z.object({
      Network: z.object({ Spec: z.object({ Name: text }).nullish() }).nullish(),
      Addresses: list(z.string()),
    }),
  ),
})

/** Returns the task's IP address on each network. `raw` is the response of GET /tasks/{id}. */
export const taskAddresses = (raw: unknown): { network: string; address: string }[] =>
  parseRecord(networkAttachmentsSchema, raw, 'this task').NetworksAttachments.flatMap(
    ({ Network, Addresses }) =>
      Addresses.map((address) => ({
        network: Network?.Spec?.Name ?? '',
        address: address.split('/')[0] ?? '',
      })),
  )
