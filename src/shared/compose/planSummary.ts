// Ranks a plan's problems and sums up its outcome in one sentence.
import type { PlanFinding, PlanItem, StackPlan } from '../model/swarm/stack.ts'

/** These findings are only warnings, because the user may be about to push the image or add a node. */
export const preventsStart = ({ code }: Pick<PlanFinding, 'code'>): boolean =>
  code === 'plan.imageMissing' || code === 'plan.noNodeFits' || code === 'plan.hostPathMissing'

/** A successful deploy repeats these findings in its result, because it did not bring all of its revision's files. */
export const keepsOldFiles = ({ code }: Pick<PlanFinding, 'code'>): boolean =>
  [
    'plan.volumeStale',
    'plan.filesKept',
    'plan.filesUnknown',
    'plan.databaseFileKept',
    'plan.volumeHidesBuild',
    'compose.codeHidden',
    'plan.jobOutputStays',
  ].includes(code)

export function getFindingTone(finding: Pick<PlanFinding, 'code' | 'severity'>): 'bad' | 'warn' | 'idle' {
  if (finding.severity === 'error' || preventsStart(finding)) return 'bad'
  return finding.severity === 'warning' ? 'warn' : 'idle'
}

const rankOf = (finding: PlanFinding): number =>
  finding.severity === 'error' ? -1 : ['bad', 'warn', 'idle'].indexOf(getFindingTone(finding))

export const sortWorstFirst = (findings: readonly PlanFinding[]): PlanFinding[] =>
  findings.toSorted((a, b) => rankOf(a) - rankOf(b))

const count = (number: number, noun: string): string => `${number} ${noun}${number === 1 ? '' : 's'}`
const sumOfTasks = (items: readonly PlanItem[]): number => items.reduce((sum, item) => sum + item.tasks, 0)

/** For example, `3 services will change, 14 tasks will restart; 1 service will be removed.` */
export function summarizePlan({
  items,
  findings,
  folders,
  builds,
}: Pick<StackPlan, 'items' | 'findings' | 'folders' | 'builds'>): string {
  const errors = findings.filter(({ severity }) => severity === 'error').length
  if (errors > 0) return `${count(errors, 'error')} to fix first.`
  const failing = new Set(findings.filter(preventsStart).map(({ item }) => item))
  const changed = items.filter(({ verb }) => verb !== 'leave')
  const services = changed.filter(({ kind }) => kind === 'service')
  const describe = (verbs: readonly PlanItem['verb'][], outcome: string, tasksOutcome: string): string[] => {
    const affected = services.filter(({ verb }) => verbs.includes(verb))
    if (affected.length === 0) return []
    const describeTasks = (restarts: boolean): string[] => {
      const tasks = sumOfTasks(
        affected.filter((item) => item.restarts === restarts && !failing.has(item.name)),
      )
      return tasks === 0 ? [] : [`${count(tasks, 'task')} will ${restarts ? 'restart' : tasksOutcome}`]
    }
    const subject = `${count(affected.length, 'service')} will ${outcome}`
    return [[subject, ...describeTasks(true), ...describeTasks(false)].join(', ')]
  }
  const [firstFailing] = failing
  const clauses = [
    ...(failing.size === 0
      ? []
      : [`${failing.size === 1 ? firstFailing : count(failing.size, 'service')} cannot start`]),
    ...(builds ? [`${count(builds.length, 'image')} will be built`] : []),
    ...describe(['remove'], 'be removed', 'stop'),
    ...describe(['update', 'replace'], 'change', 'start'),
    ...describe(['create'], 'be created', 'start'),
    ...(changed.length === 0 && folders ? [`${count(folders.length, 'folder')} will be created`] : []),
    ...(services.length === 0 && changed.length > 0
      ? [`${count(changed.length, 'object')} will change, but no service`]
      : []),
  ]
  return clauses.length === 0
    ? 'No changes: the cluster already matches the files.'
    : `${clauses.join('; ')}.`
}
