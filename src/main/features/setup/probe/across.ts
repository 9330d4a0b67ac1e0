// Findings that come from comparing servers. Merging the result into the checks and running this again gives
// the same findings.
import type { Finding, MachineCheck, MachineFacts } from '../../../../shared/model/setup.ts'
import { clockFinding, clockWarningMs, type Reference } from './findings/clock.ts'
import { systemText } from './findings/login.ts'
import { versionText } from './findings/docker.ts'
import { fine, warning, type About, type Patient } from './findings/finding.ts'
import { addressAcross, usableAddresses } from './findings/addressesAcross.ts'
import { identityFinding } from './findings/identity.ts'
import { hostnameFinding, mtuAt, mtuFinding, renameRemedy } from './findings/network.ts'
import { swarmFinding, troubleIn } from './findings/swarm.ts'
import { compareVersions, majorOf } from './findings/version.ts'
import type { AcrossScene } from './probes.ts'

/** A server that was inspected successfully. */
export interface Peer extends Patient {
  readonly name: string
  readonly facts: MachineFacts
  found(about: About): Finding | undefined
}

/** Returns findings by server ID. Each replaces the server's own finding on the same topic. */
export function acrossMachines(
  checks: readonly MachineCheck[],
  scene: AcrossScene,
): ReadonlyMap<string, readonly Finding[]> {
  const peers = checks.flatMap(peerOf)
  const reference = referenceOf(peers)
  const advertised = (peer: Peer): string | undefined =>
    scene.addresses?.get(peer.machineId) ?? usableAddresses(peer, peers)[0]?.address
  const mtus = [
    ...peers.flatMap((peer) => mtuAt(peer.facts, advertised(peer)) ?? []),
    ...(scene.memberMtus ?? []),
  ]
  const smallest = mtus.length > 1 ? Math.min(...mtus) : null
  return new Map(
    peers.map((peer) => {
      const others = peers.filter((each) => each !== peer)
      return [
        peer.machineId,
        [
          ...unlessBlocked(peer, systemAcross(peer, others)),
          ...unlessBlocked(peer, versionAcross(peer, others)),
          swarmFinding(peer, peer.facts, scene, troubleIn(peer.found('swarm'))),
          ...identityFinding(peer, others),
          hostnameAcross(peer, others),
          clockFinding(peer, peer.facts, reference),
          addressAcross(peer, peers, scene),
          mtuFinding(peer, peer.facts, smallest, advertised(peer)),
        ],
      ] as const
    }),
  )
}

function peerOf(check: MachineCheck): Peer[] {
  const { facts, machineId, findings } = check
  if (facts === null) return []
  return [
    {
      machineId,
      root: facts.root,
      name: facts.hostname === '' ? machineId : facts.hostname,
      facts,
      found: (about) => findings.find((each) => each.about === about),
    },
  ]
}

/**
 * Picks the time that most clocks agree on, including this computer's. If the servers outvote this computer,
 * its clock is considered wrong. In a tie, this computer's clock wins.
 */
function referenceOf(peers: readonly Peer[]): Reference {
  const clocks = [0, ...peers.flatMap(({ facts }) => facts.clockOffsetMs ?? [])]
  const votes = (offset: number): number =>
    clocks.filter((each) => Math.abs(each - offset) <= clockWarningMs).length
  const best = clocks.reduce((one, other) => (votes(other) > votes(one) ? other : one), 0)
  return best === 0 ? { offsetMs: 0, of: 'here' } : { offsetMs: best, of: 'others' }
}

/** A comparison must never replace a blocking finding. */
const unlessBlocked = (peer: Peer, finding: Finding | null): Finding[] =>
  finding === null || peer.found(finding.about)?.severity === 'blocking' ? [] : [finding]

function systemAcross(peer: Peer, others: readonly Peer[]): Finding {
  const own = peer.facts.architecture
  const different = [...new Set(others.map((each) => each.facts.architecture))].filter((each) => each !== own)
  if (different.length === 0) return fine('system', systemText(peer.facts))
  return warning(
    'system',
    `${systemText(peer.facts)}; other servers use ${different.join(', ')}`,
    'An image runs only on the architectures it was built for. Use multi-platform images or placement constraints on node.platform.arch.',
  )
}

/** Swarm tolerates a gap of two or more major versions, but it is worth mentioning. */
function versionAcross(peer: Peer, others: readonly Peer[]): Finding | null {
  const { version } = peer.facts.docker
  if (version === null) return null
  const newest = others
    .flatMap((each) => each.facts.docker.version ?? [])
    .toSorted(compareVersions)
    .at(-1)
  const older = newest !== undefined && majorOf(newest) - majorOf(version) >= 2
  return fine('dockerVersion', `${versionText(peer.facts)}${older ? `; another server runs ${newest}` : ''}`)
}

function hostnameAcross(peer: Peer, others: readonly Peer[]): Finding {
  const own = hostnameFinding(peer, peer.facts)
  const twins = others.filter((each) => each.facts.hostname === peer.facts.hostname)
  if (own.severity !== 'fine' || twins.length === 0) return own
  return warning(
    'hostname',
    `The hostname ${peer.facts.hostname} is also used by ${twins.length === 1 ? 'another server' : `${twins.length} other servers`}`,
    'These servers would be indistinguishable in lists, logs and node.hostname constraints.',
    [renameRemedy(peer, peer.facts, peer.facts.hostname)],
  )
}
