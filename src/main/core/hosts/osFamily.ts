import type { MachineFacts } from '#shared/model/setup/setup.ts'

export type OsFamily = 'debian' | 'fedora' | 'rhel' | 'amazon' | 'alpine' | 'suse' | 'arch' | 'other'

/**
 * Classifies the OS by ID and ID_LIKE from /etc/os-release. Amazon Linux is a separate family: its ID_LIKE
 * lists Fedora, but its packages are different.
 */
export function getOsFamily(os: MachineFacts['os']): OsFamily {
  const names = [os.id, ...os.like]
  const matches = (...ids: string[]): boolean => names.some((name) => ids.includes(name))
  if (os.id === 'amzn') return 'amazon'
  if (os.id === 'fedora') return 'fedora'
  if (matches('debian', 'ubuntu')) return 'debian'
  if (matches('rhel', 'centos', 'rocky', 'almalinux', 'ol')) return 'rhel'
  if (matches('fedora')) return 'fedora'
  if (matches('alpine')) return 'alpine'
  if (names.some((name) => /^(opensuse|suse|sles|sled|sle)/.test(name))) return 'suse'
  if (matches('arch')) return 'arch'
  return 'other'
}
