// Compares a volume as defined in the stack files with the actual volume on each node. Nodes with the same result
// share a row.
import type { PlanVolume } from '#shared/model/swarm/stack.ts'
import { SimpleTable } from '#ui/table/SimpleTable.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import type { LabeledStatus } from '#ui/status/status.ts'
import typography from '#ui/typography.module.css'
import { diffWords } from './wordDiff.ts'
import classes from './Plan.module.css'

type VolumeNode = PlanVolume['nodes'][number]

const volumeStatuses: Readonly<Record<VolumeNode['state'], LabeledStatus>> = {
  there: { status: 'ok', word: 'Exists' },
  differs: { status: 'warn', word: 'Differs' },
  absent: { status: 'idle', word: 'Not created' },
  unread: { status: 'idle', word: 'Not checked' },
}

export function VolumeOnNodes({ volume }: { readonly volume: PlanVolume }) {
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
