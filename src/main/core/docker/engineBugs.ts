// Known bugs of Docker Engine that affect swarms. Report a bug only if the cluster uses the affected feature.
import { byName } from '#shared/text/naturalSort.ts'

/** Each range has the first affected version, and the first version that is no longer affected. */
const AFFECTED_VERSIONS = {
  /** Encrypted overlays pass no traffic between these versions and all others (moby/moby#51951). */
  overlayEncryption: [
    ['25.0.13', '25.0.15'],
    ['28.2.2', '28.2.3'],
    ['29.0.0', '29.2.1'],
  ],
  /** Service names stop resolving after another node was briefly disconnected (moby/moby#53141). */
  lostServiceNames: [['29.0.0', '29.8.0']],
  /** An unauthorized pull rejects a task even if the node has the image (moby/moby#53212). */
  ignoredLocalImage: [['29.6.0', '29.7.0']],
  /** By design, the routing mesh also responds on IPv6, where IPv4 rules do not apply (moby/moby#53118). */
  meshOnIpv6: [['29.8.0', null]],
} as const

export type EngineBug = keyof typeof AFFECTED_VERSIONS

/** Also accepts the version of a package, such as `5:29.2.1-1~debian.12`. */
export const parseEngineVersion = (text: string): string | null => /\d+\.\d+\.\d+/.exec(text)?.[0] ?? null

export function hasEngineBug(bug: EngineBug, engineVersion: string): boolean {
  const version = parseEngineVersion(engineVersion)
  return (
    version !== null &&
    AFFECTED_VERSIONS[bug].some(
      ([from, until]) => byName(version, from) >= 0 && (until === null || byName(version, until) < 0),
    )
  )
}

/** Returns a clause that names two versions that cannot share an encrypted network, or null if all can. */
export function describeEncryptionConflict(engineVersions: readonly string[]): string | null {
  const versions = engineVersions.flatMap((each) => parseEngineVersion(each) ?? [])
  const affected = versions.find((each) => hasEngineBug('overlayEncryption', each))
  const other = versions.find((each) => !hasEngineBug('overlayEncryption', each))
  return affected === undefined || other === undefined
    ? null
    : `encrypted networks pass no traffic between Docker ${affected} and ${other}`
}
