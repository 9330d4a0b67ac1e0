// Compares a volume's options across nodes, with one row per node and differences highlighted.
import { Button } from '@mantine/core'
import { Link } from 'react-router'
import type { Volume } from '#shared/model/data/volume.ts'
import { address } from '#api/pageUrls.ts'
import { Dash } from '#ui/Dash.tsx'
import { formatBytes } from '#ui/format.ts'
import { Panel } from '#ui/page/Panel.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { SimpleTable, type SimpleColumn } from '#ui/table/SimpleTable.tsx'
import { formatCopy, formatDifferences, formatFreeSpace } from './volumeLabels.ts'
import classes from './Storage.module.css'

export interface VolumeOnNodesProps {
  readonly connectionId: string
  readonly volume: Volume
  /** True once the request for volumes has succeeded or failed on every node. */
  readonly isComplete: boolean
  readonly isMeasuring: boolean
  readonly onMeasure: () => void
}

export function VolumeOnNodes({
  connectionId,
  volume,
  isComplete,
  isMeasuring,
  onMeasure,
}: VolumeOnNodesProps) {
  const { on, differs } = volume
  const keys = [...new Set(on.flatMap(({ options }) => Object.keys(options)))].sort()
  // The password is part of the `o` mount option. Highlight that column if the nodes have different passwords,
  // even though the passwords are masked.
  const highlight = (key: string) =>
    differs.includes(key) || (key === 'o' && differs.includes('password')) ? classes.differs : undefined
  const hasSizes = on.some(({ sizeBytes }) => sizeBytes !== null)
  return (
    <Panel
      title="On nodes"
      count={differs.length === 0 ? (formatFreeSpace(volume) ?? on.length) : formatDifferences(differs)}
      flush
      action={
        on.length > 0 && (
          <Button size="xs" variant="default" loading={isMeasuring} onClick={onMeasure}>
            {hasSizes ? 'Measure again' : 'Measure sizes'}
          </Button>
        )
      }
    >
      <SimpleTable
        scrollLabel="Volume options on each node"
        rows={on}
        rowId={(each) => each.nodeId}
        alignTop
        empty={
          isComplete
            ? 'Each node creates the volume when a task first mounts it there.'
            : 'Loading volumes from the nodes…'
        }
        columns={[
          {
            label: 'Node',
            render: (each) => (
              <Link to={address.node(connectionId, each.nodeId)} className="quiet">
                {formatCopy(each)}
              </Link>
            ),
          },
          { label: 'Driver', className: highlight('driver'), render: (each) => <code>{each.driver}</code> },
          ...keys.map((key): SimpleColumn<Volume['on'][number]> => ({
            label: key,
            className: highlight(key),
            render: (each) =>
              each.options[key] === undefined ? <Dash label="not set" /> : <code>{each.options[key]}</code>,
          })),
          {
            label: 'Containers',
            cellProps: (each) => ({ title: each.users.map(({ name }) => name).join('\n') }),
            render: (each) =>
              each.users.length === 0 ? (
                <Dash label="none" />
              ) : (
                `${each.users.filter(({ running }) => running).length} running, ${each.users.filter(({ running }) => !running).length} stopped`
              ),
          },
          hasSizes && {
            label: 'Size',
            align: 'right',
            render: (each) =>
              each.sizeBytes === null ? <Dash label="not measured" /> : formatBytes(each.sizeBytes),
          },
          {
            label: 'Created',
            align: 'right',
            render: (each) =>
              each.createdAt === null ? <Dash label="unknown" /> : <RelativeTime at={each.createdAt} />,
          },
        ]}
      />
    </Panel>
  )
}
