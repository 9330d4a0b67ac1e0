// Turns a template and form values into stack files. Services with volumes get a placement constraint for
// the chosen node. The app's website is exposed on a domain or a published port.
import { isMap, isScalar, isSeq, parseDocument, Scalar, type Document } from 'yaml'
import { noAddress } from '#shared/apps/appAddress.ts'
import { routeLabels, type Proxy } from '#core/proxy/traefikLabels.ts'
import { routerLabelPrefix } from '#shared/apps/appAddress.ts'
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { checkMinLength, type TemplateAnswers } from '#shared/model/apps/template.ts'
import { digestOf, type Site, type Template } from './template.ts'
import { withDatabaseDnsrr } from './databaseEndpoints.ts'
import { withLogLimits } from './logLimits.ts'
import { pickReachableAddress, toUrlHost } from '#shared/network/reachableAddress.ts'
import { pinTemplate } from '../storageNode/pinStack.ts'
import { orderSiteNodes } from './siteNodes.ts'
import { translateTemplate } from './translateTemplate.ts'

export interface TemplateTarget {
  readonly nodes: readonly SwarmNode[]
  /** The services outside this stack. The template must avoid the ports that they publish. */
  readonly services: readonly Pick<Service, 'ports'>[]
  /** Null if the swarm has no Traefik, or if no domain was entered. */
  readonly proxy: Proxy | null
  /** If true, the services get no log limit, because the limit would replace the cluster's log driver. */
  readonly hasCustomLogDriver?: boolean | undefined
}

interface FillOptions {
  readonly stack: string
  readonly answers: TemplateAnswers
  /** Variables of the stack's last deploy, if this is a template update. */
  readonly previousValues: Readonly<Record<string, string>>
  /** The Compose file that the template last generated, if this is a template update. */
  readonly previousCompose?: string
}

/**
 * Throws AppError `input.invalid` if a required node or port is missing, or if a domain is set but the swarm has no
 * Traefik. Errors from `template.render` are passed on.
 */
export async function fillTemplate(
  template: Template,
  { stack, answers, previousValues, previousCompose }: FillOptions,
  { nodes, services, proxy, hasCustomLogDriver }: TemplateTarget,
  signal: AbortSignal,
): Promise<StackSource> {
  const { entry } = template
  const node = nodes.find(({ hostname }) => hostname === answers.node)
  if (entry.place !== null && node === undefined)
    throw new AppError('input.invalid', 'Choose a node for the data.', { field: 'node' })
  if (answers.domain !== '' && proxy === null)
    throw new AppError(
      'input.invalid',
      `The domain ${answers.domain} needs Traefik, which is not running in this swarm. Traefik is a reverse proxy that routes domains to services.`,
      {
        field: 'domain',
        hint: 'Set up Traefik first, or leave the domain empty.',
      },
    )
  if (entry.site !== null && answers.domain === '' && answers.port === null)
    throw new AppError('input.invalid', `Without a domain, ${entry.name} needs a port.`, { field: 'port' })
  for (const field of entry.fields) {
    const problem = checkMinLength(field, answers.values[field.name] ?? '')
    if (problem !== null)
      throw new AppError('input.invalid', `${field.label} is too short.`, {
        field: field.name,
        hint: problem,
      })
  }
  const usedPorts = new Set(services.flatMap(({ ports }) => ports.map(({ published }) => published)))
  if (answers.port !== null) usedPorts.add(answers.port)
  const freePort = (from: number): number => {
    let free = from
    while (usedPorts.has(free)) free += 1
    usedPorts.add(free)
    return free
  }
  const reachable = pickReachableAddress(orderSiteNodes(nodes, answers.node), () => true, true)
  const rendered = await template.render(
    { answers, previousValues, address: reachable ? toUrlHost(reachable) : '', freePort },
    signal,
  )
  const translated = translateTemplate(rendered, {
    stack,
    isBuiltIn: entry.catalogue === '',
    previousCompose,
  })
  const adapted = pinTemplate(translated, stack, answers.node)
  const exposed = withSites(
    hasCustomLogDriver ? adapted : withLogLimits(adapted),
    stack,
    rendered.sites,
    proxy,
  )
  const source = withDatabaseDnsrr(exposed, previousCompose)
  const storedFields = entry.fields.filter(({ of }) => of !== 'password').map(({ name }) => name)
  // Do not record the template for a Git-based stack, because that stack is updated from its repository.
  if (source.git !== undefined) return source
  return {
    ...source,
    template: {
      catalogue: entry.catalogue,
      id: entry.id,
      name: entry.name,
      version: entry.version,
      digest: template.digest,
      answers: {
        ...answers,
        values: Object.fromEntries(
          Object.entries(answers.values).filter(([name]) => storedFields.includes(name)),
        ),
      },
      compose: source.files.find(({ path }) => path === source.compose[0])?.text ?? '',
      files: Object.fromEntries(source.files.map(({ path, text }) => [path, digestOf(text)])),
    },
  }
}

/** Adds Traefik labels and published ports to the services that serve the sites. */
function withSites(
  source: StackSource,
  stack: string,
  sites: readonly Site[],
  proxy: Proxy | null,
): StackSource {
  if (sites.length === 0) return source
  const files = source.files.map((file) => {
    if (!source.compose.includes(file.path)) return file
    const document = parseDocument(file.text)
    const sitesInFile = sites.filter(({ service }) => document.hasIn(['services', service]))
    if (sitesInFile.length === 0) return file
    for (const site of sitesInFile) {
      const siblings = sitesInFile.filter(({ service }) => service === site.service)
      const name = routerName(stack, site, siblings.indexOf(site))
      if (site.domain !== '' && proxy !== null) addRoute(document, site, proxy, name, siblings.length > 1)
      if (site.published !== null) publishPort(document, site, site.published)
    }
    return { ...file, text: document.toString({ lineWidth: 0, flowCollectionPadding: false }) }
  })
  return { ...source, files }
}

const routerName = (stack: string, { service }: Site, index: number): string =>
  `${stack}-${service}${index === 0 ? '' : `-${index + 1}`}`.toLowerCase().replaceAll(/[^a-z0-9-]+/g, '-')

/**
 * Adds the site's Traefik labels and attaches the site's Swarm service to Traefik's network. If the Swarm
 * service has multiple routers, each router needs a `.service` label. Otherwise, Traefik cannot tell which
 * port to use.
 */
function addRoute(
  document: Document,
  { service, port, path, domain }: Site,
  proxy: Proxy,
  name: string,
  hasMultipleRouters: boolean,
): void {
  const address = { ...noAddress, domains: [domain], path }
  const labels = routeLabels(name, { address, login: '', port }, proxy)
  if (hasMultipleRouters) {
    labels[`${routerLabelPrefix(name)}.service`] = name
    if (proxy.plainEntryPoint !== null) labels[`${routerLabelPrefix(name)}-http.service`] = name
  }
  const yamlPath = ['services', service, 'deploy', 'labels']
  const existing = document.getIn(yamlPath)
  for (const [key, value] of Object.entries(labels)) {
    // Escape dollar signs so that Compose does not interpolate them.
    const text = value.replaceAll('$', '$$$$')
    if (isSeq(existing)) {
      const isSame = (item: unknown): boolean => isScalar(item) && String(item.value).startsWith(`${key}=`)
      existing.items = existing.items.filter((item) => !isSame(item))
      existing.add(document.createNode(`${key}=${text}`))
    } else document.setIn([...yamlPath, key], text)
  }
  if (proxy.network === '') return
  attachNetwork(document, ['services', service, 'networks'], proxy.network)
  document.setIn(['networks', proxy.network], document.createNode({ external: true }))
}

function attachNetwork(document: Document, yamlPath: readonly string[], network: string): void {
  const existing = document.getIn(yamlPath)
  if (isMap(existing)) existing.set(network, null)
  else if (isSeq(existing)) {
    if (!existing.items.some((item) => isScalar(item) && item.value === network))
      existing.add(document.createNode(network))
  } else document.setIn(yamlPath, document.createNode(['default', network]))
}

function publishPort(document: Document, { service, port }: Site, published: number): void {
  const yamlPath = ['services', service, 'ports']
  const existing = document.getIn(yamlPath)
  if (isSeq(existing)) {
    const isSame = (item: unknown): boolean =>
      isScalar(item) && new RegExp(`(?:^|:)${port}(?:/tcp)?$`).test(String(item.value))
    existing.items = existing.items.filter((item) => !isSame(item))
  }
  // Quote the port mapping, because YAML 1.1 parses values such as 22:22 as base-60 numbers.
  const pair = new Scalar(`${published}:${port}`)
  pair.type = 'QUOTE_SINGLE'
  if (isSeq(existing)) existing.add(pair)
  else document.setIn(yamlPath, document.createNode([pair]))
}
