import type { Alert } from '../../../shared/state/alert.ts'
import { address } from '../../api/pageUrls.ts'

const LINK_LABELS: Partial<Record<NonNullable<Alert['link']>['kind'], string>> = {
  stack: 'See the plan',
  rule: 'See run history',
}

function addressOf(connectionId: string, { kind, id, name }: NonNullable<Alert['link']>): string {
  if (kind === 'backups') return address.backups(connectionId)
  if (kind === 'rule') return address.rule(connectionId, id)
  if (kind === 'node') return address.node(connectionId, id)
  return kind === 'stack' ? address.newestPlan(connectionId, name, true) : address.service(connectionId, name)
}

export const getAlertPage = ({ connectionId, link }: Alert): { label: string; to: string } | null =>
  link && { label: LINK_LABELS[link.kind] ?? `Open ${link.name}`, to: addressOf(connectionId, link) }
