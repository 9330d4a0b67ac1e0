// Resolves the Compose project in the current folder, translates it, and plans it. One operation builds and deploys it.
import { formatCode, isOtherRepository } from '#shared/compose/builtImages.ts'
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import type { StackPlan } from '#shared/model/swarm/stack.ts'
import { deploy } from './deploy.ts'
import { withForgottenFlags } from './forgottenFlags.ts'
import type { Options } from './options.ts'
import { canConfirm, planFiles, showPlan } from './plan.ts'
import { readProject } from './readProject.ts'
import type { Report } from './report.ts'
import { withSession } from './session.ts'
import type { TargetTerminal } from './terminal.ts'
import { translate } from './translate.ts'
import { withStatus } from './withStatus.ts'

/** Returns the exit code. */
export async function up(options: Options, terminal: TargetTerminal, report: Report): Promise<number> {
  const at = new Date().toISOString()
  const project = await readProject(options, terminal)
  return withSession({ ...options, stack: project.stack }, terminal, async (session) => {
    const { client, connectionId, address, startDeadline } = session
    const target = { connectionId, stack: project.stack }
    const call = { signal: startDeadline() }
    const reading = Promise.all([
      client.stacks.revisions(target, call),
      client.stacks.list({ connectionId }, call),
    ])
    const [[newest], stacks] = await withStatus(session, () => `Connecting to ${address}`, reading)
    const isNew = !stacks.some(({ name, services }) => name === project.stack && services > 0)
    const commit = project.source.code ? `: ${formatCode(project.source.code)}` : ''
    if (!options.quiet || canConfirm(session)) terminal.out(`${project.stack} on ${address}${commit}`)
    const stored = newest?.filesUnavailable ? undefined : newest && { ...target, revision: newest.id }
    const last = stored && (await client.stacks.revision(stored, { signal: startDeadline() })).source
    const previous = last && readProjectRecord(last)
    // The plan refuses another repository, whose flags do not apply.
    const completed =
      last && !isOtherRepository(project.source, last)
        ? await withForgottenFlags(session, project, last)
        : project
    const source = await translate(session, completed, isNew, report)
    const plan = async (isBuilt = false): Promise<StackPlan> => {
      const planning = planFiles(session, source, options.rebuild && !isBuilt)
      const planned = await withStatus(session, () => 'Planning', planning)
      // The lines of the translated files are not those of the project.
      return { ...planned, findings: planned.findings.map((each) => ({ ...each, place: null })) }
    }
    const seenNotes = isNew ? undefined : previous?.notes.map(({ message }) => message)
    if (!options.dryRun)
      return deploy({ ...session, seenNotes }, plan, report, { requested: { at, revision: newest?.id } })
    showPlan(session, await plan(), report)
    return 0
  })
}
