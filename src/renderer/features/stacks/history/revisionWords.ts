import type { StackRevision } from '../../../../shared/model/stack.ts'
import type { StatusAndWord } from '../../../ui/status.ts'

const outcomes: Readonly<Record<StackRevision['outcome'], StatusAndWord>> = {
  running: { status: 'busy', word: 'In progress' },
  converged: { status: 'ok', word: 'Done' },
  rolledBack: { status: 'warn', word: 'Rolled back' },
  failed: { status: 'bad', word: 'Failed' },
  stopped: { status: 'hold', word: 'Stopped' },
  detached: { status: 'idle', word: 'Not followed' },
}
export const revisionStatus = ({ outcome }: Pick<StackRevision, 'outcome'>): StatusAndWord =>
  outcomes[outcome]

/** For example, `1 created, 3 updated`. */
export function revisionCounts({ created, updated, removed }: StackRevision): string {
  const parts = [
    [created, 'created'],
    [updated, 'updated'],
    [removed, 'removed'],
  ] as const
  const said = parts.filter(([count]) => count > 0).map(([count, word]) => `${count} ${word}`)
  return said.length === 0 ? 'nothing changed' : said.join(', ')
}
