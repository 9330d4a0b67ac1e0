// Shows why a rule is blocked and how to fix it.
import { Button } from '@mantine/core'
import { Link } from 'react-router'
import type { AutomationState, RuleProblem } from '#shared/state/automation.ts'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { AttentionNotice } from '#ui/notice/AttentionNotice.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import type { RowReason } from '#ui/table/column.ts'
import { useRoleBlock } from '../actions/useDisabledReason.ts'
import { notifyError } from '#ui/notice/notifyError.ts'
import { isOrphanedRule } from '../ruleTriggers/ruleLabels.ts'
import { withoutShownError } from '../operations/repeatedErrors.ts'

const TAKE_OVER_HINT = 'Check what the rule does. If you turn it on, you become its owner.'

const PROBLEM_HINTS: Partial<Record<RuleProblem['code'], string>> = {
  clusterUnreachable: 'The rule will resume when the cluster is reachable again.',
  previousRun: 'The rule will run when the previous run has finished.',
  jobStalled: 'Check the job’s tasks and the nodes that are eligible to run them.',
  serviceMissing: 'Edit the rule and choose another service, or remove the rule.',
  serviceUnsettled: 'The rule will resume when the service’s tasks are running.',
  stackMissing: 'Deploy the stack again, or remove the rule.',
  alertRuleMissing: 'Edit the rule and choose another alert.',
  noCapacity: 'Add a node, or lower the service’s resource reservations.',
  staleData: 'The rule will make no changes until current data is available.',
  repository: 'Check the repository’s address, branch and credentials.',
  tokenRevoked: TAKE_OVER_HINT,
  tokenExpired: TAKE_OVER_HINT,
  hostForgotten: 'Check the rule and turn it on, or remove it.',
}

/**
 * Returns the warning or error to show below a rule's table row, if any.
 * @param isOpen whether the rule's pane is open, which shows the problem and the last run itself
 */
export function reasonOf(rule: AutomationState, isOpen: boolean): RowReason | null {
  const { on, last, problem, connectionId } = rule
  if (problem !== null && (isOrphanedRule(rule) || (on && last?.outcome !== 'failed')))
    return isOpen && problem.code !== 'backupRetry' ? null : { status: 'warn', text: problem.text }
  if (!on) return null
  if (problem?.code === 'backupRetry')
    return { status: 'bad', text: withoutShownError(problem.text, isOpen ? (last?.detail ?? '') : '') }
  if (last?.outcome === 'missed' && !isOpen) return { status: 'warn', text: `Missed: ${last.detail}` }
  if (last?.outcome !== 'failed') return null
  const [action] = rule.actions
  if (action?.kind !== 'stack.deployNewest') return isOpen ? null : { status: 'bad', text: last.detail }
  return {
    status: 'bad',
    text: isOpen ? 'The deploy failed.' : last.detail,
    link: <Link to={address.newestPlan(connectionId, action.stack, true)}>See the plan</Link>,
  }
}

export function ProblemNotice({ rule }: { readonly rule: AutomationState }) {
  const client = useClient()
  const blocked = useRoleBlock()
  const { id, on, problem } = rule
  const isOrphaned = isOrphanedRule(rule)
  if (problem === null || problem.code === 'backupRetry' || !(on || isOrphaned)) return null
  const turnOnButton = (
    <DisabledReason reason={blocked}>
      <Button
        size="xs"
        variant="default"
        onClick={() => void client.automation.change({ id, to: { on: true } }).catch(notifyError)}
      >
        Take ownership and turn on
      </Button>
    </DisabledReason>
  )
  return (
    <AttentionNotice
      tone="warn"
      title={problem.text}
      actions={isOrphaned && problem.code !== 'hostForgotten' ? turnOnButton : undefined}
    >
      Started <RelativeTime at={problem.since} suffix="ago" />. {PROBLEM_HINTS[problem.code]}
    </AttentionNotice>
  )
}
