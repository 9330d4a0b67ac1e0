// Shows a deploy plan in two columns. The left column lists the resources.
// The right column shows the fields of the selected resource, and any errors and warnings.
import { useState } from 'react'
import type { PlanVolume, ComposeLocation, PlanItem, StackPlan } from '../../../../shared/model/stack.ts'
import { SimpleTable } from '../../../ui/SimpleTable.tsx'
import { StatusLabel } from '../../../ui/StatusLabel.tsx'
import type { LabeledStatus } from '../../../ui/status.ts'
import typography from '../../../ui/typography.module.css'
import { FieldDiff } from './FieldDiff.tsx'
import type { EditableFiles } from './RenameInFileButton.tsx'
import classes from './Plan.module.css'
import { PlanFindings } from './PlanFindings.tsx'
import { itemKey, PlanItems } from './PlanItems.tsx'
import { PlanChangeIcon } from './PlanChangeIcon.tsx'
import { diffWords } from './wordDiff.ts'
import { describeItem, getVerbLabel } from './planLabels.ts'

export interface PlanBodyProps {
  readonly plan: StackPlan
  readonly onShow?: (place: ComposeLocation) => void
  readonly files?: EditableFiles | undefined
}

export function PlanBody({ plan, onShow, files }: PlanBodyProps) {
  const [selectedKey, setSelectedKey] = useState<string | null>(null)
  const selected = plan.items.find((item) => itemKey(item) === selectedKey) ?? getDefaultItem(plan)
  return (
    <div className={classes.body}>
      <PlanItems plan={plan} selected={selected} onSelect={(item) => setSelectedKey(itemKey(item))} />
      <div className={classes.detail}>
        {selected !== null && <ItemPanel item={selected} />}
        {plan.findings.length > 0 && (
          <div className={classes.rest}>
            <PlanFindings
              findings={plan.findings}
              files={files}
              stack={plan.stack}
              {...(onShow === undefined ? {} : { onShow })}
            />
          </div>
        )}
      </div>
    </div>
  )
}

/** Picks the initially selected item. Prefers changed items, and prefers services over other resources. */
function getDefaultItem(plan: StackPlan): PlanItem | null {
  const { items } = plan
  const services = items.filter((item) => item.kind === 'service')
  return (
    services.find((item) => item.verb === 'update' || item.verb === 'replace') ??
    services.find((item) => item.verb !== 'leave') ??
    items.find((item) => item.verb !== 'leave') ??
    services[0] ??
    items[0] ??
    null
  )
}

function ItemPanel({ item }: { readonly item: PlanItem }) {
  const { word, status } = getVerbLabel(item.verb)
  return (
    <section className={classes.panel} aria-label={item.name}>
      <header className={classes.panelHead}>
        <h2>{item.name}</h2>
        <PlanChangeIcon verb={item.verb} />
        <span className={classes.verbWord} data-status={status}>
          {word}
        </span>
        <span className={classes.clause}>{describeItem(item)}</span>
      </header>
      {item.note !== '' && <p className={classes.note}>{item.note}</p>}
      {item.volume === undefined ? (
        <FieldDiff key={itemKey(item)} item={item} />
      ) : (
        <VolumeOnNodes volume={item.volume} />
      )}
    </section>
  )
}

// Compares a volume as defined in the stack files with the actual volume on each node.
// Nodes with the same result share a row.

type VolumeNode = PlanVolume['nodes'][number]

const volumeStatuses: Readonly<Record<VolumeNode['state'], LabeledStatus>> = {
  there: { status: 'ok', word: 'Exists' },
  differs: { status: 'warn', word: 'Differs' },
  absent: { status: 'idle', word: 'Not created' },
  unread: { status: 'idle', word: 'Not checked' },
}

function VolumeOnNodes({ volume }: { readonly volume: PlanVolume }) {
  const { asked: declared, nodes } = volume
  const expected = declared === null ? null : formatVolumeOptions(declared)
  const groups = Map.groupBy(
    nodes,
    (node) => `${node.differs.join()} ${node.state} ${formatVolumeOptions(node.options)}`,
  )
  const rows = [
    { where: 'Stack files', node: undefined },
    ...[...groups.values()].map((group) => ({
      where: group.map((node) => node.hostname).join(', '),
      node: group[0],
    })),
  ]
  return (
    <div className={classes.fieldsScroll}>
      <SimpleTable
        label="Volume status by node"
        rows={rows}
        rowId={({ where }) => where}
        alignTop
        className={classes.places}
        columns={[
          { label: 'Location', isRowHeader: true, render: ({ where }) => where },
          {
            label: 'State',
            render: ({ node }) =>
              node && (
                <StatusLabel status={volumeStatuses[node.state].status}>
                  {volumeStatuses[node.state].word}
                </StatusLabel>
              ),
          },
          {
            label: 'Driver and options',
            mono: true,
            width: '100%',
            render: ({ node }) =>
              node === undefined ? (
                (expected ?? <span className={typography.faint}>external</span>)
              ) : (
                <NodeOptions node={node} expected={expected} />
              ),
          },
        ]}
      />
    </div>
  )
}

function NodeOptions({ node, expected }: { readonly node: VolumeNode; readonly expected: string | null }) {
  const actual = formatVolumeOptions(node.options)
  return (
    <>
      {actual === '' ? (
        <span className={typography.faint}>—</span>
      ) : node.state === 'differs' && expected !== null ? (
        <span className={classes.value} data-side="now">
          {diffWords(actual, expected).now.map((piece, index) =>
            piece.changed ? <mark key={index}>{piece.text}</mark> : piece.text,
          )}
        </span>
      ) : (
        actual
      )}
      {node.differs.includes('password') && <span className={classes.drift}>password differs</span>}
    </>
  )
}

/** Example: `local, device=:/export, type=nfs`. */
const formatVolumeOptions = ({ driver, ...options }: Readonly<Record<string, string>>): string =>
  [
    ...(driver === undefined ? [] : [driver]),
    ...Object.entries(options)
      .toSorted(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, value]) => `${key}=${value}`),
  ].join(', ')
