// An icon that shows whether a deploy will create, update, replace, remove or keep a resource.
import { IconArrowsExchange, IconEqual, IconMinus, IconPencil, IconPlus } from '@tabler/icons-react'
import type { PlanItem } from '#shared/model/swarm/stack.ts'
import { getVerbLabel } from './planLabels.ts'
import classes from './Plan.module.css'

const icons = {
  create: IconPlus,
  update: IconPencil,
  replace: IconArrowsExchange,
  leave: IconEqual,
  remove: IconMinus,
} as const

export function PlanChangeIcon({ verb }: { readonly verb: PlanItem['verb'] }) {
  const Icon = icons[verb]
  return (
    <span className={classes.verb} data-status={getVerbLabel(verb).status} aria-hidden>
      <Icon size={12} stroke={2} aria-hidden />
    </span>
  )
}
