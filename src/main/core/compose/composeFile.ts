// A stack file after merging, interpolation, validation and conversion to the long syntax. The loader
// produces it, and the converter and the planner consume it.
// Keys are spelled as `docker stack config` prints them. Durations are in nanoseconds and sizes are in
// bytes.
// Keys that the file omits are absent here too. Empty values such as `dns: []`, `logging: {}`, `limits: {}`,
// `update_config: {}` and `driver_opts: {}` are preserved, because the Docker CLI sends them.

export type Mapping = Readonly<Record<string, string>>
/** Null marks a variable with no value in the file or the environment. It is sent to Docker as a bare `KEY`. */
export type NullableMapping = Readonly<Record<string, string | null>>

export interface ComposeFile {
  /** The `version` of the first Compose file, such as `3.8`. Empty if not set. */
  readonly version: string
  readonly services: readonly ComposeService[]
  readonly networks: Readonly<Record<string, ComposeNetwork>>
  readonly volumes: Readonly<Record<string, ComposeVolume>>
  readonly secrets: Readonly<Record<string, ComposeFileObject>>
  readonly configs: Readonly<Record<string, ComposeFileObject>>
  readonly read: ComposeInputs
}

/**
 * The files and variables that the Compose files refer to. Paths are normalized and relative to the project
 * root.
 */
export interface ComposeInputs {
  /**
   * The files that are used as secrets in any of the merged Compose files. A file stays in this set even if a
   * later Compose file overrides the secret. The `.env` file is included if it contains a multiline value.
   */
  readonly bySecrets: ReadonlySet<string>
  /** Files used by env_file and configs. */
  readonly byOthers: ReadonlySet<string>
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

/**
 * A secret or config. `data` holds the contents of `file`. If it has `file` but no `data`, a deploy
 * leaves its content in the swarm unchanged.
 */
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
  /** A string command is split with shell rules, as in the CLI. */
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
  /** The variables from `env_file` and `environment`. If both set a variable, `environment` wins. */
  readonly environment?: NullableMapping
  /**
   * `host:ip` entries. If the file uses a list, the entries keep their order. If it uses a mapping, they are
   * sorted by host.
   */
  /** Only a project has it, because `docker stack deploy` ignores the key. */
  readonly security_opt?: readonly string[]
  readonly extra_hosts?: readonly string[]
  readonly healthcheck?: ComposeHealthcheck
  readonly hostname?: string
  readonly init?: boolean
  readonly isolation?: string
  readonly labels?: Mapping
  readonly logging?: { readonly driver?: string; readonly options?: Mapping }
  readonly network_mode?: string
  /** A value is null if the service joins the network without options. */
  readonly networks?: Readonly<Record<string, ComposeNetworkUse | null>>
  readonly ports?: readonly ComposePort[]
  readonly read_only?: boolean
  /** The Compose `restart` setting. The Docker CLI uses it only if `deploy.restart_policy` is not set. */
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
  /** Keys in the file that the CLI ignores or warns about, such as `build`, `depends_on` and `tmpfs`. */
  readonly ignored: readonly string[]
}

export interface ComposeNetworkUse {
  readonly aliases?: readonly string[]
  /** If true, the service's name in the file is not an alias, because other projects share the network. */
  readonly hasNoAlias?: boolean
  readonly ipv4_address?: string
  readonly ipv6_address?: string
  readonly driver_opts?: Mapping
}

export interface ComposeObjectUse {
  readonly source: string
  readonly target?: string
  readonly uid?: string
  readonly gid?: string
  /** The file mode, such as 292 for octal 0444. */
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
  /** The number of CPUs as written in the file, such as `0.5`. */
  readonly cpus?: string
  readonly memory?: number
  readonly pids?: number
  readonly generic_resources?: readonly {
    readonly discrete_resource_spec?: { readonly kind: string; readonly value: number }
  }[]
}
