// The status of the renderer's connection to the backend.
import type { AppErrorData } from '#shared/errors.ts'

export type TransportStatus =
  /** The initial connection is in progress. */
  | { readonly state: 'connecting' }
  | { readonly state: 'open' }
  /** Reconnecting. `nextTryAt` is set if a retry is scheduled. */
  | { readonly state: 'lost'; readonly nextTryAt: string | null }
  /** The token is missing or invalid, so retrying cannot help. */
  | { readonly state: 'refused'; readonly error: AppErrorData }
