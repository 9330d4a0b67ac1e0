// For tests: a spec as a swarm keeps it once it took it, which is with every default filled in. Two files that come to the
// same here are the same stack.

type Tree = Record<string, unknown>
const isTree = (value: unknown): value is Tree =>
  typeof value === 'object' && value !== null && !Array.isArray(value)
const part = (value: unknown, key: string): Tree => {
  const inner = isTree(value) ? value[key] : undefined
  return isTree(inner) ? inner : {}
}
const second = 1e9

const updateDefaults = {
  Parallelism: 1,
  FailureAction: 'pause',
  Monitor: 5 * second,
  MaxFailureRatio: 0,
  Order: 'stop-first',
}

/** @param spec of a service, sent or live */
export function asKept(spec: unknown): unknown {
  if (!isTree(spec)) return spec
  const template = part(spec, 'TaskTemplate')
  const container = part(template, 'ContainerSpec')
  const mode = part(spec, 'Mode')
  const endpoint = part(spec, 'EndpointSpec')
  const mounts = Array.isArray(container['Mounts']) ? container['Mounts'] : []
  return meaningful({
    ...spec,
    TaskTemplate: {
      ...template,
      ContainerSpec: {
        ...container,
        Isolation: container['Isolation'] ?? 'default',
        StopGracePeriod: container['StopGracePeriod'] ?? 10 * second,
        Image: String(container['Image']).split('@')[0],
        // No swarm keeps how closely host and container agree.
        Mounts: mounts.map((mount: unknown) => (isTree(mount) ? { ...mount, Consistency: null } : mount)),
      },
      RestartPolicy: {
        Condition: 'any',
        Delay: 5 * second,
        MaxAttempts: 0,
        Window: 0,
        ...present(part(template, 'RestartPolicy')),
      },
      Placement: { ...part(template, 'Placement'), Platforms: undefined },
    },
    Mode:
      'Replicated' in mode
        ? { Replicated: { Replicas: part(mode, 'Replicated')['Replicas'] ?? 1 } }
        : 'ReplicatedJob' in mode
          ? { ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 1, ...part(mode, 'ReplicatedJob') } }
          : { kind: Object.keys(mode) },
    UpdateConfig: { ...updateDefaults, ...present(part(spec, 'UpdateConfig')) },
    RollbackConfig: { ...updateDefaults, ...present(part(spec, 'RollbackConfig')) },
    EndpointSpec: {
      Mode: endpoint['Mode'] ?? 'vip',
      Ports: (Array.isArray(endpoint['Ports']) ? endpoint['Ports'] : []).map((port: unknown) => ({
        Protocol: 'tcp',
        PublishMode: 'ingress',
        ...(isTree(port) ? port : {}),
      })),
    },
  })
}

/** Text that is empty counts as not given, where the engine has a default for it. */
const present = (tree: Tree): Tree =>
  Object.fromEntries(Object.entries(tree).filter(([, value]) => value !== ''))

/** Without what is empty, false or null: the engine keeps neither. Zero stays, since it may be meant. */
export function meaningful(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(meaningful)
  if (!isTree(value)) return value
  const entries = Object.entries(value)
    .map(([key, inner]): [string, unknown] => [key, meaningful(inner)])
    .filter(
      ([, inner]) =>
        inner !== undefined &&
        inner !== null &&
        inner !== '' &&
        inner !== false &&
        !(typeof inner === 'object' && Object.keys(inner).length === 0),
    )
  return Object.fromEntries(entries)
}
