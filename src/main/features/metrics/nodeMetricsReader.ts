// Chooses how to read a node's metrics: with a shell script if possible, and otherwise through Docker's stats API.
import { AppError } from '#shared/errors.ts'
import type { Host } from '#core/hosts/host.ts'
import type { Reading } from './counters.ts'
import { demoReader } from './demoReader.ts'
import { DockerStatsReader } from './dockerStatsReader.ts'
import { openShellReader } from './shellMetricsReader.ts'

/** A task that, according to the swarm, has a container on the node. */
export interface TaskContainer {
  readonly id: string
  readonly serviceId: string
  readonly containerId: string
}

export interface Reader {
  /**
   * May return the previous reading if a new one would be too expensive.
   * @param folders the host folders whose disks are measured too
   * @throws AppError if the node cannot be read. The reader is unusable afterward.
   */
  read(
    containers: readonly TaskContainer[],
    signal: AbortSignal,
    folders?: readonly string[],
  ): Promise<Reading>
  close(): void
}

/** @throws AppError if the node is unreachable */
export async function openReader(host: Host, signal: AbortSignal): Promise<Reader> {
  if (host.simulated !== undefined) return demoReader(host)
  try {
    return await openShellReader(host, signal)
  } catch (error) {
    const lacksShell = error instanceof AppError && NO_SHELL_CODES.has(error.code)
    if (!lacksShell || signal.aborted) throw error
    return new DockerStatsReader(await host.engine(signal), error)
  }
}

/** After these errors, fall back to Docker's stats API. */
const NO_SHELL_CODES: ReadonlySet<string> = new Set([
  'host.noShell',
  'host.commandFailed',
  'nodeLink.otherMachine',
])
