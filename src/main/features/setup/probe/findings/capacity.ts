// Checks a server's disk space, memory and kernel modules.
import type { MachineFinding, MachineFacts } from '#shared/model/setup/setup.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import { capitalize } from '#shared/text/strings.ts'
import { GIB } from '#shared/util/unitSizes.ts'
import {
  rootRemedy,
  blocking,
  manualRemedy,
  passed,
  toRemedyTarget,
  warning,
  type RemedyTarget,
  type Inspection,
} from './finding.ts'
import type { DiskSpace } from '#core/hosts/dockerDisks.ts'
import { LXC_HOST_COMMANDS, MESH_CAUSES } from '#core/state/health/routingMesh.ts'
import { getExtraModulesCommand } from './kernelModules.ts'

const MIN_FREE_BYTES = 2 * GIB
const RECOMMENDED_FREE_BYTES = 10 * GIB
const RECOMMENDED_FREE_RATIO = 0.1
/** The threshold is below 512 MiB, because a 512 MiB server reports slightly less memory than that. */
const RECOMMENDED_MEMORY_BYTES = 450 * 1024 ** 2

export function diskFinding(inspection: Inspection): MachineFinding {
  const { facts, imageDisk } = inspection.reading
  const { disk, docker } = facts
  if (disk === null)
    return warning(
      'disk',
      'The free disk space could not be read',
      'Images, containers and Swarm’s Raft log need disk space.',
    )
  const text = `${formatFreeSpace(disk)}${imageDisk === null ? '' : ` for volumes, ${formatFreeSpace(imageDisk)} for images in ${imageDisk.dir}`}`
  const disks = imageDisk === null ? [disk] : [disk, imageDisk]
  // Until Docker responds, its image store is unknown, so containerd's disk cannot block the setup.
  const requiredDisks = inspection.engine.kind === 'answers' ? disks : [disk]
  const remedies = docker.running && docker.permitted ? [pruneRemedy(toRemedyTarget(inspection))] : []
  if (requiredDisks.some(({ freeBytes }) => freeBytes < MIN_FREE_BYTES))
    return blocking(
      'disk',
      text,
      'At least 2 GiB is needed for images. A manager stops working if its disk is full.',
      remedies,
    )
  if (disks.some(isLow))
    return warning(
      'disk',
      text,
      'Images and volumes grow over time. Keep at least 10 GiB and 10% of the disk free.',
      remedies,
    )
  return passed('disk', text)
}

const formatFreeSpace = ({ freeBytes, totalBytes }: DiskSpace): string =>
  `${formatPreciseBytes(freeBytes)} of ${formatPreciseBytes(totalBytes)} free`

const isLow = ({ freeBytes, totalBytes }: DiskSpace): boolean =>
  freeBytes < RECOMMENDED_FREE_BYTES || freeBytes < totalBytes * RECOMMENDED_FREE_RATIO

const pruneRemedy = (target: RemedyTarget) =>
  manualRemedy(target, {
    id: 'disk.prune',
    label: 'Remove unused Docker data',
    commands: ['docker system df', 'docker system prune --all'],
    note: 'Deletes stopped containers, unused networks and every image that no container uses. This cannot be undone.',
  })

export function memoryFinding({ reading }: Inspection): MachineFinding {
  const { memoryBytes, cpus } = reading.facts
  if (memoryBytes === null)
    return warning('memory', 'The memory size could not be read', 'A manager needs 512 MiB of memory.')
  const text = `${formatPreciseBytes(memoryBytes)} of memory${cpus === null ? '' : `, ${cpus} ${cpus === 1 ? 'CPU' : 'CPUs'}`}`
  if (memoryBytes < RECOMMENDED_MEMORY_BYTES)
    return warning(
      'memory',
      text,
      'A manager needs 512 MiB of memory. Use this server as a worker for light workloads.',
    )
  if (reading.isMemoryCgroupOff)
    return warning(
      'memory',
      'Memory limits have no effect, because the memory cgroup is disabled',
      'Tasks will not report their memory usage either. On a Raspberry Pi, add cgroup_enable=memory to the line in /boot/firmware/cmdline.txt and reboot.',
    )
  return passed('memory', text)
}

/** Reports only the most serious missing kernel module. */
export function kernelFinding(inspection: Inspection): MachineFinding {
  const { facts } = inspection.reading
  const { modules, docker } = facts
  const target = toRemedyTarget(inspection)
  const ipvsMissingText =
    'The ip_vs kernel module is missing, so the routing mesh will not work on this server'
  if (modules.vxlan === 'no')
    return blocking(
      'kernel',
      'The vxlan kernel module is missing',
      'This module is required for overlay networks, which connect containers across servers.',
      moduleRemedies(target, facts, 'vxlan'),
    )
  const lxcProblem = lxcFinding(inspection)
  if (lxcProblem !== null) return lxcProblem
  if (modules.overlay === 'no' && docker.storageDriver !== 'overlay2' && docker.storageDriver === null)
    return warning(
      'kernel',
      'The kernel has no overlay file system',
      'Without OverlayFS, Docker makes full copies of images, which is slow and uses a lot of disk space.',
      moduleRemedies(target, facts, 'overlay'),
    )
  if (modules.ipvs === 'no')
    return warning(
      'kernel',
      ipvsMissingText,
      'The server can join, but it cannot forward traffic to services. Ports on this server must be published with “mode: host”. Containers on this server can reach a service by name only if that service uses “endpoint_mode: dnsrr”.',
      moduleRemedies(target, facts, 'ip_vs'),
    )
  const unknownModules = [
    modules.vxlan === 'unknown' ? 'vxlan' : '',
    modules.overlay === 'unknown' ? 'overlay' : '',
    modules.ipvs === 'unknown' ? 'ip_vs' : '',
  ].filter((each) => each !== '')
  if (unknownModules.length > 0)
    return passed('kernel', `Could not check for kernel modules: ${unknownModules.join(', ')}`)
  return passed('kernel', 'The overlay, vxlan and ip_vs kernel modules are available')
}

/** Returns null unless the server is an LXC container in which Docker's load balancers may fail. */
function lxcFinding(inspection: Inspection): MachineFinding | null {
  const { lxc } = inspection.reading
  if (lxc === null) return null
  const text = 'Virtual IPs and published ports will not work in this LXC container'
  if (lxc.mode === 'unprivileged') {
    const { because, remedy } = MESH_CAUSES.lxcUnprivileged
    return warning('kernel', text, `${because}. ${remedy}`)
  }
  if (lxc.isIpvsLoaded && lxc.isHostForwarding === true) return null
  const remedies = [
    manualRemedy(toRemedyTarget(inspection), {
      id: 'kernel.lxcHost',
      label: 'Prepare the LXC host',
      commands: LXC_HOST_COMMANDS,
      note: 'Run these commands as root on the host, such as Proxmox, not in the container. Then restart Docker in the container.',
    }),
  ]
  if (lxc.isIpvsLoaded && lxc.isHostForwarding === null)
    return warning(
      'kernel',
      'Virtual IPs and published ports may not work in this LXC container',
      'They need IP forwarding on the host, which could not be checked.',
      remedies,
    )
  const { because } = MESH_CAUSES[lxc.isHostForwarding === false ? 'lxcForwarding' : 'lxcModule']
  return warning('kernel', text, `${capitalize(because)}.`, remedies)
}

/** Suggests installing the extra kernel modules package, on distributions that have such a package. */
function moduleRemedies(target: RemedyTarget, facts: MachineFacts, module: string) {
  const install = getExtraModulesCommand(facts)
  if (install === null) return []
  return [
    rootRemedy(target, {
      id: `kernel.${module}`,
      label: `Install the ${module} kernel module`,
      commands: [install, `modprobe ${module}`],
      note: 'Installs extra modules for the running kernel. To undo this, remove the package.',
      restartWarning: `The ${module} module may be missing after a restart into another kernel. Install the extra modules for each new kernel`,
    }),
  ]
}
