// The parsed output of the script that inspects a server. `facts` is returned by Swarmdeck's API. The other
// fields are used only by the server checks.
import type { MachineFacts } from '#shared/model/setup/setup.ts'
import type { DiskSpace } from '#core/hosts/dockerDisks.ts'
import type { RemoteAccess } from '#core/hosts/insecureAccessCheck.ts'
import type { LxcMode } from '#core/hosts/lxcCheck.ts'

export interface MachineReading {
  /**
   * The script infers `facts.docker` and `facts.swarm` from files and processes. If Docker responds, both
   * fields are later replaced with values from the Docker API.
   */
  readonly facts: MachineFacts
  /** For example, `Linux` or `Darwin`. Empty if the script did not run. */
  readonly system: string
  /** Empty unless sudo failed. */
  readonly sudoError: string
  readonly remoteAccess: RemoteAccess
  /** The error from reading apt's sources, or an empty string. Set only on a server without Docker. */
  readonly aptError: string
  /** The apt source lists that cause `aptError`. */
  readonly aptFiles: readonly string[]
  /** True if the `docker` command is Podman's compatibility wrapper. */
  readonly podman: boolean
  /** True if the Docker CLI is installed but dockerd is not. */
  readonly isDaemonMissing: boolean
  readonly isDockerUnitDisabled: boolean
  /** True if Docker was installed as a snap, which uses a different service name. */
  readonly snap: boolean
  /**
   * True if daemon.json enables `live-restore`. This field does not reflect dockerd's `--live-restore` flag.
   */
  readonly liveRestoreInFile: boolean
  readonly isMemoryCgroupOff: boolean
  /** Null unless the server is an LXC container. */
  readonly lxc: {
    readonly mode: LxcMode
    readonly isIpvsLoaded: boolean
    /** Null if the host's setting could not be read. */
    readonly isHostForwarding: boolean | null
  } | null
  /** Null if containerd shares Docker's file system, or if Docker reports that it uses another image store. */
  readonly imageDisk: (DiskSpace & { readonly dir: string }) | null
}
