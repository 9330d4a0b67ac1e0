// The addresses of a task, one for each of its networks.
import { z } from 'zod'
import { list, parseRecord, text } from '../../core/docker/fields.ts'

const attached = z.object({
  NetworksAttachments: list(
    z.object({
      Network: z.object({ Spec: z.object({ Name: text }).nullish() }).nullish(),
      Addresses: list(z.string()),
    }),
  ),
})

/** @param raw as GET /tasks/{id} answers it */
export const taskAddresses = (raw: unknown): { network: string; address: string }[] =>
  parseRecord(attached, raw, 'this task').NetworksAttachments.flatMap(({ Network, Addresses }) =>
    Addresses.map((address) => ({
      network: Network?.Spec?.Name ?? '',
      address: address.split('/')[0] ?? '',
    })),
  )
