// Lists the objects that a deploy changes, one per line. A line expands to show the object's fields.
import { Button } from '@mantine/core'
import { IconChevronDown, IconChevronRight } from '@tabler/icons-react'
import { useState } from 'react'
import { withoutBuildFields } from '#shared/compose/builtImages.ts'
import { preventsStart } from '#shared/compose/planSummary.ts'
import type { PlanItem, StackPlan } from '#shared/model/swarm/stack.ts'
import { byName } from '#shared/text/naturalSort.ts'
import { formatPlural } from '#ui/format.ts'
import { Panel } from '#ui/page/Panel.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { FieldDiff } from './FieldDiff.tsx'
import { PlanChangeIcon } from './PlanChangeIcon.tsx'
import { describeItem, getVerbLabel, kindHeadings, nameInFile } from './planLabels.ts'
import { VolumeOnNodes } from './VolumeOnNodes.tsx'
import classes from './Plan.module.css'

export const itemKey = (item: Pick<PlanItem, 'kind' | 'name'>): string => `${item.kind} ${item.name}`

const verbOrder: readonly PlanItem['verb'][] = ['remove', 'replace', 'update', 'create', 'leave']
const kindOrder = kindHeadings.map(([kind]) => kind)
const compareItems = (a: PlanItem, b: PlanItem): number =>
  verbOrder.indexOf(a.verb) - verbOrder.indexOf(b.verb) ||
  kindOrder.indexOf(a.kind) - kindOrder.indexOf(b.kind) ||
  byName(a.name, b.name)

export function PlanItems({ plan }: { readonly plan: StackPlan }) {
  const [showsUnchanged, setShowsUnchanged] = useState(false)
  const unchanged = plan.items.filter(({ verb }) => verb === 'leave').length
  const items = withoutBuildFields(plan)
    .filter(({ verb }) => showsUnchanged || verb !== 'leave')
    .sort(compareItems)
  const failing = new Set(plan.findings.filter(preventsStart).map(({ item }) => item))
  const preparations = [
    ...(plan.builds ?? []).map(({ services, node }) => ({
      action: 'Build image',
      name: services.join(', '),
      node,
    })),
    ...(plan.folders ?? []).map(({ path, node }) => ({ action: 'Create folder', name: path, node })),
  ]
  return (
    <Panel
      title="Changes"
      flush
      action={
        unchanged > 0 && (
          <Button variant="subtle" size="xs" onClick={() => setShowsUnchanged(!showsUnchanged)}>
            {showsUnchanged ? 'Hide' : 'Show'} {formatPlural(unchanged, 'unchanged object')}
          </Button>
        )
      }
    >
      {items.length === 0 && preparations.length === 0 ? (
        <p className={classes.none}>None.</p>
      ) : (
        <ul className={classes.items}>
          {items.map((item) => (
            <ItemRow
              key={itemKey(item)}
              stack={plan.stack}
              item={item}
              isOnlyChange={item.verb !== 'leave' && plan.items.length - unchanged === 1}
              cannotStart={item.kind === 'service' && failing.has(item.name)}
            />
          ))}
          {preparations.map(({ action, name, node }) => (
            <li key={`${node} ${name}`}>
              <div className={classes.item} data-verb="create">
                <PlanChangeIcon verb="create" />
                <span className={classes.action}>{action}</span>{' '}
                <span className={classes.itemName} title={name}>
                  {name}
                </span>{' '}
                <span className={classes.remark}>on {node}</span>
              </div>
            </li>
          ))}
        </ul>
      )}
    </Panel>
  )
}

interface ItemRowProps {
  readonly stack: string
  readonly item: PlanItem
  readonly isOnlyChange: boolean
  readonly cannotStart: boolean
}

function ItemRow({ stack, item, isOnlyChange, cannotStart }: ItemRowProps) {
  const [isOpen = isOnlyChange, setOpen] = useState<boolean>()
  const Chevron = isOpen ? IconChevronDown : IconChevronRight
  const { word } = getVerbLabel(item.verb)
  const summary = describeItem(item)
  // The note of a new service only repeats its task count.
  const note = cannotStart || (item.kind === 'service' && item.verb === 'create') ? '' : item.note
  const hasFields = item.fields.length > 0 || item.volume !== undefined
  return (
    <li>
      <button
        type="button"
        className={classes.item}
        data-verb={item.verb}
        aria-expanded={isOpen}
        onClick={() => setOpen(!isOpen)}
      >
        <PlanChangeIcon verb={item.verb} />
        <span className={classes.action}>
          {word} {item.kind}
        </span>{' '}
        <span className={classes.itemName}>{nameInFile(stack, item.name)}</span>{' '}
        <span className={classes.remark}>{summary}</span>
        {cannotStart && <StatusLabel status="bad">Cannot start</StatusLabel>}
        <Chevron size={14} stroke={1.6} aria-hidden />
      </button>
      {isOpen && (
        <section aria-label={item.name}>
          {(note !== '' || !hasFields) && <p className={classes.note}>{note || 'No fields to show.'}</p>}
          {item.volume === undefined ? <FieldDiff item={item} /> : <VolumeOnNodes volume={item.volume} />}
        </section>
      )}
    </li>
  )
}
