// Parses the options of `up` that set the addresses of a project's services.
import type { DomainChanges } from '#shared/compose/projectDomains.ts'
import type { Terminal } from './terminal.ts'

const CHOICE_PATTERN = /^services\.([^=]+?)\.address\.(\w+)=(.*)$/s

export const isAddressChoice = (choice: string): boolean => CHOICE_PATTERN.test(choice)

export function parseAddresses(
  domainFlags: readonly string[],
  choices: readonly string[],
  invalid: (message: string) => Error,
): DomainChanges {
  const changes = new Map<string, DomainChanges[string]>()
  const change = (service: string, fields: DomainChanges[string]) =>
    changes.set(service, { ...changes.get(service), ...fields })
  for (const value of domainFlags) {
    const [, service, port, names] = /^([^:=]+)(?::(\d+))?=(.+)$/.exec(value) ?? []
    if (service === undefined || names === undefined)
      throw invalid(
        '--domain needs a service and a domain, as in web=shop.example.com or api:8000=shop.example.com/api.',
      )
    if (port) change(service, { port: Number(port) })
    if (names === 'none') change(service, { domains: [] })
    else
      for (const address of names.split(',')) {
        const [, domain = '', path = ''] = /^([^/]*)(?:\/?|(.*))$/s.exec(address) ?? []
        const { domains = [], path: earlierPath } = changes.get(service) ?? {}
        if (domains.length > 0 && earlierPath !== path)
          throw invalid(`All domains of ${service} need the same path.`)
        change(service, { domains: [...domains, domain], path })
      }
  }
  for (const choice of choices) {
    const [, service = '', option, value = ''] = CHOICE_PATTERN.exec(choice) ?? []
    const [, name, text = ''] = /^([^:]+):(.*)$/s.exec(value) ?? []
    if (option === 'user' && value !== '') change(service, { user: value === 'none' ? '' : value })
    else if (option === 'redirect' && ['on', 'off'].includes(value))
      change(service, { redirect: value === 'on' })
    else if (option === 'header' && value === 'none') change(service, { headers: {} })
    else if (option === 'header' && name !== undefined)
      change(service, { headers: { ...changes.get(service)?.headers, [name]: text.trim() } })
    else
      throw invalid(
        `The choices under services.${service}.address are user=NAME, redirect=on or off, and header=NAME:VALUE.`,
      )
  }
  return Object.fromEntries(changes)
}

/** A password is never an argument, because other users can read the arguments of a process. */
export const withPasswords = (changes: DomainChanges, env: Terminal['env']): DomainChanges =>
  Object.fromEntries(
    Object.entries(changes).map(([service, change]) => [
      service,
      change.user ? { ...change, password: env['SWARMDECK_SITE_PASSWORD'] } : change,
    ]),
  )
