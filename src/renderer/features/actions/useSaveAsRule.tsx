// Lets an action dialog save its actions as a rule instead of running them.
import { notifications } from '@mantine/notifications'
import { useMutation } from '@tanstack/react-query'
import { createContext, useContext } from 'react'
import { action, type Action, type ActionInput } from '#shared/actions/index.ts'
import type { AppErrorData } from '#shared/errors.ts'
import { address } from '#api/pageUrls.ts'
import { useLiveCluster } from '#api/clusterHooks.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { withoutPreconditions } from './withoutPreconditions.ts'
import { shouldCatchUp, useTrigger, type TriggerState } from '../ruleTriggers/useTrigger.ts'
import { useHostOffer } from '#api/hostOffer.ts'
import { useRulePlacement, type RulePlacement } from '../ruleTriggers/useRulePlacement.tsx'

/**
 * The rule editor provides this callback when it opens an action dialog. The dialog then passes the edited
 * actions to the callback instead of running them.
 */
export const ApplyToRuleContext = createContext<((actions: readonly Action[]) => void) | null>(null)

/** Replaces the name that an action's dialog proposes for a new rule. */
export const RuleNameContext = createContext<string | null>(null)

export interface SaveAsRule {
  /** True if the dialog was opened from the rule editor to edit a rule's actions. */
  readonly isEditing: boolean
  /** Overrides the default name of the new rule. */
  readonly ruleName: string | null
  readonly trigger: TriggerState
  readonly placement: RulePlacement
  readonly busy: boolean
  readonly error: AppErrorData | null
  /** @param name The default name for the rule, such as `Restart web`. */
  readonly save: (name: string, actions: readonly [ActionInput, ...ActionInput[]]) => void
}

export function useSaveAsRule(
  connectionId: string,
  onSaved: () => void,
  draftActions: readonly ActionInput[] = [],
): SaveAsRule {
  const client = useClient()
  const hostOffer = useHostOffer()
  const trigger = useTrigger(undefined, shouldCatchUp(draftActions, useLiveCluster(connectionId)?.get()))
  const apply = useContext(ApplyToRuleContext)
  const ruleName = useContext(RuleNameContext)
  const isNewRule = apply === null && trigger.values.kind !== 'now'
  const placement = useRulePlacement(connectionId, trigger.when, isNewRule ? draftActions : null)
  const add = useMutation({
    mutationFn: (draft: Parameters<typeof client.automation.add>[0]) => client.automation.add(draft),
    onSuccess: ({ name, when }) => {
      if (when.kind === 'schedule') hostOffer.make(connectionId)
      onSaved()
      notifications.show({
        title: `Created the rule “${name}”`,
        // Notifications are rendered outside the router, so this cannot be a Link.
        message: <a href={`#${address.automation(connectionId)}`}>Open Automation</a>,
      })
    },
  })
  return {
    ruleName,
    isEditing: apply !== null,
    trigger,
    placement,
    busy: add.isPending,
    error: add.error === null ? null : errorData(add.error),
    save: (name, actions) => {
      // An action's `from` field makes it fail if its target has changed since the dialog was opened. A rule
      // runs much later, so remove that precondition.
      const ruleActions = withoutPreconditions(actions).map((each) => action.parse(each))
      if (apply !== null) return apply(ruleActions)
      const { when } = trigger
      if (when === null) return
      const [first] = actions
      const isByLoad = when.kind === 'load' && first.kind === 'service.scale'
      const title = isByLoad ? `Autoscale ${first.service}` : (ruleName ?? name)
      // If an alert fires during a run, queue another run so that every alert is handled.
      const overlap = when.kind === 'alert' ? 'wait' : 'skip'
      add.mutate({
        connectionId,
        name: title,
        on: true,
        when,
        actions: ruleActions,
        overlap,
        ...placement.input,
      })
    },
  }
}
