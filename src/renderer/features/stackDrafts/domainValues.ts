// The values of the address fields, and the options for a plan that they stand for.
import { domainOptions, type DomainOptions } from '#shared/compose/projectDomains.ts'
import { validate, type Validated } from '#ui/form/validation.ts'
import { checkLogin, toAddress, type AddressValues } from '../addresses/addressValues.ts'

export interface DomainRow extends AddressValues {
  /** The service's name in the file. */
  readonly service: string
  /** Empty for the port from the project's files. */
  readonly port: number | string
}

export interface DomainValues {
  readonly rows: readonly DomainRow[]
  readonly email: string
}

export const TYPING_DELAY_MS = 600

/** @param routed by service, the current address. The service loses it unless a row has one. */
export function toDomainOptions(
  { rows, email }: DomainValues,
  routed: readonly DomainRow[] = [],
): Validated<DomainOptions> {
  const domains = Object.fromEntries<object>([
    ...routed.map(({ service }) => [service, { domains: [] }] as const),
    ...rows.map((row) => [row.service, { ...toAddress(row), port: row.port || undefined }] as const),
  ])
  const checks = rows.flatMap((row) =>
    Object.entries(checkLogin(row, routed.find(({ service }) => service === row.service)?.user)).map(
      ([field, message]) => [`domains.${row.service}.${field}`, message] as const,
    ),
  )
  return validate(domainOptions, { domains, email: email.trim() || undefined }, Object.fromEntries(checks))
}
