// A demoted node leaves the Raft cluster, and stops reporting that it is a manager, several seconds before it
// gets its worker certificate. Docker's API does not show the certificate, so it is read from the node's disk.
import { X509Certificate } from 'node:crypto'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { readDockerRootDir } from '#core/docker/readDockerRootDir.ts'
import type { Host } from '#core/hosts/host.ts'
import { readCertificateFile } from '#core/nodeConnections/nodeCertificate.ts'

const READ_TIMEOUT_MS = 15_000

/** Returns null if the certificate cannot be read, which needs a connection to the node and root access. */
export async function hasWorkerCertificate(
  getHost: (signal: AbortSignal) => Promise<Host>,
  stop: AbortSignal,
): Promise<boolean | null> {
  const signal = withTimeout(stop, READ_TIMEOUT_MS)
  try {
    const host = await getHost(signal)
    if (host.simulated !== undefined) return true
    const rootDir = await readDockerRootDir(await host.engine(signal), signal)
    const { pem } = await readCertificateFile(await host.shell(signal), rootDir, signal)
    return /^OU=swarm-worker$/m.test(new X509Certificate(pem).subject)
  } catch {
    stop.throwIfAborted()
    return null
  }
}
