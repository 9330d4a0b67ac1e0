// Reads the local Docker CLI contexts (~/.docker/contexts) as endpoints.
import { createHash } from 'node:crypto'
import { access, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { z } from 'zod'
import { endpoint as endpointSchema, type Endpoint } from '#shared/model/connection.ts'
import { tryParseJson } from '../../platform/tryParseJson.ts'
import { parseSshTarget } from '../../dockerEndpoints/endpoint.ts'
import type { TransportDeps } from '../../dockerEndpoints/transportDeps.ts'
import { configuredOptions, getOsUsername } from '../../ssh/sshConfig.ts'

type ContextDeps = Pick<TransportDeps, 'homeDir' | 'env'>

const metaRecord = z.object({
  Name: z.string().min(1),
  Endpoints: z.object({ docker: z.object({ Host: z.string().min(1) }) }),
})

/** Returns only contexts with a supported transport: unix, npipe, ssh, or tcp with a CA. */
export async function readDockerContexts(
  deps: ContextDeps,
): Promise<Array<{ name: string; endpoint: Endpoint }>> {
  const root = join(deps.env['DOCKER_CONFIG'] ?? join(deps.homeDir, '.docker'), 'contexts')
  const ids = await readdir(join(root, 'meta')).catch(() => [])
  const found = await Promise.all(ids.map((id) => readContext(root, id, deps)))
  return found.filter((context) => context !== null).sort((a, b) => a.name.localeCompare(b.name))
}

/** Returns null if DOCKER_HOST is unset or unsupported. For tcp, the TLS files come from DOCKER_CERT_PATH. */
export async function readDockerHost(deps: ContextDeps): Promise<Endpoint | null> {
  const { DOCKER_HOST: address = '', DOCKER_CERT_PATH: certificates, DOCKER_CONFIG: config } = deps.env
  return endpointOf(address.trim(), certificates || (config ?? join(deps.homeDir, '.docker')), deps)
}

async function readContext(
  root: string,
  id: string,
  deps: ContextDeps,
): Promise<{ name: string; endpoint: Endpoint } | null> {
  const text = await readFile(join(root, 'meta', id, 'meta.json'), 'utf8').catch(() => '')
  const meta = metaRecord.safeParse(tryParseJson(text))
  if (!meta.success) return null
  const { Name: name, Endpoints } = meta.data
  const endpoint = await endpointOf(Endpoints.docker.Host, join(root, 'tls', idOf(name), 'docker'), deps)
  return endpoint && { name, endpoint }
}

/** Parses an address in DOCKER_HOST format. */
async function endpointOf(address: string, tlsFolder: string, deps: ContextDeps): Promise<Endpoint | null> {
  if (address.startsWith('unix://'))
    return validateEndpoint({ kind: 'local', socket: address.slice('unix://'.length) })
  if (address.startsWith('npipe://'))
    return validateEndpoint({ kind: 'local', socket: address.slice('npipe://'.length) })
  if (address.startsWith('ssh://')) {
    const { host, port, user, path } = parseSshTarget(address)
    const [configured = getOsUsername(deps)] = (await configuredOptions(host, deps)).get('user') ?? []
    return validateEndpoint({
      kind: 'ssh',
      host,
      port: port ?? 22,
      user: user ?? configured,
      ...(path === null ? {} : { socket: path }),
    })
  }
  const [, host, port] = /^(?:tcp|https):\/\/(\[[^\]]+\]|[^:/]+)(?::(\d+))?/.exec(address) ?? []
  if (host === undefined) return null
  const [ca, cert, key] = [join(tlsFolder, 'ca.pem'), join(tlsFolder, 'cert.pem'), join(tlsFolder, 'key.pem')]
  const [hasCa, hasCert, hasKey] = await Promise.all([ca, cert, key].map(isReadable))
  // Plain TCP is not supported: it gives anyone on the network root access to the server.
  if (!hasCa || hasCert !== hasKey) return null
  return validateEndpoint({
    kind: 'tls',
    host,
    ...(port ? { port: Number(port) } : {}),
    ca,
    ...(hasCert ? { cert, key } : {}),
  })
}

const isReadable = (file: string): Promise<boolean> =>
  access(file).then(
    () => true,
    () => false,
  )

/** Docker names each context's folder after the SHA-256 hash of the context name. */
const idOf = (name: string): string => createHash('sha256').update(name).digest('hex')

function validateEndpoint(value: unknown): Endpoint | null {
  const parsed = endpointSchema.safeParse(value)
  return parsed.success ? parsed.data : null
}
