// Formats the plan of `up` in the project's terms, without the internal names of its builds.
import { isBuildConstraint } from '#shared/apps/localImages.ts'
import { BUILT_IMAGE_PATTERN, willBuild, withoutBuildFields } from '#shared/compose/builtImages.ts'
import type { PlanItem, StackPlan } from '#shared/model/swarm/stack.ts'
import { joinNames } from '#shared/text/strings.ts'
import { formatBuilds, formatItem, formatPlan, hasChanges } from './formatPlan.ts'

/** These notes follow from the settings alone. Revisions store only the translation's notes. */
const STANDING_NOTES = new Set([
  'plan.bindMount',
  'plan.sharedName',
  'plan.cronjobLabels',
  'plan.scaledByLoad',
])
const MAX_VALUES_LENGTH = 30

export function formatProjectPlan(plan: StackPlan, isBrief: boolean) {
  if (!isBrief || !hasChanges(plan)) return formatPlan(plan)
  const changed = listChanges(plan)
  // A mounted folder becomes one config for each file.
  const configs = changed.filter(({ kind, verb }) => kind === 'config' && verb === 'create')
  const lines = changed.flatMap((item) => {
    if (!configs.includes(item)) return formatItem({ ...item, name: describeChange(item, plan), fields: [] })
    return item === configs[0]
      ? formatItem({
          ...item,
          name: joinNames(
            configs.map(({ name }) => name),
            3,
          ),
          fields: [],
        })
      : []
  })
  return [...formatBuilds(plan), ...lines]
}

export function withoutSeenNotes(plan: StackPlan, seen: readonly string[] | undefined): StackPlan {
  const isRoutine = seen !== undefined && listChanges(plan).length === 0
  const findings = plan.findings.filter(
    ({ severity, code, message }) =>
      severity !== 'note' || !(STANDING_NOTES.has(code) ? isRoutine : seen?.includes(message)),
  )
  return { ...plan, findings }
}

/** A Docker command keeps its names, so that it still works. */
export const toProjectNames = (
  text: string,
  { stack, items }: { stack: string; items: ReadonlyArray<Pick<PlanItem, 'kind' | 'name'>> },
): string =>
  text
    .replaceAll(BUILT_IMAGE_PATTERN, 'the built image')
    .replaceAll(/node\.labels\.[\w.-]+==1/g, (each) => (isBuildConstraint(each) ? 'has the image' : each))
    .replaceAll(/(?<!\bdocker (?:[^.]|\.\S)*)\b[\w-]+/g, (word) =>
      items.some(({ kind, name }) => kind === 'service' && name === word)
        ? word.slice(stack.length + 1)
        : word,
    )

/** A service whose only change is a new image is already listed in its build's line. */
const listChanges = (plan: StackPlan): PlanItem[] =>
  withoutBuildFields(plan).filter(({ verb, mayStay }) => verb !== 'leave' && !mayStay)

function describeChange(item: PlanItem, plan: StackPlan): string {
  const { verb, kind, name, fields } = item
  // Show only a new service's storage node, because the user's file has its other settings.
  const settings = fields.flatMap(({ name: key, now, after }) => {
    if (verb === 'create') return key === 'placement.constraints' ? `${after}` : []
    if (key === 'image' && after?.includes(' ')) return willBuild(plan, item) ? [] : after
    const values = `${now ?? 'unset'} -> ${after ?? 'unset'}`
    return values.length > MAX_VALUES_LENGTH || values.includes('\n') ? key : `${key} ${values}`
  })
  return `${kind === 'service' ? name.slice(plan.stack.length + 1) : name}${settings.length > 0 ? `: ${joinNames(settings, 4)}` : ''}`
}
