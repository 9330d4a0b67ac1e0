// Pagination for lists: `?limit=N`, then `?limit=N&after=NEXT`.
import { AppError } from '../../../shared/errors.ts'
import { recordOf, textOf } from '../../../shared/util/json.ts'
import type { RestResponse } from './response.ts'

/**
 * Returns the response unchanged if it is not a list or if neither parameter is set.
 * @throws AppError `input.invalid`
 */
export function pageOf(answer: RestResponse, query: URLSearchParams): RestResponse {
  const [limit, after] = [query.get('limit'), query.get('after')]
  if (answer.kind !== 'data' || !Array.isArray(answer.data) || (limit === null && after === null))
    return answer
  const all: readonly unknown[] = answer.data
  const most = limit === null ? all.length : Number(limit)
  if (limit !== null && !/^[1-9]\d*$/.test(limit))
    throw new AppError('input.invalid', 'Enter a whole number of 1 or more.', { field: 'limit' })
  const from = after === null ? 0 : all.findIndex((item, at) => keyOf(item, at) === after) + 1
  if (after !== null && from === 0)
    throw new AppError('input.invalid', `${after} is no longer in this list.`, {
      field: 'after',
      hint: 'Start again from the first page, without the after parameter.',
    })
  const data = all.slice(from, from + most)
  if (from + most >= all.length) return { ...answer, data }
  return { ...answer, data, extra: { ...answer.extra, next: keyOf(data.at(-1), from + most - 1) } }
}

/** An item's cursor is its ID, falling back to its name and then to its position. */
function keyOf(item: unknown, at: number): string {
  const { id, name } = recordOf(item)
  return textOf(id) || textOf(name) || String(at + 1)
}
