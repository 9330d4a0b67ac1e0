// Tracks the fixes of a setup that a restart may undo, for the setup's result.
import { formatList } from '#core/actions/previewText.ts'
import { memberNodeId } from './check/existingSwarm.ts'
import type { RunContext } from './run/stepHandler.ts'
import type { RunSpec } from './setupDocument.ts'

/** @param text null if the fix is permanent */
export function setRestartWarning(
  context: Pick<RunContext, 'spec' | 'updateSpec'>,
  fix: { readonly repairId: string; readonly machineId: string; readonly name: string },
  text: string | null,
): void {
  const current = context.spec.restartWarnings ?? []
  const others = current.filter(({ repairId }) => repairId !== fix.repairId)
  if (text !== null) context.updateSpec({ restartWarnings: [...others, { ...fix, text }] })
  else if (others.length < current.length) context.updateSpec({ restartWarnings: others })
}

/** Lists each warning once, without a final period. Omits the servers that were removed from the setup. */
export function formatRestartWarnings(spec: RunSpec | null): string[] {
  const warnings = (spec?.restartWarnings ?? []).filter(
    ({ machineId }) => memberNodeId(machineId) !== null || spec?.machines.some(({ id }) => id === machineId),
  )
  return [...Map.groupBy(warnings, ({ text }) => text)].map(
    ([text, group]) => `${formatList(group.map(({ name }) => name).toSorted())}: ${text}`,
  )
}
