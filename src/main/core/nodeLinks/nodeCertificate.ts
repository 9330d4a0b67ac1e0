// The certificate by which a node is known in its swarm, read on the node itself. Its key is never touched.
import { X509Certificate } from 'node:crypto'
import { AppError } from '../../../shared/errors.ts'
import { shellQuote } from '../../../shared/text/shellQuote.ts'
import type { Shell } from '../hosts/host.ts'

export interface CertificateDates {
  /** ISO times. */
  readonly from: string
  readonly until: string
}

/**
 * Reads swarm/certificates/swarm-node.crt under the engine's root folder, which only root may.
 * @throws AppError `host.rootNeeded`, `engine.notFound` where there is none, `engine.failed` where it is no certificate
 */
export async function readNodeCertificate(
  shell: Shell,
  dockerRootDir: string,
  signal: AbortSignal,
): Promise<CertificateDates> {
  const path = `${dockerRootDir}/swarm/certificates/swarm-node.crt`
  const { code, stdout } = await shell.run(`cat ${shellQuote(path)}`, { signal, asRoot: true })
  if (code !== 0) throw new AppError('engine.notFound', `There is no certificate at ${path}.`)
  return certificateDates(stdout, path)
}

/** @param pem one or more certificates; the first is the node's own @param where for messages */
export function certificateDates(pem: string, where: string): CertificateDates {
  try {
    const certificate = new X509Certificate(pem)
    return { from: iso(certificate.validFrom), until: iso(certificate.validTo) }
  } catch (cause) {
    throw new AppError('engine.failed', `What is at ${where} is not a certificate.`, { cause })
  }
}

/** Node gives `Jan 31 10:00:00 2026 GMT`. */
const iso = (date: string): string => new Date(date).toISOString()
