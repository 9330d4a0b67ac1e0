import { expect, test } from 'vitest'
import { describeCertificate } from './SiteState.tsx'

test("describes a certificate's validity and renewal date", () => {
  const now = Date.parse('2026-12-01T10:00:00Z')
  const certificate = {
    issuer: 'Let’s Encrypt',
    staging: false,
    validTo: '2027-01-31T12:00:00Z',
    renewsAt: '2027-01-01T12:00:00Z',
  }
  expect(describeCertificate(certificate, now)).toBe('Let’s Encrypt, valid 61 d, renews in 31 d')
  expect(describeCertificate({ ...certificate, staging: true, renewsAt: '2026-11-30T12:00:00Z' }, now)).toBe(
    'Let’s Encrypt (staging), valid 61 d, renewal is due',
  )
  expect(describeCertificate({ ...certificate, validTo: '2026-11-30T12:00:00Z' }, now)).toBe(
    'Let’s Encrypt, expired',
  )
})
