import { Checkbox, Group, MultiSelect } from '@mantine/core'
import type { ActionOf } from '#shared/actions/index.ts'
import { useClusterSnapshots } from '#api/clusterHooks.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import type { ActionFormProps, ActionFormState } from '../actions/ActionForm.tsx'
import { DraftActionForm } from '../actions/DraftActionForm.tsx'
import { CheckUpdatesButton } from './CheckUpdatesButton.tsx'

interface UpdateNodesDialogProps extends Pick<ActionFormProps, 'connectionId' | 'onTitle' | 'onClose'> {
  readonly action: ActionOf<'node.update'>
}

export function UpdateNodesDialog({ action, ...props }: UpdateNodesDialogProps) {
  const all =
    useClusterSnapshots().find(({ connection }) => connection.id === props.connectionId)?.nodes ?? []
  const form = useFormState({
    initial: {
      nodes: (action.nodes ?? []).map((each) => all.find(({ hostname }) => hostname === each)?.id ?? each),
      dockerMajor: action.dockerMajor ?? false,
      acceptDowntime: action.acceptDowntime ?? false,
      acceptQuorumLoss: action.acceptQuorumLoss ?? false,
    },
  })
  const { nodes, acceptQuorumLoss, ...options } = form.values
  const managers = all.filter(({ manager }) => manager !== null)
  const losesQuorum =
    managers.length < 3 && managers.some(({ id }) => nodes.length === 0 || nodes.includes(id))
  const downtimeCheckbox = (
    <Checkbox label="Continue if tasks cannot move" {...form.checkbox('acceptDowntime')} />
  )
  const renderDetails = ({ refusal }: ActionFormState) => (
    <>
      <Checkbox label="Install a new major version of Docker" {...form.checkbox('dockerMajor')} />
      {refusal === null && downtimeCheckbox}
    </>
  )
  return (
    <DraftActionForm
      {...props}
      // Request the preview as if the user had already accepted the loss of quorum. This lets the user read the
      // consequences before selecting the checkbox.
      action={{
        kind: 'node.update',
        ...options,
        acceptQuorumLoss: losesQuorum,
        ...(nodes.length > 0 && { nodes }),
      }}
      isConsentMissing={losesQuorum && !acceptQuorumLoss}
      confirm="Update nodes"
      provisional="Update nodes"
      hasField={false}
      showDetails={form.initial.dockerMajor || form.initial.acceptDowntime}
      renderDetails={renderDetails}
      afterError={() => downtimeCheckbox}
    >
      <Group align="flex-end" gap="xs" wrap="nowrap">
        <MultiSelect
          flex={1}
          label="Nodes"
          placeholder={nodes.length === 0 ? 'All nodes' : ''}
          data={all.map(({ id, hostname }) => ({ value: id, label: hostname }))}
          searchable
          openOnFocus={false}
          {...form.field('nodes')}
        />
        <CheckUpdatesButton connectionId={props.connectionId} />
      </Group>
      {losesQuorum && (
        <Checkbox label="Allow a temporary loss of quorum" {...form.checkbox('acceptQuorumLoss')} />
      )}
    </DraftActionForm>
  )
}
