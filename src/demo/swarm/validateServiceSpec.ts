// Validates a service spec with swarmkit's error messages, and applies swarmkit's defaults.
import { DockerApiError, rpcError } from '../dockerApiError.ts'
import type { DemoService, PortConfig, ServiceSpec } from '../swarmObjectSchemas.ts'
import type { Cluster } from './cluster.ts'
import { parseConstraints } from './constraints.ts'
import { findNetwork } from './findObject.ts'

const imageReference =
  /^(?:(?:[a-zA-Z0-9](?:[a-zA-Z0-9.-]*[a-zA-Z0-9])?|\[[0-9a-fA-F:]+\])(?::\d+)?\/)?[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*(?:\/[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*)*(?::\w[\w.-]{0,127})?(?:@[A-Za-z][A-Za-z0-9]*:[0-9a-fA-F]{32,})?$/

/** @throws DockerApiError with the error that Docker returns when creating or updating an invalid service */
export function checkSpec(cluster: Cluster, spec: ServiceSpec, self: DemoService | null): void {
  if (spec.Name === '') throw rpcError(400, 'InvalidArgument', 'name must be provided')
  if (!/^[a-zA-Z0-9](?:[-_.a-zA-Z0-9]*[a-zA-Z0-9])?$/.test(spec.Name))
    throw rpcError(400, 'InvalidArgument', 'name must be valid as a DNS name component')
  if (spec.Name.length > 63) throw rpcError(400, 'InvalidArgument', 'name must be 63 characters or fewer')
  if (!spec.TaskTemplate.ContainerSpec) throw new DockerApiError(400, 'mismatched Runtime and *Spec fields')
  const image = spec.TaskTemplate.ContainerSpec.Image ?? ''
  if (image === '') throw rpcError(400, 'InvalidArgument', 'ContainerSpec: image reference must be provided')
  if (!imageReference.test(image))
    throw rpcError(400, 'InvalidArgument', `ContainerSpec: "${image}" is not a valid repository/tag`)
  parseConstraints(spec.TaskTemplate.Placement?.Constraints)
  checkPolicy(spec)
  const owner = cluster.serviceIdByName.get(spec.Name)
  if (self && self.Spec.Name !== spec.Name)
    throw rpcError(501, 'Unimplemented', 'renaming services is not supported')
  if (owner !== undefined && owner !== self?.ID)
    throw rpcError(
      409,
      'AlreadyExists',
      `name conflicts with an existing object: service ${spec.Name} already exists`,
    )
  if (self && modeOf(self.Spec) !== modeOf(spec))
    throw rpcError(501, 'Unimplemented', 'service mode change is not allowed')
  checkPorts(cluster, spec, self)
}

/**
 * Resolves network names to IDs and applies defaults. If the task template is unchanged, the previous object
 * is reused, so that `isDirty` can compare templates by identity.
 */
export function completeSpec(cluster: Cluster, spec: ServiceSpec, before: ServiceSpec | null): ServiceSpec {
  const withIds = (networks: ServiceSpec['Networks']): ServiceSpec['Networks'] =>
    networks?.map((network) => ({ ...network, Target: findNetwork(cluster, network.Target ?? '').Id }))
  const template = { ...spec.TaskTemplate }
  const networks = template.Networks ?? spec.Networks
  if (networks && networks.length > 0) template.Networks = withIds(networks)
  template['ForceUpdate'] = template.ForceUpdate ?? 0
  template['Runtime'] ??= 'container'
  const hasMode = Object.values(spec.Mode).some((mode) => mode !== null && mode !== undefined)
  const { Networks: _moved, ...rest } = spec
  return {
    ...rest,
    TaskTemplate: before && isSame(before.TaskTemplate, template) ? before.TaskTemplate : template,
    Mode: hasMode ? spec.Mode : { Replicated: { Replicas: 1 } },
    EndpointSpec: { ...spec.EndpointSpec, Mode: spec.EndpointSpec?.Mode ?? 'vip' },
  }
}

/** Like Docker, assigns one virtual IP per network, and a free port from 30000 up if no port is specified. */
export function allocateEndpoint(
  cluster: Cluster,
  spec: ServiceSpec,
  before: DemoService['Endpoint'] | null,
): DemoService['Endpoint'] {
  const requested = spec.EndpointSpec?.Ports ?? []
  const networks = (spec.TaskTemplate.Networks ?? []).map((network) => network.Target ?? '')
  if (requested.length === 0 && networks.length === 0) return { Spec: {} }
  let nextPort = 30_000
  const usedPorts = requested.some((port) => !port.PublishedPort)
    ? ingressPorts(cluster)
    : new Map<string, string>()
  const ports = requested.map((port): PortConfig => {
    const filled = { Protocol: 'tcp', PublishMode: 'ingress', ...port }
    if (filled.PublishMode === 'host' || filled.PublishedPort) return filled
    const previous = before?.Ports?.find(
      (old) => old.TargetPort === port.TargetPort && old.Protocol === filled.Protocol,
    )
    if (previous?.PublishedPort) return { ...filled, PublishedPort: previous.PublishedPort }
    while (usedPorts.has(`${nextPort}/${filled.Protocol}`)) nextPort += 1
    usedPorts.set(`${nextPort}/${filled.Protocol}`, spec.Name)
    return { ...filled, PublishedPort: nextPort }
  })
  const ingress = [...cluster.networks.values()].find((network) => network.Ingress)
  const usesIngress = ports.some((port) => port.PublishMode === 'ingress')
  const ids = [...(ingress && usesIngress ? [ingress.Id] : []), ...networks]
  const addresses = ids.map((id) => ({
    NetworkID: id,
    Addr:
      before?.VirtualIPs?.find((previous) => previous.NetworkID === id)?.Addr ??
      `${(cluster.networks.get(id)?.Subnet ?? '10.0.0.0/24').replace(/\.\d+\/\d+$/, '')}.${cluster.random.between(2, 254)}/24`,
  }))
  return {
    Spec: spec.EndpointSpec ?? {},
    ...(ports.length > 0 ? { Ports: ports } : {}),
    ...(spec.EndpointSpec?.Mode !== 'dnsrr' && addresses.length > 0 ? { VirtualIPs: addresses } : {}),
  }
}

/** Like swarmkit, treats empty and omitted fields as equal. */
export function isSame(left: unknown, right: unknown): boolean {
  return JSON.stringify(withoutEmptyFields(left)) === JSON.stringify(withoutEmptyFields(right))
}

function withoutEmptyFields(value: unknown): unknown {
  if (Array.isArray(value))
    return value.length === 0 ? undefined : value.map((item) => withoutEmptyFields(item) ?? null)
  if (typeof value !== 'object' || value === null) return value || undefined
  const entries = Object.entries(value)
    .map(([key, item]): [string, unknown] => [key, withoutEmptyFields(item)])
    .filter(([, item]) => item !== undefined)
    .sort(([one], [other]) => (one < other ? -1 : 1))
  return entries.length === 0 ? undefined : Object.fromEntries(entries)
}

function modeOf(spec: ServiceSpec): string {
  const { Mode } = spec
  return Mode.Global ? 'global' : Mode.ReplicatedJob ? 'rjob' : Mode.GlobalJob ? 'gjob' : 'replicated'
}

function checkPolicy(spec: ServiceSpec): void {
  for (const policy of [spec.UpdateConfig, spec.RollbackConfig]) {
    const ratio = policy?.MaxFailureRatio ?? 0
    if (ratio < 0 || ratio > 1)
      throw rpcError(
        400,
        'InvalidArgument',
        'TaskSpec: update-maxfailureratio cannot be less than 0 or bigger than 1',
      )
    if ((policy?.Delay ?? 0) < 0)
      throw rpcError(400, 'InvalidArgument', 'TaskSpec: update-delay cannot be negative')
  }
}

function checkPorts(cluster: Cluster, spec: ServiceSpec, self: DemoService | null): void {
  const ports = spec.EndpointSpec?.Ports ?? []
  if (spec.EndpointSpec?.Mode === 'dnsrr' && ports.some((port) => port.PublishMode !== 'host'))
    throw rpcError(
      400,
      'InvalidArgument',
      "EndpointSpec: port published with ingress mode can't be used with dnsrr mode",
    )
  const requestedPorts = ports.filter((port) => port.PublishMode !== 'host' && port.PublishedPort)
  if (requestedPorts.length === 0) return
  const usedPorts = ingressPorts(cluster)
  for (const port of requestedPorts) {
    const owner = usedPorts.get(`${port.PublishedPort}/${port.Protocol ?? 'tcp'}`)
    if (owner !== undefined && owner !== self?.Spec.Name)
      throw rpcError(
        400,
        'InvalidArgument',
        `port '${port.PublishedPort}' is already in use by service '${owner}' (${cluster.serviceIdByName.get(owner) ?? ''}) as an ingress port`,
      )
  }
}

function ingressPorts(cluster: Cluster): Map<string, string> {
  const usedPorts = new Map<string, string>()
  for (const service of cluster.services.values())
    for (const port of service.Endpoint.Ports ?? [])
      if (port.PublishMode !== 'host')
        usedPorts.set(`${port.PublishedPort}/${port.Protocol}`, service.Spec.Name)
  return usedPorts
}
