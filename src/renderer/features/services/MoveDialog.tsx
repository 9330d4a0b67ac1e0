// A dialog that moves a service and its local data to another node.
import { Select, TextInput } from '@mantine/core'
import type { ActionInput } from '#shared/actions/index.ts'
import { ClusterContext, nodeOf, serviceOf, useCluster, useLiveCluster } from '#api/clusterHooks.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import type { ActionFormProps } from '../actions/ActionForm.tsx'
import { DraftActionForm } from '../actions/DraftActionForm.tsx'
import { useFreeDiskSpace } from '../metrics/useFreeDiskSpace.ts'
import { listMoveTargets } from './moveTargets.ts'

interface MoveDialogProps extends Pick<
  ActionFormProps,
  'connectionId' | 'onTitle' | 'onClose' | 'onAccepted'
> {
  /** If `action.node` is empty, the user chooses the destination node in the dialog. */
  readonly action: Extract<ActionInput, { readonly kind: 'service.move' }>
}

export function MoveDialog(props: MoveDialogProps) {
  const store = useLiveCluster(props.connectionId)
  return <ClusterContext value={store}>{store !== null && <MoveForm {...props} />}</ClusterContext>
}

function MoveForm({ action, ...props }: MoveDialogProps) {
  const state = useCluster()
  const service = serviceOf(state, action.service)
  const targets = listMoveTargets(state.nodes, {
    tasks: state.tasksByService.get(service?.id ?? '') ?? [],
    freeDisk: useFreeDiskSpace(),
    draining: [],
  })
  const available = targets.filter(({ disabled }) => !disabled)
  const form = useFormState({
    initial: {
      node: action.node === '' && available.length === 1 ? (available[0]?.value ?? '') : action.node,
      image: action.image ?? '',
    },
  })
  const { node, image } = form.values
  const title = `Move ${service?.name ?? action.service}`
  return (
    <DraftActionForm
      {...props}
      action={{ ...action, node, image: image.trim() || undefined }}
      isReady={node !== ''}
      details={
        <TextInput
          label="Helper image for the copy"
          placeholder="Automatic"
          {...form.text('image')}
          spellCheck={false}
        />
      }
      confirm="Move"
      provisional={title}
    >
      <Select
        label="Move to"
        placeholder="Choose a node"
        data={targets}
        value={nodeOf(state, node)?.id ?? null}
        onChange={(id) => form.set({ node: id ?? '' })}
        error={available.length === 0 && 'No other node is available. Add or activate a node first.'}
        // Pressing Enter to choose a node must not start the move. If the key reached the form, the form
        // would submit as soon as the preview loaded.
        onKeyDown={(event) => event.key === 'Enter' && event.stopPropagation()}
        allowDeselect={false}
        searchable={targets.length > 8}
        data-autofocus
      />
    </DraftActionForm>
  )
}
