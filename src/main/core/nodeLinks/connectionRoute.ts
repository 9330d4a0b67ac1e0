// Resolves a cluster connection against ~/.ssh/config. Routes to the other nodes are derived from the result.
import type { Endpoint } from '../../../shared/model/connection.ts'
import { resolveSshRoute } from '../ssh/sshRoute.ts'
import type { LinkDeps } from '../endpoints/linkDeps.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'
import { getOsUsername } from '../ssh/sshConfig.ts'
import { getCustomIdentityFiles } from '../ssh/sshSettings.ts'
import type { ConnectionRoute } from './routeCandidates.ts'

export async function resolveConnectionRoute(
  endpoint: Endpoint,
  secrets: EndpointSecrets,
  deps: LinkDeps,
): Promise<ConnectionRoute> {
  const user = getOsUsername(deps)
  if (endpoint.kind !== 'ssh') return { endpoint, secrets, jumps: [], keyFiles: [], user }
  const hops = await resolveSshRoute(endpoint, deps)
  const { settings } = hops.at(-1) ?? {}
  const keyFiles =
    endpoint.auth.kind === 'auto' && settings ? getCustomIdentityFiles(settings, deps.homeDir) : []
  return { endpoint, secrets, jumps: hops.slice(0, -1).map(({ hop }) => hop), keyFiles, user }
}
