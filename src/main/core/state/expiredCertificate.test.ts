import { expect, it } from 'vitest'
import { expiredInWords } from './expiredCertificate.ts'

/** Engine 20.10. */
const said =
  'error while loading TLS certificate in /var/lib/docker/swarm/certificates/swarm-node.crt: certificate (1 - kp6xzlc8to3p6joma5ro2g4xo) not valid after Wed, 01 Apr 2026 00:00:00 UTC, and it is currently Mon, 21 Dec 2026 08:08:12 UTC: x509: certificate has expired or is not yet valid: '

it('reports the expiry time and the time on the node', () => {
  expect(expiredInWords(said)).toBe(
    'Its certificate expired on 2026-04-01 00:00 UTC, and its clock says 2026-12-21 08:08 UTC',
  )
})

it('does not report a certificate that is not yet valid as expired', () => {
  expect(expiredInWords(said.replace('not valid after', 'not valid before'))).toBeNull()
  expect(expiredInWords('')).toBeNull()
})
