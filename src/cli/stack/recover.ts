// After a failed deploy, prints the command that rolls it back, and runs that rollback if the user wants it.
import { AppError } from '../../shared/errors.ts'
import type { StackPlan, StackRevision } from '../../shared/model/swarm/stack.ts'
import { asAppError } from '../../shared/rpc/dispatch.ts'
import { findRevisionBeforeFailure } from '../../shared/state/failedRevision.ts'
import { shellLine } from '../../shared/text/shellQuote.ts'
import { formatFinding } from './formatPlan.ts'
import { canConfirm, planRollback } from './plan.ts'
import type { Report } from './report.ts'
import type { Session } from './session.ts'
import { withTerminalHints } from './terminalHints.ts'

/** Ctrl+C has already aborted the session's deadline, and the user is waiting for the exit. */
const INTERRUPTED_TIMEOUT_MS = 3000

type RollBack = (
  session: Session,
  createPlan: () => Promise<StackPlan>,
  report: Report,
  target: StackRevision,
) => Promise<unknown>

export async function recover(
  failed: Session,
  result: NonNullable<Report['deploy']>,
  report: Report,
  rollBack: RollBack,
): Promise<void> {
  const { client, connectionId, options, terminal } = failed
  const { stack } = options
  const isInterrupted = terminal.interrupt.aborted
  const signal = isInterrupted ? AbortSignal.timeout(INTERRUPTED_TIMEOUT_MS) : failed.startDeadline()
  const revisions = await client.stacks.revisions({ connectionId, stack }, { signal }).catch(() => [])
  const [newest] = revisions
  if (newest === undefined)
    return terminal.err(`The history could not be read. To go back, see swarmdeck history ${stack}.`)
  if (newest.id !== result.revision)
    return terminal.err(
      `Not rolling back, because ${newest.author} has since deployed revision ${newest.number}.`,
    )
  // The overrides of the deploy do not apply to its rollback.
  const session: Session = {
    ...failed,
    options: { ...options, yes: false, fileChoices: {} },
    terminal: { ...terminal, confirm: options.rollbackOnFailure ? null : terminal.confirm },
  }
  const target = findRevisionBeforeFailure(revisions)
  const planning = target && !isInterrupted ? planRollback(session, target) : undefined
  const plan = await planning?.catch(() => undefined)
  if (target === undefined || (plan && !changesServices(plan))) {
    const reason = target
      ? `the services still run revision ${target.number}`
      : 'no earlier release would help'
    return options.rollbackOnFailure ? terminal.err(`Not rolling back, because ${reason}.`) : undefined
  }
  const rollback: Report['rollback'] = { revision: target, command: formatCommand(failed, target) }
  report.rollback = rollback
  terminal.err(`To return to revision ${target.number}, run: ${rollback.command}`)
  const isWanted = options.rollbackOnFailure || (canConfirm(failed) && options.verb !== 'rollback')
  if (!isWanted || planning === undefined || result.state === 'superseded')
    return terminal.err(...listMigrations(plan).map(({ message }) => `Note: ${message}`))
  try {
    if (options.rollbackOnFailure) await assertNoDatabaseDowngrade(session, await planning)
    const plans = [planning]
    const createPlan = () => plans.pop() ?? planRollback(session, target)
    await rollBack(session, createPlan, rollback, target)
  } catch (error) {
    rollback.error = withTerminalHints(asAppError(error, 'rollback').toData())
    const { code, message } = rollback.error
    // The options that a refusal names would have no effect on this command.
    const hint =
      code === 'engine.conflict' ? rollback.error.hint : 'To decide yourself, run the command above.'
    if (code !== 'cancelled') terminal.err(formatFinding({ message, hint, severity: 'error', place: null }))
  }
  const outcome =
    rollback.deploy === undefined ? `${stack} was not rolled back` : 'its rollback did not succeed'
  terminal.err(
    rollback.deploy?.state === 'converged'
      ? {
          text: `The deploy failed, and ${stack} was rolled back to revision ${target.number}.`,
          color: 'yellow',
        }
      : { text: `The deploy failed, and ${outcome}.`, color: 'red' },
  )
}

/** As in the rollback of an automatic deploy, a database's version never goes back without a review. */
async function assertNoDatabaseDowngrade(
  { client, connectionId, startDeadline }: Session,
  { stack, items }: StackPlan,
) {
  const { members } = await client.stacks.get({ connectionId, stack }, { signal: startDeadline() })
  const changed = items.filter(({ fields }) => fields.some(({ name }) => name === 'image'))
  const found = members.find(
    ({ name, database }) => database?.mount && changed.some((each) => each.name === name),
  )
  if (found) throw new AppError('data.atRisk', `${found.name} may have upgraded its data for its new image.`)
}

const listMigrations = (plan: StackPlan | undefined) =>
  plan?.findings.filter(({ code }) => code === 'plan.jobOutputStays') ?? []

/** A rollback also scales a failed migration to 0, which is no reason to run it. */
const changesServices = (plan: StackPlan): boolean =>
  plan.items.some(
    ({ kind, name, verb }) =>
      kind === 'service' && verb !== 'leave' && !listMigrations(plan).some(({ item }) => item === name),
  )

/** Names the revision, so that the command stays right after another deploy. */
function formatCommand({ options }: Session, { stack, number }: StackRevision): string {
  const { host, hostKey, context, cluster, dataDir: data, keyFile } = options
  const flags = Object.entries({ host, 'host-key': hostKey, context, cluster, data, 'key-file': keyFile })
  const target = flags.flatMap(([name, value]) => (value === undefined ? [] : [`--${name}`, value]))
  const auth = options.withRegistryAuth ? ['--with-registry-auth'] : []
  return shellLine(['swarmdeck', 'rollback', stack, String(number), ...target, ...auth])
}
