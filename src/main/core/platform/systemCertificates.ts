import tls from 'node:tls'

/**
 * Node.js ignores the system's certificates, which may include a company's own authority. Docker connections
 * are not affected, because they name their authority.
 */
export function trustSystemCertificates(): void {
  tls.setDefaultCACertificates([
    ...new Set([...tls.getCACertificates('default'), ...tls.getCACertificates('system')]),
  ])
}
