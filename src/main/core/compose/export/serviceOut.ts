// Exports one deployed service, with its keys in the conventional order.
import { isWithin, readSubnet } from '../../../../shared/network/subnets.ts'
import { familiarImage } from '../../docker/imageReference.ts'
import { namespaceLabel, imageLabel } from '../convert/converting.ts'
import {
  type Exporting,
  filled,
  networkOf,
  said,
  type Tree,
  unless,
  without,
  durationOut,
} from './exporting.ts'
import type { LiveNetwork, LiveService, LiveAmounts, LiveUpdateConfig, LiveContainer } from './liveRecords.ts'
import { containerFields, healthcheckFields } from '../load/service.ts'
import { mountsOut } from './mountsOut.ts'
import { unscoped } from './names.ts'
import { credentialOut, usesOut } from './objectsOut.ts'
import { writtenBytes, writtenCpus } from './written.ts'

/** @param key the service's name in the file */
export function serviceOut(exporting: Exporting, service: LiveService, key: string): Tree | null {
  const container = service.Spec.TaskTemplate.ContainerSpec
  if (!container) {
    exporting.notes.push(
      `${service.Spec.Name} runs a plugin instead of a container, which a stack file cannot express.`,
    )
    return null
  }
  noteUnsaid(exporting, service, container)
  return {
    image: imageOut(exporting, service, container),
    ...containerFields.fromEngine(container),
    environment: environmentOut(container.Env),
    labels: filled(without(container.Labels, namespaceLabel)),
    ports: portsOut(service),
    volumes: mountsOut(exporting, service),
    networks: networksOut(exporting, service, key),
    secrets: usesOut(exporting, container, 'secrets'),
    configs: usesOut(exporting, container, 'configs'),
    credential_spec: credentialOut(exporting, container),
    healthcheck: healthcheckOut(exporting, container),
    extra_hosts: filled(container.Hosts.map(hostOut)),
    dns: filled(container.DNSConfig?.Nameservers),
    dns_search: filled(container.DNSConfig?.Search),
    cap_add: filled(container.CapabilityAdd.map(capabilityOut)),
    cap_drop: filled(container.CapabilityDrop.map(capabilityOut)),
    ulimits: filled(
      Object.fromEntries(
        container.Ulimits.map(({ Name, Soft, Hard }) => [
          Name,
          Soft === Hard ? Hard : { soft: Soft, hard: Hard },
        ]),
      ),
    ),
    logging: loggingOut(service),
    deploy: deployOut(exporting, service),
  }
}

/** Prefers the image from the last deployed file if it is still current. Omits the digest of a resolved tag. */
function imageOut({ notes, live }: Exporting, service: LiveService, container: LiveContainer): string {
  const [running = ''] = container.Image.split('@')
  const written = service.Spec.Labels[imageLabel] ?? ''
  if (written !== '' && (written === container.Image || familiarImage(written).split('@')[0] === running))
    return written
  if (running.includes(':') && container.Image.includes('@')) {
    if (live.stack === null || written !== '') {
      notes.push(`${service.Spec.Name} runs ${container.Image}. The file uses ${running} without the digest.`)
    }
    return running
  }
  return container.Image
}

/** Uses a mapping, or a list if a variable is set more than once. */
function environmentOut(lines: readonly string[]): Tree | string[] | undefined {
  const entries = lines.map((line): [string, string | null] => {
    const at = line.indexOf('=')
    return at === -1 ? [line, null] : [line.slice(0, at), line.slice(at + 1)]
  })
  const isMapping = new Set(entries.map(([key]) => key)).size === entries.length
  return isMapping ? filled(Object.fromEntries(entries)) : [...lines]
}

function portsOut({ Spec }: LiveService): (string | Tree)[] | undefined {
  return filled(
    (Spec.EndpointSpec?.Ports ?? []).map((port) => {
      const protocol = port.Protocol.toLowerCase() || 'tcp'
      if (port.PublishMode === 'ingress' || port.PublishMode === '') {
        const published = port.PublishedPort === 0 ? '' : `${port.PublishedPort}:`
        return `${published}${port.TargetPort}${protocol === 'tcp' ? '' : `/${protocol}`}`
      }
      return {
        target: port.TargetPort,
        published: unless(port.PublishedPort, 0),
        protocol: unless(protocol, 'tcp'),
        mode: port.PublishMode,
      }
    }),
  )
}

function healthcheckOut(exporting: Exporting, { Healthcheck: check }: LiveContainer): Tree | undefined {
  if (!check) return undefined
  if (check.Test.length === 1 && check.Test[0] === 'NONE') return { disable: true }
  if (check.StartInterval !== 0) exporting.needs(12)
  // An empty health check is exported as an empty mapping.
  return healthcheckFields.fromEngine(check)
}

/** `10.0.0.1 db` → `db:10.0.0.1`. */
function hostOut(line: string): string {
  const [address = '', ...names] = line.split(/\s+/)
  return `${names.join(' ')}:${address}`
}

const capabilityOut = (name: string): string => name.replace(/^CAP_/, '')

const loggingOut = ({ Spec }: LiveService): Tree | undefined =>
  Spec.TaskTemplate.LogDriver
    ? (said({
        driver: unless(Spec.TaskTemplate.LogDriver.Name, ''),
        options: filled(Spec.TaskTemplate.LogDriver.Options),
      }) ?? {})
    : undefined

function noteUnsaid({ notes }: Exporting, service: LiveService, container: LiveContainer): void {
  const has: readonly (readonly [unknown, string])[] = [
    [container.Privileges?.SELinuxContext, 'an SELinux context'],
    [container.Privileges?.Seccomp, 'a seccomp profile'],
    [container.Privileges?.AppArmor, 'an AppArmor mode'],
    [container.Privileges?.NoNewPrivileges, 'no-new-privileges'],
    [container.Groups.length > 0, 'additional groups'],
    [(container.DNSConfig?.Options.length ?? 0) > 0, 'DNS options'],
    [container.OomScoreAdj !== 0, 'an OOM score'],
    [container.Hosts.some((line) => line.split(/\s+/).length > 2), 'several host names for one address'],
  ]
  const unsaid = has.flatMap(([there, words]) => (there ? [words] : []))
  if (unsaid.length > 0) {
    notes.push(`${service.Spec.Name} has ${unsaid.join(', ')}, which a stack file cannot express.`)
  }
}

/** Exports the `deploy` settings that differ from Docker's defaults, or undefined if there are none. */
function deployOut(exporting: Exporting, service: LiveService): Tree | undefined {
  const { Spec } = service
  const template = Spec.TaskTemplate
  return said({
    ...modeOut(exporting, service),
    labels: filled(without(Spec.Labels, namespaceLabel, imageLabel)),
    endpoint_mode: Spec.EndpointSpec?.Mode === 'vip' ? undefined : unless(Spec.EndpointSpec?.Mode ?? '', ''),
    placement: said({
      constraints: filled(template.Placement?.Constraints),
      preferences: filled(
        (template.Placement?.Preferences ?? []).map(({ Spread }) => ({
          spread: Spread?.SpreadDescriptor ?? '',
        })),
      ),
      max_replicas_per_node: unless(template.Placement?.MaxReplicas ?? 0, 0),
    }),
    resources: resourcesOut(exporting, service),
    restart_policy: restartOut(service),
    update_config: updateOut(Spec.UpdateConfig),
    rollback_config: updateOut(Spec.RollbackConfig),
  })
}

function modeOut({ notes }: Exporting, { Spec }: LiveService): Tree {
  const { Mode } = Spec
  if (Mode?.Global) return { mode: 'global' }
  if (Mode?.GlobalJob) return { mode: 'global-job' }
  if (Mode?.ReplicatedJob) {
    const { MaxConcurrent, TotalCompletions } = Mode.ReplicatedJob
    const total = TotalCompletions ?? MaxConcurrent ?? 1
    if ((MaxConcurrent ?? 1) !== total) {
      notes.push(
        `The job ${Spec.Name} runs ${MaxConcurrent ?? 1} of its ${total} tasks at a time. When deployed from a file, it runs all of them at once.`,
      )
    }
    return { mode: 'replicated-job', replicas: unless(total, 1) }
  }
  return { replicas: unless(Mode?.Replicated?.Replicas ?? 1, 1) }
}

function resourcesOut(exporting: Exporting, { Spec }: LiveService): Tree | undefined {
  const { Limits, Reservations } = Spec.TaskTemplate.Resources ?? {}
  const pids = unless(Limits?.Pids ?? 0, 0)
  if (pids !== undefined) exporting.needs(9)
  const generic = Reservations?.GenericResources ?? []
  if (
    generic.some(({ NamedResourceSpec }) => NamedResourceSpec !== undefined && NamedResourceSpec !== null)
  ) {
    exporting.notes.push(`${Spec.Name} reserves resources by name, which a stack file cannot express.`)
  }
  const discrete = generic.flatMap(({ DiscreteResourceSpec: spec }) =>
    spec ? [{ discrete_resource_spec: { kind: spec.Kind, value: spec.Value } }] : [],
  )
  return said({
    limits: said({ ...amountsOut(Limits), pids }),
    reservations: said({ ...amountsOut(Reservations), generic_resources: filled(discrete) }),
  })
}

const amountsOut = (amounts: LiveAmounts): Tree => ({
  cpus: amounts?.NanoCPUs ? writtenCpus(amounts.NanoCPUs) : undefined,
  memory: amounts?.MemoryBytes ? writtenBytes(amounts.MemoryBytes) : undefined,
})

/**
 * Keeps an explicit policy even if it matches the default. Removing it would change the task spec and restart
 * the tasks.
 */
function restartOut({ Spec }: LiveService): Tree | undefined {
  const policy = Spec.TaskTemplate.RestartPolicy
  if (!policy) return undefined
  return {
    condition: policy.Condition === '' ? 'any' : policy.Condition,
    delay: durationOut(policy.Delay),
    max_attempts: unless(policy.MaxAttempts ?? 0, 0),
    window: durationOut(policy.Window),
  }
}

function updateOut(config: LiveUpdateConfig | null | undefined): Tree | undefined {
  if (!config) return undefined
  return {
    parallelism: config.Parallelism ?? 1,
    delay: durationOut(unless(config.Delay, 0)),
    failure_action: config.FailureAction === 'pause' ? undefined : unless(config.FailureAction, ''),
    monitor: durationOut(unless(config.Monitor, 0)),
    max_failure_ratio: unless(config.MaxFailureRatio, 0),
    order: config.Order === 'stop-first' ? undefined : unless(config.Order, ''),
  }
}

/** Options that Docker adds automatically. */
const ownOptions = ['com.docker.network.driver.overlay.vxlanid_list']

/** Returns undefined if the service is only on the stack's default network. */
export function networksOut(
  exporting: Exporting,
  service: LiveService,
  key: string,
): Tree | string[] | undefined {
  const uses = service.Spec.TaskTemplate.Networks.map((use) => {
    const network = networkOf(exporting, use.Target)
    const name = network?.Name ?? use.Target
    const driverOpts = filled(use.DriverOpts)
    if (driverOpts !== undefined) exporting.needs(13)
    return {
      name,
      key: declare(exporting, name, network),
      detail: said({ aliases: filled(aliasesOut(use.Aliases, key)), driver_opts: driverOpts }),
    }
  })
  if (uses.length === 0) {
    exporting.notes.push(
      `${service.Spec.Name} is not attached to a network. Deploying the file attaches it to the stack’s default network.`,
    )
    return undefined
  }
  const [only] = uses
  if (uses.length === 1 && only?.key === 'default' && only.detail === undefined) return undefined
  return uses.every(({ detail }) => detail === undefined)
    ? uses.map((use) => use.key)
    : Object.fromEntries(uses.map((use) => [use.key, use.detail ?? null]))
}

/** Removes one occurrence of the service name, which every deploy adds as an alias. */
function aliasesOut(aliases: readonly string[], key: string): readonly string[] {
  const own = aliases.lastIndexOf(key)
  return own === -1 ? aliases : aliases.toSpliced(own, 1)
}

function declare(exporting: Exporting, name: string, network: LiveNetwork | undefined): string {
  const { stack } = exporting.live
  const owned = network !== undefined && stack !== null && network.Labels[namespaceLabel] === stack
  const key = exporting.keys.networks.of(name)
  if (Object.hasOwn(exporting.networks, key)) return key
  const ownName = unscoped(stack, name) === key ? undefined : name
  if (!owned) {
    exporting.networks[key] = { external: true, name: key === name ? undefined : name }
    return key
  }
  const tree = {
    name: ownName,
    driver: unless(network.Driver, 'overlay'),
    driver_opts: filled(without(network.Options ?? {}, ...ownOptions)),
    attachable: unless(network.Attachable ?? false, false),
    internal: unless(network.Internal ?? false, false),
    ipam: ipamOut(exporting, network),
    labels: filled(without(network.Labels, namespaceLabel)),
  }
  if (network.EnableIPv6 === true) {
    exporting.notes.push(`The network ${name} has IPv6 enabled, which a stack file cannot express.`)
  }
  exporting.networks[key] = said(tree) ?? null
  return key
}

function ipamOut({ live, notes }: Exporting, network: LiveNetwork): Tree | undefined {
  const subnets = (network.IPAM?.Config ?? []).flatMap(({ Subnet }) =>
    Subnet === null || Subnet === undefined || Subnet === '' ? [] : [Subnet],
  )
  const asked = subnets.filter((subnet) => !isFromPool(subnet, live.pools))
  for (const subnet of subnets.filter((each) => !asked.includes(each))) {
    notes.push(
      `The subnet ${subnet} of ${network.Name} may have been assigned automatically. It is omitted so that Swarm can assign one again.`,
    )
  }
  return said({
    driver:
      unless(network.IPAM?.Driver ?? '', '') === 'default'
        ? undefined
        : unless(network.IPAM?.Driver ?? '', ''),
    config: filled(asked.map((subnet) => ({ subnet }))),
  })
}

/** Whether Docker could have assigned this subnet automatically. It does so for IPv4 only. */
export const isFromPool = (
  subnet: string,
  pools: { readonly ranges: readonly string[]; readonly size: number },
): boolean =>
  readSubnet(subnet)?.prefix === pools.size && pools.ranges.some((range) => isWithin(subnet, range))
