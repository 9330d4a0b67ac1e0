import { asAppError } from '../../shared/rpc/dispatch.ts'
import { readProjectRecord } from '../../shared/compose/projectRecord.ts'
import type { StackVerb } from '../arguments.ts'
import { deploy } from './deploy.ts'
import { down } from './down.ts'
import { exec } from './exec.ts'
import { formatUsage } from './flags.ts'
import { formatErrorAdvice } from './formatAdvice.ts'
import { formatFinding, hasChanges } from './formatPlan.ts'
import { findRollbackTarget, showHistory, withRevisionOperand } from './history.ts'
import { showLogs } from './logs.ts'
import { parseOptions, wantsJson, type Options } from './options.ts'
import { planFiles, planRollback, showPlan } from './plan.ts'
import { listServices } from './ps.ts'
import { findStackName } from './readProject.ts'
import { readSource } from './readStackFiles.ts'
import type { Report } from './report.ts'
import { runOneOff } from './run.ts'
import { withSession, type Session } from './session.ts'
import { showStatus } from './status.ts'
import type { Terminal } from './terminal.ts'
import { up } from './up.ts'

const PROJECT_COMMANDS = {
  history: showHistory,
  ps: listServices,
  logs: showLogs,
  down,
  exec,
  run: runOneOff,
}

/** Returns the exit code: 0 for success, 1 for any failure, and 2 if `plan --exit-code` finds changes. */
export async function runCommand(
  verb: StackVerb,
  args: readonly string[],
  terminal: Terminal,
): Promise<number> {
  const isJson = wantsJson(verb, args)
  const report: Report = {}
  let code = 1
  try {
    code = await dispatch(verb, args, isJson ? { ...terminal, out: terminal.err } : terminal, report)
  } catch (error) {
    const data = asAppError(error, verb).toData()
    report.error = { ...data, hint: formatErrorAdvice(data) }
    const isInterrupted = terminal.interrupt.aborted && data.code === 'cancelled'
    // A failed build has printed its output already.
    const hint = verb === 'up' && data.details?.['isHintOutput'] ? '' : report.error.hint
    terminal.err(
      isInterrupted
        ? 'Interrupted. Nothing was changed.'
        : formatFinding({ message: data.message, hint, severity: 'error', place: null }),
    )
  }
  if (isJson) terminal.out(JSON.stringify({ ok: code !== 1, ...report }, null, 2))
  return code
}

async function dispatch(
  verb: StackVerb,
  args: readonly string[],
  terminal: Terminal,
  report: Report,
): Promise<number> {
  const options = parseOptions(verb, args)
  if (options === null) {
    terminal.out(formatUsage(verb))
    return 0
  }
  if (verb === 'up') return up(options, terminal, report)
  if (verb === 'status') return withSession(options, terminal, (session) => showStatus(session, report))
  if (verb === 'rollback') return rollBack(options, terminal, report)
  if (verb !== 'plan' && verb !== 'deploy') {
    const named = { ...options, stack: await findStackName(options, terminal) }
    return withSession(named, terminal, (session) => PROJECT_COMMANDS[verb](session, report))
  }
  const source = await readSource(options, terminal)
  return withSession(options, terminal, async (session) => {
    if (verb === 'deploy') return deploy(session, () => planFiles(session, source), report)
    const plan = await planFiles(session, source)
    showPlan(session, plan, report)
    return options.exitCode && hasChanges(plan) ? 2 : 0
  })
}

async function rollBack(options: Options, terminal: Terminal, report: Report): Promise<number> {
  const run = async (opened: Session) => {
    const { client, connectionId } = opened
    const target = await findRollbackTarget(opened)
    const { source } = await client.stacks.revision({
      connectionId,
      stack: target.stack,
      revision: target.id,
    })
    const session = { ...opened, options: { ...opened.options, isBrief: readProjectRecord(source) !== null } }
    report.revision = target
    if (!options.quiet)
      terminal.out(`Rollback to revision ${target.number} by ${target.author ?? target.who}`)
    return deploy(session, () => planRollback(session, target), report, { rollbackTarget: target })
  }
  const isNumber = options.revision === undefined && /^\d+$/.test(options.stack)
  const project =
    isNumber && (await findStackName({ ...options, stack: '' }, terminal).catch(() => false as const))
  if (project === false)
    return withSession({ ...options, stack: await findStackName(options, terminal) }, terminal, run)
  return withSession({ ...options, stack: '', revision: options.stack }, terminal, async (session) =>
    run(await withRevisionOperand(session, project)),
  )
}
