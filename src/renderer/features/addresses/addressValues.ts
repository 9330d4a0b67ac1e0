// The values of the address form. Drafts store them, so all but `text` are optional.
import type { AppAddress } from '#shared/apps/appAddress.ts'
import type { KeyValue } from '#ui/form/KeyValueEditor.tsx'
import type { Checks } from '#ui/form/validation.ts'

export interface AddressValues {
  /** The domains, with commas or spaces between them. */
  readonly text: string
  readonly path?: string
  readonly redirect?: boolean
  /** Undefined for a public address. */
  readonly user?: string | undefined
  /** Empty keeps the current password. */
  readonly password?: string
  readonly headers?: readonly KeyValue[]
}

export const splitDomains = (text: string): string[] => [...new Set(text.toLowerCase().match(/[^\s,]+/g))]

export const toAddressValues = ({ domains, path, redirect, user, headers }: AppAddress): AddressValues => ({
  text: domains.join(', '),
  path,
  redirect,
  user: user || undefined,
  password: '',
  headers: Object.entries(headers).map(([key, value]) => ({ key, value })),
})

export function toAddress(values: AddressValues): AppAddress & { readonly password: string } {
  const { text, path = '', redirect = false, user = '', password = '', headers = [] } = values
  const domains = splitDomains(text)
  return {
    domains,
    path,
    user,
    password: user && password,
    headers: Object.fromEntries(
      headers.filter(({ key }) => key !== '').map(({ key, value }) => [key, value]),
    ),
    redirect: redirect && domains.length > 1,
  }
}

/** @param savedUser the user who already has a password */
export function checkLogin({ text, user, password }: AddressValues, savedUser: string | undefined): Checks {
  if (user === undefined || splitDomains(text).length === 0) return {}
  return {
    user: user.trim() === '' && 'Enter a user name.',
    password: !password && user.trim() !== savedUser && 'Enter a password.',
  }
}
