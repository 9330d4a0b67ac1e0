// Lists a stack's revisions, and selects the target of a rollback.
import { formatCode } from '#shared/compose/builtImages.ts'
import { AppError } from '#shared/errors.ts'
import type { StackRevision } from '#shared/model/swarm/stack.ts'
import type { Report } from './report.ts'
import type { Session } from './session.ts'
import { formatTable } from './terminal.ts'

const OUTCOMES: Record<StackRevision['outcome'], string> = {
  running: 'deploying',
  converged: 'succeeded',
  rolledBack: 'rolled back',
  failed: 'failed',
  stopped: 'stopped',
  detached: 'unknown',
}

/** Returns the exit code. */
export async function showHistory(session: Session, report: Report): Promise<number> {
  report.revisions = await readRevisions(session)
  const header = ['REVISION', 'TIME', 'OUTCOME', 'COMMIT', 'AUTHOR', 'DESCRIPTION']
  const rows = [
    header,
    ...report.revisions.map(({ number, at, outcome, commit, author, who, ...rest }) => [
      String(number),
      at.replace(/\.\d+Z$/, 'Z'),
      OUTCOMES[outcome],
      commit?.slice(0, 7) ?? '-',
      author ?? who,
      [
        rest.live && (rest.live === 'all' ? 'Live' : 'Partly live'),
        rest.rollbackTo && `Rollback to ${rest.rollbackTo}`,
        formatCode({ ...rest, commit }).slice(8),
      ]
        .filter(Boolean)
        .join(' · '),
    ]),
  ]
  session.terminal.out(...formatTable(rows))
  return 0
}

/** In a project's folder, a lone number is a revision, unless a stack with that name has a history. */
export async function withRevisionOperand(session: Session, project: string): Promise<Session> {
  const { client, connectionId, options, startDeadline } = session
  const revisions = await client.stacks.revisions(
    { connectionId, stack: options.revision ?? '' },
    { signal: startDeadline() },
  )
  return {
    ...session,
    options:
      revisions.length > 0
        ? { ...options, stack: options.revision ?? '', revision: undefined }
        : { ...options, stack: project },
  }
}

/** The default is the release before the newest, which also undoes a failed deploy and finishes a rollback. */
export async function findRollbackTarget(session: Session): Promise<StackRevision> {
  const { stack, revision } = session.options
  const revisions = await readRevisions(session)
  const fail = (message: string): never => {
    throw new AppError('stack.revisionNotFound', message, {
      hint: `Specify a revision from swarmdeck history ${stack}.`,
    })
  }
  if (revision !== undefined)
    return (
      revisions.find(({ id, number }) => id === revision || String(number) === revision) ??
      fail(`${stack} has no revision ${revision}.`)
    )
  const [newest] = revisions
  const previous = revisions.find(({ isPrevious }) => isPrevious)
  if (previous && newest?.outcome === 'converged' && newest.rollbackTo === previous.number)
    session.terminal.err(
      `${stack} is already rolled back. To deploy another release, name its revision from swarmdeck history ${stack}.`,
    )
  return (
    previous ?? fail(`${stack} has no release before revision ${newest?.number} that is known to have run.`)
  )
}

async function readRevisions({ client, connectionId, options: { stack }, startDeadline }: Session) {
  const revisions = await client.stacks.revisions({ connectionId, stack }, { signal: startDeadline() })
  if (revisions.length > 0) return revisions
  throw new AppError('stack.revisionNotFound', `${stack} has no revisions.`, {
    hint: 'Check the name. The swarm has a stack’s history only if Swarmdeck deployed the stack and the shared history is turned on.',
  })
}
