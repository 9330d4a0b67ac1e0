// A form for choosing a rule's action and its target service, node or stack.
import { Select } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import { Link } from 'react-router'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import type { ClusterSnapshot } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { DialogForm } from '#ui/form/DialogForm.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { searchableSelectProps } from '../../theme/searchableSelectProps.ts'
import { revisionsQuery } from '../stackDrafts/initialStackSource.ts'
import { isWatchable } from '../stacks/GitAutoDeployControls.tsx'
import { ruleChoices, type RuleChoice } from './ruleActionOptions.ts'

interface ActionPickerProps {
  readonly cluster: ClusterSnapshot
  /** The label of the action, if it is already chosen. */
  readonly initial?: string | undefined
  /**
   * True when adding an action to an existing rule. Hides "Scale based on load", which needs a separate rule.
   */
  readonly isForExistingRule?: boolean
  /** Stacks that a rule already deploys on every new commit. A stack can have only one such rule. */
  readonly followedStacks?: readonly string[]
  readonly onPick: (choice: RuleChoice, target: string) => void
  readonly onCancel: () => void
}

export function ActionPicker(props: ActionPickerProps) {
  const {
    cluster,
    initial,
    isForExistingRule = false,
    followedStacks: autoDeployedStacks,
    onPick,
    onCancel,
  } = props
  const connectionId = cluster.connection.id
  const choices = useMemo(
    () => ruleChoices(cluster).filter(({ trigger }) => !isForExistingRule || trigger !== 'load'),
    [cluster, isForExistingRule],
  )
  const form = useFormState<{ label: string | null; target: string | null }>({
    initial: { label: initial ?? null, target: null },
  })
  const { label, target } = form.values
  const choice = choices.find((each) => each.label === label)
  const isStack = choice?.trigger === 'commit'
  const revisions = useQuery({
    ...revisionsQuery(useClient(), connectionId, target ?? ''),
    enabled: isStack && target !== null,
  })
  const findStackError = (): string | null => {
    if (!isStack || target === null) return null
    if (revisions.error !== null) return errorData(revisions.error).message
    if (revisions.data === undefined) return null
    const gitSource = revisions.data[0]?.git
    if (!gitSource) return `${target} was not deployed from Git.`
    if (!isWatchable(gitSource))
      return `${target} was deployed from a specific commit, so there is no branch to watch for new commits.`
    return autoDeployedStacks?.includes(target) ? `${target} already has a rule for new commits.` : null
  }
  const stackError = findStackError()
  const isReady =
    choice !== undefined &&
    (choice.targets === undefined || target !== null) &&
    (!isStack || (revisions.data !== undefined && stackError === null))
  const groups = [...Map.groupBy(choices, ({ group }) => group)].map(([group, items]) => ({
    group,
    items: items.map((each) => each.label),
  }))
  const targets = choice?.targets
  return (
    <DialogForm
      form={form}
      onSubmit={() => isReady && onPick(choice, target ?? '')}
      onCancel={onCancel}
      submitLabel="Next"
      disabled={!isReady}
      note={
        isStack &&
        !isForExistingRule && (
          <Link to={address.stackFromGit(connectionId)} onClick={onCancel}>
            Deploy a new stack from Git
          </Link>
        )
      }
    >
      {initial === undefined && (
        <Select
          label="Action"
          placeholder="Choose an action"
          data-autofocus
          autoFocus={isForExistingRule}
          data={groups}
          openOnFocus={false}
          maxDropdownHeight={340}
          value={label}
          onChange={(next) => form.set({ label: next, target: null })}
          {...searchableSelectProps}
        />
      )}
      {targets !== undefined && (
        <Select
          key={label}
          data-autofocus
          openOnFocus={false}
          label={targets.label}
          data={[...targets.options]}
          {...form.field('target')}
          error={targets.options.length === 0 ? targets.whenEmpty : stackError}
          {...searchableSelectProps}
        />
      )}
    </DialogForm>
  )
}
