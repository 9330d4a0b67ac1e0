// Converts one deployed service to its entry in a stack file. Keys are written in the order that most files
// use.
import { isInSubnet, parseSubnet } from '#shared/network/addresses.ts'
import { STACK_IMAGE_LABEL, STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { toFamiliarImage } from '../../docker/imageReference.ts'
import {
  type ExportContext,
  omitEmpty,
  findNetwork,
  omitIfUnset,
  type Tree,
  omitDefault,
  omitKeys,
  exportDuration,
} from './exportContext.ts'
import type {
  LiveNetwork,
  LiveService,
  LiveResources,
  LiveUpdateConfig,
  LiveContainer,
} from './deployedObjectSchemas.ts'
import { containerFields, healthcheckFields } from '../load/serviceFields.ts'
import { exportMounts } from './exportMounts.ts'
import { stripStackPrefix } from './stackFileKeys.ts'
import { exportCredentialSpec, exportObjectReferences } from './exportSecretsAndConfigs.ts'
import { formatComposeBytes } from './formatStackFile.ts'
import { formatNanoCpus } from '#shared/services/flagValues.ts'
import { isBuildConstraint, parseBuiltImage } from '#shared/apps/localImages.ts'

/** `key` is the service's name in the file. Returns null for a plugin service, which cannot be exported. */
export function exportService(context: ExportContext, service: LiveService, key: string): Tree | null {
  const container = service.Spec.TaskTemplate.ContainerSpec
  if (!container) {
    context.notes.push(`${service.Spec.Name} runs a plugin. Stack files support only containers.`)
    return null
  }
  noteUnsupported(context, service, container)
  return {
    image: exportImage(context, service, container),
    ...containerFields.fromEngine(container),
    environment: exportEnvironment(container.Env),
    labels: omitEmpty(omitKeys(container.Labels, STACK_LABEL)),
    ports: exportPorts(service),
    volumes: exportMounts(context, service),
    networks: exportNetworks(context, service, key),
    secrets: exportObjectReferences(context, container, 'secrets'),
    configs: exportObjectReferences(context, container, 'configs'),
    credential_spec: exportCredentialSpec(context, container),
    healthcheck: exportHealthcheck(context, container),
    extra_hosts: omitEmpty(container.Hosts.map(exportHost)),
    dns: omitEmpty(container.DNSConfig?.Nameservers),
    dns_search: omitEmpty(container.DNSConfig?.Search),
    cap_add: omitEmpty(container.CapabilityAdd.map(exportCapability)),
    cap_drop: omitEmpty(container.CapabilityDrop.map(exportCapability)),
    ulimits: omitEmpty(
      Object.fromEntries(
        container.Ulimits.map(({ Name, Soft, Hard }) => [
          Name,
          Soft === Hard ? Hard : { soft: Soft, hard: Hard },
        ]),
      ),
    ),
    logging: exportLogging(service),
    deploy: exportDeploy(context, service),
  }
}

/**
 * Returns the image as written in the last deployed file. If the service now runs a different image, returns
 * that image instead. Digests that were resolved automatically are omitted.
 */
function exportImage({ notes, live }: ExportContext, service: LiveService, container: LiveContainer): string {
  const [runningImage = ''] = container.Image.split('@')
  const declaredImage = service.Spec.Labels[STACK_IMAGE_LABEL] ?? ''
  if (
    parseBuiltImage(declaredImage)?.repository === (parseBuiltImage(runningImage)?.repository ?? runningImage)
  )
    return declaredImage
  if (
    declaredImage !== '' &&
    (declaredImage === container.Image || toFamiliarImage(declaredImage).split('@')[0] === runningImage)
  )
    return declaredImage
  if (runningImage.includes(':') && container.Image.includes('@')) {
    if (live.stack === null || declaredImage !== '') {
      notes.push(
        `${service.Spec.Name} runs ${container.Image}. The exported file uses ${runningImage} without the digest.`,
      )
    }
    return runningImage
  }
  return container.Image
}

/**
 * Exports the environment as a mapping. Uses a list instead if a variable is set more than once, because
 * mapping keys must be unique.
 */
function exportEnvironment(lines: readonly string[]): Tree | string[] | undefined {
  const entries = lines.map((line): [string, string | null] => {
    const equalsIndex = line.indexOf('=')
    return equalsIndex === -1 ? [line, null] : [line.slice(0, equalsIndex), line.slice(equalsIndex + 1)]
  })
  const isMapping = new Set(entries.map(([key]) => key)).size === entries.length
  return isMapping ? omitEmpty(Object.fromEntries(entries)) : [...lines]
}

function exportPorts({ Spec }: LiveService): (string | Tree)[] | undefined {
  return omitEmpty(
    (Spec.EndpointSpec?.Ports ?? []).map((port) => {
      const protocol = port.Protocol.toLowerCase() || 'tcp'
      if (port.PublishMode === 'ingress' || port.PublishMode === '') {
        const published = port.PublishedPort === 0 ? '' : `${port.PublishedPort}:`
        return `${published}${port.TargetPort}${protocol === 'tcp' ? '' : `/${protocol}`}`
      }
      return {
        target: port.TargetPort,
        published: omitDefault(port.PublishedPort, 0),
        protocol: omitDefault(protocol, 'tcp'),
        mode: port.PublishMode,
      }
    }),
  )
}

function exportHealthcheck(context: ExportContext, { Healthcheck: check }: LiveContainer): Tree | undefined {
  if (!check) return undefined
  if (check.Test.length === 1 && check.Test[0] === 'NONE') return { disable: true }
  if (check.StartInterval !== 0) context.requireVersion(12)
  // An empty health check is exported as an empty mapping.
  return healthcheckFields.fromEngine(check)
}

/** Converts an /etc/hosts line to an `extra_hosts` entry: `10.0.0.1 db` becomes `db:10.0.0.1`. */
function exportHost(line: string): string {
  const [address = '', ...names] = line.split(/\s+/)
  return `${names.join(' ')}:${address}`
}

const exportCapability = (name: string): string => name.replace(/^CAP_/, '')

const exportLogging = ({ Spec }: LiveService): Tree | undefined =>
  Spec.TaskTemplate.LogDriver
    ? (omitIfUnset({
        driver: omitDefault(Spec.TaskTemplate.LogDriver.Name, ''),
        options: omitEmpty(Spec.TaskTemplate.LogDriver.Options),
      }) ?? {})
    : undefined

function noteUnsupported({ notes }: ExportContext, service: LiveService, container: LiveContainer): void {
  const { SwapBytes, MemorySwappiness } = service.Spec.TaskTemplate.Resources ?? {}
  const settings: readonly (readonly [unknown, string])[] = [
    [container.Privileges?.SELinuxContext, 'an SELinux context'],
    [container.Privileges?.Seccomp, 'a seccomp profile'],
    [container.Privileges?.AppArmor, 'an AppArmor mode'],
    [container.Privileges?.NoNewPrivileges, 'no-new-privileges'],
    [container.Groups.length > 0, 'additional groups'],
    [(container.DNSConfig?.Options.length ?? 0) > 0, 'DNS options'],
    [container.OomScoreAdj !== 0, 'an OOM score'],
    [typeof SwapBytes === 'number', 'a swap limit'],
    [(MemorySwappiness ?? -1) >= 0, 'swappiness'],
    [container.Hosts.some((line) => line.split(/\s+/).length > 2), 'several host names for one address'],
  ]
  const unsupported = settings.flatMap(([isSet, label]) => (isSet ? [label] : []))
  if (unsupported.length > 0) {
    notes.push(
      `Stack files do not support these settings of ${service.Spec.Name}: ${unsupported.join(', ')}.`,
    )
  }
}

/** Exports the `deploy` settings that differ from Docker's defaults, or undefined if there are none. */
function exportDeploy(context: ExportContext, service: LiveService): Tree | undefined {
  const { Spec } = service
  const template = Spec.TaskTemplate
  return omitIfUnset({
    ...exportMode(context, service),
    labels: omitEmpty(omitKeys(Spec.Labels, STACK_LABEL, STACK_IMAGE_LABEL)),
    endpoint_mode:
      Spec.EndpointSpec?.Mode === 'vip' ? undefined : omitDefault(Spec.EndpointSpec?.Mode ?? '', ''),
    placement: omitIfUnset({
      constraints: omitEmpty(template.Placement?.Constraints.filter((each) => !isBuildConstraint(each))),
      preferences: omitEmpty(
        (template.Placement?.Preferences ?? []).map(({ Spread }) => ({
          spread: Spread?.SpreadDescriptor ?? '',
        })),
      ),
      max_replicas_per_node: omitDefault(template.Placement?.MaxReplicas ?? 0, 0),
    }),
    resources: exportResources(context, service),
    restart_policy: exportRestartPolicy(service),
    update_config: exportUpdateConfig(Spec.UpdateConfig),
    rollback_config: exportUpdateConfig(Spec.RollbackConfig),
  })
}

function exportMode({ notes }: ExportContext, { Spec }: LiveService): Tree {
  const { Mode } = Spec
  if (Mode?.Global) return { mode: 'global' }
  if (Mode?.GlobalJob) return { mode: 'global-job' }
  if (Mode?.ReplicatedJob) {
    const { MaxConcurrent, TotalCompletions } = Mode.ReplicatedJob
    const total = TotalCompletions ?? MaxConcurrent ?? 1
    if ((MaxConcurrent ?? 1) !== total) {
      notes.push(
        `The job ${Spec.Name} runs ${MaxConcurrent ?? 1} of its ${total} tasks at a time. When deployed from a file, the job will run all of its tasks at once.`,
      )
    }
    return { mode: 'replicated-job', replicas: omitDefault(total, 1) }
  }
  return { replicas: omitDefault(Mode?.Replicated?.Replicas ?? 1, 1) }
}

function exportResources(context: ExportContext, { Spec }: LiveService): Tree | undefined {
  const { Limits, Reservations } = Spec.TaskTemplate.Resources ?? {}
  const pids = omitDefault(Limits?.Pids ?? 0, 0)
  if (pids !== undefined) context.requireVersion(9)
  const generic = Reservations?.GenericResources ?? []
  if (
    generic.some(({ NamedResourceSpec }) => NamedResourceSpec !== undefined && NamedResourceSpec !== null)
  ) {
    context.notes.push(`${Spec.Name} reserves named generic resources, which stack files do not support.`)
  }
  const discrete = generic.flatMap(({ DiscreteResourceSpec: spec }) =>
    spec ? [{ discrete_resource_spec: { kind: spec.Kind, value: spec.Value } }] : [],
  )
  return omitIfUnset({
    limits: omitIfUnset({ ...exportCpuAndMemory(Limits), pids }),
    reservations: omitIfUnset({
      ...exportCpuAndMemory(Reservations),
      generic_resources: omitEmpty(discrete),
    }),
  })
}

const exportCpuAndMemory = (amounts: LiveResources): Tree => ({
  cpus: amounts?.NanoCPUs ? formatNanoCpus(amounts.NanoCPUs) : undefined,
  memory: amounts?.MemoryBytes ? formatComposeBytes(amounts.MemoryBytes) : undefined,
})

/**
 * Exports the restart policy even if it equals Docker's default. If the exported file left the policy out,
 * deploying that file would change the task spec and restart the tasks.
 */
function exportRestartPolicy({ Spec }: LiveService): Tree | undefined {
  const policy = Spec.TaskTemplate.RestartPolicy
  if (!policy) return undefined
  return {
    condition: policy.Condition === '' ? 'any' : policy.Condition,
    delay: exportDuration(policy.Delay),
    max_attempts: omitDefault(policy.MaxAttempts ?? 0, 0),
    window: exportDuration(policy.Window),
  }
}

function exportUpdateConfig(config: LiveUpdateConfig | null | undefined): Tree | undefined {
  if (!config) return undefined
  return {
    parallelism: config.Parallelism ?? 1,
    delay: exportDuration(omitDefault(config.Delay, 0)),
    failure_action: config.FailureAction === 'pause' ? undefined : omitDefault(config.FailureAction, ''),
    monitor: exportDuration(omitDefault(config.Monitor, 0)),
    max_failure_ratio: omitDefault(config.MaxFailureRatio, 0),
    order: config.Order === 'stop-first' ? undefined : omitDefault(config.Order, ''),
  }
}

/** Network driver options that Docker adds automatically. They are left out of the export. */
const generatedOptions = ['com.docker.network.driver.overlay.vxlanid_list']

/** Returns undefined if the service is only on the stack's default network. */
export function exportNetworks(
  context: ExportContext,
  service: LiveService,
  key: string,
): Tree | string[] | undefined {
  const attachments = service.Spec.TaskTemplate.Networks.map((attachment) => {
    const network = findNetwork(context, attachment.Target)
    const name = network?.Name ?? attachment.Target
    const driverOpts = omitEmpty(attachment.DriverOpts)
    if (driverOpts !== undefined) context.requireVersion(13)
    return {
      name,
      key: declareNetwork(context, name, network),
      detail: omitIfUnset({
        aliases: omitEmpty(exportAliases(attachment.Aliases, key)),
        driver_opts: driverOpts,
      }),
    }
  })
  if (attachments.length === 0) {
    context.notes.push(
      `${service.Spec.Name} is not attached to a network. Deploying the exported file will attach the service to the stack’s default network.`,
    )
    return undefined
  }
  const [only] = attachments
  if (attachments.length === 1 && only?.key === 'default' && only.detail === undefined) return undefined
  return attachments.every(({ detail }) => detail === undefined)
    ? attachments.map((attachment) => attachment.key)
    : Object.fromEntries(attachments.map((attachment) => [attachment.key, attachment.detail ?? null]))
}

/**
 * Removes the service name from the aliases, because every deploy adds it automatically. If the name is
 * listed more than once, only one entry is removed.
 */
function exportAliases(aliases: readonly string[], key: string): readonly string[] {
  const index = aliases.lastIndexOf(key)
  return index === -1 ? aliases : aliases.toSpliced(index, 1)
}

function declareNetwork(context: ExportContext, name: string, network: LiveNetwork | undefined): string {
  const { stack } = context.live
  const belongsToStack = network !== undefined && stack !== null && network.Labels[STACK_LABEL] === stack
  const key = context.keys.networks.keyFor(name)
  if (Object.hasOwn(context.networks, key)) return key
  const explicitName = stripStackPrefix(stack, name) === key ? undefined : name
  if (!belongsToStack) {
    context.networks[key] = { external: true, name: key === name ? undefined : name }
    return key
  }
  const tree = {
    name: explicitName,
    driver: omitDefault(network.Driver, 'overlay'),
    driver_opts: omitEmpty(omitKeys(network.Options ?? {}, ...generatedOptions)),
    attachable: omitDefault(network.Attachable ?? false, false),
    internal: omitDefault(network.Internal ?? false, false),
    ipam: exportIpam(context, network),
    labels: omitEmpty(omitKeys(network.Labels, STACK_LABEL)),
  }
  if (network.EnableIPv6 === true) {
    context.notes.push(`The network ${name} has IPv6 enabled, which stack files do not support.`)
  }
  context.networks[key] = omitIfUnset(tree) ?? null
  return key
}

function exportIpam({ live, notes }: ExportContext, network: LiveNetwork): Tree | undefined {
  const subnets = (network.IPAM?.Config ?? []).flatMap(({ Subnet }) =>
    Subnet === null || Subnet === undefined || Subnet === '' ? [] : [Subnet],
  )
  const explicitSubnets = subnets.filter((subnet) => !isFromPool(subnet, live.pools))
  for (const subnet of subnets.filter((each) => !explicitSubnets.includes(each))) {
    notes.push(
      `The subnet ${subnet} of the network ${network.Name} is not exported, because it may have been assigned automatically. Swarm will choose a subnet when you deploy.`,
    )
  }
  return omitIfUnset({
    driver:
      omitDefault(network.IPAM?.Driver ?? '', '') === 'default'
        ? undefined
        : omitDefault(network.IPAM?.Driver ?? '', ''),
    config: omitEmpty(explicitSubnets.map((subnet) => ({ subnet }))),
  })
}

/** Whether Docker could have assigned this subnet automatically. Docker auto-assigns only IPv4 subnets. */
export const isFromPool = (
  subnet: string,
  pools: { readonly ranges: readonly string[]; readonly size: number },
): boolean =>
  parseSubnet(subnet)?.prefix === pools.size && pools.ranges.some((range) => isInSubnet(subnet, range))
