// Resolves a cluster connection against ~/.ssh/config. Routes to the other nodes are derived from the result.
import type { Endpoint } from '../../../shared/model/connection.ts'
import { configuredWay } from '../ssh/configuredWay.ts'
import type { LinkDeps } from '../endpoints/linkDeps.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'
import { osLogin } from '../ssh/sshConfig.ts'
import { namedIdentities } from '../ssh/sshSettings.ts'
import type { ConnectionWay } from './ways.ts'

export async function connectionWay(
  endpoint: Endpoint,
  secrets: EndpointSecrets,
  deps: LinkDeps,
): Promise<ConnectionWay> {
  const user = osLogin(deps)
  if (endpoint.kind !== 'ssh') return { endpoint, secrets, jumps: [], keyFiles: [], user }
  const hops = await configuredWay(endpoint, deps)
  const { settings } = hops.at(-1) ?? {}
  const keyFiles = endpoint.auth.kind === 'auto' && settings ? namedIdentities(settings, deps.homeDir) : []
  return { endpoint, secrets, jumps: hops.slice(0, -1).map(({ hop }) => hop), keyFiles, user }
}
