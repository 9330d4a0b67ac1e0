// The Alerts tab of Automation: notification channels, alert rules and the alert history.
import { Button } from '@mantine/core'
import { IconPlus } from '@tabler/icons-react'
import { useState } from 'react'
import type { AlertChannel, AlertRule } from '#shared/state/alert.ts'
import { useClusterSelect, useConnectionId } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { DEMO_SHARED_SETTING } from '#api/protectSharedSettings.ts'
import { useBackgroundJobOwner } from '#api/useBackgroundJobOwner.ts'
import { useClusterHost } from '#api/useClusterHost.ts'
import { DisabledFieldset } from '#ui/form/DisabledFieldset.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { PageHeader } from '#ui/page/PageHeader.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { useGlobalRoleBlock } from '../actions/useDisabledReason.ts'
import { HostNotice } from '#ui/notice/HostNotice.tsx'
import { ResolvedAlert } from './ResolvedAlert.tsx'
import { ChannelsPanel } from './ChannelsPanel.tsx'
import { RuleForm } from './RuleForm.tsx'
import { RulesPanel } from './RulesPanel.tsx'
import { useAlertRules } from '#api/useAlertRules.ts'
import { useAlerts } from './useAlerts.ts'
import classes from './Alerts.module.css'
import { useStacksBlock } from '#api/useStackScope.ts'
import { AutomationTabs } from './AutomationTabs.tsx'
import { EmptyState } from '#ui/page/EmptyState.tsx'

export function AlertsPage() {
  const alerts = useAlerts()
  const rules = useAlertRules()
  const host = useClusterHost()
  const connectionId = useConnectionId()
  const names = useNames()
  const otherProcess = useBackgroundJobOwner()
  const demoBlock = useClusterSelect(({ connection }) => (connection.demo ? DEMO_SHARED_SETTING : null))
  const rulesBlocked = useGlobalRoleBlock('operator') ?? demoBlock
  const channelsBlocked = useGlobalRoleBlock() ?? demoBlock
  const canViewRules = useStacksBlock() === null
  const resolved = (alerts.value ?? []).filter(({ endedAt }) => endedAt !== null)
  const [showsRules, setShowsRules] = useState(false)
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
        title="Automation"
        note={
          host.state === 'connected'
            ? `Monitored by ${host.name}`
            : otherProcess === null
              ? 'Monitored while Swarmdeck is running'
              : `Monitored by ${otherProcess} on this computer`
        }
        actions={
          canViewRules && (
            <DisabledReason reason={rulesBlocked}>
              <Button
                variant="default"
                leftSection={<IconPlus size={14} stroke={1.8} aria-hidden />}
                disabled={rules.data === undefined}
                onClick={() => {
                  setShowsRules(true)
                  edit(newRule(channels), true)
                }}
              >
                New alert rule…
              </Button>
            </DisabledReason>
          )
        }
      />
      <div className={classes.tabs}>
        <AutomationTabs />
      </div>
      <HostNotice subject="alerts" />
      {alerts.error !== null && <ErrorNotice error={alerts.error} />}
      {!canViewRules && alerts.value !== null && resolved.length === 0 && (
        <EmptyState title="No past alerts">Current problems are on the Overview page.</EmptyState>
      )}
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
