// The New rule dialog. The user picks a target, then configures the action. Service actions and backups open their
// usual dialogs, and all other actions open the rule editor.
import { useState } from 'react'
import type { ClusterSnapshot } from '#api/clusterHooks.ts'
import { openDialog, type DialogControl } from '#ui/dialog/openDialog.tsx'
import { ActionDialog } from '../actions/useActionDialog.tsx'
import { BackUpDialog } from '../backups/BackUpDialog.tsx'
import { ActionPicker } from './ActionPicker.tsx'
import { Autofocus, RuleEditor, RULE_DIALOG_WIDTH_PX } from './RuleEditor.tsx'
import { ruleChoices, type RuleChoice } from './ruleActionOptions.ts'
import { RuleNameContext } from '../actions/useSaveAsRule.tsx'
import { InitialTriggerContext } from '../ruleTriggers/useTrigger.ts'

interface NewRuleDialogProps {
  readonly cluster: ClusterSnapshot
  /** The label of the chosen action. */
  readonly initial: string
  readonly followedStacks?: readonly string[]
}

export const openNewRule = (props: NewRuleDialogProps): void =>
  openDialog(props.initial, (control) => <NewRuleDialog {...props} control={control} />, RULE_DIALOG_WIDTH_PX)

function NewRuleDialog({ control, ...props }: NewRuleDialogProps & { readonly control: DialogControl }) {
  const [picked, setPicked] = useState<{ readonly choice: RuleChoice; readonly target: string } | null>(
    () => {
      const choice = ruleChoices(props.cluster).find(({ label }) => label === props.initial)
      return choice !== undefined && choice.targets === undefined ? { choice, target: '' } : null
    },
  )
  if (picked === null)
    return (
      <ActionPicker
        {...props}
        onPick={(choice, target) => setPicked({ choice, target })}
        onCancel={control.close}
      />
    )
  const { choice, target } = picked
  const { cluster } = props
  const connectionId = cluster.connection.id
  const action = choice.create(target)
  const name = choice.name?.(choice.targets?.options.find(({ value }) => value === target)?.label ?? target)
  return (
    <InitialTriggerContext value={choice.trigger ?? 'schedule'}>
      <Autofocus>
        {action.kind === 'backup.create' ? (
          <BackUpDialog
            connectionId={connectionId}
            selection={{ kind: 'sources', sources: [] }}
            control={control}
          />
        ) : 'service' in action ? (
          <RuleNameContext value={name ?? null}>
            <ActionDialog
              connectionId={connectionId}
              actions={[action]}
              onTitle={control.setTitle}
              onClose={control.close}
            />
          </RuleNameContext>
        ) : (
          <RuleEditor
            rule={{ name: name ?? choice.label, actions: [action] }}
            cluster={cluster}
            control={control}
          />
        )}
      </Autofocus>
    </InitialTriggerContext>
  )
}
