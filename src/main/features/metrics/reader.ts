// What reads a node's counters, whichever way there is.
import { AppError } from '../../../shared/errors.ts'
import type { Host } from '../../core/hosts/host.ts'
import type { Reading } from './counters.ts'
import { demoReader } from './demoReader.ts'
import { EngineReader } from './engineReader.ts'
import { shellReader } from './shellReader.ts'

/** A task whose container runs on the node, as the swarm says. */
export interface ContainerOfTask {
  readonly id: string
  readonly serviceId: string
  readonly containerId: string
}

export interface Reader {
  /**
   * May answer the same reading again where another one would cost too much.
   * @throws AppError what keeps the node from answering; the reader is of no more use then
   */
  read(containers: readonly ContainerOfTask[], signal: AbortSignal): Promise<Reading>
  close(): void
}

/** @throws AppError what keeps the node from being reached */
export async function openReader(host: Host, signal: AbortSignal): Promise<Reader> {
  if (host.simulated !== undefined) return demoReader(host)
  try {
    return await shellReader(host, signal)
  } catch (error) {
    const hasNone = error instanceof AppError && withoutShell.has(error.code)
    if (!hasNone || signal.aborted) throw error
    return new EngineReader(await host.engine(signal), error)
  }
}

/** The engine is asked instead. */
const withoutShell: ReadonlySet<string> = new Set([
  'host.noShell',
  'host.commandFailed',
  'nodeLink.otherMachine',
])
