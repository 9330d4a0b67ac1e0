// How Docker gets onto a machine: from its distribution's own packages where they are recent, else by Docker's script. Only
// Debian's were ever run from here; the others are as the handbooks say.
import type { MachineFacts, Remedy } from '../../../../../shared/model/setup.ts'
import { familyOf, type Family } from '../../../../core/hosts/osFamily.ts'
import { asRoot, byHand, type Patient } from './finding.ts'
import { dockerService } from './service.ts'
import { versionBelow } from './version.ts'

const script = 'curl -fsSL https://get.docker.com | sh'

/**
 * A machine that has just booted for the first time is mostly at updates of its own: apt waits for some of its locks only, so that
 * they are looked for in /proc/locks by the inodes of their files. An installation that was cut off is finished first.
 */
const debian = [
  [
    'for i in $(seq 60)',
    `do find /var/lib/apt/lists /var/lib/dpkg -maxdepth 1 -name 'lock*' -printf ':%i \\n' | grep -qFf - /proc/locks || break`,
    `echo 'Waiting for other package work on this machine'`,
    'sleep 5',
    'done',
  ].join('; '),
  'export DEBIAN_FRONTEND=noninteractive',
  'dpkg --configure -a',
  'apt-get update',
  // Where the package counts as installed although its files are gone, they come back.
  'apt-get -o DPkg::Lock::Timeout=300 install -y --reinstall docker.io',
]

const packages: Readonly<Record<Family, readonly string[]>> = {
  debian,
  fedora: [script],
  rhel: [script],
  amazon: [
    'if command -v amazon-linux-extras; then amazon-linux-extras install -y docker; else dnf install -y docker; fi',
  ],
  alpine: [`sed -i 's|^#\\(.*/community\\)$|\\1|' /etc/apk/repositories`, 'apk add --update-cache docker'],
  suse: ['zypper --non-interactive install docker'],
  arch: ['pacman -Sy --noconfirm docker'],
  other: [script],
}

/** The first releases whose own packages are Engine 20.10 or newer. */
const firstRecent: Readonly<Record<string, string>> = { debian: '11', ubuntu: '18.04', alpine: '3.13' }

/** The package, its service now and at each start, and the group for a login that is not root. */
export function installDocker(patient: Patient, facts: MachineFacts): Remedy {
  const { os, login, root } = facts
  const family = familyOf(os)
  const first = firstRecent[os.id]
  const isOld = first !== undefined && os.version !== '' && versionBelow(os.version, first)
  const joins = family === 'alpine' ? `addgroup ${login} docker` : `usermod -aG docker ${login}`
  const remedy = {
    id: 'docker.install',
    label: 'Install Docker',
    commands: [
      ...(isOld ? [script] : packages[family]),
      ...(root === 'root' ? [] : [joins]),
      ...dockerService(facts).start,
    ],
  }
  const name = os.name === '' ? 'this system' : os.name
  if (family === 'other' || isOld)
    return byHand(patient, { ...remedy, note: `Whether Docker’s script works on ${name} is not known.` })
  const from = packages[family].includes(script) ? 'Docker’s own repository' : `the packages of ${name}`
  return asRoot(patient, { ...remedy, note: `From ${from}. Take it back by removing the package.` })
}

/** For an engine that is too old where its distribution has no newer one. */
export const dockersOwnPackages = (patient: Patient): Remedy =>
  byHand(patient, {
    id: 'docker.own',
    label: 'Install a newer Docker',
    commands: [script],
    note: 'Bring the system up to date first. Where it has nothing newer, this script installs Docker’s own packages; remove the distribution’s before. Containers stop meanwhile.',
  })
