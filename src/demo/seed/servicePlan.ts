// Expands a compact service description into a Docker service spec.
import { STACK_IMAGE_LABEL, STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { serviceSpec, type ChangePolicy, type PortConfig, type ServiceSpec } from '../swarmObjectSchemas.ts'
import { digestOf } from '../random.ts'

export interface ServicePlan {
  readonly stack: string
  readonly name: string
  readonly image: string
  readonly replicas: number | 'global' | { readonly total: number; readonly concurrent: number }
  readonly labels?: Readonly<Record<string, string>>
  readonly networks?: readonly string[]
  /** Networks of other stacks to attach to, by full name. Networks that do not exist are skipped. */
  readonly joins?: readonly string[]
  readonly ports?: readonly PortConfig[]
  readonly constraints?: readonly string[]
  readonly maxPerNode?: number
  readonly mounts?: readonly object[]
  readonly env?: readonly string[]
  readonly args?: readonly string[]
  readonly secrets?: readonly string[]
  readonly configs?: readonly string[]
  readonly healthcheck?: string
  readonly reserve?: { readonly NanoCPUs?: number; readonly MemoryBytes?: number }
  readonly limit?: { readonly NanoCPUs?: number; readonly MemoryBytes?: number }
  readonly update?: ChangePolicy
}

export interface NameResolver {
  network(name: string): string
  externalNetwork(name: string): string | undefined
  secret(name: string): string
  config(name: string): string
}

/** The labels that route a domain to a service through the demo's Traefik. */
export const toRouteLabels = (name: string, domain: string, port: number): Record<string, string> => ({
  'traefik.enable': 'true',
  [`traefik.http.routers.${name}.rule`]: `Host(\`${domain}\`)`,
  [`traefik.http.routers.${name}.entrypoints`]: 'websecure',
  [`traefik.http.routers.${name}.tls`]: 'true',
  [`traefik.http.services.${name}.loadbalancer.server.port`]: String(port),
  'traefik.swarm.network': 'edge_public',
})

/** `names` resolves network, secret and config names to IDs. */
export function toServiceSpec(plan: ServicePlan, names: NameResolver): ServiceSpec {
  const { stack, replicas } = plan
  const labels = { [STACK_IMAGE_LABEL]: plan.image, [STACK_LABEL]: stack, ...plan.labels }
  const file = (name: string): object => ({ Name: name, UID: '0', GID: '0', Mode: 292 })
  const isJob = typeof replicas === 'object'
  return serviceSpec.parse({
    Name: `${stack}_${plan.name}`,
    Labels: labels,
    TaskTemplate: {
      ContainerSpec: {
        Image: `${plan.image}@${digestOf(plan.image)}`,
        Labels: { [STACK_LABEL]: stack },
        ...(plan.args ? { Args: plan.args } : {}),
        ...(plan.env ? { Env: plan.env } : {}),
        Privileges: { CredentialSpec: null, SELinuxContext: null },
        Init: false,
        ...(plan.mounts ? { Mounts: plan.mounts } : {}),
        ...(plan.healthcheck
          ? {
              Healthcheck: {
                Test: ['CMD-SHELL', plan.healthcheck],
                Interval: 10e9,
                Timeout: 3e9,
                Retries: 3,
                StartPeriod: 5e9,
              },
            }
          : {}),
        DNSConfig: {},
        ...(plan.secrets
          ? {
              Secrets: plan.secrets.map((name) => ({
                File: file(name),
                SecretID: names.secret(name),
                SecretName: name,
              })),
            }
          : {}),
        ...(plan.configs
          ? {
              Configs: plan.configs.map((name) => ({
                File: file(`/etc/${name}`),
                ConfigID: names.config(name),
                ConfigName: name,
              })),
            }
          : {}),
        Isolation: 'default',
      },
      Resources: { Limits: plan.limit ?? {}, Reservations: plan.reserve ?? {} },
      ...(isJob ? { RestartPolicy: { Condition: 'on-failure' } } : {}),
      Placement: {
        ...(plan.constraints ? { Constraints: plan.constraints } : {}),
        ...(plan.maxPerNode ? { MaxReplicas: plan.maxPerNode } : {}),
        Platforms: [{ Architecture: 'amd64', OS: 'linux' }],
      },
      Networks: [
        ...(plan.networks ?? []).map((name) => names.network(`${stack}_${name}`)),
        ...(plan.joins ?? []).flatMap((name) => names.externalNetwork(name) ?? []),
      ].map((id) => ({ Target: id, Aliases: [plan.name] })),
      ForceUpdate: 0,
      Runtime: 'container',
    },
    Mode:
      replicas === 'global'
        ? { Global: {} }
        : isJob
          ? { ReplicatedJob: { MaxConcurrent: replicas.concurrent, TotalCompletions: replicas.total } }
          : { Replicated: { Replicas: replicas } },
    ...(plan.update ? { UpdateConfig: { Parallelism: 1, MaxFailureRatio: 0, ...plan.update } } : {}),
    EndpointSpec: { Mode: 'vip', ...(plan.ports ? { Ports: plan.ports } : {}) },
  })
}
