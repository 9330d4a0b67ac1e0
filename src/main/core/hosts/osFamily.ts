import type { MachineFacts } from '../../../shared/model/setup.ts'

export type Family = 'debian' | 'fedora' | 'rhel' | 'amazon' | 'alpine' | 'suse' | 'arch' | 'other'

/** By ID and ID_LIKE of os-release. Amazon Linux calls itself like Fedora, yet has packages of its own. */
export function familyOf(os: MachineFacts['os']): Family {
  const names = [os.id, ...os.like]
  const any = (...ids: string[]): boolean => names.some((name) => ids.includes(name))
  if (os.id === 'amzn') return 'amazon'
  if (os.id === 'fedora') return 'fedora'
  if (any('debian', 'ubuntu')) return 'debian'
  if (any('rhel', 'centos', 'rocky', 'almalinux', 'ol')) return 'rhel'
  if (any('fedora')) return 'fedora'
  if (any('alpine')) return 'alpine'
  if (names.some((name) => /^(opensuse|suse|sles|sled|sle)/.test(name))) return 'suse'
  if (any('arch')) return 'arch'
  return 'other'
}
