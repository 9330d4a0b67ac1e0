import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { truncationMarker, type LogItem } from '#shared/model/containers/logLine.ts'
import { parseServiceBody, serviceBody } from '../serviceBody.ts'
import { atField, operationQuery, operationResult, runAction } from '../runActionAndWait.ts'
import { connectionQuery, parseInput, parseQuery, resolveConnection } from '../request.ts'
import { data } from '../response.ts'
import type { Handler } from '../route.ts'

export const create: Handler = {
  query: operationQuery,
  body: serviceBody,
  status: 201,
  result: operationResult,
  async run(request) {
    const { pinStorage: given, ...body } = request.body
    const draft = parseServiceBody(body)
    const { pinStorage } = parseInput(serviceBody.pick({ pinStorage: true }), { pinStorage: given })
    try {
      return data(await runAction(request, { kind: 'service.create', draft, pinStorage }))
    } catch (error) {
      throw toRestError(error)
    }
  },
}

/** Removes the `draft.` prefix from an error's field name, because the REST body has no `draft` wrapper. */
function toRestError(error: unknown): unknown {
  if (!(error instanceof AppError) || error.field === undefined) return error
  return atField(error, error.field.replace(/^(?:action\.)?draft\./, ''))
}

const flag = z
  .string()
  .default('false')
  .transform((text) => !/^(?:0|false|no)$/i.test(text))
const logsQuery = connectionQuery.extend({
  tail: z.string().optional(),
  since: z.string().default(''),
  follow: flag,
  timestamps: flag,
})

export const logs: Handler = {
  query: logsQuery,
  result: 'text',
  async run(request) {
    const { client, param, signal } = request
    const { tail, since, follow, timestamps } = parseQuery(logsQuery, request)
    const connectionId = await resolveConnection(request)
    // The log stream needs the service's ID. Look it up before streaming starts, so that an unknown service
    // still gets a normal error response.
    const { id } = await client.services.get({ connectionId, service: param('service') }, { signal })
    const range = { ...(tail !== undefined && { tail: parseTail(tail) }), ...(since !== '' && { since }) }
    const items = client.logs.read(
      { connectionId, target: { kind: 'service', id }, follow, ...range },
      { signal },
    )
    return { kind: 'text', chunks: formatLogs(items, timestamps) }
  },
}

/** Parses the `tail` parameter. The `logs.read` method checks later that the number is in range. */
function parseTail(text: string): 'all' | number {
  if (text === 'all') return text
  if (/^-?\d+$/.test(text)) return Number(text)
  throw new AppError('input.invalid', 'Enter a whole number or "all".', { field: 'tail' })
}

/** Formats logs as plain text. Messages from Swarmdeck itself are prefixed with #. */
async function* formatLogs(items: AsyncIterable<LogItem>, timestamps: boolean): AsyncGenerator<string> {
  for await (const item of items) {
    if (item.kind === 'lines') {
      yield item.lines
        .map((line) => `${timestamps ? `${line.at} ` : ''}${line.text}${line.cut ? truncationMarker : ''}\n`)
        .join('')
    } else if (item.kind === 'note') yield `# ${item.text}\n`
    else if (item.kind === 'unreadable') yield `# ${item.text}\n# ${item.command}\n`
  }
}
