// Builds the body of POST /services/create exactly as the Docker CLI does.
import { toFamiliarImage } from '../../docker/imageReference.ts'
import type {
  ComposeMount,
  ComposeService,
  ComposeVolume,
  ComposeHealthcheck,
  NullableMapping,
} from '../composeFile.ts'
import { containerFields, healthcheckFields } from '../load/serviceFields.ts'
import {
  type ConversionContext,
  engineName,
  ifDefined,
  type Json,
  nonEmpty,
  withStackLabel,
  fieldIfNotEmpty,
  sortedBy,
  scopedName,
} from './conversionContext.ts'
import {
  endpointOf,
  modeOf,
  placementOf,
  resourcesOf,
  restartPolicyOf,
  updateConfigOf,
} from './deploySettings.ts'
import { hasNoNewPrivileges } from '../securityOptions.ts'
import { credentialSpec, convertObjectReferences } from './secretsAndConfigs.ts'
import { convertAttachments } from './networks.ts'
import { capitalize } from '#shared/text/strings.ts'
import { STACK_IMAGE_LABEL } from '#shared/util/dockerLabels.ts'
import { isVersionBelow } from '#shared/util/compareVersions.ts'

/** The spec has the image as written in the file. The digest is looked up later, during the deploy. */
export function serviceSpec(context: ConversionContext, service: ComposeService): Json {
  const { deploy } = service
  return {
    Name: scopedName(context.stack, service.name),
    Labels: { ...withStackLabel(deploy?.labels, context.stack), [STACK_IMAGE_LABEL]: service.image },
    TaskTemplate: {
      ContainerSpec: containerSpec(context, service),
      Resources: resourcesOf(context, service),
      ...ifDefined('RestartPolicy', restartPolicyOf(context, service)),
      Placement: placementOf(service),
      Networks: convertAttachments(context, service),
      ...ifDefined(
        'LogDriver',
        service.logging && {
          ...fieldIfNotEmpty('Name', service.logging.driver),
          ...fieldIfNotEmpty('Options', service.logging.options),
        },
      ),
      ForceUpdate: 0,
    },
    Mode: modeOf(context, service),
    ...ifDefined('UpdateConfig', updateConfigOf(deploy?.update_config)),
    ...ifDefined('RollbackConfig', updateConfigOf(deploy?.rollback_config)),
    EndpointSpec: endpointOf(service),
  }
}

function containerSpec(context: ConversionContext, service: ComposeService): Json {
  return {
    Image: imageOf(context, service),
    Labels: withStackLabel(service.labels, context.stack),
    ...containerFields.toEngine(service),
    ...fieldIfNotEmpty('Env', environmentOf(service.environment)),
    Privileges: {
      CredentialSpec: credentialSpec(context, service),
      SELinuxContext: null,
      ...(isVersionBelow(context.apiVersion, '1.44') ? {} : { NoNewPrivileges: hasNoNewPrivileges(service) }),
    },
    ...fieldIfNotEmpty('Mounts', mountsOf(context, service)),
    ...ifDefined('Healthcheck', healthcheckOf(context, service)),
    ...fieldIfNotEmpty('Hosts', hostsOf(service.extra_hosts ?? [])),
    ...ifDefined('DNSConfig', dnsOf(service)),
    ...fieldIfNotEmpty('Secrets', convertObjectReferences(context, service, 'secret')),
    ...fieldIfNotEmpty('Configs', convertObjectReferences(context, service, 'config')),
    ...capabilitiesOf(service),
    ...fieldIfNotEmpty('Ulimits', ulimitsOf(service)),
  }
}

/** Validates the image reference, so that errors are reported before any request is sent. */
function imageOf(context: ConversionContext, service: ComposeService): string {
  const problem = imageProblem(service.image)
  if (problem === null) return toFamiliarImage(service.image)
  context.report(
    ['services', service.name, 'image'],
    service.image === ''
      ? `The service ${service.name} has no image.`
      : `The image “${service.image}” for ${service.name} is not valid: ${problem}`,
    'Use the format registry/name:tag.',
  )
  return service.image
}

/** Returns sorted `KEY=value` entries, or just `KEY` for an unset variable. */
const environmentOf = (environment: NullableMapping | undefined): string[] =>
  sortedBy(
    Object.entries(environment ?? {}).map(([key, value]) => (value === null ? key : `${key}=${value}`)),
    (line) => line,
  )

function healthcheckOf(context: ConversionContext, service: ComposeService): Json | undefined {
  const check: ComposeHealthcheck | undefined = service.healthcheck
  if (check === undefined) return undefined
  if (check.disable === true) {
    if (check.test !== undefined && check.test.length > 0) {
      context.report(
        ['services', service.name, 'healthcheck'],
        `The health check for ${service.name} defines a test but is disabled.`,
        'Remove either “test” or “disable”.',
      )
    }
    return { Test: ['NONE'] }
  }
  return healthcheckFields.toEngine(check)
}

/**
 * Converts `host:ip` and `host=ip` to lines in /etc/hosts format. Skips malformed entries, as the CLI does.
 */
const hostsOf = (hosts: readonly string[]): string[] =>
  hosts.flatMap((entry) => {
    // Like the CLI, turn `host=ip` into `host:ip`, then split at the first colon.
    const line = entry.replace('=', ':')
    const colonIndex = line.indexOf(':')
    // Hosts files do not allow brackets around IPv6 addresses.
    const address = line.slice(colonIndex + 1).replace(/^\[(.+)\]$/, '$1')
    return colonIndex === -1 ? [] : [`${address} ${line.slice(0, colonIndex)}`]
  })

const dnsOf = ({ dns, dns_search: search }: ComposeService): Json | undefined =>
  dns === undefined && search === undefined
    ? undefined
    : { ...fieldIfNotEmpty('Nameservers', dns), ...fieldIfNotEmpty('Search', search) }

const ulimitsOf = ({ ulimits }: ComposeService): Json[] =>
  sortedBy(
    Object.entries(ulimits ?? {}).map(([Name, { soft, hard }]) => ({ Name, Hard: hard, Soft: soft })),
    ({ Name }) => Name,
  )

/** Builds the sorted CapabilityAdd and CapabilityDrop lists. If a capability is in both, `cap_add` wins. */
function capabilitiesOf({ cap_add: added = [], cap_drop: dropped = [] }: ComposeService): Json {
  const add = normalizeCapabilities(added)
  const drop = normalizeCapabilities(dropped).filter((name) => !add.includes(name))
  return { ...fieldIfNotEmpty('CapabilityAdd', add), ...fieldIfNotEmpty('CapabilityDrop', drop) }
}

/**
 * If the list contains ALL, only ALL is returned. RESET is dropped, because it applies only to service
 * updates.
 */
function normalizeCapabilities(names: readonly string[]): string[] {
  const normalized = new Set(
    names.map((name) => {
      const upper = name.trim().toUpperCase()
      return upper === 'ALL' || upper === 'RESET' || upper.startsWith('CAP_') ? upper : `CAP_${upper}`
    }),
  )
  normalized.delete('RESET')
  return normalized.has('ALL') ? ['ALL'] : sortedBy([...normalized], (name) => name)
}

// Validates image references against the grammar that Docker and registries use.

const hostPattern =
  /^(?:[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?(?:\.[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?)*|\[[a-fA-F0-9:]+\])(?::\d+)?$/
const componentPattern = /^[a-z0-9]+(?:(?:\.|_|__|-+)[a-z0-9]+)*$/
const tagPattern = /^\w[\w.-]{0,127}$/
const digestPattern = /^(?:sha256:[0-9a-f]{64}|sha384:[0-9a-f]{96}|sha512:[0-9a-f]{128})$/

/** Returns a clause that explains why the reference is invalid, or null if it is valid. */
export function imageProblem(reference: string): string | null {
  if (reference === '') return 'it is empty.'
  if (reference.trim() !== reference) return 'it starts or ends with whitespace.'
  const [nameAndTag = '', digest, ...extraParts] = reference.split('@')
  if (extraParts.length > 0) return 'it has more than one @.'
  if (digest !== undefined && !digestPattern.test(digest)) return 'the digest after the @ is not valid.'
  const slash = nameAndTag.indexOf('/')
  const first = slash === -1 ? '' : nameAndTag.slice(0, slash)
  const isHost = /[.:]/.test(first) || first === 'localhost' || first.toLowerCase() !== first
  // `my_registry.lan` is not a valid host name, because it has an underscore. Docker still accepts
  // `my_registry.lan/app` by treating the first part as a path component, so accept it here too.
  if (isHost && !hostPattern.test(first) && !componentPattern.test(first))
    return `${first} is not a valid registry name.`
  const rest = isHost ? nameAndTag.slice(slash + 1) : nameAndTag
  const colon = rest.lastIndexOf(':')
  const tag = colon > rest.lastIndexOf('/') ? rest.slice(colon + 1) : null
  const path = tag === null ? rest : rest.slice(0, colon)
  if (tag !== null && !tagPattern.test(tag))
    return tag === '' ? 'the tag is empty.' : `${tag} is not a valid tag.`
  if (path.toLowerCase() !== path) return 'its name contains uppercase letters.'
  if (!path.split('/').every((each) => componentPattern.test(each)))
    return `${path} is not a valid image name.`
  return path.length > 255 ? 'its name is longer than 255 characters.' : null
}

// Converts mounts, which the loader has already expanded to the long syntax. A volume that belongs to the
// stack gets the stack name as a prefix, the stack label, and the options from the top-level `volumes`
// section.

/** Builds ContainerSpec.Mounts, in the same order as in the file. */
const mountsOf = (context: ConversionContext, service: ComposeService): Json[] =>
  (service.volumes ?? []).flatMap((mount, index) => {
    const path = ['services', service.name, 'volumes', index]
    const problem = findMountProblem(context, mount)
    if (problem === null) return [mountOf(context, mount)]
    context.report(path, `${capitalize(describeMount(mount))} of ${service.name} ${problem[0]}`, problem[1])
    return []
  })

const describeMount = (mount: ComposeMount): string => `the mount on ${mount.target ?? 'an unnamed path'}`

const mountTypes = ['volume', 'bind', 'tmpfs', 'npipe', 'cluster', 'image']
const typesRequiringSource = ['bind', 'npipe', 'cluster', 'image']
/**
 * Each mount type has its options under a key of the same name, such as `bind`. A mount must not have
 * options for a different type.
 */
const mountOptionKeys = ['bind', 'volume', 'tmpfs', 'cluster'] as const

function findMountProblem(
  { file }: ConversionContext,
  mount: ComposeMount,
): readonly [string, string] | null {
  const source = mount.source ?? ''
  if (!mountTypes.includes(mount.type)) {
    return [`has an unknown type: ${mount.type}.`, `Use one of: ${mountTypes.join(', ')}.`]
  }
  if (mount.type === 'tmpfs' && source !== '') {
    return [
      'is a tmpfs mount and cannot have a source.',
      'Remove “source”, or set “type” to “volume” or “bind”.',
    ]
  }
  if (typesRequiringSource.includes(mount.type) && source === '') {
    return ['has no source.', 'Set “source” to the path, volume or image that you want to mount.']
  }
  const mismatched = mountOptionKeys.find((each) => mount[each] !== undefined && each !== mount.type)
  if (mismatched !== undefined) {
    return [`has type ${mount.type} but sets ${mismatched} options.`, `Remove the “${mismatched}” key.`]
  }
  const isNamedVolume =
    mount.type === 'volume' ? source !== '' : mount.type === 'cluster' && !source.startsWith('group:')
  if (isNamedVolume && file.volumes[source] === undefined) {
    return [
      `uses the volume ${source}, which the file does not declare.`,
      `Declare ${source} under “volumes”. If the volume already exists, add “external: true”.`,
    ]
  }
  return null
}

function mountOf(context: ConversionContext, mount: ComposeMount): Json {
  const volume = context.file.volumes[mount.source ?? '']
  return {
    Type: mount.type,
    ...fieldIfNotEmpty('Source', sourceOf(context, mount, volume)),
    ...fieldIfNotEmpty('Target', mount.target),
    ...fieldIfNotEmpty('ReadOnly', mount.read_only),
    ...fieldIfNotEmpty('Consistency', mount.consistency),
    ...optionsOf(context, mount, volume),
  }
}

function sourceOf(
  { stack }: ConversionContext,
  mount: ComposeMount,
  volume: ComposeVolume | undefined,
): string {
  const source = mount.source ?? ''
  const isVolume = mount.type === 'volume' || mount.type === 'cluster'
  return isVolume && volume !== undefined ? engineName(stack, source, volume) : source
}

function optionsOf(
  { stack }: ConversionContext,
  mount: ComposeMount,
  volume: ComposeVolume | undefined,
): Json {
  switch (mount.type) {
    case 'bind':
      return ifDefined(
        'BindOptions',
        mount.bind === undefined ? undefined : fieldIfNotEmpty('Propagation', mount.bind.propagation),
      )
    case 'tmpfs':
      return ifDefined(
        'TmpfsOptions',
        mount.tmpfs === undefined ? undefined : fieldIfNotEmpty('SizeBytes', mount.tmpfs.size),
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
  const baseOptions = {
    ...fieldIfNotEmpty('NoCopy', mount.volume?.nocopy),
    ...fieldIfNotEmpty('Subpath', mount.volume?.subpath),
  }
  if (volume.external === true) return baseOptions
  const driver = nonEmpty(volume.driver)
  return {
    ...baseOptions,
    Labels: withStackLabel(volume.labels, stack),
    ...(driver === undefined && volume.driver_opts === undefined
      ? {}
      : {
          DriverConfig: {
            ...fieldIfNotEmpty('Name', driver),
            ...fieldIfNotEmpty('Options', volume.driver_opts),
          },
        }),
  }
}
