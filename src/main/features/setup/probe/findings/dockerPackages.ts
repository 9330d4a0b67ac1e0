// Installs Docker from the distribution's packages if they are recent enough, and otherwise from Docker's
// repository. Only the Debian commands have been tested. The others follow each distribution's docs.
import type { MachineFinding, MachineFacts, Remedy } from '#shared/model/setup/setup.ts'
import { getOsFamily, type OsFamily } from '#core/hosts/osFamily.ts'
import {
  blocking,
  rootRemedy,
  manualRemedy,
  toRemedyTarget,
  type Inspection,
  type RemedyTarget,
} from './finding.ts'
import { getDockerServiceCommands } from './dockerServiceCommands.ts'
import { getDockerModuleCommands } from './kernelModules.ts'
import { isVersionBelow } from '#shared/util/compareVersions.ts'
import { LOG_LIMIT } from '#shared/services/logLimit.ts'
import { shellLine } from '#shared/text/shellQuote.ts'

const officialInstallCommand = 'curl -fsSL https://get.docker.com | sh'

/**
 * A new server often runs automatic updates on first boot, which locks the package manager. apt can wait for
 * some of these locks but fails on others, so the commands first poll /proc/locks until all are released.
 * They then finish any interrupted package installation and install Docker.
 */
const debian = [
  [
    'for i in $(seq 60)',
    `do find /var/lib/apt/lists /var/lib/dpkg /var/cache/apt/archives -maxdepth 1 -name 'lock*' -printf ':%i \\n' | grep -qFf - /proc/locks || break`,
    `echo 'Waiting for another package manager process to finish'`,
    'sleep 5',
    'done',
  ].join('; '),
  'export DEBIAN_FRONTEND=noninteractive',
  'dpkg --configure -a',
  'apt-get update',
  // --reinstall restores missing files if the package is still marked as installed. Debian 13 only
  // recommends the Docker CLI and AppArmor, and some providers turn recommended packages off.
  'apt-get -o DPkg::Lock::Timeout=300 install -y --reinstall --install-recommends docker.io',
]

const packages: Readonly<Record<OsFamily, readonly string[]>> = {
  debian,
  fedora: [officialInstallCommand],
  // Docker's install script rejects AlmaLinux and Oracle Linux, and its Rocky Linux repository is incomplete.
  rhel: [
    'dnf install -y dnf-plugins-core',
    'dnf config-manager --add-repo https://download.docker.com/linux/rhel/docker-ce.repo',
    'dnf install -y docker-ce docker-ce-cli containerd.io docker-buildx-plugin docker-compose-plugin',
  ],
  amazon: [
    'if command -v amazon-linux-extras; then amazon-linux-extras install -y docker; else dnf install -y docker; fi',
  ],
  alpine: [`sed -i 's|^#\\(.*/community\\)$|\\1|' /etc/apk/repositories`, 'apk add --update-cache docker'],
  suse: ['zypper --non-interactive install docker'],
  arch: ['pacman -Sy --noconfirm docker'],
  other: [officialInstallCommand],
}

/**
 * Runs before the installation, which may start Docker. dockerd refuses to start if a flag and daemon.json set
 * the same option, so existing log flags also count as settings.
 */
export const limitLogsCommand = [
  `if [ -e /etc/docker/daemon.json ] || grep -Eqrs '^[^#]*--log-(driver|opt)' /etc/systemd/system/docker.service* /etc/default/docker /etc/sysconfig/docker /etc/conf.d/docker`,
  `then echo 'Kept the existing Docker settings, and added no log limit'`,
  'else mkdir -p /etc/docker',
  `echo '${JSON.stringify({ 'log-driver': LOG_LIMIT.driver, 'log-opts': LOG_LIMIT.options })}' >/etc/docker/daemon.json`,
  'fi',
].join('; ')

/** The earliest release of each distribution whose packages include Docker Engine 20.10 or later. */
const minOsVersions: Readonly<Record<string, string>> = { debian: '11', ubuntu: '18.04', alpine: '3.13' }

/** Installs the package, starts and enables the service, and adds a non-root user to the docker group. */
export function installDockerRemedy(target: RemedyTarget, facts: MachineFacts): Remedy {
  const { os, login: username, root } = facts
  const family = getOsFamily(os)
  const minOsVersion = minOsVersions[os.id]
  const isOld = minOsVersion !== undefined && os.version !== '' && isVersionBelow(os.version, minOsVersion)
  const addToGroup = family === 'alpine' ? `addgroup ${username} docker` : `usermod -aG docker ${username}`
  const { start, restartWarning } = getDockerServiceCommands(facts)
  const remedy = {
    id: 'docker.install',
    label: 'Install Docker',
    commands: [
      ...getDockerModuleCommands(facts),
      limitLogsCommand,
      ...(isOld || os.id === 'centos' ? [officialInstallCommand] : packages[family]),
      ...(root === 'root' ? [] : [addToGroup]),
      ...start,
    ],
    restartWarning,
  }
  const name = os.name === '' ? 'this system' : os.name
  if (family === 'other' || isOld)
    return manualRemedy(target, { ...remedy, note: `Docker’s install script may not work on ${name}.` })
  const from =
    family === 'fedora' || family === 'rhel'
      ? 'Docker’s official repository'
      : `the package repository of ${name}`
  return rootRemedy(target, {
    ...remedy,
    note: `Installs from ${from}. Limits each container’s logs to 30 MB, unless the server already has Docker settings. To undo the installation, remove the package.`,
  })
}

const removeCommands: Partial<Record<OsFamily, string>> = {
  alpine: 'apk del',
  arch: 'pacman -R',
  debian: 'apt-get remove',
  suse: 'zypper remove',
}

/** This fix is manual, because the user's scripts may reach Podman through the `docker` command. */
export const removePodmanDockerRemedy = (target: RemedyTarget, { os }: MachineFacts): Remedy =>
  manualRemedy(target, {
    id: 'podman.remove',
    label: 'Remove podman-docker',
    commands: [`${removeCommands[getOsFamily(os)] ?? 'dnf remove'} podman-docker`],
    note: 'Run this as root, then choose “Check again” to install Docker. The package only makes the docker command run Podman.',
  })

export const upgradeDockerRemedy = (target: RemedyTarget): Remedy =>
  manualRemedy(target, {
    id: 'docker.own',
    label: 'Upgrade Docker',
    commands: [officialInstallCommand],
    note: 'Update the system first. If that does not upgrade Docker, remove the distribution’s Docker packages and run this script to install the official packages. Containers will stop during the upgrade.',
  })

/**
 * Reports invalid apt sources. Swarmdeck does not fix them automatically, because only the user knows which
 * entry is correct and which other software depends on it.
 */
export function packageFindings(inspection: Inspection): MachineFinding[] {
  const { aptError, aptFiles, facts } = inspection.reading
  if (aptError === '' || facts.docker.installed) return []
  const file = aptFiles.at(-1)
  // The URL of a private repository can contain a password.
  const cause = aptError.replaceAll(/\/\/\S*@/g, '//').replace(/\.$/, '')
  const location = file === undefined ? '/etc/apt' : aptFiles.join(' and ')
  return [
    blocking(
      'packages',
      'Docker cannot be installed, because apt cannot read its sources',
      `Check ${location}. apt reports: ${cause}.`,
      [
        manualRemedy(toRemedyTarget(inspection), {
          id: 'packages.sources',
          label: 'Correct the apt sources',
          commands: [file === undefined ? 'apt edit-sources' : shellLine(['editor', file]), 'apt-get update'],
          note: 'Run this as root, and remove the invalid or duplicate entry. Then choose “Check again”.',
        }),
      ],
    ),
  ]
}
