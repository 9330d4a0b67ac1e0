// A volume's options side by side: a row a node, a column an option; what differs is marked and said.
import { Button } from '@mantine/core'
import { Link } from 'react-router'
import type { Volume } from '../../../shared/model/volume.ts'
import { address } from '../../api/addresses.ts'
import { Dash } from '../../ui/Dash.tsx'
import { formatBytes } from '../../ui/format.ts'
import { Panel } from '../../ui/Panel.tsx'
import { RelativeTime } from '../../ui/RelativeTime.tsx'
import { SimpleTable, type SimpleColumn } from '../../ui/SimpleTable.tsx'
import { differWords, freeSpaceLabel } from './volumeWords.ts'
import classes from './Storage.module.css'

export interface VolumeOnNodesProps {
  readonly connectionId: string
  readonly volume: Volume
  /** Every node has answered or failed to. */
  readonly isWhole: boolean
  readonly counting: boolean
  readonly onCount: () => void
}

export function VolumeOnNodes({ connectionId, volume, isWhole, counting, onCount }: VolumeOnNodesProps) {
  const { on, differs } = volume
  const keys = [...new Set(on.flatMap(({ options }) => Object.keys(options)))].sort()
  // A password stands among the mount options, where it is not shown.
  const highlight = (key: string) =>
    differs.includes(key) || (key === 'o' && differs.includes('password')) ? classes.differs : undefined
  const sized = on.some(({ sizeBytes }) => sizeBytes !== null)
  return (
    <Panel
      title="On nodes"
      count={differs.length === 0 ? (freeSpaceLabel(volume) ?? on.length) : differWords(differs)}
      flush
      action={
        on.length > 0 && (
          <Button size="xs" variant="default" loading={counting} onClick={onCount}>
            {sized ? 'Count again' : 'Count sizes'}
          </Button>
        )
      }
    >
      <SimpleTable
        scrollLabel="Options on nodes"
        rows={on}
        rowId={(each) => each.nodeId}
        alignTop
        empty={
          isWhole
            ? 'Each node makes it when the first task that mounts it starts there.'
            : 'The nodes are being read.'
        }
        columns={[
          {
            label: 'Node',
            render: (each) => <Link to={address.node(connectionId, each.nodeId)}>{each.hostname}</Link>,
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
                `${each.users.filter(({ running }) => running).length} running, ${each.users.filter(({ running }) => !running).length} ended`
              ),
          },
          sized && {
            label: 'Size',
            align: 'right',
            render: (each) =>
              each.sizeBytes === null ? <Dash label="not counted" /> : formatBytes(each.sizeBytes),
          },
          {
            label: 'Created',
            align: 'right',
            render: (each) =>
              each.createdAt === null ? <Dash label="not known" /> : <RelativeTime at={each.createdAt} />,
          },
        ]}
      />
    </Panel>
  )
}
