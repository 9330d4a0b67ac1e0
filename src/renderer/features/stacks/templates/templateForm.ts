// Validates the template form and provides its defaults.
// The defaults include an unused name, free ports and random passwords. The default node has the most free disk
// space.
import { defaultDomain } from '#shared/apps/newAppDefaults.ts'
import { domainName } from '#shared/model/apps/proxy.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { stackName } from '#shared/model/swarm/stack.ts'
import { checkMinLength, type TemplateEntry } from '#shared/model/apps/template.ts'
import { findDataNodes } from '../../storage/findDataNodes.ts'
import { randomText } from '#shared/util/randomText.ts'

/** Returns a key for the template that is unique across all catalogs. */
export const templateKey = ({ catalogue, id }: Pick<TemplateEntry, 'catalogue' | 'id'>): string =>
  catalogue === '' ? id : `${catalogue}#${id}`

export interface TemplateTarget {
  readonly nodes: readonly SwarmNode[]
  readonly services: ReadonlyArray<Pick<Service, 'ports' | 'stack' | 'image' | 'labels'>>
  /** Free disk space in bytes, by node ID. Nodes without metrics have no entry. */
  readonly freeDisk: ReadonlyMap<string, number>
}

export interface TemplateForm {
  readonly stack: string
  readonly domain: string
  readonly node: string
  /**
   * Whether to publish a port for an app that has a domain. An app without a domain always publishes a port.
   */
  readonly isPublished: boolean
  readonly port: number | string
  readonly values: Readonly<Record<string, string>>
}

const portsOf = (services: TemplateTarget['services']): Set<number | null> =>
  new Set(services.flatMap(({ ports }) => ports.map(({ published }) => published)))

export function createDefaultForm(template: TemplateEntry, target: TemplateTarget): TemplateForm {
  const { services } = target
  const usedPorts = portsOf(services)
  const reserveFreePort = (from: number): number => {
    let port = from
    while (usedPorts.has(port)) port += 1
    usedPorts.add(port)
    return port
  }
  const stacks = new Set(services.map(({ stack }) => stack))
  const base =
    template.id
      .toLowerCase()
      .match(/[a-z0-9]+/g)
      ?.join('-') ?? 'stack'
  let stack = base
  for (let next = 2; stacks.has(stack); next += 1) stack = `${base}-${next}`
  return {
    stack,
    domain: template.site === null ? '' : defaultDomain(stack, services),
    node: findDataNodes(template.place, target)[0]?.hostname ?? '',
    isPublished: false,
    port: template.site === null ? '' : reserveFreePort(template.site.port),
    values: Object.fromEntries(
      template.fields.map(({ name, of, value }) => [
        name,
        of === 'password'
          ? randomPassword()
          : of === 'port'
            ? String(reserveFreePort(Number(value) || 20_000))
            : value,
      ]),
    ),
  }
}

/** Returns error messages by field. */
export function validateTemplateForm(
  template: TemplateEntry,
  form: TemplateForm,
  { services }: Pick<TemplateTarget, 'services'>,
): Readonly<Record<string, string>> {
  const errors: Record<string, string> = {}
  const usedPorts = portsOf(services)
  const name = stackName.safeParse(form.stack)
  if (!name.success) errors['stack'] = name.error.issues[0]?.message ?? 'Enter a name.'
  else if (services.some(({ stack }) => stack === name.data))
    errors['stack'] = `A stack named ${name.data} already exists.`
  const domain = domainName.safeParse(form.domain)
  if (!domain.success) errors['domain'] = domain.error.issues[0]?.message ?? 'Enter a domain.'
  if (template.place !== null && form.node === '') errors['node'] = 'Choose a node.'
  // Also marks the port as used, so that entering the same port in two fields is an error.
  const validatePort = (input: number | string): string | null => {
    const port = Number(input)
    if (!(port >= 1 && port <= 65_535)) return 'Enter a port from 1 to 65535.'
    let free = port
    while (usedPorts.has(free)) free += 1
    usedPorts.add(port)
    return free === port ? null : `Port ${port} is in use. Port ${free} is available.`
  }
  const port = isReachedByPort(template, form) ? validatePort(form.port) : null
  if (port !== null) errors['port'] = port
  for (const field of template.fields) {
    const value = form.values[field.name] ?? ''
    const problem =
      field.of === 'port'
        ? validatePort(value)
        : field.required && value === ''
          ? 'Enter a value.'
          : checkMinLength(field, value)
    if (problem !== null) errors[field.name] = problem
  }
  return errors
}

export const isReachedByPort = ({ site }: TemplateEntry, { domain, isPublished }: TemplateForm): boolean =>
  site !== null && (domain === '' || isPublished)

const passwordAlphabet = 'ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz23456789'

/** Generates 20 random characters (about 116 bits of entropy), excluding easily confused ones such as O and 0. */
export const randomPassword = (): string => randomText(passwordAlphabet, 20)
