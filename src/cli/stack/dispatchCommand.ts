import { asAppError } from '#shared/rpc/dispatch.ts'
import type { StackVerb } from '../arguments.ts'
import { exec } from './exec.ts'
import { formatUsage } from './flags.ts'
import { formatErrorAdvice } from './formatAdvice.ts'
import { formatFinding } from './formatPlan.ts'
import { showLogs } from './logs.ts'
import { parseOptions, wantsJson } from './options.ts'
import { listServices } from './ps.ts'
import { findStackName } from './readProject.ts'
import type { Report } from './report.ts'
import { withReaderSession } from './session.ts'
import { showStatus } from './status.ts'
import type { TargetTerminal } from './terminal.ts'

const READERS = { ps: listServices, logs: showLogs, exec, status: showStatus }

/** Runs a command, and prints its error or its JSON report. */
export async function dispatchCommand(
  verb: StackVerb,
  args: readonly string[],
  terminal: TargetTerminal,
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
  terminal: TargetTerminal,
  report: Report,
): Promise<number> {
  const options = parseOptions(verb, args)
  if (options === null) {
    terminal.out(formatUsage(verb))
    return 0
  }
  if (verb !== 'ps' && verb !== 'logs' && verb !== 'exec' && verb !== 'status')
    return (await import('./runWithAllFeatures.ts')).runWithAllFeatures(options, terminal, report)
  const stack = verb === 'status' ? options.stack : await findStackName(options, terminal)
  return withReaderSession({ ...options, stack }, terminal, (session) => READERS[verb](session, report))
}
