// Shows firing alerts, notification channels, alert rules and the alert history.
import { Button } from '@mantine/core'
import { IconBellOff, IconPlus } from '@tabler/icons-react'
import { useState } from 'react'
import { isOpenAndUnmuted, type AlertChannel, type AlertRule } from '../../../shared/state/alert.ts'
import { useClusterSelect, useConnectionId } from '../../api/clusterHooks.ts'
import { errorData } from '../../api/keepStreamOpen.ts'
import { DEMO_SHARED_SETTING } from '../../api/protectSharedSettings.ts'
import { useBackgroundJobOwner } from '../../api/useBackgroundJobOwner.ts'
import { useClusterHost } from '../../api/useClusterHost.ts'
import { DisabledFieldset } from '../../ui/form/DisabledFieldset.tsx'
import { DisabledReason } from '../../ui/DisabledReason.tsx'
import { ErrorNotice } from '../../ui/notice/ErrorNotice.tsx'
import { LoadingRows } from '../../ui/page/LoadingRows.tsx'
import { openDialog } from '../../ui/dialog/openDialog.tsx'
import { PageHeader } from '../../ui/page/PageHeader.tsx'
import { Panel } from '../../ui/page/Panel.tsx'
import { StatusLabel } from '../../ui/status/StatusLabel.tsx'
import { useNow } from '../../ui/useNow.ts'
import { useGlobalRoleBlock } from '../actions/useDisabledReason.ts'
import { HostNotice } from '../../ui/notice/HostNotice.tsx'
import { AlertRow, ResolvedAlert } from './AlertRow.tsx'
import { ChannelsPanel } from './ChannelsPanel.tsx'
import { MuteMenu } from './MuteMenu.tsx'
import { RuleForm } from './RuleForm.tsx'
import { RulesPanel } from './RulesPanel.tsx'
import { useAlertRules } from '../../api/useAlertRules.ts'
import { isFullyMonitored, useAlerts } from './useAlerts.ts'
import classes from './Alerts.module.css'
import { useStacksBlock } from '../../api/useStackScope.ts'

/** Limits the list of firing alerts, so that the channels below it stay in view. */
const MAX_FIRING_SHOWN = 10

export function AlertsPage() {
  const alerts = useAlerts()
  const rules = useAlertRules()
  const host = useClusterHost()
  const now = useNow()
  const connectionId = useConnectionId()
  const names = useNames()
  const otherProcess = useBackgroundJobOwner()
  const demoBlock = useClusterSelect(({ connection }) => (connection.demo ? DEMO_SHARED_SETTING : null))
  const rulesBlocked = useGlobalRoleBlock('operator') ?? demoBlock
  const channelsBlocked = useGlobalRoleBlock() ?? demoBlock
  const canViewRules = useStacksBlock() === null
  const firing = (alerts.value ?? []).filter(({ endedAt }) => endedAt === null)
  const resolved = (alerts.value ?? []).filter(({ endedAt }) => endedAt !== null)
  const [isExpanded, setExpanded] = useState(false)
  const [showsRules, setShowsRules] = useState(false)
  const unmuted = firing.filter((alert) => isOpenAndUnmuted(alert, now))
  const { rules: alertRules = [], channels = [] } = rules.data ?? {}
  const edit = (rule: AlertRule, isNew = false) =>
    openDialog(isNew ? 'New alert rule' : rule.name, ({ close }) => (
      <RuleForm
        connectionId={connectionId}
        rule={rule}
        isNew={isNew}
        channels={channels}
        names={names}
        onClose={close}
      />
    ))
  return (
    <div className={classes.page}>
      <PageHeader
        title="Alerts"
        note={
          host.state === 'connected'
            ? `Monitored by ${host.name}`
            : otherProcess === null
              ? 'Monitored while Swarmdeck is running'
              : `Monitored by ${otherProcess} on this computer`
        }
        actions={
          <>
            {unmuted.length > 0 && (
              <MuteMenu
                alerts={unmuted}
                size="sm"
                variant="default"
                icon={<IconBellOff size={14} stroke={1.8} aria-hidden />}
              >
                Mute all…
              </MuteMenu>
            )}
            {canViewRules && (
              <DisabledReason reason={rulesBlocked}>
                <Button
                  leftSection={<IconPlus size={14} stroke={1.8} aria-hidden />}
                  disabled={rules.data === undefined}
                  onClick={() => {
                    setShowsRules(true)
                    edit(newRule(channels), true)
                  }}
                >
                  New alert rule
                </Button>
              </DisabledReason>
            )}
          </>
        }
      />
      <Panel title="Open alerts" count={firing.length || undefined} flush={firing.length > 0}>
        <HostNotice subject="alerts" inset={firing.length > 0 || undefined} />
        {alerts.error !== null && <ErrorNotice error={alerts.error} />}
        {alerts.value === null && alerts.error === null && <LoadingRows label="Loading alerts" rows={2} />}
        {alerts.value !== null && firing.length === 0 && isFullyMonitored(host) && (
          <StatusLabel status="ok">
            No open alerts in {canViewRules ? 'this cluster' : 'your stacks'}.
          </StatusLabel>
        )}
        {firing.length > 0 && (
          <ul className={classes.alerts} aria-label="Firing alerts">
            {(isExpanded ? firing : firing.slice(0, MAX_FIRING_SHOWN)).map((alert) => (
              <AlertRow key={alert.id} alert={alert} />
            ))}
          </ul>
        )}
        {firing.length > MAX_FIRING_SHOWN && (
          <Button variant="subtle" size="xs" onClick={() => setExpanded(!isExpanded)}>
            {isExpanded ? `Show the first ${MAX_FIRING_SHOWN}` : `Show all ${firing.length}`}
          </Button>
        )}
      </Panel>
      {canViewRules && rules.isError && (
        <ErrorNotice error={errorData(rules.error)} onRetry={() => void rules.refetch()} />
      )}
      {rules.data !== undefined && (
        <>
          <DisabledFieldset reason={channelsBlocked}>
            <ChannelsPanel channels={channels} rules={alertRules} hostName={rules.data.host?.name} />
          </DisabledFieldset>
          <RulesPanel
            rules={alertRules}
            channels={channels}
            alerts={alerts.value ?? []}
            host={rules.data.host}
            disabledReason={rulesBlocked}
            isOpen={showsRules}
            onToggle={() => setShowsRules(!showsRules)}
            onEdit={edit}
          />
        </>
      )}
      {resolved.length > 0 && (
        <Panel title="History" count={`${resolved.length} in the last 30 days`} flush>
          <ul className={classes.rules} aria-label="Resolved alerts">
            {resolved.map((alert) => (
              <ResolvedAlert key={alert.id} alert={alert} />
            ))}
          </ul>
        </Panel>
      )}
    </div>
  )
}

const newRule = (channels: readonly AlertChannel[]): AlertRule => ({
  id: crypto.randomUUID(),
  name: '',
  on: true,
  when: { kind: 'finding', findings: [] },
  minutes: 5,
  only: [],
  channels: channels.map(({ id }) => id),
  remindHours: 0,
})

/** The stack, service and node names that a rule can be limited to. */
function useNames(): readonly string[] {
  const nodes = useClusterSelect((state) => state.nodes)
  const services = useClusterSelect((state) => state.services)
  return [
    ...new Set([
      ...services.flatMap(({ stack }) => stack ?? []),
      ...services.map(({ name }) => name),
      ...nodes.map(({ hostname }) => hostname),
    ]),
  ]
}
