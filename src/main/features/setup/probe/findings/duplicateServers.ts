// Detects cloned servers and servers that are listed twice.
import type { MachineFinding, MachineFacts } from '#shared/model/setup/setup.ts'
import { rootRemedy, blocking, passed, type RemedyTarget } from './finding.ts'
import { getDockerServiceCommands } from './dockerServiceCommands.ts'

interface NamedMachine extends RemedyTarget {
  readonly name: string
  readonly facts: MachineFacts
}

/** Returns no finding if the engine ID is unknown. */
export function identityFinding(peer: NamedMachine, others: readonly NamedMachine[]): MachineFinding[] {
  const { engineId } = peer.facts.docker
  if (engineId === null) return []
  const duplicates = others.filter((each) => each.facts.docker.engineId === engineId)
  const [duplicate] = duplicates
  if (!duplicate) return [passed('identity', 'The Docker engine ID is unique')]
  if (isSameMachine(peer.facts, duplicate.facts))
    return [
      blocking(
        'identity',
        `This server is also listed as ${duplicate.facts.addresses[0]?.address ?? duplicate.name}`,
        'A server can join only once. Remove one of the two entries.',
      ),
    ]
  // Clones often share a hostname too, so use the address to tell them apart.
  const names = duplicates
    .map((each) => (each.name === peer.name ? (each.facts.addresses[0]?.address ?? each.name) : each.name))
    .join(' and ')
  return [
    blocking(
      'identity',
      `This server has the same Docker engine ID as ${names}`,
      'These servers are clones. Tools that identify Docker hosts by engine ID will confuse them.',
      [newEngineIdRemedy(peer)],
    ),
  ]
}

/** Two entries with the same hostname and addresses are the same server. */
function isSameMachine(one: MachineFacts, other: MachineFacts): boolean {
  const addresses = (facts: MachineFacts): string =>
    facts.addresses
      .map((each) => each.address)
      .toSorted()
      .join(' ')
  return one.hostname === other.hostname && one.addresses.length > 0 && addresses(one) === addresses(other)
}

/**
 * Builds a fix that gives the server a new engine ID. Docker 23 and later store the ID in `engine-id` in the
 * data root. Earlier versions derive the ID from key.json. The fix deletes both files, because newer versions
 * still read key.json too.
 */
function newEngineIdRemedy(peer: NamedMachine) {
  const service = getDockerServiceCommands(peer.facts)
  return rootRemedy(peer, {
    id: 'identity.new',
    label: 'Generate a new Docker engine ID',
    commands: [
      'data=$(docker info --format "{{.DockerRootDir}}")',
      ...service.stop,
      'rm -f "$data/engine-id" /etc/docker/key.json',
      ...service.start,
    ],
    note: 'Docker and its containers will restart. Cloned servers often share /etc/machine-id and SSH host keys too. Regenerate those manually.',
  })
}
