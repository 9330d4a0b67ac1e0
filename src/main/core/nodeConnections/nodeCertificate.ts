// Reads a node's swarm TLS certificate from the node itself. The private key is never read.
import { X509Certificate } from 'node:crypto'
import { AppError } from '#shared/errors.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import type { Shell } from '../hosts/host.ts'

export interface CertificateDates {
  /** The start and end of the validity period, as ISO 8601 timestamps. */
  readonly from: string
  readonly until: string
}

/**
 * Reads swarm/certificates/swarm-node.crt in Docker's data directory, which requires root.
 * Throws AppError `host.rootNeeded` without root access, `engine.notFound` if the file is
 * missing, and `engine.failed` if the file is not a valid certificate.
 */
export async function readNodeCertificate(
  shell: Shell,
  dockerRootDir: string,
  signal: AbortSignal,
): Promise<CertificateDates> {
  const { pem, path } = await readCertificateFile(shell, dockerRootDir, signal)
  return parseCertificateDates(pem, path)
}

export async function readCertificateFile(
  shell: Shell,
  dockerRootDir: string,
  signal: AbortSignal,
): Promise<{ readonly pem: string; readonly path: string }> {
  const path = `${dockerRootDir}/swarm/certificates/swarm-node.crt`
  const { code, stdout } = await shell.run(`cat ${shellQuote(path)}`, { signal, asRoot: true })
  if (code !== 0) throw new AppError('engine.notFound', `There is no certificate at ${path}.`)
  return { pem: stdout, path }
}

/**
 * @param pem a certificate chain that starts with the node's certificate
 * @param path used in error messages
 */
export function parseCertificateDates(pem: string, path: string): CertificateDates {
  try {
    const certificate = new X509Certificate(pem)
    return { from: toIsoTime(certificate.validFrom), until: toIsoTime(certificate.validTo) }
  } catch (cause) {
    throw new AppError('engine.failed', `${path} is not a valid certificate.`, { cause })
  }
}

/** Node.js formats certificate dates as `Jan 31 10:00:00 2026 GMT`. */
const toIsoTime = (date: string): string => new Date(date).toISOString()
