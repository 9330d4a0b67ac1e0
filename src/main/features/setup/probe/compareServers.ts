// Finds problems by comparing servers with each other. The comparison is idempotent.
import type { MachineFinding, MachineCheck, MachineFacts } from '#shared/model/setup/setup.ts'
import { describeEncryptionConflict } from '#core/docker/engineBugs.ts'
import { clockFinding, findReferenceClock } from './findings/clock.ts'
import { formatSystem } from './findings/login.ts'
import { formatDockerVersion } from './findings/docker.ts'
import { passed, warning, type FindingTopic, type RemedyTarget } from './findings/finding.ts'
import { compareAddresses, subnetFindings, uniqueAddresses } from './findings/addressConflicts.ts'
import { identityFinding } from './findings/duplicateServers.ts'
import { hostnameFinding, mtuFinding, renameRemedy } from './findings/network.ts'
import { swarmFinding, extractSwarmError } from './findings/swarmMembership.ts'
import type { ComparisonContext } from './probes.ts'
import { compareVersions } from '#shared/util/compareVersions.ts'

/** A server that was inspected successfully. */
export interface Peer extends RemedyTarget {
  readonly name: string
  readonly facts: MachineFacts
  getFinding(about: FindingTopic): MachineFinding | undefined
}

/** Returns the findings by server ID. They override single-server findings on the same topic. */
export function compareMachines(
  checks: readonly MachineCheck[],
  context: ComparisonContext,
): ReadonlyMap<string, readonly MachineFinding[]> {
  const peers = checks.flatMap(peerOf)
  const reference = findReferenceClock(peers.map(({ facts }) => facts))
  const advertised = (peer: Peer): string | undefined =>
    context.addresses?.get(peer.machineId) ?? uniqueAddresses(peer, peers)[0]?.address
  return new Map(
    peers.map((peer) => {
      const others = peers.filter((each) => each !== peer)
      return [
        peer.machineId,
        [
          ...unlessBlocked(peer, compareArchitectures(peer, others)),
          ...unlessBlocked(peer, checkEncryption(peer, context) ?? compareDockerVersions(peer, others)),
          swarmFinding(peer, peer.facts, context, extractSwarmError(peer.getFinding('swarm'))),
          ...identityFinding(peer, others),
          compareHostnames(peer, others),
          clockFinding(peer, peer.facts, reference),
          compareAddresses(peer, peers, context),
          ...subnetFindings(peer, context),
          mtuFinding(peer.facts, advertised(peer)),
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
      getFinding: (about) => findings.find((each) => each.about === about),
    },
  ]
}

/** Drops `finding` if it would override, and so hide, a blocking problem from the single-server check. */
const unlessBlocked = (peer: Peer, finding: MachineFinding | null): MachineFinding[] =>
  finding === null || peer.getFinding(finding.about)?.severity === 'blocking' ? [] : [finding]

function compareArchitectures(peer: Peer, others: readonly Peer[]): MachineFinding {
  const architecture = peer.facts.architecture
  const different = [...new Set(others.map((each) => each.facts.architecture))].filter(
    (each) => each !== architecture,
  )
  if (different.length === 0) return passed('system', formatSystem(peer.facts))
  return warning(
    'system',
    `${formatSystem(peer.facts)}; other servers use ${different.join(', ')}`,
    'An image runs only on the architectures it was built for. Use multi-platform images or placement constraints on node.platform.arch.',
  )
}

function checkEncryption(
  { facts }: Peer,
  { encryptingVersions = [] }: ComparisonContext,
): MachineFinding | null {
  const conflict = describeEncryptionConflict([facts.docker.version ?? '', ...encryptingVersions])
  if (facts.docker.version === null || conflict === null) return null
  return warning(
    'dockerVersion',
    `Docker ${facts.docker.version} cannot reach every node on this swarm’s encrypted networks`,
    `Because of a Docker bug, ${conflict}. Use Docker 29.2.1 or later on all nodes.`,
  )
}

/** Adds a note, but no warning, if another server's Docker is two or more major versions newer. */
function compareDockerVersions(peer: Peer, others: readonly Peer[]): MachineFinding | null {
  const { version } = peer.facts.docker
  if (version === null) return null
  const newest = others
    .flatMap((each) => each.facts.docker.version ?? [])
    .toSorted(compareVersions)
    .at(-1)
  const older = newest !== undefined && releaseIndex(newest) - releaseIndex(version) >= 2
  return passed(
    'dockerVersion',
    `${formatDockerVersion(peer.facts)}${older ? `; another server runs ${newest}` : ''}`,
  )
}

function compareHostnames(peer: Peer, others: readonly Peer[]): MachineFinding {
  const individualFinding = hostnameFinding(peer, peer.facts)
  const duplicates = others.filter((each) => each.facts.hostname === peer.facts.hostname)
  if (individualFinding.severity !== 'fine' || duplicates.length === 0) return individualFinding
  return warning(
    'hostname',
    `The hostname ${peer.facts.hostname} is also used by ${duplicates.length === 1 ? 'another server' : `${duplicates.length} other servers`}`,
    'These servers would be indistinguishable in lists, logs and node.hostname constraints.',
    [renameRemedy(peer, peer.facts, peer.facts.hostname)],
  )
}

/**
 * Converts a Docker version to a number that increases by 1 with each major release. Docker jumped from 20.10
 * to 23, so 20.10 maps to 22. All older releases map to 21.
 */
function releaseIndex(version: string): number {
  const major = Number.parseInt(version, 10)
  return major >= 23 ? major : major >= 20 ? 22 : 21
}
