// Finds security risks in a service, such as a published database port. The same checks run in the exposure
// review, in stack deployment plans and in previews.
import { baseImageOf } from '../databases/databaseStorage.ts'
import { isTraefik } from '../network/proxyService.ts'
import { DATABASE_PORT_FIX, DATABASE_PORT_RISK, isDatabasePort } from '../databases/databasePorts.ts'
import type { ExposureFinding } from './exposure.ts'
import type { Service } from '../model/swarm/service.ts'
import { formatListener, isLoopbackAddress, readRelayedPorts } from '../network/portRelay.ts'
import { parseBoolean } from '../network/traefikDefinitions.ts'
import { readTraefikOptions } from '../network/traefikSettings.ts'
import { imageOf, type ContainerSpec, type ServiceSpec } from '../services/dockerSpec.ts'
import { readPorts, readSpecPairs } from '../services/serviceSettings.ts'

type ExposureFacts = Pick<Service, 'mountsDockerSocket' | 'mountsHostPath' | 'openApiPort' | 'plainPasswords'>
export type ExposedService = Pick<Service, 'name' | 'image' | 'labels' | 'ports'> & ExposureFacts

export interface Exposure extends Pick<ExposureFinding, 'kind' | 'serious' | 'title' | 'reason' | 'fix'> {
  /**
   * The affected ports, variables or objects. If this list gains an entry after the user has dismissed the
   * warning, the warning is shown again.
   */
  readonly subjects: readonly string[]
}

/** For each official image, the password variables that can be read from a file by setting `<NAME>_FILE`. */
const FILE_VARIABLES = new Map([
  ['postgres', ['POSTGRES_PASSWORD']],
  ['mysql', ['MYSQL_ROOT_PASSWORD', 'MYSQL_PASSWORD']],
  ['mariadb', ['MARIADB_ROOT_PASSWORD', 'MARIADB_PASSWORD', 'MYSQL_ROOT_PASSWORD', 'MYSQL_PASSWORD']],
  ['mongo', ['MONGO_INITDB_ROOT_PASSWORD']],
  ['wordpress', ['WORDPRESS_DB_PASSWORD']],
])
/** Matches an official image on Docker Hub or a mirror. Other vendors' images may not read `_FILE` variables. */
const OFFICIAL_IMAGE = /^(?:[^/.:]*[.:][^/]*\/)?(?:library\/)?(\w+)(?:[:@][^/]*)?$/

/** Ignores a read-only mount of `/`, which monitoring agents use without running as root. */
export const containsDockerSocket = (source: string, isReadOnly: boolean): boolean =>
  /\/docker\.sock$|^(?:\/var)?\/run\/?$/.test(source) || (source === '/' && !isReadOnly)

export function readExposureFacts(spec: ServiceSpec): ExposureFacts {
  const container = spec.TaskTemplate?.ContainerSpec ?? {}
  const image = baseImageOf(container.Image ?? '', spec.Labels)
  const variables = FILE_VARIABLES.get(OFFICIAL_IMAGE.exec(image)?.[1] ?? '')
  const plainPasswords = (variables ?? []).filter((variable) =>
    readSpecPairs(spec, 'env').some(([name, value]) => name === variable && value !== ''),
  )
  const mountsHostPath = container.Mounts?.some((mount) =>
    /^\/(?!etc\/(?:localtime|timezone)$|usr\/share\/zoneinfo)/.test(mount.Source ?? ''),
  )
  const mountsDockerSocket = container.Mounts?.some((mount) =>
    containsDockerSocket(mount.Source ?? '', mount.ReadOnly === true),
  )
  const openApiPort = readOpenApiPort(container)
  return {
    ...(openApiPort !== null && { openApiPort }),
    ...(mountsHostPath && { mountsHostPath }),
    ...(mountsDockerSocket && { mountsDockerSocket }),
    ...(plainPasswords.length > 0 && { plainPasswords }),
  }
}

function readOpenApiPort(container: ContainerSpec): number | null {
  const options = isTraefik(container.Image ?? '') ? readTraefikOptions(container) : null
  if (parseBoolean(options?.get('api.insecure')) !== true) return null
  return Number(/:(\d+)(?:\/tcp)?$/.exec(options?.get('entrypoints.traefik.address') ?? '')?.[1] ?? 8080)
}

/** Builds the input for the checks from a spec, so that a service can be checked before it is deployed. */
export const toExposedService = (name: string, spec: ServiceSpec): ExposedService => ({
  name,
  image: imageOf(spec),
  labels: Object.fromEntries(readSpecPairs(spec, 'labels')),
  ports: readPorts(spec),
  ...readExposureFacts(spec),
})

export const findServiceExposures = (service: ExposedService): Exposure[] =>
  [findDatabasePorts, findRelayedDatabases, findOpenApi, findDockerSocket, findPlainPasswords].flatMap(
    (find) => find(service) ?? [],
  )

/** Returns the container ports that must not be published. Empty if that is not the fix for this kind. */
export const listExposedTargets = (service: ExposedService, kind: Exposure['kind']): number[] =>
  service.ports
    .map(({ target }) => target)
    .filter((target) =>
      kind === 'databasePort'
        ? isDatabasePort(service, target)
        : kind === 'traefikApi' && target === service.openApiPort,
    )

function findOpenApi({ name, ports, openApiPort }: ExposedService): Exposure | null {
  const port = ports.find(({ target, protocol }) => target === openApiPort && protocol === 'tcp')
  if (port === undefined) return null
  return {
    kind: 'traefikApi',
    serious: true,
    title: `${name} serves Traefik’s API without a login on port ${port.published ?? port.target}`,
    reason:
      'Anyone who can reach a node can read all routes, including the password hashes for basic authentication.',
    fix: 'Do not publish the port, or remove the option api.insecure.',
    subjects: [`${port.published}:${port.target} ${port.mode}`],
  }
}

function findDatabasePorts(service: ExposedService): Exposure | null {
  const ports = service.ports.filter(({ target }) => isDatabasePort(service, target))
  if (ports.length === 0) return null
  const numbers = new Set(ports.map(({ published, target }) => published ?? target))
  return {
    kind: 'databasePort',
    serious: true,
    title: `${service.name} publishes database ${numbers.size === 1 ? 'port' : 'ports'} ${[...numbers].join(', ')}`,
    reason: DATABASE_PORT_RISK,
    fix: DATABASE_PORT_FIX,
    subjects: ports.map(({ published, target, mode }) => `${published}:${target} ${mode}`),
  }
}

/** Not serious, because the user chose one address, which is usually private. */
function findRelayedDatabases(service: ExposedService): Exposure | null {
  const subjects = readRelayedPorts(service.labels)
    .filter(({ address, target }) => !isLoopbackAddress(address) && isDatabasePort(service, target))
    .map(formatListener)
  if (subjects.length === 0) return null
  return {
    kind: 'databasePort',
    serious: false,
    title: `${service.name} relays a database port on ${subjects.join(', ')}`,
    reason: 'Anyone who can reach that address can try to log in.',
    fix: 'In the node’s firewall, allow the port only for the database’s clients.',
    subjects,
  }
}

function findDockerSocket({
  name,
  image,
  labels,
  ports,
  mountsDockerSocket,
}: ExposedService): Exposure | null {
  if (mountsDockerSocket !== true) return null
  const enable = labels['traefik.enable']?.toLowerCase()
  const isRouted =
    enable === 'true' ||
    (enable !== 'false' && Object.keys(labels).some((key) => /^traefik\.\w+\.routers\./i.test(key)))
  if (ports.length === 0 && !isRouted) return null
  // Traefik cannot work without public ports and the Docker API, so this finding is not serious for Traefik.
  const isProxy = isTraefik(image)
  return {
    kind: 'dockerSocket',
    serious: !isProxy,
    title: `${name} is reachable from outside and mounts the Docker socket`,
    reason:
      'Anyone who takes over this service has root access to its node. If that node is a manager, they control the whole swarm. A read-only mount does not prevent this.',
    fix: isProxy
      ? 'Traefik reads its routes from Docker. Keep Traefik up to date, or connect it to Docker through a read-only socket proxy.'
      : 'Remove the mount that contains the Docker socket. Alternatively, remove the service’s published ports and domains, and access the service through SSH.',
    subjects: [...ports.map(({ target }) => String(target)), ...(isRouted ? ['route'] : [])],
  }
}

function findPlainPasswords({ name, plainPasswords }: ExposedService): Exposure | null {
  if (plainPasswords === undefined) return null
  return {
    kind: 'plainPassword',
    serious: false,
    title: `${name} has a password in its environment: ${plainPasswords.join(', ')}`,
    reason: 'Anyone who can inspect the service or its containers can read environment variables.',
    fix: `Move the password into a secret and add the secret to the service. Then set ${plainPasswords.map((each) => `${each}_FILE`).join(', ')} to the secret’s path in /run/secrets.`,
    subjects: plainPasswords,
  }
}
