// State and validation for the form that describes an NFS or CIFS share.
import { share as shareSchema, sharePassword, type Share } from '#shared/model/data/networkShare.ts'
import { parseShareAddress } from '#shared/storage/parseShareAddress.ts'

export interface ShareForm {
  readonly kind: 'nfs' | 'cifs' | 'local'
  readonly server: string
  readonly path: string
  readonly share: string
  readonly user: string
  readonly password: string
  readonly domain: string
  readonly nfsVersion: string
  readonly cifsVersion: string
  readonly readOnly: boolean
  readonly retry: 'hard' | 'soft'
  readonly extra: string
}

export const emptyShare: ShareForm = {
  kind: 'nfs',
  server: '',
  path: '',
  share: '',
  user: '',
  password: '',
  domain: '',
  nfsVersion: '4',
  cifsVersion: 'auto',
  readOnly: false,
  retry: 'hard',
  extra: '',
}

export const toShareForm = (share: Share): ShareForm =>
  share.kind === 'nfs'
    ? { ...emptyShare, ...share, nfsVersion: share.version }
    : { ...emptyShare, ...share, cifsVersion: share.version }

/** Splits a full share address into form fields. Returns null if the text is not an address. */
export function fieldsFromAddress(text: string): Partial<ShareForm> | null {
  const parsed = parseShareAddress(text)
  if (parsed === null) return null
  const { version, ...fields } = parsed
  if (version === undefined) return fields
  return fields.kind === 'nfs' ? { ...fields, nfsVersion: version } : { ...fields, cifsVersion: version }
}

export type ParsedShareForm =
  | { readonly share: Share; readonly password: string }
  | { readonly errors: Readonly<Record<string, string>> }

/**
 * Returns the parsed share, or error messages by field. For a local volume, there is no share to parse, so
 * the result is `{ errors: {} }`.
 */
export function parseShareForm(form: ShareForm): ParsedShareForm {
  const { kind, server, path, share, user, domain, readOnly, retry, extra } = form
  if (kind === 'local') return { errors: {} }
  const parsed = shareSchema.safeParse(
    kind === 'nfs'
      ? { kind, server, path, version: form.nfsVersion, readOnly, retry, extra }
      : { kind, server, share, user, domain, version: form.cifsVersion, readOnly, extra },
  )
  const password = sharePassword.safeParse(form.password)
  if (parsed.success && password.success) return { share: parsed.data, password: password.data }
  const issues = [
    ...(parsed.error?.issues ?? []),
    ...(password.error?.issues.map((issue) => ({ ...issue, path: ['password'] })) ?? []),
  ]
  return { errors: Object.fromEntries(issues.map((issue) => [String(issue.path[0] ?? ''), issue.message])) }
}
