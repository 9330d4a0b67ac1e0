// Schemas for the fields of Docker API responses that the export reads. Other fields pass through
// unvalidated.
import { z } from 'zod'
import { labelMap, list, text, numberOrZero } from '../../docker/fieldSchemas.ts'

const options = z.record(z.string(), z.string()).nullish()
const json = z.record(z.string(), z.unknown())

export const liveNetwork = z.looseObject({
  Id: z.string(),
  Name: text,
  Scope: text,
  Driver: text,
  EnableIPv6: z.boolean().nullish(),
  Internal: z.boolean().nullish(),
  Attachable: z.boolean().nullish(),
  Ingress: z.boolean().nullish(),
  Options: options,
  IPAM: z
    .looseObject({
      Driver: z.string().nullish(),
      Config: z
        .array(z.looseObject({ Subnet: z.string().nullish(), IPRange: z.string().nullish() }))
        .nullish(),
    })
    .nullish(),
  Labels: labelMap,
})
export type LiveNetwork = z.output<typeof liveNetwork>

const driver = z.looseObject({ Name: text, Options: options }).nullish()

/** A secret or config. Only configs have `Data`. */
export const liveFileObject = z.looseObject({
  ID: z.string(),
  Spec: z.looseObject({
    Name: text,
    Labels: labelMap,
    Data: z.string().nullish(),
    Driver: driver,
    Templating: driver,
  }),
})
export type LiveFileObject = z.output<typeof liveFileObject>

const resources = z
  .looseObject({
    NanoCPUs: numberOrZero,
    MemoryBytes: numberOrZero,
    Pids: numberOrZero,
    GenericResources: list(
      z.looseObject({
        DiscreteResourceSpec: z.looseObject({ Kind: text, Value: numberOrZero }).nullish(),
        NamedResourceSpec: json.nullish(),
      }),
    ),
  })
  .nullish()

export const updateConfig = z.looseObject({
  Parallelism: z.number().nullish(),
  // A default of 0 would count as a manual change.
  Delay: z.number().nullish(),
  FailureAction: text,
  Monitor: z.number().nullish(),
  MaxFailureRatio: numberOrZero,
  Order: text,
})
export type LiveUpdateConfig = z.output<typeof updateConfig>

const file = z.looseObject({ Name: text, UID: text, GID: text, Mode: z.number().nullish() }).nullish()

export const liveMount = z.looseObject({
  Type: z.string().default('volume'),
  Source: text,
  Target: text,
  ReadOnly: z.boolean().nullish(),
  BindOptions: z.looseObject({ Propagation: text }).nullish(),
  VolumeOptions: z
    .looseObject({ NoCopy: z.boolean().nullish(), Labels: labelMap, DriverConfig: driver, Subpath: text })
    .nullish(),
  TmpfsOptions: z.looseObject({ SizeBytes: numberOrZero, Mode: z.number().nullish() }).nullish(),
})
export type LiveMount = z.output<typeof liveMount>

const containerSpec = z.looseObject({
  Image: text,
  Labels: labelMap,
  Command: list(z.string()),
  Args: list(z.string()),
  Hostname: text,
  Env: list(z.string()),
  Dir: text,
  User: text,
  Groups: list(z.string()),
  Privileges: z
    .looseObject({
      CredentialSpec: z.looseObject({ Config: text, File: text, Registry: text }).nullish(),
      SELinuxContext: json.nullish(),
      Seccomp: json.nullish(),
      AppArmor: json.nullish(),
      NoNewPrivileges: z.boolean().nullish(),
    })
    .nullish(),
  Init: z.boolean().nullish(),
  StopSignal: text,
  TTY: z.boolean().nullish(),
  OpenStdin: z.boolean().nullish(),
  ReadOnly: z.boolean().nullish(),
  Mounts: list(liveMount),
  StopGracePeriod: z.number().nullish(),
  Healthcheck: z
    .looseObject({
      Test: list(z.string()),
      Interval: numberOrZero,
      Timeout: numberOrZero,
      StartPeriod: numberOrZero,
      StartInterval: numberOrZero,
      Retries: numberOrZero,
    })
    .nullish(),
  Hosts: list(z.string()),
  DNSConfig: z
    .looseObject({ Nameservers: list(z.string()), Search: list(z.string()), Options: list(z.string()) })
    .nullish(),
  Secrets: list(z.looseObject({ File: file, SecretID: text, SecretName: text })),
  Configs: list(z.looseObject({ File: file, Runtime: json.nullish(), ConfigID: text, ConfigName: text })),
  Isolation: text,
  Sysctls: options,
  CapabilityAdd: list(z.string()),
  CapabilityDrop: list(z.string()),
  Ulimits: list(z.looseObject({ Name: text, Hard: numberOrZero, Soft: numberOrZero })),
  OomScoreAdj: numberOrZero,
})

export const liveService = z.looseObject({
  ID: z.string(),
  Spec: z.looseObject({
    Name: text,
    Labels: labelMap,
    TaskTemplate: z.looseObject({
      ContainerSpec: containerSpec.nullish(),
      Resources: z
        .looseObject({
          Limits: resources,
          Reservations: resources,
          SwapBytes: z.number().nullish(),
          MemorySwappiness: z.number().nullish(),
        })
        .nullish(),
      RestartPolicy: z
        .looseObject({
          Condition: text,
          Delay: z.number().nullish(),
          MaxAttempts: z.number().nullish(),
          Window: z.number().nullish(),
        })
        .nullish(),
      Placement: z
        .looseObject({
          Constraints: list(z.string()),
          Preferences: list(z.looseObject({ Spread: z.looseObject({ SpreadDescriptor: text }).nullish() })),
          MaxReplicas: numberOrZero,
        })
        .nullish(),
      Networks: list(z.looseObject({ Target: text, Aliases: list(z.string()), DriverOpts: options })),
      LogDriver: driver,
    }),
    Mode: z
      .looseObject({
        Replicated: z.looseObject({ Replicas: z.number().nullish() }).nullish(),
        Global: z.looseObject({}).nullish(),
        ReplicatedJob: z
          .looseObject({ MaxConcurrent: z.number().nullish(), TotalCompletions: z.number().nullish() })
          .nullish(),
        GlobalJob: z.looseObject({}).nullish(),
      })
      .nullish(),
    UpdateConfig: updateConfig.nullish(),
    RollbackConfig: updateConfig.nullish(),
    EndpointSpec: z
      .looseObject({
        Mode: text,
        Ports: list(
          z.looseObject({
            Protocol: text,
            TargetPort: numberOrZero,
            PublishedPort: numberOrZero,
            PublishMode: text,
          }),
        ),
      })
      .nullish(),
  }),
})
export type LiveService = z.output<typeof liveService>
export type LiveContainer = z.output<typeof containerSpec>
export type LiveResources = z.output<typeof resources>

/** All deployed objects that the exported file may refer to. */
export interface LiveStack {
  /** Null for a standalone service. */
  readonly stack: string | null
  readonly services: readonly LiveService[]
  /** All networks in the swarm, because services can use external networks. */
  readonly networks: readonly LiveNetwork[]
  readonly secrets: readonly LiveFileObject[]
  readonly configs: readonly LiveFileObject[]
  /** The swarm's default address pools, such as `10.0.0.0/8`, and its subnet prefix length, such as 24. */
  readonly pools: { readonly ranges: readonly string[]; readonly size: number }
}
