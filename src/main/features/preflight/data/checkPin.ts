import { essentialLocalData } from '#shared/model/swarm/service.ts'
import { isPinned } from '#shared/swarm/dataPin.ts'
import { summarizeSpec } from '../../services/index.ts'
import { forEachService, warning } from '../check.ts'

/** A pin is an update, so Docker's previous version of a service that was just pinned has no pin. */
export const checkRolledBackPin = forEachService(({ name, before, after, isRollback }, { nodes }) => {
  if (isRollback !== true || before === null) return null
  const next = summarizeSpec(after)
  const dropsPin = isPinned(summarizeSpec(before).constraints, nodes) && !isPinned(next.constraints, nodes)
  if (!dropsPin || essentialLocalData(next).length === 0) return null
  return warning(
    'plan.dataStays',
    name,
    `The rollback removes the pin of ${name}, so Swarm may later start it on a node without its data.`,
    'To keep the pin, change the service’s image or settings instead.',
  )
})
