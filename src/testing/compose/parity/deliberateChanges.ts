// The differences from Compose that the translation makes on purpose. Keep each entry narrow, because it also
// hides every bug that it matches.
import { readProjectRecord, UNBUILT_IMAGE } from '#shared/compose/projectRecord.ts'
import { RUN_ONCE_LABEL } from '#shared/model/swarm/service.ts'
import { FOLDER_PLACEHOLDER, type LoadedProject } from './projectFolder.ts'
import type { Settings } from './settings.ts'

export interface Difference {
  /** Such as `services.web`. */
  readonly owner: string
  /** The rest of the path, such as `environment.DEBUG`. */
  readonly key: string
  readonly compose: string | undefined
  readonly ours: string | undefined
}

export interface Comparison {
  readonly project: LoadedProject
  readonly compose: Settings
  readonly ours: Settings
}

type Exemption = (difference: Difference, comparison: Comparison) => boolean

/** True if the translation lists this change. */
const isListed = ({ project }: Comparison, id: string): boolean =>
  project.adaptations.some((each) => each.on && (each.id === id || each.id.startsWith(`${id}@`)))

/** A default for a key that the project does not set. */
const added =
  (path: string, value: RegExp, id = path): Exemption =>
  ({ owner, key, compose, ours = '' }, comparison) =>
    key.startsWith(path) &&
    compose === undefined &&
    value.test(ours) &&
    isListed(comparison, `${owner}.${id}`)

const isProjectPath = (path = ''): boolean => path.startsWith(FOLDER_PLACEHOLDER) || /^[A-Z]:\\/.test(path)

/** The service's mounts of project files that became a volume, a path on the node or configs, or were left out. */
function listProjectMounts(owner: string, { project, compose, ours }: Comparison): string[] {
  const record = readProjectRecord(project.source)
  const service = owner.slice('services.'.length)
  return [...compose].flatMap(([path, source]) => {
    const target = path.startsWith(owner) && /^\.volumes\.(.*)\.source$/.exec(path.slice(owner.length))?.[1]
    if (!target || !isProjectPath(source)) return []
    const recorded = record?.sources[service]?.[target]
    const isCopied = [...ours].some(([each, name]) => {
      const [, kind, rest] = each.startsWith(owner)
        ? (/^\.(configs|secrets)\.(.*)\.source$/.exec(each.slice(owner.length)) ?? [])
        : []
      return (
        rest?.startsWith(target) && ours.get(`${kind}.${name}.file`) === source + rest.slice(target.length)
      )
    })
    const isRecorded =
      recorded !== undefined &&
      source.replaceAll('\\', '/').endsWith(recorded.replaceAll('\\', '/').replace(/^(\.\.?(\/|$))+/, ''))
    return isCopied || isRecorded || record?.leftOut[service]?.includes(target) ? [target] : []
  })
}

const EXEMPTIONS: Readonly<Record<string, Exemption>> = {
  'a key that Swarm lacks is listed as dropped': ({ owner, key, ours }, { project }) =>
    ours === undefined &&
    project.adaptations.some(({ id, on, effect }) => {
      const path = id.split('@')[0] ?? ''
      const isLoss = on && (effect === 'dropped' || effect === 'refused')
      return isLoss && `${owner}.${key}.`.startsWith(`${path}.`) && !/\.(depends_on|ipam|volumes)$/.test(path)
    }),
  'a plan names the built image': ({ owner, key, ours }, { compose }) =>
    key === 'image' && ours === UNBUILT_IMAGE && compose.has(`${owner}.build.context`),
  'a service gets the image that another service builds': (
    { owner, key, compose: value },
    { compose, ours },
  ) =>
    (key === 'image' || (key.startsWith('build.') && value === undefined)) &&
    !compose.has(`${owner}.build.context`) &&
    [...compose].some(([path, image]) => {
      const builder = path.replace(/\.image$/, '')
      const built = key === 'image' ? ours.get(path) : compose.get(`${builder}.${key}`)
      return (
        builder !== path &&
        image === compose.get(`${owner}.image`) &&
        compose.has(`${builder}.build.context`) &&
        built === ours.get(`${owner}.${key}`)
      )
    }),
  'a disabled health check has no test': ({ owner, key, ours }, comparison) =>
    key === 'healthcheck.test' && ours === undefined && comparison.ours.has(`${owner}.healthcheck.disable`),
  'a host port that Compose lists twice is published once': ({ owner, key }, { compose }) => {
    const port = /^ports\.([1-9][^. ]*)/.exec(key)?.[1]
    return compose.has(`${owner}.ports.${port} (again).mode`)
  },
  'a build option does not change the image': ({ key, ours }) =>
    ours === undefined && /^build\.(cache_from|cache_to|tags|provenance|sbom)$/.test(key),
  'a CPU quota is a limit': ({ owner, key }, comparison) =>
    /^cpu_(quota|period)$|^deploy\.resources\.limits\.cpus$/.test(key) &&
    isListed(comparison, `${owner}.cpu_quota`),
  'the API socket is a mount': ({ owner, key }, comparison) =>
    /^use_api_socket$|^volumes\.\/var\/run\/docker\.sock\./.test(key) &&
    isListed(comparison, `${owner}.use_api_socket`),
  'a volume cannot bind a folder of the project': ({ owner, key, ours }, { compose }) =>
    ours === undefined &&
    key.startsWith('driver_opts.') &&
    isProjectPath(compose.get(`${owner}.driver_opts.device`)),
  'a slow start is not a failure': added('healthcheck.start_period', /^120000000000$/),
  'a health check can use the service’s name': added('hostname', /./, 'healthcheck.hostname'),
  'a database has no virtual IP': added('deploy.endpoint_mode', /^dnsrr$/),
  'a setup service runs once': added('deploy.restart_policy', /^on-failure$/),
  'a platform is a constraint': ({ owner, key, compose, ours }, comparison) =>
    isListed(comparison, `${owner}.platform`) &&
    (key === 'platform' ? ours : compose) === undefined &&
    /^platform$|^deploy\.placement\.constraints\.node\.platform\./.test(key),
  'the Docker socket needs a manager': added('deploy.placement', /^true$/),
  'a migration has its own policies': ({ owner, key }, { compose }) =>
    (/^(healthcheck|deploy\.(restart_policy|update_config))\./.test(key) ||
      key === `deploy.labels.${RUN_ONCE_LABEL}`) &&
    [...compose].some(
      ([path, value]) =>
        path.endsWith(`.depends_on.${owner.slice('services.'.length)}`) && value === 'completed',
    ),
  'a proxy reads service labels': ({ owner, key }, { compose, ours }) => {
    const label = /^(?:deploy\.)?labels\.(traefik\..*)/.exec(key)?.[1]
    const value = compose.get(`${owner}.labels.${label}`)
    return value !== undefined && value === ours.get(`${owner}.deploy.labels.${label}`)
  },
  'a port cannot be bound to an address': ({ owner, key, ours }, { compose }) => {
    const [, port, field] = /^(ports\.[^.]+)\.(.*)/.exec(key) ?? []
    const address = compose.get(`${owner}.${port}.host_ip`)
    return ours === undefined && (field === 'host_ip' || address === '127.0.0.1')
  },
  'a port has no description': ({ key, ours }) =>
    ours === undefined && /^ports\.[^.]+\.(name|app_protocol)$/.test(key),
  'the host’s network is an external network': ({ owner, key }, { compose, ours }) => {
    const mode = compose.get(`${owner}.network_mode`)
    return (
      /^networks\.node_(host|none)$/.test(owner) ||
      (ours.has(`${owner}.networks.node_${mode}.joins`) && /^network_mode$|^networks\.node_/.test(key))
    )
  },
  'a bridge is an overlay': ({ owner, key, compose, ours }) =>
    owner.startsWith('networks.') && key === 'driver' && compose === 'bridge' && ours === 'overlay',
  'the default volume driver is named': ({ owner, key, compose, ours }) =>
    owner.startsWith('volumes.') && key === 'driver' && compose === undefined && ours === 'local',
  'the project’s files are not on the nodes': ({ owner, key }, comparison) =>
    listProjectMounts(owner, comparison).some((target) =>
      ['volumes', 'configs', 'secrets'].some((kind) =>
        ['.', '/'].some((end) => key.startsWith(`${kind}.${target}${end}`)),
      ),
    ),
  'an object replaces a mount of the project’s files': ({ owner }, { compose }) => {
    const [kind, name] = owner.split(/\.(.*)/)
    // If a service wrongly uses the object, that service has a difference too.
    return (
      kind !== 'services' &&
      kind !== 'networks' &&
      name !== undefined &&
      ![...compose].some(
        ([path, value]) => path.includes(`.${kind}.`) && path.endsWith('.source') && value === name,
      )
    )
  },
  'Compose prints a file’s path, and not its content': ({ owner, key, compose }, comparison) =>
    key === 'content' && compose === undefined && comparison.compose.has(`${owner}.file`),
  'inline content moves to a file': ({ owner, key, compose }, comparison) =>
    key === 'file' && compose === undefined && comparison.compose.has(`${owner}.content`),
  'content with a password becomes a secret': ({ owner, key }, { compose, ours }) => {
    const isMoved = (name = '') =>
      compose.has(`configs.${name}.content`) &&
      compose.get(`configs.${name}.content`) === ours.get(`secrets.${name}.content`)
    const [, target, field] = /^(?:configs|secrets)\.(.*)\.(\w+)$/.exec(key) ?? []
    if (target === undefined) return owner.startsWith('configs.') && isMoved(owner.slice('configs.'.length))
    const [config, secret] = [`${owner}.configs.${target}`, `${owner}.secrets.${target}`]
    return (
      isMoved(compose.get(`${config}.source`)) &&
      compose.get(`${config}.${field}`) === ours.get(`${secret}.${field}`)
    )
  },
  'a variable’s value moves to a file': ({ owner, key }, comparison) =>
    ['environment', 'file', 'content'].includes(key) && isListed(comparison, `${owner}.environment`),
  'a missing folder is not created': ({ key, ours }) =>
    ours === undefined && key.endsWith('.bind.create_host_path'),
  'Swarm does not relabel a mount': ({ key }, { project }) =>
    key.endsWith('.bind.selinux') && project.problems.some(({ code }) => code.endsWith('selinuxLabel')),
}

export const isDeliberate = (difference: Difference, comparison: Comparison): boolean =>
  Object.values(EXEMPTIONS).some((exempts) => exempts(difference, comparison))

const UNRUNNABLE =
  /^services\.[^.]+\.(devices|gpus|privileged|runtime|pre_start|provider|build\.(ssh|additional_contexts)|deploy\.resources\.reservations\.devices|networks\.[^.]+\.ipv[46]_address)\b/

/** True if the project has a setting that Swarm cannot provide, so that a refusal is right. */
export const isUnrunnable = (compose: Settings): boolean =>
  [...compose].some(
    ([path, value]) =>
      UNRUNNABLE.test(path) ||
      (/\.(network_mode|pid|ipc)$/.test(path) && /^(service|container):/.test(value)) ||
      (path.endsWith('.build.context') && !value.startsWith('/')),
  )
