// Commands that install kernel modules which some distributions ship in a separate package.
import type { MachineFacts } from '#shared/model/setup/setup.ts'
import { getOsFamily } from '#core/hosts/osFamily.ts'
import { isVersionBelow } from '#shared/util/compareVersions.ts'

/** Null if the distribution has no such package. */
export function getExtraModulesCommand({ os, kernel }: MachineFacts): string | null {
  // Since 25.10, Ubuntu ships all modules in one package.
  if (os.id === 'ubuntu' && !isVersionBelow(os.version, '25.10')) return null
  if ([os.id, ...os.like].includes('ubuntu')) return 'apt-get install -y linux-modules-extra-$(uname -r)'
  if (!['fedora', 'rhel'].includes(getOsFamily(os))) return null
  if (!kernel.includes('uek')) return 'dnf install -y kernel-modules-extra-$(uname -r)'
  // Oracle's kernel has a separate package for netfilter modules since UEK 8, which is based on Linux 6.12.
  const netfilter = parseInt(kernel, 10) < 6 ? '' : ' kernel-uek-modules-extra-netfilter-$(uname -r)'
  return `dnf install -y kernel-uek-modules-extra-$(uname -r)${netfilter}`
}

/** Docker cannot start without xt_addrtype, which RHEL 10 and its rebuilds do not install by default. */
export function getDockerModuleCommands(facts: MachineFacts): string[] {
  if (getOsFamily(facts.os) !== 'rhel' || isVersionBelow(facts.os.version, '10')) return []
  // Repositories drop the packages of old kernels.
  const advice =
    'The extra modules for the running kernel could not be installed. Run dnf upgrade, reboot and try again.'
  return [`modprobe -q xt_addrtype || ${getExtraModulesCommand(facts)} || { echo '${advice}' >&2; false; }`]
}
