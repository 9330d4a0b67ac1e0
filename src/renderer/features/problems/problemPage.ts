import type { Problem } from '#shared/state/problem.ts'
import { address } from '#api/pageUrls.ts'

/** The page that explains a problem, and the label of the button that opens it. */
export function getProblemPage(
  connectionId: string,
  { kind, link, volume }: Pick<Problem, 'kind' | 'link' | 'volume'>,
): { readonly label: string; readonly to: string } | null {
  if (volume !== undefined) return { label: 'Show volume', to: address.volume(connectionId, volume) }
  if (kind === 'host') return { label: 'Show host', to: address.alwaysOnHost }
  if (kind === 'quorumLost') return { label: 'Recover', to: address.recovery(connectionId) }
  if (kind === 'networkBroken' || kind === 'managerUnreachable')
    return { label: 'Network test', to: address.networkTest(connectionId) }
  if (kind === 'notBackedUp' || link?.kind === 'backups')
    return { label: 'Show backups', to: address.backups(connectionId) }
  if (kind === 'shareHung' || kind === 'shareFull' || kind === 'shareSplit')
    return { label: 'Show storage', to: address.storage(connectionId) }
  if (link === null)
    return kind === 'failure' ? { label: 'Show activity', to: address.activity(connectionId) } : null
  if (link.kind === 'rule') return { label: 'Show runs', to: address.rule(connectionId, link.id) }
  if (kind === 'deployIncomplete') return { label: 'Show stack', to: address.stack(connectionId, link.name) }
  if (link.kind === 'stack')
    return { label: 'Review and deploy', to: address.newestPlan(connectionId, link.name, true) }
  if (link.kind === 'node') return { label: 'Show node', to: address.node(connectionId, link.id) }
  return {
    label: kind === 'serviceUpdating' ? 'Follow' : 'Why?',
    to: address.service(connectionId, link.name),
  }
}
