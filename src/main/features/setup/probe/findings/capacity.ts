// Findings about a server's disk space, memory, kernel and firewall.
import { assertNever } from '../../../../../shared/errors.ts'
import type { Finding, MachineFacts } from '../../../../../shared/model/setup.ts'
import { preciseBytes } from '../../../../../shared/text/units.ts'
import { asRoot, blocking, byHand, fine, patientOf, warning, type Patient, type Seen } from './finding.ts'
import { familyOf } from '../../../../core/hosts/osFamily.ts'

const gibibyte = 1024 ** 3
const leastFree = 2 * gibibyte
const wantedFree = 10 * gibibyte
const wantedShare = 0.1
/** Servers sold with 512 MiB report slightly less. */
const wantedMemory = 450 * 1024 ** 2

export function diskFinding(seen: Seen): Finding {
  const { disk, docker } = seen.reading.facts
  if (disk === null)
    return warning(
      'disk',
      'The free disk space could not be read',
      'Images, containers and Swarm’s Raft log need disk space.',
    )
  const { freeBytes, totalBytes } = disk
  const text = `${preciseBytes(freeBytes)} of ${preciseBytes(totalBytes)} free`
  const remedies = docker.running && docker.permitted ? [pruneRemedy(patientOf(seen))] : []
  if (freeBytes < leastFree)
    return blocking(
      'disk',
      text,
      'At least 2 GiB is needed for images. A manager stops working if its disk is full.',
      remedies,
    )
  if (freeBytes < wantedFree || freeBytes < totalBytes * wantedShare)
    return warning(
      'disk',
      text,
      'Images and volumes grow over time. Keep at least 10 GiB and 10% of the disk free.',
      remedies,
    )
  return fine('disk', text)
}

const pruneRemedy = (patient: Patient) =>
  byHand(patient, {
    id: 'disk.prune',
    label: 'Remove unused Docker data',
    commands: ['docker system df', 'docker system prune --all'],
    note: 'Deletes stopped containers, unused networks and every image that no container uses. This cannot be undone.',
  })

export function memoryFinding({ reading }: Seen): Finding {
  const { memoryBytes, cpus } = reading.facts
  if (memoryBytes === null)
    return warning('memory', 'The memory size could not be read', 'A manager needs 512 MiB.')
  const text = `${preciseBytes(memoryBytes)} of memory${cpus === null ? '' : `, ${cpus} ${cpus === 1 ? 'CPU' : 'CPUs'}`}`
  if (memoryBytes < wantedMemory)
    return warning(
      'memory',
      text,
      'A manager needs 512 MiB. Use this server as a worker for light workloads.',
    )
  return fine('memory', text)
}

/** Reports only the most serious missing kernel module. */
export function kernelFinding(seen: Seen): Finding {
  const { facts } = seen.reading
  const { modules, docker } = facts
  const patient = patientOf(seen)
  const ipvsGone = 'The ip_vs kernel module is missing, so the routing mesh will not work on this server'
  if (modules.vxlan === 'no')
    return blocking(
      'kernel',
      'The vxlan kernel module is missing',
      'It is required for overlay networks, which connect containers across servers.',
      moreModules(patient, facts, 'vxlan'),
    )
  if (modules.overlay === 'no' && docker.storageDriver !== 'overlay2' && docker.storageDriver === null)
    return warning(
      'kernel',
      'The kernel has no overlay file system',
      'Without it, Docker makes full copies of images, which is slow and uses a lot of disk space.',
      moreModules(patient, facts, 'overlay'),
    )
  if (modules.ipvs === 'no')
    return warning(
      'kernel',
      ipvsGone,
      'Published ports work only in host mode, and service discovery works only with DNS round robin (endpoint mode dnsrr).',
      moreModules(patient, facts, 'ip_vs'),
    )
  const unsure = [
    modules.vxlan === 'unknown' ? 'vxlan' : '',
    modules.overlay === 'unknown' ? 'overlay' : '',
    modules.ipvs === 'unknown' ? 'ip_vs' : '',
  ].filter((each) => each !== '')
  if (unsure.length > 0) return fine('kernel', `Could not check for kernel modules: ${unsure.join(', ')}`)
  return fine('kernel', 'The overlay, vxlan and ip_vs kernel modules are available')
}

/** Some distributions ship these modules in a separate package. */
function moreModules(patient: Patient, { os }: MachineFacts, module: string) {
  const family = familyOf(os)
  const install =
    family === 'fedora' || family === 'rhel'
      ? 'dnf install -y kernel-modules-extra-$(uname -r)'
      : [os.id, ...os.like].includes('ubuntu')
        ? 'apt-get install -y linux-modules-extra-$(uname -r)'
        : null
  if (install === null) return []
  return [
    asRoot(patient, {
      id: `kernel.${module}`,
      label: `Install the ${module} kernel module`,
      commands: [install, `modprobe ${module}`],
      note: 'Installs extra modules for the running kernel. To undo this, remove the package.',
    }),
  ]
}

export function firewallFinding({ reading }: Seen): Finding {
  const { firewall } = reading.facts
  switch (firewall) {
    case 'none':
      return fine('firewall', 'No firewall detected')
    case 'unknown':
      return fine('firewall', 'Firewall rules cannot be read without root access')
    case 'ufw':
    case 'firewalld':
      return fine('firewall', `${firewall} is active`)
    case 'nft':
      return fine('firewall', 'nftables rules are active')
    case 'iptables':
      return fine('firewall', 'iptables rules are active')
    default:
      return assertNever(firewall)
  }
}
