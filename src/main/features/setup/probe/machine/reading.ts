// What one machine said of itself: the facts that everybody sees, and what only the findings need.
import type { MachineFacts } from '../../../../../shared/model/setup.ts'

export interface Reading {
  /** With `docker` and `swarm` as the machine's own files and processes tell; the engine's answer overrules them. */
  readonly facts: MachineFacts
  /** `Linux`, `Darwin` …; empty where the script did not run at all. */
  readonly system: string
  /** What sudo said where it gave no root; empty otherwise. */
  readonly sudoSays: string
  /** `docker` there is Podman's stand-in. */
  readonly podman: boolean
  /** The docker command is there, dockerd is not: it was never installed, or its file is gone. */
  readonly engineLost: boolean
  /** Docker came as a snap: its service has another name. */
  readonly snap: boolean
  /** daemon.json turns `live-restore` on; else it may be dockerd's command line. */
  readonly liveRestoreInFile: boolean
  /** Its time as it began to answer: milliseconds since 1970. */
  readonly time: number | null
}
