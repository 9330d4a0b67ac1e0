// The bell in the header shows the number of problems, and opens their list.
import { ActionIcon, Popover } from '@mantine/core'
import { IconBell } from '@tabler/icons-react'
import { useState } from 'react'
import { Link, useLocation } from 'react-router'
import { formatProblemCount } from '#shared/state/problem.ts'
import { useClusterSelect, useConnectionId } from '#api/clusterHooks.ts'
import { address } from '#api/pageUrls.ts'
import { HostNotice } from '#ui/notice/HostNotice.tsx'
import { CountBadge } from '#ui/status/CountBadge.tsx'
import { toListRow } from './listRows.ts'
import { useProblems } from './useProblems.ts'
import classes from './Problems.module.css'
import { ProblemList } from './ProblemList.tsx'

export function ProblemsBell() {
  const connectionId = useConnectionId()
  const { rows, count, muted, isLoaded } = useProblems()
  // Following a link changes the location, which closes the list.
  const location = useLocation()
  const [openedAt, setOpenedAt] = useState<typeof location | null>(null)
  const isOpen = openedAt === location
  const close = () => setOpenedAt(null)
  const isLive = useClusterSelect(({ live }) => live)
  const title = count > 0 || (isLoaded && isLive) ? formatProblemCount(count) : 'Problems'
  return (
    // The default transition leaves a transform, which would clip the rows' menus.
    <Popover
      transitionProps={{ transition: 'fade' }}
      opened={isOpen}
      onDismiss={close}
      position="bottom-end"
      width={560}
      trapFocus
    >
      <Popover.Target>
        <ActionIcon
          className={classes.bell}
          aria-label={title}
          onClick={() => setOpenedAt(isOpen ? null : location)}
        >
          <IconBell size={16} stroke={1.6} aria-hidden />
          {/* Overview has the count in its heading. */}
          {location.pathname !== address.overview(connectionId) && (
            <CountBadge count={count} isCritical={rows[0]?.severity === 'critical'} />
          )}
        </ActionIcon>
      </Popover.Target>
      <Popover.Dropdown className={classes.dropdown}>
        <div className={classes.dropdownHead}>
          <strong>{title}</strong>
          {muted.length > 0 && <Link to={address.overview(connectionId)}>{muted.length} muted</Link>}
          <Link to={address.alerts(connectionId)}>Alert rules and history</Link>
        </div>
        <HostNotice subject="alerts" inset />

        <ProblemList
          label="Current problems"
          rows={rows.map((row) => toListRow(row, connectionId))}
          onAction={close}
        />
      </Popover.Dropdown>
    </Popover>
  )
}
