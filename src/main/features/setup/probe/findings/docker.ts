// Findings about Docker itself: there, running, new enough, usable by this login, and fit for a swarm.
import type { Finding, MachineFacts } from '../../../../../shared/model/setup.ts'
import { engineIsApart } from '../machine/engineAnswer.ts'
import { asRoot, blocking, byHand, fine, patientOf, warning, type Seen } from './finding.ts'
import { dockersOwnPackages, installDocker } from './dockerPackages.ts'
import { liveRestoreFinding } from './liveRestore.ts'
import { dockerService } from './service.ts'
import { versionBelow } from './version.ts'

export const versionText = ({ docker: { version, apiVersion } }: Pick<MachineFacts, 'docker'>): string =>
  `Docker ${version ?? ''}${apiVersion === null ? '' : `, API ${apiVersion}`}`

/** The oldest engine whose API (1.41) this program speaks. */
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
      'Podman stands in for Docker',
      'Podman knows no Swarm: the machine needs Docker Engine.',
      docker.running ? [] : [installDocker(patient, reading.facts)],
    )
  if (!docker.installed)
    return blocking(
      'docker',
      reading.engineLost ? 'The docker command is there, its engine is not' : 'Docker is not installed',
      'Every node of a swarm runs Docker Engine.',
      [installDocker(patient, reading.facts)],
    )
  if (!docker.running)
    return blocking('docker', 'Docker is installed, but does not run', 'A node is its engine.', [
      asRoot(patient, {
        id: 'docker.start',
        label: 'Start Docker',
        commands: [...dockerService(reading.facts, reading.snap).start],
        note: 'Starts it now and at each start of the machine.',
      }),
    ])
  const apart = engineIsApart(engine)
  if (apart !== null)
    return blocking(
      'docker',
      apart === 'rootless' ? 'The engine is a rootless one' : 'The engine is Docker Desktop’s',
      'Its network is its own: other nodes cannot reach it, and overlay networks do not work.',
    )
  if (engine.kind === 'fails' && docker.permitted && engine.error.code !== 'docker.tooOld')
    return blocking('docker', engine.error.message.replace(/\.$/, ''), engine.error.hint, [], engine.error)
  return fine('docker', docker.version === null ? 'Docker runs' : `Docker ${docker.version} runs`)
}

function versionFinding(seen: Seen): Finding {
  const { engine, reading } = seen
  const { version } = reading.facts.docker
  if (version !== null && versionBelow(version, oldest))
    return blocking(
      'dockerVersion',
      `Docker ${version} is older than ${oldest}`,
      'Swarmdeck works with Engine 20.10 (API 1.41) and newer.',
      [dockersOwnPackages(patientOf(seen))],
      engine.kind === 'fails' && engine.error.code === 'docker.tooOld' ? engine.error : null,
    )
  if (engine.kind === 'fails' && engine.error.code === 'docker.tooNew')
    return blocking(
      'dockerVersion',
      `Docker ${version ?? ''} is newer than this Swarmdeck knows`,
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
  if (facts.docker.permitted) return fine('dockerAccess', `${login} may use the engine`)
  const [joins, leaves] =
    facts.os.id === 'alpine'
      ? [`addgroup ${login} docker`, `delgroup ${login} docker`]
      : [`usermod -aG docker ${login}`, `gpasswd -d ${login} docker`]
  return blocking(
    'dockerAccess',
    `${login} may not use the engine`,
    reading.snap
      ? 'Its socket belongs to root, and to the group docker only where that was there when the engine started; a snap makes none.'
      : 'Its socket belongs to root and the group docker, and this login is neither.',
    [
      asRoot(patientOf(seen), {
        id: 'docker.group',
        label: `Add ${login} to the group docker`,
        commands: reading.snap
          ? ['groupadd -f --system docker', joins, 'snap disable docker', 'snap enable docker']
          : [joins],
        note: `${reading.snap ? 'The engine restarts, and its containers with it. ' : ''}Whoever is in this group is as good as root there. It holds for new logins only. Take it back: ${leaves}.`,
      }),
    ],
    engine.kind === 'fails' ? engine.error : null,
  )
}
