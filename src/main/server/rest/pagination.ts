// Pagination for lists: `?limit=N`, then `?limit=N&after=NEXT`.
import { AppError } from '../../../shared/errors.ts'
import { recordOf, textOf } from '../../../shared/util/json.ts'
import type { RestResponse } from './response.ts'

/**
 * Returns the response unchanged if it is not a list or if neither parameter is set.
 * @throws AppError `input.invalid`
 */
export function paginate(response: RestResponse, query: URLSearchParams): RestResponse {
  const [limit, after] = [query.get('limit'), query.get('after')]
  if (response.kind !== 'data' || !Array.isArray(response.data) || (limit === null && after === null))
    return response
  const all: readonly unknown[] = response.data
  const pageSize = limit === null ? all.length : Number(limit)
  if (limit !== null && !/^[1-9]\d*$/.test(limit))
    throw new AppError('input.invalid', 'Enter a whole number of 1 or more.', { field: 'limit' })
  const from = after === null ? 0 : all.findIndex((item, index) => cursorOf(item, index) === after) + 1
  if (after !== null && from === 0)
    throw new AppError('input.invalid', `${after} is no longer in this list.`, {
      field: 'after',
      hint: 'Start again from the first page, without the after parameter.',
    })
  const data = all.slice(from, from + pageSize)
  if (from + pageSize >= all.length) return { ...response, data }
  return { ...response, data, extra: { ...response.extra, next: cursorOf(data.at(-1), from + pageSize - 1) } }
}

/** An item's cursor is its ID, falling back to its name and then to its position. */
function cursorOf(item: unknown, index: number): string {
  const { id, name } = recordOf(item)
  return textOf(id) || textOf(name) || String(index + 1)
}
