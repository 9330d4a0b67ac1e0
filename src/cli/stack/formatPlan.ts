// Formats a plan as a diff. The planner has already masked the secret values.
import { withoutBuildFields } from '#shared/compose/builtImages.ts'
import type { PlanField, PlanFinding, PlanItem, StackPlan } from '#shared/model/swarm/stack.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import { capitalize } from '#shared/text/strings.ts'
import { formatAdvice } from './formatAdvice.ts'
import type { Line } from './terminal.ts'

const marks = {
  create: ['+', 'green'],
  update: ['~', 'yellow'],
  replace: ['-/+', 'red'],
  remove: ['-', 'red'],
} as const
/** A folder's name is the last resort, because `--replace-file` also resets its files that have no conflict. */
const MAX_NAMED_FILES = 100
const severityColors = { error: 'red', warning: 'yellow', note: undefined } as const

/** A new volume does not count as a change. A node creates a volume when a task first mounts it, not during a deploy. */
export const hasChanges = ({ items, builds }: StackPlan): boolean =>
  builds !== undefined ||
  items.some(({ kind, verb }) => verb !== 'leave' && (kind !== 'volume' || verb === 'update'))

export function formatPlan(plan: StackPlan): (Line | string)[] {
  const count = (...verbs: PlanItem['verb'][]) => plan.items.filter(({ verb }) => verbs.includes(verb)).length
  if (!hasChanges(plan)) return plan.blocked ? [] : ['No changes.']
  return [
    '',
    ...formatBuilds(plan),
    ...withoutBuildFields(plan).flatMap(formatItem),
    '',
    `Plan: ${count('create')} to create, ${count('update', 'replace')} to update, ${count('remove')} to remove, ${count('leave')} unchanged.`,
  ]
}

export const formatBuilds = ({ builds = [] }: StackPlan): Line[] =>
  builds.map(({ services, node }) => ({
    text: `+ image for ${services.join(', ')}  # Will be built on ${node}`,
    color: 'green',
  }))

export function formatItem({ verb, kind, name, note, fields }: PlanItem): Line[] {
  if (verb === 'leave') return []
  const [mark, color] = marks[verb]
  return [{ text: `${mark} ${kind} ${name}${note ? `  # ${note}` : ''}`, color }, ...fields.map(formatField)]
}

function formatField({ name, now, after, drift }: PlanField): Line {
  const [mark, color] = marks[now === null ? 'create' : after === null ? 'remove' : 'update']
  const values = [now, after]
    .filter((value) => value !== null)
    .join(' -> ')
    .replaceAll('\n', '\n        ')
  return { text: `    ${mark} ${name}: ${values}${drift ? '  # Overwrites a manual change' : ''}`, color }
}

/** The options that do what the window offers as buttons. */
function listConflictOptions(conflicts: PlanFinding['conflicts']): string[] {
  if (conflicts === undefined) return []
  const { folder, paths, canReplace } = conflicts
  const toOptions = (flag: string) =>
    (paths.length > MAX_NAMED_FILES ? [folder] : paths).map((path) => `${flag} ${shellQuote(path)}`).join(' ')
  return [
    `${toOptions('--keep-file')}  # Keep the volume’s version`,
    ...(canReplace ? [`${toOptions('--replace-file')}  # Use the project’s version`] : []),
  ]
}

export function formatFinding({
  severity,
  message,
  hint: advice,
  place,
  conflicts,
  fixes,
}: Pick<PlanFinding, 'severity' | 'message' | 'hint' | 'place' | 'conflicts' | 'fixes'>): Line {
  const location = place === null ? '' : ` (${place.file}:${place.line})`
  const hint = [formatAdvice(advice, fixes), ...listConflictOptions(conflicts)].filter(Boolean).join('\n')
  return {
    text: `${capitalize(severity)}: ${message}${location}${hint ? `\n  ${hint.replaceAll('\n', '\n  ')}` : ''}`,
    color: severityColors[severity],
  }
}

export const formatWarnings = ({
  findings,
  dataRisks = [],
}: Pick<StackPlan, 'findings' | 'dataRisks'>): Line[] => [
  ...findings.filter(({ message }) => !dataRisks.some(({ text }) => text === message)).map(formatFinding),
  ...dataRisks.map(({ text, detail, fixes }): Line => ({
    text: `Data at risk: ${text}\n  ${formatAdvice(detail, fixes).replaceAll('\n', '\n  ')}`,
    color: 'red',
  })),
]
