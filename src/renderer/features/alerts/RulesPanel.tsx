// The alert rules, folded into one line until the user opens them.
import { Button } from '@mantine/core'
import type { Alert, AlertChannel, AlertRule } from '#shared/state/alert.ts'
import { DisabledFieldset } from '#ui/form/DisabledFieldset.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { RuleRow } from './RuleRow.tsx'
import classes from './Alerts.module.css'

export interface RulesPanelProps {
  readonly rules: readonly AlertRule[]
  readonly channels: readonly AlertChannel[]
  readonly alerts: readonly Alert[]
  readonly host?: { readonly name: string; readonly differingRules: readonly string[] }
  readonly disabledReason: string | null
  readonly isOpen: boolean
  readonly onToggle: () => void
  readonly onEdit: (rule: AlertRule) => void
}

export function RulesPanel({
  rules,
  channels,
  alerts,
  host,
  disabledReason,
  isOpen,
  onToggle,
  onEdit,
}: RulesPanelProps) {
  return (
    <Panel
      title="Alert rules"
      count={`${rules.filter(({ on }) => on).length} of ${rules.length} are on, for all clusters${host?.differingRules.length ? `; ${host.differingRules.length} not the same on ${host.name}` : ''}`}
      action={
        <Button size="xs" variant="default" aria-expanded={isOpen} onClick={onToggle}>
          {isOpen ? 'Hide rules' : 'Show rules'}
        </Button>
      }
      flush
    >
      {isOpen && (
        <DisabledFieldset reason={disabledReason}>
          <ul className={classes.ruleRows} aria-label="Rules">
            {rules.map((rule) => (
              <RuleRow
                key={rule.id}
                rule={rule}
                channels={channels}
                alerts={alerts.filter(({ ruleId }) => ruleId === rule.id)}
                differsOn={host?.differingRules.includes(rule.id) ? host.name : undefined}
                onEdit={() => onEdit(rule)}
              />
            ))}
          </ul>
        </DisabledFieldset>
      )}
    </Panel>
  )
}
