// Makes an app trust forwarded headers while Traefik routes to it. The settings are service variables, because
// a domain can be added or removed without a new build.
import type { AppRecord } from '#shared/apps/appStateLabels.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'

/** The frameworks of other languages either read the headers by default or have no such variable. */
const PROXY_VARIABLES: Partial<Record<AppRecord['type'], readonly string[]>> = {
  python: ['FORWARDED_ALLOW_IPS=*'],
  // The generated Dockerfile makes Apache read this variable.
  php: ['TRUST_FORWARDED_PROTO=true'],
  dotnet: ['ASPNETCORE_FORWARDEDHEADERS_ENABLED=true'],
  java: ['SERVER_FORWARD_HEADERS_STRATEGY=native', 'QUARKUS_HTTP_PROXY_PROXY_ADDRESS_FORWARDING=true'],
}

/** Lists the variables that Swarmdeck added. It is a container label, so that a promoted canary keeps it. */
const ADDED_LABEL = 'swarmdeck.app.proxy-variables'

/** Returns the variables that Swarmdeck added, as `NAME=value`. */
export const readProxyVariables = (spec: RawSpec): string[] =>
  spec.TaskTemplate.ContainerSpec?.Labels?.[ADDED_LABEL]?.split(' ') ?? []

/** Never changes a variable that the user has set, on the service or in an edited Dockerfile. */
export function withProxyVariables(
  spec: RawSpec,
  { type, dockerfile = '' }: Pick<AppRecord, 'type' | 'dockerfile'>,
  isRouted: boolean,
): RawSpec {
  const { ContainerSpec: container } = spec.TaskTemplate
  const env = container?.Env ?? []
  const previous = readProxyVariables(spec)
  // An app still needs its variables after its generated Dockerfile is saved to the repository.
  const candidates = type === 'dockerfile' ? previous : (PROXY_VARIABLES[type] ?? [])
  const isUserDefined = (variable: string): boolean => {
    const [name = ''] = variable.split('=')
    return (
      dockerfile.split(/[\s=]/).includes(name) ||
      env.some((line) => line.split('=')[0] === name && !previous.includes(line))
    )
  }
  const added = isRouted ? candidates.filter((variable) => !isUserDefined(variable)) : []
  if (added.length === 0 && previous.length === 0) return spec
  // Keep the order of the variables and labels, so that an unchanged app is not restarted.
  const Env = [
    ...env.filter((line) => added.includes(line) || !previous.includes(line)),
    ...added.filter((line) => !env.includes(line)),
  ]
  const Labels: Record<string, string> = { ...container?.Labels, [ADDED_LABEL]: added.join(' ') }
  if (added.length === 0) delete Labels[ADDED_LABEL]
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...container, Env, Labels } } }
}
