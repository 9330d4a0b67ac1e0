// Keeps a stack's copy from receiving the original's requests.
import { getProxyNetwork } from '#shared/apps/appAddress.ts'
import { DOMAINS_LABEL, toRouterName } from '#shared/compose/projectDomains.ts'
import { readDefinitions, splitList, toLocalName } from '#shared/network/traefikDefinitions.ts'
import type { LiveStack } from '#core/compose/export/deployedObjectSchemas.ts'
import { withoutRoute } from '#core/proxy/traefikLabels.ts'
import { containersOf, type CopyContext } from './copyContext.ts'

type Labels = Record<string, string>

const DOMAIN = /(?:[a-z\d-]+\.)+[a-z][a-z\d-]*/gi
const HOST_MATCHER = /\bHost(?:SNI|Header)?\s*\([^)*]*\)/gi
const QUOTED_HOST = /(?<=[`"])[\w.-]+(?=[`"])/g
const RULE_KEY = /^traefik\.(http|tcp)\.routers\.[^.]+\.rule$/i
/** The labels and variables of Caddy, nginx-proxy and Traefik 1. */
const OTHER_PROXY_SETTING =
  /^(?:caddy(?:_\d+)?|VIRTUAL_HOST|LETSENCRYPT_HOST|traefik\.(?:[^.=]+\.)?frontend\.rule)=(.*)/

const labelSetsOf = (stack: LiveStack): Labels[] => [
  ...stack.services.map(({ Spec }) => Spec.Labels),
  ...containersOf(stack).map(({ Labels }) => Labels),
]
const findHosts = (rule: string): string[] => rule.match(HOST_MATCHER)?.join().match(QUOTED_HOST) ?? []
const toDnsLabel = (name: string): string => name.toLowerCase().replace(/[^a-z\d]+/g, '-')

/** A domain that the user gave to a project's service is a setting of that stack only. */
export function withoutProjectRoutes(live: LiveStack, warnings: Set<string>): LiveStack {
  const stack = structuredClone(live)
  for (const { Spec } of stack.services) {
    const domains = Spec.Labels[DOMAINS_LABEL]
    if (domains === undefined) continue
    warnings.add(
      `The copy does not get ${domains}. To reach its service, publish a port or add Traefik labels.`,
    )
    const name = getProxyNetwork(Spec.Labels)
    const id = stack.networks.find(({ Name }) => Name === name)?.Id
    Spec.Labels = withoutRoute(toRouterName(Spec.Name), Spec.Labels).labels
    // With an alias, the project's own file attached the service.
    Spec.TaskTemplate.Networks = Spec.TaskTemplate.Networks.filter(
      ({ Target, Aliases }) => Aliases.length > 0 || (Target !== id && Target !== name),
    )
  }
  return stack
}

/** Maps each domain of the original to a subdomain for the copy. */
export function mapDomains({ original, name }: CopyContext): Map<string, string> {
  const labels = labelSetsOf(original).flatMap((each) => Object.entries(each))
  const settings = [
    ...labels.map((pair) => pair.join('=')),
    ...containersOf(original).flatMap(({ Env }) => Env),
  ]
  const domains = [
    ...labels.flatMap(([key, rule]) => (RULE_KEY.test(key) ? findHosts(rule) : [])),
    ...settings.flatMap((line) => OTHER_PROXY_SETTING.exec(line)?.[1]?.match(DOMAIN) ?? []),
  ]
  let prefix = toDnsLabel(name)
  while (domains.some((domain) => domains.includes(`${prefix}.${domain}`))) prefix += '-copy'
  return new Map(domains.map((domain) => [domain, `${prefix}.${domain}`]))
}

/** Returns a function that rewrites the labels of one service. `rewrite` applies to values without a rule of their own. */
export function createLabelRewriter(context: CopyContext, rewrite: (text: string) => string) {
  const prefix = toDnsLabel(context.name)
  const domains = mapDomains(context)
  const definitions = labelSetsOf(context.original).flatMap(readDefinitions)

  const rewriteRule = (key: string, rule: string): string => {
    const moved = rule.replace(HOST_MATCHER, (matcher) =>
      matcher.replace(QUOTED_HOST, (host) => domains.get(host) ?? host),
    )
    const hosts = [...new Set(findHosts(moved))]
    if (!rule.includes('!') && rule.split('||').every((part) => findHosts(part).length > 0)) return moved
    // The rule may match any domain, so it is limited to the copy's domains.
    const matcher = /^traefik\.tcp/i.test(key) ? 'HostSNI' : 'Host'
    if (hosts.length === 0) {
      hosts.push(`${prefix}.invalid`)
      context.warnings.add(
        `A route has no fixed domain. Replace ${prefix}.invalid with a domain for the copy.`,
      )
    }
    return `(${hosts.map((host) => `${matcher}(\`${host}\`)`).join(' || ')}) && (${moved})`
  }
  const rewriteValue = (key: string, value: string): string => {
    if (RULE_KEY.test(key)) return rewriteRule(key, value)
    const kind = /^traefik\..*\.(service|middlewares)$/i.exec(key)?.[1]?.toLowerCase()
    if (kind === undefined) return rewrite(value)
    const isDefinedHere = (reference: string) =>
      definitions.some(({ section, name }) => section.startsWith(kind) && name === toLocalName(reference))
    return splitList(value)
      .map((each) => (isDefinedHere(each) ? `${prefix}-${each}` : each))
      .join(',')
  }
  return (labels: Labels): Labels =>
    Object.fromEntries(
      Object.entries(labels).flatMap(([key, value]) => {
        // A UDP router takes a whole entry point, and `tls.domains` would request the original's certificate.
        if (/^traefik\.(udp\.|.*\.tls\.domains)/i.test(key)) {
          context.changes.add(`The label ${key} is removed.`)
          return []
        }
        return [[key.replace(/^traefik\.(http|tcp)\.\w+\./i, `$&${prefix}-`), rewriteValue(key, value)]]
      }),
    )
}
