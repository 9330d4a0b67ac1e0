// Separate from errors.ts, so that entry points and workers can use it without loading zod.
export const errorMessage = (error: unknown): string =>
  error instanceof Error ? error.message : String(error)
