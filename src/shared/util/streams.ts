import { AppError } from '../errors.ts'

/** Returns the first value of a stream. */
export async function firstOf<T>(stream: AsyncIterable<T>): Promise<T> {
  for await (const value of stream) return value
  throw new AppError('cancelled', 'The request was canceled.')
}

/** Reads a stream to its end and returns the final value. */
export async function lastOf<T extends object>(stream: AsyncIterable<T>): Promise<T> {
  let last: T | undefined
  for await (const value of stream) last = value
  if (last === undefined) throw new AppError('internal', 'The stream closed without a result.')
  return last
}
