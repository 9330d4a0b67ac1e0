import type { MachineFacts } from '#shared/model/setup/setup.ts'
import { formatBytes, formatPlural } from '#ui/format.ts'

const osNames: Readonly<Record<string, string>> = {
  debian: 'Debian',
  ubuntu: 'Ubuntu',
  fedora: 'Fedora',
  rhel: 'RHEL',
  centos: 'CentOS',
  rocky: 'Rocky',
  almalinux: 'AlmaLinux',
  alpine: 'Alpine',
  arch: 'Arch Linux',
  amzn: 'Amazon Linux',
  raspbian: 'Raspberry Pi OS',
  'opensuse-leap': 'openSUSE Leap',
  'opensuse-tumbleweed': 'Tumbleweed',
  sles: 'SLES',
}

/** For example, `Debian 12`. For a distribution that is not in `osNames`, uses the name the server reports. */
export function formatOs({ os }: MachineFacts): string {
  const shortName = osNames[os.id]
  if (shortName === undefined) return os.name === '' ? os.id : os.name
  return os.version === '' ? shortName : `${shortName} ${os.version}`
}

/** For example, `4 cores, 8 GiB, 71 GiB free`. Unknown values are omitted. */
export const formatResources = ({ cpus, memoryBytes, disk }: MachineFacts): string =>
  [
    cpus === null ? '' : formatPlural(cpus, 'core'),
    memoryBytes === null ? '' : formatBytes(memoryBytes),
    disk === null ? '' : `${formatBytes(disk.freeBytes)} free`,
  ]
    .filter((each) => each !== '')
    .join(', ')
