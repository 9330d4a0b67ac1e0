// Resolves the Compose project in the current folder, translates it, and plans it. One operation builds and deploys it.
import { parseBuiltImage } from '../../shared/apps/localImages.ts'
import { formatCode, isOtherRepository } from '../../shared/compose/builtImages.ts'
import { readProjectRecord, type ProjectRecord } from '../../shared/compose/projectRecord.ts'
import { AppError } from '../../shared/errors.ts'
import type { StackPlan } from '../../shared/model/swarm/stack.ts'
import { deploy } from './deploy.ts'
import { withForgottenFlags } from './forgottenFlags.ts'
import type { Options } from './options.ts'
import { canConfirm, planFiles, showPlan } from './plan.ts'
import { readProject } from './readProject.ts'
import type { Report } from './report.ts'
import { withSession, type Session } from './session.ts'
import type { Terminal } from './terminal.ts'
import { translate } from './translate.ts'
import { withStatus } from './withStatus.ts'

/** Returns the exit code. */
export async function up(options: Options, terminal: Terminal, report: Report): Promise<number> {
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
    const isRunning = stacks.some(({ name, services }) => name === project.stack && services > 0)
    const commit = project.source.code ? `: ${formatCode(project.source.code)}` : ''
    if (!options.quiet || canConfirm(session)) terminal.out(`${project.stack} on ${address}${commit}`)
    const stored = newest?.filesUnavailable ? undefined : newest && { ...target, revision: newest.id }
    const last = stored && (await client.stacks.revision(stored, { signal: startDeadline() })).source
    const previous = last && readProjectRecord(last)
    const isNew = await checkOrigin(session, isRunning, previous, isOtherRepository(project.source, last))
    const completed = last ? await withForgottenFlags(session, project, last) : project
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

/** Returns true for a new stack. Throws if the name belongs to a stack or a Compose project that `up` would damage. */
async function checkOrigin(
  { client, connectionId, options, startDeadline }: Session,
  isRunning: boolean,
  previous: ProjectRecord | null | undefined,
  isUnrelated: boolean,
): Promise<boolean> {
  const { stack } = options
  const call = { signal: startDeadline() }
  if (!isRunning) {
    const running = (await client.standalone.nodeProjects({ connectionId }, call)).find(
      (each) => each.name === stack && each.running > 0,
    )
    if (running === undefined) return true
    throw new AppError('engine.conflict', `${stack} is running with Compose on ${running.hostname}.`, {
      hint: 'To keep its data, open Swarmdeck and convert the project to a stack. To deploy beside it, pass another name with -p.',
    })
  }
  if (options.adopt) return false
  // Without a readable history, only a built image shows where the stack came from.
  const isOwn =
    previous === undefined
      ? (await client.stacks.get({ connectionId, stack }, call)).members.some(
          ({ image }) => parseBuiltImage(image) !== null,
        )
      : previous?.origin === 'folder'
  if (isOwn && !isUnrelated) return false
  const cause = isOwn
    ? 'was deployed from another Git repository'
    : 'was not deployed from a project’s folder'
  throw new AppError('engine.conflict', `The stack ${stack} ${cause}.`, {
    hint: 'To replace its files with this project, pass --adopt, and check the plan with --dry-run first. Otherwise, pass another name with -p.',
  })
}
