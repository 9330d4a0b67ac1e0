// Shows where automation rules run: on a server that is always on, or on this computer while Swarmdeck is open.
import { useQuery } from '@tanstack/react-query'
import { Link } from 'react-router'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { backgroundQuery } from '#api/queries.ts'
import { useBackgroundJobOwner } from '#api/useBackgroundJobOwner.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { ActionButton } from '../actions/ActionButton.tsx'
import { useCanAttachHost } from '../alwaysOnHost/useCanAttachHost.ts'
import classes from './Automation.module.css'
import { HostNotice } from '#ui/notice/HostNotice.tsx'
import { useClusterHost } from '#api/useClusterHost.ts'
import type { AutomationState } from '#shared/state/automation.ts'
import { useHasServers } from '#api/clusterHooks.ts'

export function RuleHostStatus({ rules }: { readonly rules: readonly AutomationState[] }) {
  const client = useClient()
  const otherProcess = useBackgroundJobOwner()
  const hasServers = useHasServers()
  const canAttach = useCanAttachHost()
  const { data } = useQuery(backgroundQuery(client))
  const host = useClusterHost()
  const localRules = rules.filter((rule) => rule.on && rule.host === undefined)
  const missed = localRules.filter(({ last }) => last?.outcome === 'missed').length
  if (host.state !== 'none' && host.state !== 'connected')
    return (
      <div className={classes.runsOn}>
        <HostNotice subject="rules" />
        {host.state === 'notAttached' && (
          <ActionButton action={{ kind: 'alwaysOn.unmark' }} size="xs">
            Forget…
          </ActionButton>
        )}
      </div>
    )
  if (data === undefined) return null
  const { alwaysOn } = data
  const link = canAttach && hasServers && (
    <Link to={address.settings}>{alwaysOn === null ? 'Set up an always-on host' : 'Always-on host'}</Link>
  )
  return (
    <div className={classes.runsOn}>
      {alwaysOn !== null && (alwaysOn.here || (host.state === 'connected' && localRules.length === 0)) ? (
        <StatusLabel status="ok">
          Runs on <b>{alwaysOn.name}</b>, always on
        </StatusLabel>
      ) : (
        <StatusLabel status={missed > 0 ? 'warn' : 'idle'}>
          {host.state === 'none'
            ? `These rules run only while ${otherProcess ?? 'Swarmdeck'} is running on this computer.`
            : `Rules on this computer run only while ${otherProcess ?? 'Swarmdeck'} is running.`}
          {missed > 0 && ` ${missed} ${missed === 1 ? 'run was' : 'runs were'} missed.`}
        </StatusLabel>
      )}
      {link}
    </div>
  )
}
