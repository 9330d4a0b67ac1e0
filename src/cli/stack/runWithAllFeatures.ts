// The commands that need the whole backend.
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import { deploy } from './deploy.ts'
import { down } from './down.ts'
import { hasChanges } from './formatPlan.ts'
import { findRollbackTarget, showHistory, withRevisionOperand } from './history.ts'
import type { Options } from './options.ts'
import { planFiles, planRollback, showPlan } from './plan.ts'
import { findStackName } from './readProject.ts'
import { readSource } from './readStackFiles.ts'
import type { Report } from './report.ts'
import { runOneOff } from './run.ts'
import { withSession, type Session } from './session.ts'
import type { TargetTerminal } from './terminal.ts'
import { up } from './up.ts'

const PROJECT_COMMANDS = { history: showHistory, down, run: runOneOff }

export async function runWithAllFeatures(
  options: Options,
  terminal: TargetTerminal,
  report: Report,
): Promise<number> {
  const { verb } = options
  if (verb === 'up') return up(options, terminal, report)
  if (verb === 'rollback') return rollBack(options, terminal, report)
  if (verb === 'history' || verb === 'down' || verb === 'run') {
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

async function rollBack(options: Options, terminal: TargetTerminal, report: Report): Promise<number> {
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
