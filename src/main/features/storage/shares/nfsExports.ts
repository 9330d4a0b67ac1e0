// Lists an NFS server's exports by running showmount on a node that already has it installed.
import { AppError } from '#shared/errors.ts'
import type { ExportList } from '#shared/model/data/networkShare.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import type { ClusterState } from '#core/state/clusterState.ts'

const NODE_TIMEOUT_MS = 10_000
const MAX_NODES = 6
const EXIT_NOT_FOUND = 127

/**
 * Runs `showmount -e` (NFS version 3) on each ready node in turn, because a firewall may block some nodes.
 * Throws AppError `volume.mountFailed` if no node gets a response from the server, and `host.commandFailed` if no node
 * has showmount.
 */
export async function listNfsExports(
  tools: Pick<ActionTools, 'nodeHost'>,
  state: ClusterState,
  server: string,
  signal: AbortSignal,
): Promise<ExportList> {
  const nodes = [...state.nodes.values()].filter((node) => node.state === 'ready').slice(0, MAX_NODES)
  let serverError: AppError | null = null
  let nodeError: AppError | null = null
  for (const { id, hostname } of nodes) {
    const deadline = withTimeout(signal, NODE_TIMEOUT_MS)
    try {
      const shell = await (await tools.nodeHost(id, deadline)).shell(deadline)
      const { code, stdout, stderr } = await shell.run(
        `command -v showmount >/dev/null || exit ${EXIT_NOT_FOUND}; exec timeout 5 showmount -e --no-headers ${shellQuote(server)}`,
        { signal: deadline },
      )
      if (code === EXIT_NOT_FOUND) continue
      if (code === 0) return { hostname, exports: parseExports(stdout) }
      const output = stderr.trim() || (code === 124 ? 'no response within 5 s' : `status ${code}`)
      serverError ??= new AppError(
        'volume.mountFailed',
        `${hostname} could not list the exports of ${server}: ${output}.`,
        {
          hint: 'Check the address and the firewall. If the server supports only NFS 4, it cannot list its exports, so enter the path manually.',
          details: { said: output },
        },
      )
    } catch (error) {
      signal.throwIfAborted()
      nodeError ??= deadline.aborted
        ? new AppError('timeout', `${hostname} did not respond in time.`, { cause: error })
        : toAppError(error, hostname)
    }
  }
  if (serverError !== null) throw serverError
  if (nodeError !== null && nodeError.code !== 'host.noShell') throw nodeError
  throw new AppError('host.commandFailed', 'No reachable node has showmount installed.', {
    hint: 'Enter the path manually, or install nfs-common (nfs-utils) on one of the nodes.',
  })
}

/** Parses lines such as `/srv/nfs  *` or `/srv/web 10.0.0.0/24,10.1.0.0/24`. */
export const parseExports = (output: string): ExportList['exports'] =>
  output.split('\n').flatMap((line) => {
    const [, path, clients = ''] = /^(\/.*?)\s+(\S+)\s*$/.exec(line.trim()) ?? []
    if (path !== undefined) return [{ path, clients }]
    return line.trim().startsWith('/') ? [{ path: line.trim(), clients: '' }] : []
  })
