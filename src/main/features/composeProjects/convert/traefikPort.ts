// Without a port label, Traefik's Docker provider uses a container's lowest exposed port. Swarm ignores `expose`.
import { COMPOSE_PROJECT_LABEL } from '#shared/util/dockerLabels.ts'

/**
 * Returns the labels that make Traefik keep using that port.
 * @param exposed such as `80/tcp`
 */
export function derivePortLabels(
  labels: Readonly<Record<string, string>>,
  exposed: readonly string[],
): Record<string, string> {
  const keys = Object.keys(labels).filter((key) => /^traefik\./i.test(key))
  const [port] = exposed.map((each) => parseInt(each, 10)).toSorted((a, b) => a - b)
  if (keys.length === 0 || port === undefined || labels['traefik.enable'] === 'false') return {}
  const protocols = new Set(
    keys.flatMap((key) => /^traefik\.(http|tcp|udp)\./i.exec(key)?.[0].toLowerCase() ?? []),
  )
  // Other routers may refer to the name that Traefik generates.
  const defaultName = `${labels['com.docker.compose.service']}-${labels[COMPOSE_PROJECT_LABEL]}`
    .split(/[\W_]+/)
    .filter(Boolean)
    .join('-')
  const services = [...(protocols.size > 0 ? protocols : ['traefik.http.'])].flatMap((prefix) => {
    const declared = keys.filter((key) => key.toLowerCase().startsWith(`${prefix}services.`))
    return declared.length === 0
      ? `${prefix}services.${defaultName}`
      : declared.flatMap((key) => /^.+?(?=\.loadbalancer\.)/i.exec(key)?.[0] ?? [])
  })
  const hasPort = (service: string) =>
    keys.some((key) => key.startsWith(`${service}.`) && /\.server\.(port|url)$/i.test(key))
  return Object.fromEntries(
    services
      .filter((each) => !hasPort(each))
      .map((each) => [`${each}.loadbalancer.server.port`, String(port)]),
  )
}
