// A locked engine tells nothing of its swarm, but the certificate on its disk names it: nobody is forced out of a swarm that is
// not proven to be the one of this run.
import { AppError } from '../../../../shared/errors.ts'
import { shellQuote } from '../../../../shared/text/shellQuote.ts'
import { dockerRootDir } from '../../cluster/index.ts'
import { parseMachine } from '../probe/machine/parseMachine.ts'
import type { SceneMachine } from '../setupDocument.ts'
import type { RunContext } from './work.ts'

/**
 * Whose swarm a locked machine is in; `untold` where nobody can read that there. A run locks its swarm as the last of all, when
 * its id has long been written down: whatever is locked before that is somebody else's.
 */
export async function whoseLock(
  context: RunContext,
  machine: SceneMachine,
): Promise<'ours' | 'foreign' | 'untold'> {
  const swarmId = await swarmOnDisk(context, machine)
  if (swarmId === null) return 'untold'
  return swarmId === context.scene.swarmId ? 'ours' : 'foreign'
}

/** Null without a shell, root, or a certificate there. */
async function swarmOnDisk({ tools, signal }: RunContext, { id }: SceneMachine): Promise<string | null> {
  const host = tools.host(id)
  try {
    const rootDir = await dockerRootDir(await host.engine(signal), signal)
    const file = shellQuote(`${rootDir}/swarm/certificates/swarm-node.crt`)
    const shell = await host.shell(signal)
    // As the script of the check prints it, for the same reader.
    const said = await shell.must(`sed 's/^/certificate /' ${file}`, { signal, asRoot: true })
    return parseMachine(said).facts.swarm.clusterId
  } catch (error) {
    // A link that broke is opened once more by the run.
    if (signal.aborted || !(error instanceof AppError) || error.code === 'link.lost') throw error
    return null
  }
}
