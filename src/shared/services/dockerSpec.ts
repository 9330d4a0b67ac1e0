// A service's spec in the format of Docker's API, and its most used fields. The type has no index signature, so a misspelled
// field does not compile. It validates and removes nothing: a spec keeps the fields that are not listed here.

/** Docker omits empty fields, or sends null for them. */
type Fields<T> = { [Key in keyof T]?: T[Key] | null }
type StringMap = Readonly<Record<string, string>>
type Driver = Fields<{ Name: string; Options: StringMap }>

/** Durations are in nanoseconds. Any `Json` is assignable to this type, so parse untrusted input first. */
export type ServiceSpec = Fields<{
  Name: string
  Labels: StringMap
  TaskTemplate: TaskSpec
  Mode: Fields<{
    Replicated: Fields<{ Replicas: number }>
    Global: object
    ReplicatedJob: Fields<{ MaxConcurrent: number; TotalCompletions: number }>
    GlobalJob: object
  }>
  UpdateConfig: UpdateConfig
  RollbackConfig: UpdateConfig
  /** Older clients set this instead of `TaskTemplate.Networks`. */
  Networks: readonly NetworkAttachment[]
  EndpointSpec: Fields<{ Mode: string; Ports: readonly PortSpec[] }>
}>

type TaskSpec = Fields<{
  ContainerSpec: ContainerSpec
  Resources: Fields<{ Limits: Resources; Reservations: Resources }>
  RestartPolicy: Fields<{ Condition: string; Delay: number; MaxAttempts: number; Window: number }>
  Placement: Fields<{
    Constraints: readonly string[]
    MaxReplicas: number
    Platforms: ReadonlyArray<Fields<{ Architecture: string; OS: string }>>
  }>
  Networks: readonly NetworkAttachment[]
  LogDriver: Driver
  ForceUpdate: number
}>

export type ContainerSpec = Fields<{
  Image: string
  Labels: StringMap
  Command: readonly string[]
  Args: readonly string[]
  Env: readonly string[]
  Dir: string
  Hostname: string
  Hosts: readonly string[]
  User: string
  Init: boolean
  StopSignal: string
  StopGracePeriod: number
  Privileges: Fields<{ CredentialSpec: Fields<{ Config: string }> }>
  Mounts: readonly MountSpec[]
  Secrets: ReadonlyArray<Fields<{ SecretID: string; SecretName: string; File: FileTarget }>>
  Configs: ReadonlyArray<Fields<{ ConfigID: string; ConfigName: string; File: FileTarget }>>
  Healthcheck: Fields<{
    Test: readonly string[]
    Interval: number
    Timeout: number
    Retries: number
    StartPeriod: number
    StartInterval: number
  }>
}>

export type MountSpec = Fields<{
  Type: string
  Source: string
  Target: string
  ReadOnly: boolean
  VolumeOptions: Fields<{ NoCopy: boolean; Subpath: string; Labels: StringMap; DriverConfig: Driver }>
  BindOptions: Fields<{ Propagation: string }>
  TmpfsOptions: Fields<{ SizeBytes: number }>
}>

export type PortSpec = Fields<{
  Protocol: string
  TargetPort: number
  PublishedPort: number
  PublishMode: string
}>

type UpdateConfig = Fields<{
  Parallelism: number
  Delay: number
  FailureAction: string
  Monitor: number
  MaxFailureRatio: number
  Order: string
}>

type Resources = Fields<{ NanoCPUs: number; MemoryBytes: number }>
type NetworkAttachment = Fields<{ Target: string; Aliases: readonly string[] }>
type FileTarget = Fields<{ Name: string; UID: string; GID: string; Mode: number }>

export const imageOf = (spec: ServiceSpec): string => spec.TaskTemplate?.ContainerSpec?.Image ?? ''

export const mountsOf = (spec: ServiceSpec): readonly MountSpec[] =>
  spec.TaskTemplate?.ContainerSpec?.Mounts ?? []

export const constraintsOf = (spec: ServiceSpec): readonly string[] =>
  spec.TaskTemplate?.Placement?.Constraints ?? []
