import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import { formatList } from '#core/actions/previewText.ts'

export const finding = (
  severity: PlanFinding['severity'],
  code: string,
  message: string,
  hint: string,
): PlanFinding => ({ severity, code, message, hint, item: null, place: null })

export const refuseProject = (subject: string, needs: readonly string[]): PlanFinding =>
  finding(
    'error',
    'plan.projectUnsupported',
    `${subject} needs ${formatList(needs)}, which a stack cannot provide.`,
    'The project can stay on Compose.',
  )
