// Builds the body of POST /services/create exactly as the Docker CLI does.
import { familiarImage } from '../../docker/imageReference.ts'
import type {
  ComposeMount,
  ComposeService,
  ComposeVolume,
  ComposeHealthcheck,
  OpenMapping,
} from '../composeFile.ts'
import { containerFields, healthcheckFields } from '../load/service.ts'
import {
  type Converting,
  engineName,
  ifGiven,
  type Json,
  nonEmpty,
  ownedLabels,
  unlessEmpty,
  sortedBy,
  atLeast,
  imageLabel,
  scoped,
} from './converting.ts'
import { endpointOf, modeOf, placementOf, resourcesOf, restartPolicyOf, updateConfigOf } from './deploy.ts'
import { credentialSpec, objectUses } from './fileObjects.ts'
import { attachments } from './networks.ts'
import { capital } from '../../../../shared/text/words.ts'

/** The image is not resolved to a digest yet. */
export function serviceSpec(converting: Converting, service: ComposeService): Json {
  const { deploy } = service
  return {
    Name: scoped(converting.stack, service.name),
    Labels: { ...ownedLabels(deploy?.labels, converting.stack), [imageLabel]: service.image },
    TaskTemplate: {
      ContainerSpec: containerSpec(converting, service),
      Resources: resourcesOf(converting, service),
      ...ifGiven('RestartPolicy', restartPolicyOf(converting, service)),
      Placement: placementOf(service),
      Networks: attachments(converting, service),
      ...ifGiven(
        'LogDriver',
        service.logging && {
          ...unlessEmpty('Name', service.logging.driver),
          ...unlessEmpty('Options', service.logging.options),
        },
      ),
      ForceUpdate: 0,
    },
    Mode: modeOf(converting, service),
    ...ifGiven('UpdateConfig', updateConfigOf(deploy?.update_config)),
    ...ifGiven('RollbackConfig', updateConfigOf(deploy?.rollback_config)),
    EndpointSpec: endpointOf(service),
  }
}

function containerSpec(converting: Converting, service: ComposeService): Json {
  return {
    Image: imageOf(converting, service),
    Labels: ownedLabels(service.labels, converting.stack),
    ...containerFields.toEngine(service),
    ...unlessEmpty('Env', environmentOf(service.environment)),
    Privileges: {
      CredentialSpec: credentialSpec(converting, service),
      SELinuxContext: null,
      ...(atLeast(converting.apiVersion, '1.44') ? { NoNewPrivileges: false } : {}),
    },
    ...unlessEmpty('Mounts', mountsOf(converting, service)),
    ...ifGiven('Healthcheck', healthcheckOf(converting, service)),
    ...unlessEmpty('Hosts', hostsOf(service.extra_hosts ?? [])),
    ...ifGiven('DNSConfig', dnsOf(service)),
    ...unlessEmpty('Secrets', objectUses(converting, service, 'secret')),
    ...unlessEmpty('Configs', objectUses(converting, service, 'config')),
    ...capabilitiesOf(service),
    ...unlessEmpty('Ulimits', ulimitsOf(service)),
  }
}

/** All images in the file are validated before any request is sent. */
function imageOf(converting: Converting, service: ComposeService): string {
  const problem = imageProblem(service.image)
  if (problem === null) return familiarImage(service.image)
  converting.complain(
    ['services', service.name, 'image'],
    service.image === ''
      ? `The service ${service.name} has no image.`
      : `The image ${service.image} of ${service.name} is not valid: ${problem}`,
    'Use the format registry/name:tag.',
  )
  return service.image
}

/** Returns sorted `KEY=value` entries, or just `KEY` for an unset variable. */
const environmentOf = (environment: OpenMapping | undefined): string[] =>
  sortedBy(
    Object.entries(environment ?? {}).map(([key, value]) => (value === null ? key : `${key}=${value}`)),
    (line) => line,
  )

function healthcheckOf(converting: Converting, service: ComposeService): Json | undefined {
  const check: ComposeHealthcheck | undefined = service.healthcheck
  if (check === undefined) return undefined
  if (check.disable === true) {
    if (check.test !== undefined && check.test.length > 0) {
      converting.complain(
        ['services', service.name, 'healthcheck'],
        `The health check of ${service.name} has a test but is disabled.`,
        'Remove either test or disable.',
      )
    }
    return { Test: ['NONE'] }
  }
  return healthcheckFields.toEngine(check)
}

/** Converts `host:ip` and `host=ip` to hosts file lines. Skips other entries, as the CLI does. */
const hostsOf = (hosts: readonly string[]): string[] =>
  hosts.flatMap((written) => {
    // The CLI replaces the first = with a colon before it splits at the first colon.
    const line = written.replace('=', ':')
    const at = line.indexOf(':')
    // Hosts files do not allow brackets around IPv6 addresses.
    const address = line.slice(at + 1).replace(/^\[(.+)\]$/, '$1')
    return at === -1 ? [] : [`${address} ${line.slice(0, at)}`]
  })

const dnsOf = ({ dns, dns_search: search }: ComposeService): Json | undefined =>
  dns === undefined && search === undefined
    ? undefined
    : { ...unlessEmpty('Nameservers', dns), ...unlessEmpty('Search', search) }

const ulimitsOf = ({ ulimits }: ComposeService): Json[] =>
  sortedBy(
    Object.entries(ulimits ?? {}).map(([Name, { soft, hard }]) => ({ Name, Hard: hard, Soft: soft })),
    ({ Name }) => Name,
  )

/** Builds the sorted CapabilityAdd and CapabilityDrop lists. A capability in both is added. */
function capabilitiesOf({ cap_add: added = [], cap_drop: dropped = [] }: ComposeService): Json {
  const add = spelled(added)
  const drop = spelled(dropped).filter((name) => !add.includes(name))
  return { ...unlessEmpty('CapabilityAdd', add), ...unlessEmpty('CapabilityDrop', drop) }
}

/** ALL replaces all other entries. RESET applies only to service updates and is ignored in a file. */
function spelled(names: readonly string[]): string[] {
  const known = new Set(
    names.map((name) => {
      const upper = name.trim().toUpperCase()
      return upper === 'ALL' || upper === 'RESET' || upper.startsWith('CAP_') ? upper : `CAP_${upper}`
    }),
  )
  known.delete('RESET')
  return known.has('ALL') ? ['ALL'] : sortedBy([...known], (name) => name)
}

// Validates image references against the grammar that Docker and registries use.

const host =
  /^(?:[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?(?:\.[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?)*|\[[a-fA-F0-9:]+\])(?::\d+)?$/
const part = /^[a-z0-9]+(?:(?:\.|_|__|-+)[a-z0-9]+)*$/
const tagText = /^\w[\w.-]{0,127}$/
const digestText = /^(?:sha256:[0-9a-f]{64}|sha384:[0-9a-f]{96}|sha512:[0-9a-f]{128})$/

/** Returns a clause that explains why the reference is invalid, or null if it is valid. */
export function imageProblem(reference: string): string | null {
  if (reference === '') return 'it is empty.'
  if (reference.trim() !== reference) return 'it starts or ends with whitespace.'
  const [named = '', digest, ...more] = reference.split('@')
  if (more.length > 0) return 'it has more than one @.'
  if (digest !== undefined && !digestText.test(digest)) return 'the digest after the @ is not valid.'
  const slash = named.indexOf('/')
  const first = slash === -1 ? '' : named.slice(0, slash)
  const isHost = /[.:]/.test(first) || first === 'localhost' || first.toLowerCase() !== first
  // A host with an underscore, as in my_registry.lan/app, is parsed as a path component.
  if (isHost && !host.test(first) && !part.test(first)) return `${first} is not a valid registry name.`
  const rest = isHost ? named.slice(slash + 1) : named
  const colon = rest.lastIndexOf(':')
  const tag = colon > rest.lastIndexOf('/') ? rest.slice(colon + 1) : null
  const path = tag === null ? rest : rest.slice(0, colon)
  if (tag !== null && !tagText.test(tag))
    return tag === '' ? 'the tag is empty.' : `${tag} is not a valid tag.`
  if (path.toLowerCase() !== path) return 'its name contains uppercase letters.'
  if (!path.split('/').every((each) => part.test(each))) return `${path} is not a valid image name.`
  return path.length > 255 ? 'its name is longer than 255 characters.' : null
}

// Mounts are already in the long syntax. Stack volumes get the stack's prefix, its label and their options.

/** ContainerSpec.Mounts, in the file's order. */
const mountsOf = (converting: Converting, service: ComposeService): Json[] =>
  (service.volumes ?? []).flatMap((mount, index) => {
    const path = ['services', service.name, 'volumes', index]
    const problem = problemOf(converting, mount)
    if (problem === null) return [mountOf(converting, mount)]
    converting.complain(path, `${capital(describe(mount))} of ${service.name} ${problem[0]}`, problem[1])
    return []
  })

const describe = (mount: ComposeMount): string => `the mount on ${mount.target ?? 'an unnamed path'}`

const kinds = ['volume', 'bind', 'tmpfs', 'npipe', 'cluster', 'image']
const needSource = ['bind', 'npipe', 'cluster', 'image']
/** Option groups, named after their mount type. Options for a different type are an error. */
const options = ['bind', 'volume', 'tmpfs', 'cluster'] as const

function problemOf({ file }: Converting, mount: ComposeMount): readonly [string, string] | null {
  const source = mount.source ?? ''
  if (!kinds.includes(mount.type)) {
    return [`has an unknown type: ${mount.type}.`, `Use one of: ${kinds.join(', ')}.`]
  }
  if (mount.type === 'tmpfs' && source !== '') {
    return ['is a tmpfs mount and cannot have a source.', 'Remove the source, or set type to volume or bind.']
  }
  if (needSource.includes(mount.type) && source === '') {
    return ['has no source.', 'Set source to the item to mount.']
  }
  const foreign = options.find((each) => mount[each] !== undefined && each !== mount.type)
  if (foreign !== undefined) {
    return [`has type ${mount.type} but sets ${foreign} options.`, `Remove ${foreign}.`]
  }
  const named =
    mount.type === 'volume' ? source !== '' : mount.type === 'cluster' && !source.startsWith('group:')
  if (named && file.volumes[source] === undefined) {
    return [
      `uses the volume ${source}, which the file does not declare.`,
      `Declare ${source} under volumes, with external: true if it exists already.`,
    ]
  }
  return null
}

function mountOf(converting: Converting, mount: ComposeMount): Json {
  const volume = converting.file.volumes[mount.source ?? '']
  return {
    Type: mount.type,
    ...unlessEmpty('Source', sourceOf(converting, mount, volume)),
    ...unlessEmpty('Target', mount.target),
    ...unlessEmpty('ReadOnly', mount.read_only),
    ...unlessEmpty('Consistency', mount.consistency),
    ...optionsOf(converting, mount, volume),
  }
}

function sourceOf({ stack }: Converting, mount: ComposeMount, volume: ComposeVolume | undefined): string {
  const source = mount.source ?? ''
  const isVolume = mount.type === 'volume' || mount.type === 'cluster'
  return isVolume && volume !== undefined ? engineName(stack, source, volume) : source
}

function optionsOf({ stack }: Converting, mount: ComposeMount, volume: ComposeVolume | undefined): Json {
  switch (mount.type) {
    case 'bind':
      return ifGiven(
        'BindOptions',
        mount.bind === undefined ? undefined : unlessEmpty('Propagation', mount.bind.propagation),
      )
    case 'tmpfs':
      return ifGiven(
        'TmpfsOptions',
        mount.tmpfs === undefined ? undefined : unlessEmpty('SizeBytes', mount.tmpfs.size),
      )
    case 'cluster':
      return { ClusterOptions: {} }
    case 'volume':
      // Anonymous volumes get no options, not even nocopy.
      return volume === undefined ? {} : { VolumeOptions: volumeOptions(stack, mount, volume) }
    default:
      return {}
  }
}

/** Labels and the driver are not sent for external volumes. */
function volumeOptions(stack: string, mount: ComposeMount, volume: ComposeVolume): Json {
  const own = {
    ...unlessEmpty('NoCopy', mount.volume?.nocopy),
    ...unlessEmpty('Subpath', mount.volume?.subpath),
  }
  if (volume.external === true) return own
  const driver = nonEmpty(volume.driver)
  return {
    ...own,
    Labels: ownedLabels(volume.labels, stack),
    ...(driver === undefined && volume.driver_opts === undefined
      ? {}
      : { DriverConfig: { ...unlessEmpty('Name', driver), ...unlessEmpty('Options', volume.driver_opts) } }),
  }
}
