// The CA certificates that the demo swarm rotates through. Their private keys were discarded.

export interface TlsInfo {
  readonly TrustRoot: string
  /** Base64-encoded DER, as Docker returns it. */
  readonly CertIssuerSubject: string
  readonly CertIssuerPublicKey: string
}

const subject = 'MBMxETAPBgNVBAMMCHN3YXJtLWNh'

const certificates: ReadonlyArray<readonly [certificate: string, publicKey: string]> = [
  [
    'MIIBjDCCATGgAwIBAgIUc15V2rFHa98zhgqIurKpqFk69JwwCgYIKoZIzj0EAwIwEzERMA8GA1UEAwwIc3dhcm0tY2EwHhcNMjYx' +
      'MTIwMTc1NTU2WhcNNDYxMTE1MTc1NTU2WjATMREwDwYDVQQDDAhzd2FybS1jYTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABLOc' +
      '0fKI6nZQzmOzywbPCgucYNFgHoCnO9a0ZdkNjTlbcD+QTQmR88wg5E3P12PFqXv06v55JKMUA4+/ZDLzN6GjYzBhMB0GA1UdDgQW' +
      'BBTgeRlyJgdHBmgFTE4fTqY1jMnMDjAfBgNVHSMEGDAWgBTgeRlyJgdHBmgFTE4fTqY1jMnMDjAPBgNVHRMBAf8EBTADAQH/MA4G' +
      'A1UdDwEB/wQEAwIBBjAKBggqhkjOPQQDAgNJADBGAiEAp0GLBik5ixa3ZU8k5Fc+CkUY5KVvm89wtxG1IKrNJdgCIQDHlYb/60lE' +
      'eFK0zUBgQ2+/96lh1iyGrB9MHTDG0nFQsg==',
    'MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEs5zR8ojqdlDOY7PLBs8KC5xg0WAegKc71rRl2Q2NOVtwP5BNCZHzzCDkTc/XY8Wpe/Tq/nkkoxQDj79kMvM3oQ==',
  ],
  [
    'MIIBijCCATGgAwIBAgIUbFYXs4TUzj/AkTzarHBhDScmJCgwCgYIKoZIzj0EAwIwEzERMA8GA1UEAwwIc3dhcm0tY2EwHhcNMjYx' +
      'MTIwMTc1NTU2WhcNNDYxMTE1MTc1NTU2WjATMREwDwYDVQQDDAhzd2FybS1jYTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABANY' +
      '/I/s6wid8A7vLTPNQpdMgBU8Rx2e5WIhJE8fNlUQGF59EjwI4Hv++LDe+DA1/hJ/NnfHwcKxJptKm+GAoUOjYzBhMB0GA1UdDgQW' +
      'BBTdt2W1dB/4pVeI4g1B65CgypEm1DAfBgNVHSMEGDAWgBTdt2W1dB/4pVeI4g1B65CgypEm1DAPBgNVHRMBAf8EBTADAQH/MA4G' +
      'A1UdDwEB/wQEAwIBBjAKBggqhkjOPQQDAgNHADBEAiAcP/Q4pRtYlm0ma9NYn8mPXQSLRNYLW406R6afPx0gHAIgCf8Slrn4E0Lr' +
      'ET+wqXG+g0DtXa4mjth0cZuE0jN1dFg=',
    'MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEA1j8j+zrCJ3wDu8tM81Cl0yAFTxHHZ7lYiEkTx82VRAYXn0SPAjge/74sN74MDX+En82d8fBwrEmm0qb4YChQw==',
  ],
  [
    'MIIBjDCCATGgAwIBAgIUCkMPlQ7Epm7V+5WUY71vEZdLwxIwCgYIKoZIzj0EAwIwEzERMA8GA1UEAwwIc3dhcm0tY2EwHhcNMjYx' +
      'MTIwMTc1NTU2WhcNNDYxMTE1MTc1NTU2WjATMREwDwYDVQQDDAhzd2FybS1jYTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABJ+K' +
      'w8LYULaLL0WXDasqqV3KEt0DzD/9IlE6GSUFgen8d4tJynqj+ni4BcFRlGaTeusWb9n/tMALMO8OXOph9bGjYzBhMB0GA1UdDgQW' +
      'BBTssSQwbI+4K/Hzs8OiVwrpEGYjuTAfBgNVHSMEGDAWgBTssSQwbI+4K/Hzs8OiVwrpEGYjuTAPBgNVHRMBAf8EBTADAQH/MA4G' +
      'A1UdDwEB/wQEAwIBBjAKBggqhkjOPQQDAgNJADBGAiEAwPip7G9BcAQoRfUxhcwEQXmyW4AKO2UFLPIjF85j5jYCIQD808aUZTYz' +
      'FpSwFP1RJz0/UcRl9b2YftKjNfEPExpHrQ==',
    'MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEn4rDwthQtosvRZcNqyqpXcoS3QPMP/0iUToZJQWB6fx3i0nKeqP6eLgFwVGUZpN66xZv2f+0wAsw7w5c6mH1sQ==',
  ],
]

const pem = (base64: string): string =>
  `-----BEGIN CERTIFICATE-----\n${base64.replaceAll(/.{64}(?=.)/g, '$&\n')}\n-----END CERTIFICATE-----\n`

const authorities: readonly TlsInfo[] = certificates.map(([certificate, publicKey]) => ({
  TrustRoot: pem(certificate),
  CertIssuerSubject: subject,
  CertIssuerPublicKey: publicKey,
}))

/** Returns the CA that is active after `round` rotations. After the last CA, the first CA is used again. */
export function getCertificateAuthority(round: number): TlsInfo {
  const chosen = authorities[round % authorities.length]
  if (chosen === undefined) throw new RangeError('round must be a non-negative integer')
  return chosen
}
