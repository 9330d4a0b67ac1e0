// After a failed deploy, prints the command that rolls it back, and runs that rollback if the user wants it.
import { upgradesItsData } from '#shared/databases/databasePorts.ts'
import { AppError } from '#shared/errors.ts'
import type { StackPlan, StackRevision } from '#shared/model/swarm/stack.ts'
import { asAppError } from '#shared/rpc/dispatch.ts'
import { findRevisionBeforeFailure } from '#shared/state/failedRevision.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import type { deploy } from './deploy.ts'
import { formatFinding } from './formatPlan.ts'
import { canConfirm, planRollback } from './plan.ts'
import type { Report } from './report.ts'
import type { Session } from './session.ts'

/** Ctrl+C has already aborted the session's deadline, and the user is waiting for the exit. */
const INTERRUPTED_TIMEOUT_MS = 3000

/** @param run is passed in, because `deploy` calls this function */
export async function recover(failed: Session, report: Report, run: typeof deploy): Promise<void> {
  const { client, connectionId, options, terminal } = failed
  const { stack, rollbackOnFailure } = options
  const { revision: replaces, state } = report.deploy ?? {}
  const isInterrupted = terminal.interrupt.aborted
  const signal = isInterrupted ? AbortSignal.timeout(INTERRUPTED_TIMEOUT_MS) : failed.startDeadline()
  const revisions = await client.stacks.revisions({ connectionId, stack }, { signal }).catch(() => [])
  const skip = (reason: string) => terminal.err(`Not rolling back, because ${reason}.`)
  const [newest] = revisions
  if (newest === undefined) return skip('the history could not be read')
  if (newest.id !== replaces) return skip(`${newest.author} has since deployed revision ${newest.number}`)
  const target = findRevisionBeforeFailure(revisions)
  if (target === undefined) return rollbackOnFailure ? skip('no earlier release would help') : undefined
  // The overrides of the deploy do not apply to its rollback.
  const session: Session = {
    ...failed,
    options: { ...options, yes: false, fileChoices: {} },
    terminal: { ...terminal, confirm: rollbackOnFailure ? null : terminal.confirm },
  }
  const plan = isInterrupted
    ? undefined
    : await planRollback(session, target, rollbackOnFailure).catch(() => undefined)
  if (plan && !changesServices(plan))
    return rollbackOnFailure ? skip(`the services still run revision ${target.number}`) : undefined
  const rollback: Report['rollback'] = { revision: target, command: formatCommand(failed, target) }
  report.rollback = rollback
  terminal.err(`To return to revision ${target.number}, run: ${rollback.command}`)
  const isWanted = rollbackOnFailure || (canConfirm(failed) && options.verb !== 'rollback')
  if (!isWanted || isInterrupted || state === 'superseded')
    return terminal.err(...listMigrations(plan).map(({ message }) => `Note: ${message}`))
  const plans = [plan]
  const createPlan = async () => {
    const next = plans.pop() ?? (await planRollback(session, target, rollbackOnFailure))
    if (rollbackOnFailure) await assertNoDatabaseDowngrade(session, next)
    return next
  }
  await run(session, createPlan, rollback, { rollbackTarget: target, replaces }).catch((error: unknown) => {
    const { code, message } = (rollback.error = asAppError(error, 'rollback').toData())
    // A refusal's hint names options that would have no effect on this command.
    const hint = code === 'engine.conflict' ? rollback.error.hint : 'To decide, run the command above.'
    if (code !== 'cancelled') terminal.err(formatFinding({ message, hint, severity: 'error', place: null }))
  })
  const isDone = rollback.deploy?.state === 'converged'
  const outcome = isDone ? `was rolled back to revision ${target.number}` : 'was not rolled back'
  const text = rollback.deploy && !isDone ? 'so did its rollback' : `${stack} ${outcome}`
  terminal.err({ text: `The deploy failed, and ${text}.`, color: isDone ? 'yellow' : 'red' })
}

/** As in the rollback of an automatic deploy, a database's version never goes back without a review. */
async function assertNoDatabaseDowngrade(
  { client, connectionId, startDeadline }: Session,
  { stack, items }: StackPlan,
) {
  const { members } = await client.stacks.get({ connectionId, stack }, { signal: startDeadline() })
  const changed = items.filter(({ fields }) => fields.some(({ name }) => name === 'image'))
  const found = members.find(
    (member) => upgradesItsData(member) && changed.some(({ name }) => name === member.name),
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
