// Shows the current cluster's name and opens a menu of all clusters.
import { Menu, TextInput } from '@mantine/core'
import { useState } from 'react'
import { IconChevronDown, IconLayoutGrid, IconPlus } from '@tabler/icons-react'
import { Link } from 'react-router'
import { address } from '#api/pageUrls.ts'
import { useClusterSelect, useConnections } from '#api/clusterHooks.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { useConnectionDialogs } from '../connections/connectionDialogsContext.ts'
import { getClusterStatus } from '#shared/state/connectionStatus.ts'
import classes from './Header.module.css'

const MIN_CLUSTERS_FOR_FILTER = 8

export function ClusterSwitcher() {
  const [filter, setFilter] = useState('')
  const connection = useClusterSelect((state) => state.connection)
  const { list } = useConnections()
  const dialogs = useConnectionDialogs()
  const clusters = list ?? []
  const query = filter.trim().toLowerCase()
  const matchingClusters = clusters.filter(({ connection: { name, address: clusterAddress } }) =>
    `${name} ${clusterAddress}`.toLowerCase().includes(query),
  )
  return (
    <div className={classes.switcher}>
      <Menu position="bottom-start" width={300} onClose={() => setFilter('')}>
        <Menu.Target>
          <button type="button" aria-label={`${connection.name}, switch cluster`}>
            <span className={classes.switcherName}>{connection.name}</span>
            <IconChevronDown size={14} stroke={1.8} aria-hidden />
          </button>
        </Menu.Target>
        <Menu.Dropdown>
          {clusters.length >= MIN_CLUSTERS_FOR_FILTER && (
            <TextInput
              data-autofocus
              size="xs"
              p={4}
              aria-label="Filter clusters"
              placeholder="Filter"
              value={filter}
              onChange={(event) => setFilter(event.currentTarget.value)}
            />
          )}
          <div className={classes.menuList}>
            {matchingClusters.length === 0 && <p className={classes.menuEmpty}>No matching clusters</p>}
            {matchingClusters.map(({ connection: each, glance }) => {
              const { status, word } = getClusterStatus(glance)
              return (
                <Menu.Item
                  key={each.id}
                  component={Link}
                  to={address.overview(each.id)}
                  leftSection={<StatusGlyph status={status} size={14} label={word} />}
                >
                  <span className={classes.menuName}>
                    {each.name}
                    {each.demo && <span className={classes.quiet}>Demo</span>}
                  </span>
                  <span className={classes.menuAddress}>{each.address}</span>
                </Menu.Item>
              )
            })}
          </div>
          <Menu.Divider />
          <Menu.Item
            component={Link}
            to={address.welcome}
            leftSection={<IconLayoutGrid size={15} stroke={1.6} />}
          >
            Your clusters
          </Menu.Item>
          <Menu.Item leftSection={<IconPlus size={15} stroke={1.6} />} onClick={() => dialogs.add()}>
            Add a cluster…
          </Menu.Item>
        </Menu.Dropdown>
      </Menu>
    </div>
  )
}
