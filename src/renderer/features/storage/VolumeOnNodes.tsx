// A volume's options side by side: a row a node, a column an option; what differs is marked and said.
import { Button } from '@mantine/core'
import { Link } from 'react-router'
import type { Volume } from '../../../shared/model/volume.ts'
import { address } from '../../api/addresses.ts'
import { Dash } from '../../ui/Dash.tsx'
import { formatBytes } from '../../ui/format.ts'
import { Panel } from '../../ui/Panel.tsx'
import { RelativeTime } from '../../ui/RelativeTime.tsx'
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
  const differing = (key: string) =>
    differs.includes(key) || (key === 'o' && differs.includes('password')) ? { 'data-differs': true } : {}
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
      {on.length === 0 ? (
        <p className={classes.words} style={{ padding: 12 }}>
          {isWhole
            ? 'Each node makes it when the first task that mounts it starts there.'
            : 'The nodes are being read.'}
        </p>
      ) : (
        <div className={classes.wide} tabIndex={0} role="region" aria-label="Options on nodes">
          <table className={classes.table}>
            <thead>
              <tr>
                <th scope="col">Node</th>
                <th scope="col">Driver</th>
                {keys.map((key) => (
                  <th key={key} scope="col">
                    {key}
                  </th>
                ))}
                <th scope="col">Containers</th>
                {sized && (
                  <th scope="col" data-right>
                    Size
                  </th>
                )}
                <th scope="col" data-right>
                  Created
                </th>
              </tr>
            </thead>
            <tbody>
              {on.map((each) => (
                <tr key={each.nodeId}>
                  <td>
                    <Link to={address.node(connectionId, each.nodeId)}>{each.hostname}</Link>
                  </td>
                  <td {...differing('driver')}>
                    <code>{each.driver}</code>
                  </td>
                  {keys.map((key) => (
                    <td key={key} {...differing(key)}>
                      {each.options[key] === undefined ? (
                        <Dash label="not set" />
                      ) : (
                        <code>{each.options[key]}</code>
                      )}
                    </td>
                  ))}
                  <td title={each.users.map(({ name }) => name).join('\n')}>
                    {each.users.length === 0 ? (
                      <Dash label="none" />
                    ) : (
                      `${each.users.filter(({ running }) => running).length} running, ${each.users.filter(({ running }) => !running).length} ended`
                    )}
                  </td>
                  {sized && (
                    <td data-right>
                      {each.sizeBytes === null ? <Dash label="not counted" /> : formatBytes(each.sizeBytes)}
                    </td>
                  )}
                  <td data-right>
                    {each.createdAt === null ? (
                      <Dash label="not known" />
                    ) : (
                      <RelativeTime at={each.createdAt} />
                    )}
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
    </Panel>
  )
}
