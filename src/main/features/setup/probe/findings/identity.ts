// Whether a machine is one of its own, or a copy of another, or another one twice.
import type { Finding, MachineFacts } from '../../../../../shared/model/setup.ts'
import { asRoot, blocking, fine, type Patient } from './finding.ts'
import { dockerService } from './service.ts'

interface Known extends Patient {
  readonly name: string
  readonly facts: MachineFacts
}

/** Nothing where the engine gave no id. */
export function identityFinding(peer: Known, others: readonly Known[]): Finding[] {
  const { engineId } = peer.facts.docker
  if (engineId === null) return []
  const twins = others.filter((each) => each.facts.docker.engineId === engineId)
  const [twin] = twins
  if (!twin) return [fine('identity', 'Its engine has an id of its own')]
  if (sameMachine(peer.facts, twin.facts))
    return [
      blocking(
        'identity',
        `This machine is in the list twice, also as ${twin.facts.addresses[0]?.address ?? twin.name}`,
        'A machine is one node: take one of the two out of the list.',
      ),
    ]
  // Copies have the same name too: then the address tells which.
  const names = twins
    .map((each) => (each.name === peer.name ? (each.facts.addresses[0]?.address ?? each.name) : each.name))
    .join(' and ')
  return [
    blocking(
      'identity',
      `Its engine has the same id as ${names}’s`,
      'They are copies of one machine, and tools that tell engines apart by their id mix them up.',
      [newIdentity(peer)],
    ),
  ]
}

/** The same name and all the same addresses: reached in two ways, or entered by two names. */
function sameMachine(one: MachineFacts, other: MachineFacts): boolean {
  const addresses = (facts: MachineFacts): string =>
    facts.addresses
      .map((each) => each.address)
      .toSorted()
      .join(' ')
  return one.hostname === other.hostname && one.addresses.length > 0 && addresses(one) === addresses(other)
}

/** The id is in engine-id of the data root since Engine 23; before, it was that of key.json, which newer ones still heed. */
function newIdentity(peer: Known) {
  const service = dockerService(peer.facts)
  return asRoot(peer, {
    id: 'identity.new',
    label: 'Give the engine an id of its own',
    commands: [
      'data=$(docker info --format "{{.DockerRootDir}}")',
      ...service.stop,
      'rm -f "$data/engine-id" /etc/docker/key.json',
      ...service.start,
    ],
    note: 'The engine restarts, and its containers with it. Copies often share /etc/machine-id and SSH host keys too; renew those by hand.',
  })
}
