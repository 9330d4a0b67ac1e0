// Shows a plan's items on the left, and the selected item's fields and the findings on the right.
import { useState } from 'react'
import type { PlanVolume, ComposePlace, PlanItem, StackPlan } from '../../../../shared/model/stack.ts'
import { SimpleTable } from '../../../ui/SimpleTable.tsx'
import { StatusWord } from '../../../ui/StatusWord.tsx'
import type { StatusAndWord } from '../../../ui/status.ts'
import typography from '../../../ui/typography.module.css'
import { FieldDiff } from './FieldDiff.tsx'
import type { FilesAtHand } from './NewNameButton.tsx'
import classes from './Plan.module.css'
import { PlanFindings } from './PlanFindings.tsx'
import { itemKey, PlanItems } from './PlanItems.tsx'
import { VerbGlyph } from './VerbGlyph.tsx'
import { changedParts } from './changedParts.ts'
import { itemClause, verbWord } from './planWords.ts'

export interface PlanBodyProps {
  readonly plan: StackPlan
  readonly onShow?: (place: ComposePlace) => void
  readonly files?: FilesAtHand | undefined
}

export function PlanBody({ plan, onShow, files }: PlanBodyProps) {
  const [chosenKey, setChosenKey] = useState<string | null>(null)
  const chosen = plan.items.find((item) => itemKey(item) === chosenKey) ?? firstToShow(plan)
  return (
    <div className={classes.body}>
      <PlanItems plan={plan} chosen={chosen} onChoose={(item) => setChosenKey(itemKey(item))} />
      <div className={classes.detail}>
        {chosen !== null && <ItemPanel item={chosen} />}
        {plan.findings.length > 0 && (
          <div className={classes.rest}>
            <PlanFindings
              findings={plan.findings}
              files={files}
              {...(onShow === undefined ? {} : { onShow })}
            />
          </div>
        )}
      </div>
    </div>
  )
}

/** Prefers changed items over unchanged ones, and services over other resources. */
function firstToShow(plan: StackPlan): PlanItem | null {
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
  const { word, status } = verbWord(item.verb)
  return (
    <section className={classes.panel} aria-label={item.name}>
      <header className={classes.panelHead}>
        <h2>{item.name}</h2>
        <VerbGlyph verb={item.verb} />
        <span className={classes.verbWord} data-status={status}>
          {word}
        </span>
        <span className={classes.clause}>{itemClause(item)}</span>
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

// Compares a volume's definition in the files with the volume on each node. Identical nodes share a row.

type Place = PlanVolume['nodes'][number]

const words: Readonly<Record<Place['state'], StatusAndWord>> = {
  there: { status: 'ok', word: 'Exists' },
  differs: { status: 'warn', word: 'Differs' },
  absent: { status: 'idle', word: 'Not created' },
  unread: { status: 'idle', word: 'Not checked' },
}

function VolumeOnNodes({ volume }: { readonly volume: PlanVolume }) {
  const { asked, nodes } = volume
  const wanted = asked === null ? null : inWords(asked)
  const groups = Map.groupBy(nodes, (node) => `${node.differs.join()} ${node.state} ${inWords(node.options)}`)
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
              node && <StatusWord status={words[node.state].status}>{words[node.state].word}</StatusWord>,
          },
          {
            label: 'Driver and options',
            mono: true,
            width: '100%',
            render: ({ node }) =>
              node === undefined ? (
                (wanted ?? <span className={typography.faint}>external</span>)
              ) : (
                <NodeOptions node={node} wanted={wanted} />
              ),
          },
        ]}
      />
    </div>
  )
}

function NodeOptions({ node, wanted }: { readonly node: Place; readonly wanted: string | null }) {
  const has = inWords(node.options)
  return (
    <>
      {has === '' ? (
        <span className={typography.faint}>—</span>
      ) : node.state === 'differs' && wanted !== null ? (
        <span className={classes.value} data-side="now">
          {changedParts(has, wanted).now.map((piece, index) =>
            piece.changed ? <mark key={index}>{piece.text}</mark> : piece.text,
          )}
        </span>
      ) : (
        has
      )}
      {node.differs.includes('password') && <span className={classes.drift}>password differs</span>}
    </>
  )
}

/** Example: `local, device=:/export, type=nfs`. */
const inWords = ({ driver, ...options }: Readonly<Record<string, string>>): string =>
  [
    ...(driver === undefined ? [] : [driver]),
    ...Object.entries(options)
      .toSorted(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, value]) => `${key}=${value}`),
  ].join(', ')
