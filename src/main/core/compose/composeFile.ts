// A stack file after loading: merged, interpolated, checked, and brought into its long form, in the file's own words (keys as
// the file spells them, as `docker stack config` prints them). What loading answers, what converting and planning start from.
// Durations are nanoseconds, sizes bytes; a key that the file does not have is absent. One that is there and empty (`dns: []`,
// `logging: {}`, `limits: {}`, `update_config: {}`, `driver_opts: {}`) is there and empty, since the CLI sends it so.

export type Mapping = Readonly<Record<string, string>>
/** `KEY` without a value and not in the environment is null: it is taken over as unset. */
export type OpenMapping = Readonly<Record<string, string | null>>

export interface ComposeFile {
  /** As written, `3.8`; of several files the first one's. Empty where none is given. */
  readonly version: string
  readonly services: readonly ComposeService[]
  readonly networks: Readonly<Record<string, ComposeNetwork>>
  readonly volumes: Readonly<Record<string, ComposeVolume>>
  readonly secrets: Readonly<Record<string, ComposeFileObject>>
  readonly configs: Readonly<Record<string, ComposeFileObject>>
  readonly read: ReadForIt
}

/** What a file was made of besides the compose files themselves. Paths are clean, as from the folder that all lie in. */
export interface ReadForIt {
  /**
   * Files that a secret names, in whichever of the merged files, also where another one's takes its place; and `.env` where a
   * value stands on several of its lines.
   */
  readonly bySecrets: ReadonlySet<string>
  /** Files of env_file and configs. */
  readonly byOthers: ReadonlySet<string>
  /** Names of variables that something was to be filled in from. */
  readonly variables: ReadonlySet<string>
}

export interface ComposeNetwork {
  readonly name?: string
  readonly driver?: string
  readonly driver_opts?: Mapping
  readonly ipam?: {
    readonly driver?: string
    readonly config?: readonly { readonly subnet?: string }[]
  }
  readonly external?: boolean
  readonly internal?: boolean
  readonly attachable?: boolean
  readonly labels?: Mapping
}

export interface ComposeVolume {
  readonly name?: string
  readonly driver?: string
  readonly driver_opts?: Mapping
  readonly external?: boolean
  readonly labels?: Mapping
}

/** A secret or config. `data` is what its file holds; a secret with a file and without `data` stays as it is live. */
export interface ComposeFileObject {
  readonly name?: string
  readonly file?: string
  readonly data?: Uint8Array
  readonly external?: boolean
  readonly labels?: Mapping
  readonly driver?: string
  readonly driver_opts?: Mapping
  readonly template_driver?: string
}

export interface ComposeService {
  readonly name: string
  readonly image: string
  /** Always as a list: text is split as a shell would, as the CLI does. */
  readonly command?: readonly string[]
  readonly entrypoint?: readonly string[]
  readonly cap_add?: readonly string[]
  readonly cap_drop?: readonly string[]
  readonly configs?: readonly ComposeObjectUse[]
  readonly secrets?: readonly ComposeObjectUse[]
  readonly credential_spec?: {
    readonly config?: string
    readonly file?: string
    readonly registry?: string
  }
  readonly deploy?: ComposeDeploy
  readonly dns?: readonly string[]
  readonly dns_search?: readonly string[]
  readonly domainname?: string
  /** Of env_file and environment together, the latter first. */
  readonly environment?: OpenMapping
  /** `host:ip`; a list in its order, a mapping sorted by host. */
  readonly extra_hosts?: readonly string[]
  readonly healthcheck?: ComposeHealthcheck
  readonly hostname?: string
  readonly init?: boolean
  readonly isolation?: string
  readonly labels?: Mapping
  readonly logging?: { readonly driver?: string; readonly options?: Mapping }
  readonly network_mode?: string
  /** null where the service is on a network without saying more about it. */
  readonly networks?: Readonly<Record<string, ComposeNetworkUse | null>>
  readonly ports?: readonly ComposePort[]
  readonly read_only?: boolean
  /** Of a file for one machine; the CLI makes a restart policy of it where `deploy` has none. */
  readonly restart?: string
  readonly stdin_open?: boolean
  readonly stop_grace_period?: number
  readonly stop_signal?: string
  readonly sysctls?: Mapping
  readonly tmpfs?: readonly string[]
  readonly tty?: boolean
  readonly ulimits?: Readonly<Record<string, { readonly soft: number; readonly hard: number }>>
  readonly user?: string
  readonly volumes?: readonly ComposeMount[]
  readonly working_dir?: string
  /** Keys that the file has and the CLI ignores or warns of: `build`, `depends_on`, `tmpfs`, `oom_score_adj`, … as written. */
  readonly ignored: readonly string[]
}

export interface ComposeNetworkUse {
  readonly aliases?: readonly string[]
  readonly ipv4_address?: string
  readonly ipv6_address?: string
  readonly driver_opts?: Mapping
}

export interface ComposeObjectUse {
  readonly source: string
  readonly target?: string
  readonly uid?: string
  readonly gid?: string
  /** As a number: 0444 is 292. */
  readonly mode?: number
}

export interface ComposePort {
  readonly mode: string
  readonly target: number
  readonly published: number
  readonly protocol: string
}

export interface ComposeMount {
  readonly type: string
  readonly source?: string
  readonly target?: string
  readonly read_only?: boolean
  readonly consistency?: string
  readonly bind?: { readonly propagation?: string }
  readonly volume?: { readonly nocopy?: boolean; readonly subpath?: string }
  readonly tmpfs?: { readonly size?: number }
  readonly cluster?: Readonly<Record<string, unknown>>
}

export interface ComposeHealthcheck {
  readonly test?: readonly string[]
  readonly timeout?: number
  readonly interval?: number
  readonly retries?: number
  readonly start_period?: number
  readonly start_interval?: number
  readonly disable?: boolean
}

export interface ComposeDeploy {
  readonly mode?: string
  readonly replicas?: number
  readonly labels?: Mapping
  readonly update_config?: ComposeUpdateConfig
  readonly rollback_config?: ComposeUpdateConfig
  readonly resources?: { readonly limits?: ComposeResources; readonly reservations?: ComposeResources }
  readonly restart_policy?: {
    readonly condition?: string
    readonly delay?: number
    readonly max_attempts?: number
    readonly window?: number
  }
  readonly placement?: {
    readonly constraints?: readonly string[]
    readonly preferences?: readonly { readonly spread?: string }[]
    readonly max_replicas_per_node?: number
  }
  readonly endpoint_mode?: string
}

export interface ComposeUpdateConfig {
  readonly parallelism?: number
  readonly delay?: number
  readonly failure_action?: string
  readonly monitor?: number
  readonly max_failure_ratio?: number
  readonly order?: string
}

export interface ComposeResources {
  /** As written, `0.5`. */
  readonly cpus?: string
  readonly memory?: number
  readonly pids?: number
  readonly generic_resources?: readonly {
    readonly discrete_resource_spec?: { readonly kind: string; readonly value: number }
  }[]
}
