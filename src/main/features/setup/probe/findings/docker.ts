// Checks that Docker is installed, running, recent enough, accessible and able to join a swarm.
import type { Finding, MachineFacts } from '../../../../../shared/model/setup.ts'
import { engineIsApart } from '../machine/engineAnswer.ts'
import { asRoot, blocking, byHand, fine, patientOf, warning, type Seen } from './finding.ts'
import { dockersOwnPackages, installDocker } from './dockerPackages.ts'
import { liveRestoreFinding } from './liveRestore.ts'
import { dockerService } from './service.ts'
import { versionBelow } from './version.ts'

export const versionText = ({ docker: { version, apiVersion } }: Pick<MachineFacts, 'docker'>): string =>
  `Docker ${version ?? ''}${apiVersion === null ? '' : `, API ${apiVersion}`}`

/** Swarmdeck needs API 1.41, which this version introduced. */
const oldest = '20.10'

export function dockerFindings(seen: Seen): Finding[] {
  const there = dockerFinding(seen)
  const { docker } = seen.reading.facts
  if (!docker.installed || seen.reading.podman) return [there]
  const version = versionFinding(seen)
  const known = docker.version === null ? [] : [version]
  if (!docker.running) return [there, ...known]
  return [there, ...known, accessFinding(seen), liveRestoreFinding(seen), ...firewallBackendFindings(seen)]
}

/** Not blocking: Docker allows nftables in a swarm if `iptables` is off or `swarm-nftables` is on, and its API reports neither. */
function firewallBackendFindings(seen: Seen): Finding[] {
  const { engine } = seen
  if (engine.kind === 'fails' || engine.info.FirewallBackend?.Driver.startsWith('nftables') !== true)
    return []
  return [
    warning(
      'firewallBackend',
      'Docker uses the nftables firewall backend',
      'By default, Docker refuses to create or join a swarm with this backend.',
      [
        byHand(patientOf(seen), {
          id: 'firewallBackend.iptables',
          label: 'Switch Docker to iptables',
          commands: ['grep -r firewall-backend /etc/docker/daemon.json /etc/systemd/system/docker.service.d'],
          note: 'Remove the firewall-backend setting, then restart Docker. Its containers restart too.',
        }),
      ],
    ),
  ]
}

function dockerFinding(seen: Seen): Finding {
  const { reading, engine } = seen
  const { docker } = reading.facts
  const patient = patientOf(seen)
  if (reading.podman)
    return blocking(
      'docker',
      'Podman is installed instead of Docker',
      'Podman does not support Swarm. The server needs Docker Engine.',
      docker.running ? [] : [installDocker(patient, reading.facts)],
    )
  if (!docker.installed)
    return blocking(
      'docker',
      reading.engineLost
        ? 'The Docker CLI is installed, but Docker Engine is not'
        : 'Docker is not installed',
      'Every swarm node needs Docker Engine.',
      [installDocker(patient, reading.facts)],
    )
  if (!docker.running)
    return blocking(
      'docker',
      'Docker is installed but not running',
      'Docker must be running to join a swarm.',
      [
        asRoot(patient, {
          id: 'docker.start',
          label: 'Start Docker',
          commands: [...dockerService(reading.facts, reading.snap).start],
          note: 'Starts Docker now and at every boot.',
        }),
      ],
    )
  const apart = engineIsApart(engine)
  if (apart !== null)
    return blocking(
      'docker',
      apart === 'rootless' ? 'Docker is running in rootless mode' : 'The server runs Docker Desktop',
      'It uses an isolated network, so other nodes cannot reach it and overlay networks do not work.',
    )
  if (engine.kind === 'fails' && docker.permitted && engine.error.code !== 'docker.tooOld')
    return blocking('docker', engine.error.message.replace(/\.$/, ''), engine.error.hint, [], engine.error)
  return fine('docker', docker.version === null ? 'Docker is running' : `Docker ${docker.version} is running`)
}

function versionFinding(seen: Seen): Finding {
  const { engine, reading } = seen
  const { version } = reading.facts.docker
  if (version !== null && versionBelow(version, oldest))
    return blocking(
      'dockerVersion',
      `Docker ${version} is older than ${oldest}`,
      'Swarmdeck requires Docker Engine 20.10 (API 1.41) or later.',
      [dockersOwnPackages(patientOf(seen))],
      engine.kind === 'fails' && engine.error.code === 'docker.tooOld' ? engine.error : null,
    )
  if (engine.kind === 'fails' && engine.error.code === 'docker.tooNew')
    return blocking(
      'dockerVersion',
      `Docker ${version ?? ''} is too new for this version of Swarmdeck`,
      engine.error.hint,
      [],
      engine.error,
    )
  return fine('dockerVersion', versionText(reading.facts))
}

function accessFinding(seen: Seen): Finding {
  const { reading, engine } = seen
  const { facts } = reading
  const { login } = facts
  if (facts.docker.permitted) return fine('dockerAccess', `${login} has access to Docker`)
  const [joins, leaves] =
    facts.os.id === 'alpine'
      ? [`addgroup ${login} docker`, `delgroup ${login} docker`]
      : [`usermod -aG docker ${login}`, `gpasswd -d ${login} docker`]
  return blocking(
    'dockerAccess',
    `${login} does not have access to Docker`,
    reading.snap
      ? 'Only root can use the Docker socket, unless the docker group existed when Docker started. The snap package does not create that group.'
      : 'Only root and members of the docker group can use the Docker socket.',
    [
      asRoot(patientOf(seen), {
        id: 'docker.group',
        label: `Add ${login} to the docker group`,
        commands: reading.snap
          ? ['groupadd -f --system docker', joins, 'snap disable docker', 'snap enable docker']
          : [joins],
        note: `${reading.snap ? 'Docker and its containers restart. ' : ''}Members of this group effectively have root access. It takes effect at the next login. To undo this, run: ${leaves}.`,
      }),
    ],
    engine.kind === 'fails' ? engine.error : null,
  )
}
