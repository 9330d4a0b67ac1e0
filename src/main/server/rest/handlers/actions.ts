import { z } from 'zod'
import { action } from '#shared/actions/index.ts'
import { contract } from '#shared/contract/index.ts'
import { operationQuery, operationResult, runAction } from '../runActionAndWait.ts'
import { parseInput, resolveConnection } from '../request.ts'
import { data } from '../response.ts'
import type { Handler } from '../route.ts'

const options = z.object({ dryRun: z.boolean().default(false) })
/** By kind. Client generators cannot add a field to a whole union, so each action gets it separately. */
export const actionRequests = new Map(
  action.options.map((each) => [each.shape.kind.value, z.intersection(each, options)]),
)

export const run: Handler = {
  query: operationQuery,
  body: z.union([...actionRequests.values()]),
  result: z.union([operationResult, contract.actions.preview.output]),
  async run(request) {
    const { client, signal } = request
    const { dryRun, ...fields } = request.body
    const isPreview = parseInput(options, { dryRun }).dryRun
    const input = parseInput(action, fields)
    if (!isPreview) return data(await runAction(request, input))
    const connectionId = await resolveConnection(request)
    return data(await client.actions.preview({ connectionId, action: input }, { signal }))
  },
}
