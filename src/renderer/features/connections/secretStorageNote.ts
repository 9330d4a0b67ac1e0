// Tells the user whether passwords, tokens and webhook URLs are saved across restarts.
import { useQuery } from '@tanstack/react-query'
import { useClient } from '#api/ApiProvider.tsx'
import { appInfoQuery } from '#api/queries.ts'

/** A note to show next to a secret field. Empty while loading. */
export const useSecretStorageNote = (): string =>
  describeSecretStorage(useQuery(appInfoQuery(useClient())).data?.secrets ?? null)

export function describeSecretStorage(
  secrets: { readonly persistent: boolean; readonly reason: string | null } | null,
): string {
  if (secrets === null) return ''
  if (secrets.persistent) return 'Will be stored encrypted.'
  return ['Kept only until Swarmdeck closes.', secrets.reason ?? ''].join(' ').trim()
}
