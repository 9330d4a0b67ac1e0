// Formats and compares SSH host key fingerprints.

/** The result of comparing pasted text with the key that the server presented. */
export type Comparison =
  | { readonly outcome: 'empty' }
  /** The text contains no fingerprint. */
  | { readonly outcome: 'unreadable' }
  | { readonly outcome: 'agrees' }
  /** The fingerprints differ, which may indicate a man-in-the-middle attack. */
  | { readonly outcome: 'differs'; readonly pasted: string }
  /** The pasted fingerprint is for another key type, so the two cannot be compared. */
  | { readonly outcome: 'otherKind'; readonly kind: string }

/** Splits the 43 characters of a SHA256 fingerprint into groups of four for easier reading. */
export function fingerprintGroups(fingerprint: string): readonly string[] {
  return stripFingerprint(fingerprint).match(/.{1,4}/g) ?? []
}

/** Returns the key type as ssh-keygen prints it, such as `ED25519` for `ssh-ed25519`. */
export function formatKeyType(algorithm: string): string {
  if (algorithm.includes('ed25519')) return 'ED25519'
  if (algorithm.includes('ecdsa')) return 'ECDSA'
  if (algorithm.includes('rsa')) return 'RSA'
  return algorithm.toUpperCase()
}

/** The default path of the public host key on the server. */
export function getHostKeyPath(algorithm: string): string {
  return `/etc/ssh/ssh_host_${formatKeyType(algorithm).toLowerCase()}_key.pub`
}

/** `pasted` can be one or more lines of `ssh-keygen -lf` output, or just a fingerprint. */
export function compareFingerprint(fingerprint: string, algorithm: string, pasted: string): Comparison {
  const text = pasted.trim()
  if (text === '') return { outcome: 'empty' }
  const lines = text.split(/\r?\n/).flatMap((line) => {
    const found = /SHA256:([A-Za-z0-9+/]{43})(?![A-Za-z0-9+/])/.exec(line)?.[1] ?? parseBareFingerprint(line)
    return found === undefined
      ? []
      : [{ found, kind: /\(([A-Za-z0-9-]+)\)\s*$/.exec(line.trim())?.[1] ?? null }]
  })
  const first = lines[0]
  if (first === undefined) return { outcome: 'unreadable' }
  if (lines.some((line) => line.found === stripFingerprint(fingerprint))) return { outcome: 'agrees' }
  const sameKind = lines.find((line) => line.kind === null || line.kind === formatKeyType(algorithm))
  if (sameKind === undefined) return { outcome: 'otherKind', kind: first.kind ?? 'unknown' }
  return { outcome: 'differs', pasted: `SHA256:${sameKind.found}` }
}

const stripFingerprint = (fingerprint: string): string =>
  fingerprint.replace(/^SHA256:/, '').replace(/=+$/, '')

/** Parses a fingerprint that has no `SHA256:` prefix. Spaces are ignored. */
function parseBareFingerprint(line: string): string | undefined {
  const joined = line.replace(/\s+/g, '').replace(/=+$/, '')
  return /^[A-Za-z0-9+/]{43}$/.test(joined) ? joined : undefined
}
