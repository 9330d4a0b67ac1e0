// The parsed output of the inspection script. It has the facts that the API returns, plus details that are
// only used to produce findings.
import type { MachineFacts } from '../../../../../shared/model/setup.ts'
import type { RemoteAccess } from '../../../../core/hosts/remoteAccess.ts'

export interface MachineReading {
  /** `docker` and `swarm` come from files and processes. Values from the Docker API override them. */
  readonly facts: MachineFacts
  /** For example, `Linux` or `Darwin`. Empty if the script did not run. */
  readonly system: string
  /** Empty unless sudo failed. */
  readonly sudoError: string
  readonly remoteAccess: RemoteAccess
  /** Empty unless Docker is missing and apt cannot read its sources. */
  readonly aptError: string
  /** The source files that cause `aptError`. */
  readonly aptFiles: readonly string[]
  /** True if the `docker` command is Podman's compatibility wrapper. */
  readonly podman: boolean
  /** True if the Docker CLI is installed but dockerd is not. */
  readonly isDaemonMissing: boolean
  /** True if Docker was installed as a snap, which uses a different service name. */
  readonly snap: boolean
  /** True if daemon.json enables `live-restore`. A dockerd flag can also enable it. */
  readonly liveRestoreInFile: boolean
  /** The server's time when the script started, in milliseconds since the epoch. */
  readonly time: number | null
}
