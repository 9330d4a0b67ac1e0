import type { MachineFacts } from '../../../shared/model/setup.ts'

export type Family = 'debian' | 'fedora' | 'rhel' | 'amazon' | 'alpine' | 'suse' | 'arch' | 'other'

/** Uses ID and ID_LIKE from os-release. Amazon Linux claims to be like Fedora but has its own packages. */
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
