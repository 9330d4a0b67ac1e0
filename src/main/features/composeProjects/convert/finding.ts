import type { PlanFinding } from '../../../../shared/model/swarm/stack.ts'

export const finding = (
  severity: PlanFinding['severity'],
  code: string,
  message: string,
  hint: string,
): PlanFinding => ({ severity, code, message, hint, item: null, place: null })
