// Findings about room, memory, the kernel and the packet filter of one machine.
import { assertNever } from '../../../../../shared/errors.ts'
import type { Finding, MachineFacts } from '../../../../../shared/model/setup.ts'
import { preciseBytes } from '../../../../../shared/text/units.ts'
import { asRoot, blocking, byHand, fine, patientOf, warning, type Patient, type Seen } from './finding.ts'
import { familyOf } from '../../../../core/hosts/osFamily.ts'

const gibibyte = 1024 ** 3
const leastFree = 2 * gibibyte
const wantedFree = 10 * gibibyte
const wantedShare = 0.1
/** Machines sold as 512 MiB show a little less of it. */
const wantedMemory = 450 * 1024 ** 2

export function diskFinding(seen: Seen): Finding {
  const { disk, docker } = seen.reading.facts
  if (disk === null)
    return warning(
      'disk',
      'The free disk space could not be read',
      'Images, containers and Swarm’s log need room.',
    )
  const { freeBytes, totalBytes } = disk
  const text = `${preciseBytes(freeBytes)} of ${preciseBytes(totalBytes)} free`
  const remedies = docker.running && docker.permitted ? [pruneRemedy(patientOf(seen))] : []
  if (freeBytes < leastFree)
    return blocking(
      'disk',
      text,
      'With less than 2 GiB images do not fit, and a full disk stops a manager.',
      remedies,
    )
  if (freeBytes < wantedFree || freeBytes < totalBytes * wantedShare)
    return warning(
      'disk',
      text,
      'Images and volumes grow; 10 GiB and a tenth of the disk are a sound reserve.',
      remedies,
    )
  return fine('disk', text)
}

const pruneRemedy = (patient: Patient) =>
  byHand(patient, {
    id: 'disk.prune',
    label: 'Remove what Docker does not use',
    commands: ['docker system df', 'docker system prune --all'],
    note: 'Deletes stopped containers, unused networks and every image that no container uses. It cannot be taken back.',
  })

export function memoryFinding({ reading }: Seen): Finding {
  const { memoryBytes, cpus } = reading.facts
  if (memoryBytes === null)
    return warning('memory', 'The memory could not be read', 'A manager needs 512 MiB.')
  const text = `${preciseBytes(memoryBytes)} of memory${cpus === null ? '' : `, ${cpus} ${cpus === 1 ? 'CPU' : 'CPUs'}`}`
  if (memoryBytes < wantedMemory)
    return warning(
      'memory',
      text,
      'A manager needs 512 MiB; let this machine be a worker with little to run.',
    )
  return fine('memory', text)
}

/** One finding for what a swarm's networks and images need: the worst one speaks. */
export function kernelFinding(seen: Seen): Finding {
  const { facts } = seen.reading
  const { modules, docker } = facts
  const patient = patientOf(seen)
  const ipvsGone = 'ip_vs is missing: the routing mesh will not work here'
  if (modules.vxlan === 'no')
    return blocking(
      'kernel',
      'The kernel has no vxlan',
      'Overlay networks are made of it.',
      moreModules(patient, facts, 'vxlan'),
    )
  if (modules.overlay === 'no' && docker.storageDriver !== 'overlay2' && docker.storageDriver === null)
    return warning(
      'kernel',
      'The kernel has no overlay file system',
      'Docker then copies whole images, which is slow and takes much room.',
      moreModules(patient, facts, 'overlay'),
    )
  if (modules.ipvs === 'no')
    return warning(
      'kernel',
      ipvsGone,
      'Published ports answer only in host mode, and services find each other only by DNS round robin (endpoint mode dnsrr).',
      moreModules(patient, facts, 'ip_vs'),
    )
  const unsure = [
    modules.vxlan === 'unknown' ? 'vxlan' : '',
    modules.overlay === 'unknown' ? 'overlay' : '',
    modules.ipvs === 'unknown' ? 'ip_vs' : '',
  ].filter((each) => each !== '')
  if (unsure.length > 0) return fine('kernel', `Whether it has ${unsure.join(', ')} could not be told`)
  return fine('kernel', 'overlay, vxlan and ip_vs are there')
}

/** Where the distribution keeps the modules that its small kernels leave out. */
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
      label: `Install the kernel’s module ${module}`,
      commands: [install, `modprobe ${module}`],
      note: 'Adds modules to the kernel that runs. Take it back by removing the package.',
    }),
  ]
}

export function firewallFinding({ reading }: Seen): Finding {
  const { firewall } = reading.facts
  switch (firewall) {
    case 'none':
      return fine('firewall', 'No packet filter')
    case 'unknown':
      return fine('firewall', 'Its rules cannot be seen without root')
    case 'ufw':
    case 'firewalld':
      return fine('firewall', `${firewall} filters packets`)
    case 'nft':
      return fine('firewall', 'nftables rules filter packets')
    case 'iptables':
      return fine('firewall', 'iptables rules filter packets')
    default:
      return assertNever(firewall)
  }
}
