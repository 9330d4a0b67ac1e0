import { AppError } from '#shared/errors.ts'

export const isNotFound = (error: unknown): error is AppError & { readonly code: 'engine.notFound' } =>
  error instanceof AppError && error.code === 'engine.notFound'

/**
 * Returns null if the object does not exist. Do not wrap a request that creates or updates an object: Docker
 * also returns 404 if the spec names a missing network or image.
 */
export async function orNull<T>(request: Promise<T>): Promise<T | null> {
  try {
    return await request
  } catch (error) {
    if (isNotFound(error)) return null
    throw error
  }
}
