import { asAppError } from '../../shared/rpc/dispatch.ts'
import type { StackVerb } from '../arguments.ts'
import { deploy } from './deploy.ts'
import { formatFinding, hasChanges } from './formatPlan.ts'
import { formatUsage, parseOptions, wantsJson } from './options.ts'
import { showPlan } from './plan.ts'
import { readSource } from './readStackFiles.ts'
import type { Report } from './report.ts'
import { withSession } from './session.ts'
import { showStatus } from './status.ts'
import type { Terminal } from './terminal.ts'
import { withTerminalHints } from './terminalHints.ts'

/** Returns the exit code: 0 for success, 1 for any failure, and 2 if `plan --exit-code` finds changes. */
export async function runCommand(
  verb: StackVerb,
  args: readonly string[],
  terminal: Terminal,
): Promise<number> {
  const isJson = wantsJson(args)
  const report: Report = {}
  let code = 1
  try {
    code = await dispatch(verb, args, isJson ? { ...terminal, out: terminal.err } : terminal, report)
  } catch (error) {
    report.error = withTerminalHints(asAppError(error, verb).toData())
    const isInterrupted = terminal.interrupt.aborted && report.error.code === 'cancelled'
    terminal.err(
      isInterrupted
        ? 'Interrupted. Nothing was changed.'
        : formatFinding({ ...report.error, severity: 'error', place: null }),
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
  if (verb === 'status') return withSession(options, terminal, (session) => showStatus(session, report))
  const source = await readSource(options, terminal)
  return withSession(options, terminal, async (session) => {
    const plan = await showPlan(session, source, report)
    if (verb === 'deploy') return deploy(session, plan, report)
    return options.exitCode && hasChanges(plan) ? 2 : 0
  })
}
