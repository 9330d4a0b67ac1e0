// Checks that Docker is installed, running, recent enough, accessible and able to join a swarm.
import type { MachineFinding, MachineFacts } from '#shared/model/setup/setup.ts'
import { detectIsolatedEngine } from '../machine/engineStatus.ts'
import {
  type Inspection,
  blocking,
  manualRemedy,
  passed,
  rootRemedy,
  toRemedyTarget,
  warning,
} from './finding.ts'
import { getOsFamily } from '#core/hosts/osFamily.ts'
import { upgradeDockerRemedy, installDockerRemedy, removePodmanDockerRemedy } from './dockerPackages.ts'
import { getDockerServiceCommands } from './dockerServiceCommands.ts'
import { getDockerModuleCommands } from './kernelModules.ts'
import { isVersionBelow } from '#shared/util/compareVersions.ts'

export const formatDockerVersion = ({
  docker: { version, apiVersion },
}: Pick<MachineFacts, 'docker'>): string =>
  `Docker ${version ?? ''}${apiVersion === null ? '' : `, API ${apiVersion}`}`

/** The first Docker version with API 1.41, which Swarmdeck requires. */
const minDockerVersion = '20.10'

const daemonConfigPath = '/etc/docker/daemon.json'

/** live-restore keeps containers running while the daemon is down. It is incompatible with swarm mode. */
function liveRestoreFinding(inspection: Inspection): MachineFinding {
  const { facts, snap, liveRestoreInFile } = inspection.reading
  if (facts.docker.liveRestore !== true) return passed('liveRestore', 'live-restore is off')
  const remedy = { id: 'liveRestore.off', label: 'Turn live-restore off' }
  // Set live-restore to `false` instead of removing it, because a reload ignores missing keys.
  const change = `python3 -c 'import re; t = open("${daemonConfigPath}").read(); open("${daemonConfigPath}", "w").write(re.sub(r"(\\"live-restore\\"\\s*:\\s*)true", r"\\1false", t))'`
  return blocking('liveRestore', 'live-restore is on', 'This setting is incompatible with swarm mode.', [
    liveRestoreInFile && facts.tools.includes('python3')
      ? rootRemedy(toRemedyTarget(inspection), {
          ...remedy,
          commands: [
            `cp -p ${daemonConfigPath} ${daemonConfigPath}.before-swarm`,
            change,
            ...getDockerServiceCommands(facts, snap).reload,
          ],
          note: `Changes only this setting and saves a backup as ${daemonConfigPath}.before-swarm. Containers will keep running.`,
        })
      : manualRemedy(toRemedyTarget(inspection), {
          ...remedy,
          commands: [
            'systemctl cat docker',
            `cat ${daemonConfigPath} /etc/sysconfig/docker /etc/default/docker`,
          ],
          note: 'Remove the setting (--live-restore or "live-restore": true), then restart Docker.',
        }),
  ])
}

export function dockerFindings(inspection: Inspection): MachineFinding[] {
  const installation = dockerFinding(inspection)
  const { docker } = inspection.reading.facts
  if (!docker.installed || inspection.reading.podman) return [installation]
  const version = versionFinding(inspection)
  const versionFindings = docker.version === null ? [] : [version]
  if (!docker.running) return [installation, ...versionFindings]
  return [
    installation,
    ...versionFindings,
    accessFinding(inspection),
    liveRestoreFinding(inspection),
    ...firewallBackendFindings(inspection),
  ]
}

/**
 * Before Engine 29.10, the nftables backend works with Swarm only if the `iptables` option is off or the
 * `swarm-nftables` feature is on. The Docker API reports neither setting, so this check can only warn.
 */
function firewallBackendFindings(inspection: Inspection): MachineFinding[] {
  const { engine } = inspection
  if (engine.kind === 'fails' || !isVersionBelow(engine.version.Version, '29.10')) return []
  if (engine.info.FirewallBackend?.Driver.startsWith('nftables') !== true) return []
  return [
    warning(
      'firewallBackend',
      'Docker uses the nftables firewall backend',
      'Before Engine 29.10, Docker refuses by default to create or join a swarm with this backend.',
      [
        manualRemedy(toRemedyTarget(inspection), {
          id: 'firewallBackend.iptables',
          label: 'Switch Docker to iptables',
          commands: ['grep -r firewall-backend /etc/docker/daemon.json /etc/systemd/system/docker.service.d'],
          note: 'Remove the firewall-backend setting, then restart Docker. Containers on this server will restart too.',
        }),
      ],
    ),
  ]
}

function dockerFinding(inspection: Inspection): MachineFinding {
  const { reading, engine } = inspection
  const { docker } = reading.facts
  const target = toRemedyTarget(inspection)
  if (reading.podman)
    return blocking(
      'docker',
      'Podman is installed instead of Docker',
      'Podman does not support Swarm, and the podman-docker package conflicts with Docker Engine.',
      // Only apt replaces the conflicting package automatically.
      getOsFamily(reading.facts.os) === 'debian' && !docker.running
        ? [installDockerRemedy(target, reading.facts)]
        : [removePodmanDockerRemedy(target, reading.facts)],
    )
  if (!docker.installed)
    return blocking(
      'docker',
      reading.isDaemonMissing
        ? 'The Docker CLI is installed, but Docker Engine is not'
        : 'Docker is not installed',
      'Every swarm node needs Docker Engine.',
      [installDockerRemedy(target, reading.facts)],
    )
  const { start, restartWarning } = getDockerServiceCommands(reading.facts, reading.snap)
  if (!docker.running)
    return blocking(
      'docker',
      'Docker is installed but not running',
      'Docker must be running to join a swarm.',
      [
        rootRemedy(target, {
          id: 'docker.start',
          label: 'Start Docker',
          commands: [...getDockerModuleCommands(reading.facts), ...start],
          note: restartWarning === undefined ? 'Starts Docker now and at every boot.' : '',
          restartWarning,
        }),
      ],
    )
  const isolation = detectIsolatedEngine(engine)
  if (isolation !== null)
    return blocking(
      'docker',
      isolation === 'rootless' ? 'Docker is running in rootless mode' : 'The server runs Docker Desktop',
      'Docker runs in an isolated network, so other nodes cannot reach it and overlay networks will not work.',
    )
  if (engine.kind === 'fails' && docker.permitted && engine.error.code !== 'docker.tooOld')
    return blocking('docker', engine.error.message.replace(/\.$/, ''), engine.error.hint, [], engine.error)
  if (reading.isDockerUnitDisabled)
    return warning('docker', 'Docker does not start at boot', 'The node would stay down after a restart.', [
      rootRemedy(target, {
        id: 'docker.enable',
        label: 'Start Docker at boot',
        commands: ['systemctl enable docker'],
        note: 'To undo this, run: systemctl disable docker.',
      }),
    ])
  return passed(
    'docker',
    docker.version === null ? 'Docker is running' : `Docker ${docker.version} is running`,
  )
}

function versionFinding(inspection: Inspection): MachineFinding {
  const { engine, reading } = inspection
  const { version } = reading.facts.docker
  if (version !== null && isVersionBelow(version, minDockerVersion))
    return blocking(
      'dockerVersion',
      `Docker ${version} is older than ${minDockerVersion}`,
      'Swarmdeck requires Docker Engine 20.10 (API 1.41) or later.',
      [upgradeDockerRemedy(toRemedyTarget(inspection))],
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
  return passed('dockerVersion', formatDockerVersion(reading.facts))
}

function accessFinding(inspection: Inspection): MachineFinding {
  const { reading, engine } = inspection
  const { facts } = reading
  const { login: username } = facts
  if (facts.docker.permitted) return passed('dockerAccess', `${username} has access to Docker`)
  const [addCommand, removeCommand] =
    facts.os.id === 'alpine'
      ? [`addgroup ${username} docker`, `delgroup ${username} docker`]
      : [`usermod -aG docker ${username}`, `gpasswd -d ${username} docker`]
  return blocking(
    'dockerAccess',
    `${username} does not have access to Docker`,
    reading.snap
      ? 'Non-root users can use the Docker socket only if the docker group exists before Docker starts. The Docker snap package does not create that group.'
      : 'Only root and members of the docker group can use the Docker socket.',
    [
      rootRemedy(toRemedyTarget(inspection), {
        id: 'docker.group',
        label: `Add ${username} to the docker group`,
        commands: reading.snap
          ? ['groupadd -f --system docker', addCommand, 'snap disable docker', 'snap enable docker']
          : [addCommand],
        note: `${reading.snap ? 'Docker and its containers will restart. ' : ''}Members of this group effectively have root access. The change takes effect at the next login. To undo this, run: ${removeCommand}.`,
      }),
    ],
    engine.kind === 'fails' ? engine.error : null,
  )
}
