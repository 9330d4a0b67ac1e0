// Compares the changes that two deploys made. The table has a column for each deploy and a row for each
// resource that either deploy changed.
import { withoutBuildFields } from '#shared/compose/builtImages.ts'
import type { PlanItem, StackPlan, StackRevision } from '#shared/model/swarm/stack.ts'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { SimpleTable, type SimpleColumn } from '#ui/table/SimpleTable.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import typography from '#ui/typography.module.css'
import { itemKey } from '../plan/PlanItems.tsx'
import { changedFields, kindHeadings, nameInFile, getVerbLabel } from '../plan/planLabels.ts'
import { PlanChangeIcon } from '../plan/PlanChangeIcon.tsx'
import { revisionStatus } from './revisionLabels.ts'
import classes from './History.module.css'

interface DeployedRevision {
  readonly revision: StackRevision
  readonly plan: StackPlan | null
}
export interface PlanComparisonProps {
  readonly stack: string
  readonly left: DeployedRevision
  readonly right: DeployedRevision
}

export function PlanComparison({ stack, left, right }: PlanComparisonProps) {
  const sides = [left, right] as const
  const items = sides.flatMap(({ plan }) => plan?.items.filter((item) => item.verb !== 'leave') ?? [])
  const changed = kindHeadings.flatMap(([kind]) => [
    ...new Map(items.filter((item) => item.kind === kind).map((item) => [itemKey(item), item])).values(),
  ])
  return (
    <div className={classes.things}>
      <SimpleTable
        label="Changes made"
        rows={changed}
        rowId={itemKey}
        overflow="break"
        alignTop
        className={classes.did}
        columns={[
          {
            isRowHeader: true,
            width: '26%',
            render: (item) => (
              <>
                {nameInFile(stack, item.name)}{' '}
                {item.kind !== 'service' && <span className={typography.note}>{item.kind}</span>}
              </>
            ),
          },
          ...sides.map(({ revision, plan }): SimpleColumn<PlanItem> => ({
            label: <Outcome revision={revision} />,
            render: (item) => (
              <ItemChange
                plan={plan}
                item={(plan ? withoutBuildFields(plan) : []).find((each) => itemKey(each) === itemKey(item))}
              />
            ),
          })),
        ]}
      />
      {changed.length === 0 && <p className={classes.none}>Neither deploy changed anything.</p>}
    </div>
  )
}

function Outcome({ revision }: { readonly revision: StackRevision }) {
  const { status, word } = revisionStatus(revision)
  return (
    <>
      <span className={classes.outcome}>
        Revision {revision.number} <StatusLabel status={status}>{word}</StatusLabel>
      </span>
      <span className={typography.note}>
        {revision.author ?? revision.who}, <RelativeTime at={revision.at} suffix="ago" />
        {revision.detail !== '' && ` · ${revision.detail}`}
      </span>
    </>
  )
}

function ItemChange({
  plan,
  item,
}: {
  readonly plan: StackPlan | null
  readonly item: PlanItem | undefined
}) {
  if (plan === null) return <span className={typography.note}>plan not saved</span>
  if (item === undefined) return <span className={typography.note}>not in this deploy</span>
  const fields = item.verb === 'update' ? changedFields(item).map((field) => field.name) : []
  return (
    <span className={classes.outcome}>
      <PlanChangeIcon verb={item.verb} /> {getVerbLabel(item.verb).word}
      {fields.length > 0 && <span className={typography.note}>{fields.join(', ')}</span>}
    </span>
  )
}
