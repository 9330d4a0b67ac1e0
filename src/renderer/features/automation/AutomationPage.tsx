// Lists the cluster's automation rules with their last and next runs.
import { IconHistory, IconPencil, IconPlayerPlay, IconTag } from '@tabler/icons-react'
import { useCallback, useMemo } from 'react'
import { useSearchParams } from 'react-router'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useClusterStore, useConnectionId } from '#api/clusterHooks.ts'
import { useLatestStreamItem } from '#api/useLatestStreamItem.ts'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { ListPage } from '#ui/page/ListPage.tsx'
import type { RowMenu } from '#ui/table/RowMenu.tsx'
import { useRoleBlock } from '../actions/useDisabledReason.ts'
import { notifyError } from '#ui/notice/notifyError.ts'
import { useAlertRules } from '#api/useAlertRules.ts'
import { SwarmCronjobSuggestions } from './SwarmCronjobSuggestions.tsx'
import { openRuleEditor } from './RuleEditor.tsx'
import { SuggestedRules } from './SuggestedRules.tsx'
import { RuleHostStatus } from './RuleHostStatus.tsx'
import { ruleColumns, ruleFacets, type RuleRow } from './ruleColumns.tsx'
import { RuleRunsPane } from './RuleRunsPane.tsx'
import { reasonOf } from './ruleProblems.tsx'
import { useStacksBlock } from '#api/useStackScope.ts'
import { HeaderActions, ActionMenuItems } from '#ui/page/ObjectActions.tsx'
import { useClusterHost } from '#api/useClusterHost.ts'
import { isHostMissing } from '#shared/state/clusterHost.ts'
import { NewRuleMenu } from './NewRuleMenu.tsx'
import { AutomationTabs } from '../alerts/AutomationTabs.tsx'

const NO_RULES: readonly RuleRow[] = []
const idOf = ({ id }: RuleRow): string => id
const nameOf = ({ name }: RuleRow): string => name
const DEFAULT_SORT = { column: 'state', descending: false } as const

const ruleMenu =
  (showRuns: (id: string) => void): RowMenu<RuleRow> =>
  (rule) => <RuleMenuItems rule={rule} onShowRuns={() => showRuns(rule.id)} />

function RuleMenuItems({ rule, onShowRuns }: { readonly rule: RuleRow; readonly onShowRuns: () => void }) {
  const client = useClient()
  const store = useClusterStore()
  const blocked = useRoleBlock()
  const [action] = rule.actions
  const run = () => client.automation.run({ id: rule.id }).then(onShowRuns, notifyError)
  return (
    <ActionMenuItems
      actions={[
        { label: 'Show runs', icon: IconHistory, run: onShowRuns },
        rule.when.kind !== 'load' && {
          label: 'Run now',
          icon: IconPlayerPlay,
          disabledReason: blocked,
          run: () => void run(),
        },
        rule.fromLabels && action?.kind === 'service.scale'
          ? {
              label: `Change the labels of ${action.service}`,
              icon: IconPencil,
              to: address.service(rule.connectionId, action.service),
            }
          : {
              label: 'Edit…',
              icon: IconPencil,
              disabledReason: blocked,
              run: () => openRuleEditor(rule, store.get()),
            },
      ]}
    />
  )
}

export function AutomationPage() {
  const client = useClient()
  const connectionId = useConnectionId()
  const { value, error } = useLatestStreamItem(
    useCallback((signal) => client.automation.watch({ connectionId }, { signal }), [client, connectionId]),
  )
  const alerts = useAlertRules().data?.rules
  const host = useClusterHost()
  const columns = useMemo(() => ruleColumns(alerts ?? [], host), [alerts, host])
  const facets = useMemo(() => ruleFacets(host), [host])
  const rows = value?.rules ?? NO_RULES
  const blocked = useRoleBlock()
  const stacksBlocked = useStacksBlock()
  const [params, setParams] = useSearchParams()
  const selectedRuleId = params.get('rule')
  const showRuns = useCallback(
    (id: string | null) => {
      if (id === selectedRuleId) return
      setParams(
        (current) => {
          const next = new URLSearchParams(current)
          if (id === null) next.delete('rule')
          else next.set('rule', id)
          return next
        },
        { replace: true },
      )
    },
    [selectedRuleId, setParams],
  )
  const reason = useCallback((rule: RuleRow) => reasonOf(rule, rule.id === selectedRuleId), [selectedRuleId])
  const menu = useMemo(() => ruleMenu(showRuns), [showRuns])
  const autoDeployedStacks = rows.flatMap(({ when, actions: [action] }) =>
    when.kind === 'commit' && action?.kind === 'stack.deployNewest' ? action.stack : [],
  )
  const setFollowLabels = (on: boolean) =>
    client.automation.followLabels({ connectionId, on }).catch(notifyError)
  const followsLabels = value?.followsLabels === true
  const labelsAction = {
    label: followsLabels ? 'Ignore autoscaler labels' : 'Use autoscaler labels',
    icon: IconTag,
    disabledReason: blocked ?? stacksBlocked,
    run: () => void setFollowLabels(!followsLabels),
  }
  return (
    <ListPage
      label="Rules"
      title="Automation"
      tabs={<AutomationTabs />}
      rows={rows}
      columns={columns}
      facets={facets}
      rowId={idOf}
      rowName={nameOf}
      defaultSort={DEFAULT_SORT}
      reason={reason}
      onOpen={({ id }) => showRuns(id)}
      pane={RuleRunsPane}
      menu={menu}
      paneBelow
      paneControl={{
        id: rows.some(({ id }) => id === selectedRuleId) ? selectedRuleId : null,
        onChange: showRuns,
      }}
      note={
        <>
          <RuleHostStatus rules={rows} />
          <SwarmCronjobSuggestions rules={rows} />
        </>
      }
      create={
        <HeaderActions name="Automation" actions={[value !== null && labelsAction]}>
          <NewRuleMenu followedStacks={autoDeployedStacks} />
        </HeaderActions>
      }
      error={error}
      loading={value === null ? 'Loading rules' : null}
      empty={
        isHostMissing(host) ? (
          <></>
        ) : (
          <EmptyState title="No automation rules yet" action={<SuggestedRules />}>
            A rule runs actions for you, on a schedule or in response to an event.
          </EmptyState>
        )
      }
    />
  )
}
