// Shows where automation rules run: on a server that is always on, or on this computer while Swarmdeck is open.
import { useQuery } from '@tanstack/react-query'
import type { ReactNode } from 'react'
import { Link } from 'react-router'
import { address } from '../../api/pageUrls.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { backgroundQuery } from '../../api/queries.ts'
import { useBackgroundJobOwner } from '../../api/useBackgroundJobOwner.ts'
import { StatusLabel } from '../../ui/status/StatusLabel.tsx'
import { useCanAttachHost } from '../alwaysOnHost/useCanAttachHost.ts'
import classes from './Automation.module.css'

export function RuleHostStatus({
  missed,
  children,
}: {
  readonly missed: number
  readonly children: ReactNode
}) {
  const client = useClient()
  const otherProcess = useBackgroundJobOwner()
  const canAttach = useCanAttachHost()
  const { data } = useQuery(backgroundQuery(client))
  if (data === undefined) return null
  const { alwaysOn } = data
  const link = canAttach && (
    <Link to={address.settings}>{alwaysOn === null ? 'Set up an always-on host' : 'Always-on host'}</Link>
  )
  return (
    <div className={classes.runsOn}>
      {alwaysOn?.here === true ? (
        <StatusLabel status="ok">
          Runs on <b>{alwaysOn.name}</b>, always on
        </StatusLabel>
      ) : (
        <StatusLabel status={alwaysOn?.reachable === false ? 'bad' : missed > 0 ? 'warn' : 'idle'}>
          These rules run only while {otherProcess ?? 'Swarmdeck'} is running on this computer.
          {missed > 0 && ` ${missed} ${missed === 1 ? 'run was' : 'runs were'} missed.`}
          {alwaysOn?.reachable === true && (
            <>
              {' '}
              Rules on <b>{alwaysOn.name}</b> keep running when this computer is off.
            </>
          )}
          {alwaysOn?.reachable === false && (
            <>
              {' '}
              <b>{alwaysOn.name}</b> is unreachable, so its rules may not be running.
            </>
          )}
        </StatusLabel>
      )}
      {link}
      {children}
    </div>
  )
}
