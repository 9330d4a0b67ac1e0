// The values of the domain fields, and the options for a plan that they stand for.
import { domainOptions, type DomainOptions } from '../../../shared/compose/projectDomains.ts'
import { validate, type Validated } from '../../ui/form/validation.ts'

export interface DomainRow {
  /** The service's name in the file. */
  readonly service: string
  /** The domains, with commas or spaces between them. */
  readonly text: string
  /** Empty for the port from the project's files. */
  readonly port: number | string
}

export interface DomainValues {
  readonly rows: readonly DomainRow[]
  readonly email: string
}

export const TYPING_DELAY_MS = 600

export const splitDomains = (text: string): string[] =>
  text
    .toLowerCase()
    .split(/[\s,]+/)
    .filter(Boolean)

/** @param routed the services that have a domain now, and lose it unless a row has one */
export function toDomainOptions(
  { rows, email }: DomainValues,
  routed: readonly string[] = [],
): Validated<DomainOptions> {
  const domains = Object.fromEntries(
    [...routed.map((service) => ({ service, text: '', port: '' })), ...rows].map(
      ({ service, text, port }) => [service, { domains: splitDomains(text), port: port || undefined }],
    ),
  )
  return validate(domainOptions, { domains, email: email.trim() || undefined })
}
