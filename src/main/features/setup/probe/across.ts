// What shows only when machines are looked at side by side. Pure: the same checks give the same findings, whatever was
// merged into them before.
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

/** A machine that was read. */
export interface Peer extends Patient {
  readonly name: string
  readonly facts: MachineFacts
  /** The finding of a topic that it has so far. */
  found(about: About): Finding | undefined
}

/** The findings that depend on the other machines, for each that was read. Each stands in place of its own of that topic. */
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
 * The time that most clocks agree on, this machine's among them: where more of theirs agree with each other than with
 * ours, it is ours that is wrong. Where none agree, ours decides.
 */
function referenceOf(peers: readonly Peer[]): Reference {
  const clocks = [0, ...peers.flatMap(({ facts }) => facts.clockOffsetMs ?? [])]
  const votes = (offset: number): number =>
    clocks.filter((each) => Math.abs(each - offset) <= clockWarningMs).length
  const best = clocks.reduce((one, other) => (votes(other) > votes(one) ? other : one), 0)
  return best === 0 ? { offsetMs: 0, of: 'here' } : { offsetMs: best, of: 'others' }
}

/** What blocks a machine for a reason of its own is not softened by the others. */
const unlessBlocked = (peer: Peer, finding: Finding | null): Finding[] =>
  finding === null || peer.found(finding.about)?.severity === 'blocking' ? [] : [finding]

function systemAcross(peer: Peer, others: readonly Peer[]): Finding {
  const own = peer.facts.architecture
  const different = [...new Set(others.map((each) => each.facts.architecture))].filter((each) => each !== own)
  if (different.length === 0) return fine('system', systemText(peer.facts))
  return warning(
    'system',
    `${systemText(peer.facts)}; others are ${different.join(', ')}`,
    'An image runs only on the architectures it was built for: use images for all of them, or placement constraints on node.platform.arch.',
  )
}

/** Two majors and more apart is worth knowing, though swarm works with it. */
function versionAcross(peer: Peer, others: readonly Peer[]): Finding | null {
  const { version } = peer.facts.docker
  if (version === null) return null
  const newest = others
    .flatMap((each) => each.facts.docker.version ?? [])
    .toSorted(compareVersions)
    .at(-1)
  const older = newest !== undefined && majorOf(newest) - majorOf(version) >= 2
  return fine('dockerVersion', `${versionText(peer.facts)}${older ? `; the newest here is ${newest}` : ''}`)
}

function hostnameAcross(peer: Peer, others: readonly Peer[]): Finding {
  const own = hostnameFinding(peer, peer.facts)
  const twins = others.filter((each) => each.facts.hostname === peer.facts.hostname)
  if (own.severity !== 'fine' || twins.length === 0) return own
  return warning(
    'hostname',
    `Its host name ${peer.facts.hostname} is ${twins.length === 1 ? 'another machine’s' : `that of ${twins.length} other machines`} too`,
    'In lists, logs and constraints on node.hostname they could not be told apart.',
    [renameRemedy(peer, peer.facts, peer.facts.hostname)],
  )
}
