// Lists the resources in a deploy plan, grouped by kind. The user selects a resource to see its changes.
import { byName } from '../../../../shared/text/naturalSort.ts'
import type { PlanFinding, PlanItem, StackPlan } from '../../../../shared/model/stack.ts'
import { StatusGlyph } from '../../../ui/StatusGlyph.tsx'
import {
  formatItemSummary,
  kindHeadings,
  nameInFile,
  formatPlanCounts,
  formatUnchangedCount,
  getVerbLabel,
} from './planLabels.ts'
import { PlanChangeIcon } from './PlanChangeIcon.tsx'
import classes from './Plan.module.css'

export interface PlanItemsProps {
  readonly plan: StackPlan
  readonly selected: PlanItem | null
  readonly onSelect: (item: PlanItem) => void
}

export const itemKey = (item: Pick<PlanItem, 'kind' | 'name'>): string => `${item.kind} ${item.name}`

export function PlanItems({ plan, selected, onSelect }: PlanItemsProps) {
  const unchangedSummary = formatUnchangedCount(plan)
  return (
    <nav className={classes.items} aria-label="Plan items">
      <p className={classes.counts}>{formatPlanCounts(plan)}</p>
      {unchangedSummary !== '' && <p className={classes.stays}>{unchangedSummary}</p>}
      {kindHeadings.map(([kind, heading]) => {
        const items = plan.items.filter((item) => item.kind === kind).sort(byVerb)
        if (items.length === 0) return null
        return (
          <section key={kind} aria-label={heading}>
            <h2 className={classes.kind}>{heading}</h2>
            <ul>
              {items.map((item) => (
                <li key={item.name}>
                  <button
                    type="button"
                    className={classes.item}
                    data-verb={item.verb}
                    aria-current={
                      selected !== null && itemKey(selected) === itemKey(item) ? 'true' : undefined
                    }
                    onClick={() => onSelect(item)}
                  >
                    <PlanChangeIcon verb={item.verb} label={getVerbLabel(item.verb).word} />
                    <span className={classes.itemName}>{nameInFile(plan.stack, item.name)}</span>
                    <ItemSummary item={item} findings={plan.findings} />
                  </button>
                </li>
              ))}
            </ul>
          </section>
        )
      })}
    </nav>
  )
}

function ItemSummary({
  item,
  findings,
}: {
  readonly item: PlanItem
  readonly findings: readonly PlanFinding[]
}) {
  const worst = getWorstSeverity(findings.filter((each) => isFindingForItem(each, item)))
  const hasDrift = item.fields.some((field) => field.drift)
  return (
    <span className={classes.remark}>
      {formatItemSummary(item)}
      {(worst !== null || hasDrift) && (
        <StatusGlyph
          status={worst === 'error' ? 'bad' : 'warn'}
          size={13}
          label={worst === null ? 'Changed manually' : worst === 'error' ? 'Has an error' : 'Has a warning'}
        />
      )}
    </span>
  )
}

/** Matches by both name and kind, because a volume, secret or config can have the same name as a service. */
export const isFindingForItem = (finding: PlanFinding, item: PlanItem): boolean =>
  finding.item === item.name &&
  (finding.kind === undefined ? item.kind !== 'volume' : finding.kind === item.kind)

function getWorstSeverity(findings: readonly PlanFinding[]): 'error' | 'warning' | null {
  if (findings.some((each) => each.severity === 'error')) return 'error'
  return findings.some((each) => each.severity === 'warning') ? 'warning' : null
}

const verbOrder: readonly PlanItem['verb'][] = ['update', 'replace', 'create', 'remove', 'leave']
const byVerb = (a: PlanItem, b: PlanItem): number =>
  verbOrder.indexOf(a.verb) - verbOrder.indexOf(b.verb) || byName(a.name, b.name)
