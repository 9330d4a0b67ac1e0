// Fills in a service spec's defaults as Swarm does, so that tests can compare equivalent specs.

type Tree = Record<string, unknown>
const isTree = (value: unknown): value is Tree =>
  typeof value === 'object' && value !== null && !Array.isArray(value)
const objectAt = (value: unknown, key: string): Tree => {
  const inner = isTree(value) ? value[key] : undefined
  return isTree(inner) ? inner : {}
}
const SECOND_NS = 1e9

const updateDefaults = {
  Parallelism: 1,
  FailureAction: 'pause',
  Monitor: 5 * SECOND_NS,
  MaxFailureRatio: 0,
  Order: 'stop-first',
}

export function normalizeSpec(spec: unknown): unknown {
  if (!isTree(spec)) return spec
  const template = objectAt(spec, 'TaskTemplate')
  const container = objectAt(template, 'ContainerSpec')
  const mode = objectAt(spec, 'Mode')
  const endpoint = objectAt(spec, 'EndpointSpec')
  const mounts = Array.isArray(container['Mounts']) ? container['Mounts'] : []
  return omitEmptyValues({
    ...spec,
    TaskTemplate: {
      ...template,
      ContainerSpec: {
        ...container,
        Isolation: container['Isolation'] ?? 'default',
        StopGracePeriod: container['StopGracePeriod'] ?? 10 * SECOND_NS,
        Image: String(container['Image']).split('@')[0],
        // Swarm does not store a mount's Consistency field, so it is left out of the comparison.
        Mounts: mounts.map((mount: unknown) => (isTree(mount) ? { ...mount, Consistency: null } : mount)),
      },
      RestartPolicy: {
        Condition: 'any',
        Delay: 5 * SECOND_NS,
        MaxAttempts: 0,
        Window: 0,
        ...omitEmptyStrings(objectAt(template, 'RestartPolicy')),
      },
      Placement: { ...objectAt(template, 'Placement'), Platforms: undefined },
    },
    Mode:
      'Replicated' in mode
        ? { Replicated: { Replicas: objectAt(mode, 'Replicated')['Replicas'] ?? 1 } }
        : 'ReplicatedJob' in mode
          ? { ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 1, ...objectAt(mode, 'ReplicatedJob') } }
          : { kind: Object.keys(mode) },
    UpdateConfig: { ...updateDefaults, ...omitEmptyStrings(objectAt(spec, 'UpdateConfig')) },
    RollbackConfig: { ...updateDefaults, ...omitEmptyStrings(objectAt(spec, 'RollbackConfig')) },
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

/** Docker treats an empty string as unset and applies its default. */
const omitEmptyStrings = (tree: Tree): Tree =>
  Object.fromEntries(Object.entries(tree).filter(([, value]) => value !== ''))

/** Removes empty, false and null values, which Docker does not store. Keeps zero, which may be intentional. */
export function omitEmptyValues(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(omitEmptyValues)
  if (!isTree(value)) return value
  const entries = Object.entries(value)
    .map(([key, inner]): [string, unknown] => [key, omitEmptyValues(inner)])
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
