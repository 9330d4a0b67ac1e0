// A locked daemon does not report its swarm ID, so this module reads the ID from the node certificate. The
// setup forces a server to leave a swarm only if that ID matches the target swarm.
import { AppError } from '#shared/errors.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import { readDockerRootDir } from '#core/docker/readDockerRootDir.ts'
import { parseInspectionOutput } from '../probe/machine/parseInspectionOutput.ts'
import type { MachineSpec } from '../setupDocument.ts'
import type { RunContext } from './stepHandler.ts'

/**
 * Checks whether a locked server is in the setup's swarm (`ours`) or in another swarm (`foreign`). Returns
 * `untold` if the node certificate cannot be read.
 * The setup saves its swarm ID before it turns autolock on. If no ID has been saved yet, a locked server must
 * therefore be in another swarm.
 */
export async function identifyLockedSwarm(
  context: RunContext,
  machine: MachineSpec,
): Promise<'ours' | 'foreign' | 'untold'> {
  const swarmId = await readSwarmIdFromDisk(context, machine)
  if (swarmId === null) return 'untold'
  return swarmId === context.spec.swarmId ? 'ours' : 'foreign'
}

/** Returns null if the certificate is missing, or if Swarmdeck lacks the shell or root access to read it. */
async function readSwarmIdFromDisk(
  { tools, signal }: RunContext,
  { id }: MachineSpec,
): Promise<string | null> {
  const host = tools.host(id)
  try {
    const rootDir = await readDockerRootDir(await host.engine(signal), signal)
    const file = shellQuote(`${rootDir}/swarm/certificates/swarm-node.crt`)
    const shell = await host.shell(signal)
    // Prefix each line as the server inspection script does, so that `parseInspectionOutput` can parse the
    // certificate.
    const output = await shell.runOrThrow(`sed 's/^/certificate /' ${file}`, { signal, asRoot: true })
    return parseInspectionOutput(output).facts.swarm.clusterId
  } catch (error) {
    // Rethrow a lost connection, so that the run reconnects and retries.
    if (signal.aborted || !(error instanceof AppError) || error.code === 'link.lost') throw error
    return null
  }
}
