// Sets a custom address and credentials for one node. They are saved only if a connection test reaches
// that node.
import { Modal, SegmentedControl } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import type { Connection, ConnectionDraft } from '#shared/model/connection.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { NodeConnectionInfo } from '#shared/model/nodeConnection.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnections } from '#api/clusterHooks.ts'
import { appInfoQuery } from '#api/queries.ts'
import { DialogForm } from '#ui/form/DialogForm.tsx'
import type { SubmitHandler } from '#ui/form/useFormState.ts'
import {
  emptyForm,
  toConnectionForm,
  validateConnectionForm,
  type ConnectionForm,
} from '../connections/connectionForm.ts'
import { EndpointFields } from '../connections/EndpointFields.tsx'
import { VerifyHostKeyDialog } from '../connections/VerifyHostKeyDialog.tsx'
import { describeSecretStorage } from '../connections/secretStorageNote.ts'
import { useEndpointForm, ENDPOINT_KINDS } from '../connections/useEndpointForm.ts'
import { NodeAuthPrompt } from '../nodeConnections/NodeAuthPrompt.tsx'

export interface NodeRouteDialogProps {
  readonly connectionId: string
  readonly node: SwarmNode
  readonly link: NodeConnectionInfo
  readonly onClose: () => void
}

export function NodeConnectionDialog({ connectionId, node, link, onClose }: NodeRouteDialogProps) {
  const client = useClient()
  const app = useQuery(appInfoQuery(client))
  const { list } = useConnections()
  const connection = list?.find((each) => each.connection.id === connectionId)?.connection ?? null
  const form = useEndpointForm(initialForm(link, connection, node), (values) =>
    validateConnectionForm({ ...values, name: node.hostname }, link.own ?? undefined),
  )
  const save: SubmitHandler<ConnectionDraft> = async ({ endpoint }, signal) => {
    await client.nodes.setLink({ connectionId, node: node.id, endpoint }, { signal })
    onClose()
  }
  const hostKey = form.unknownHostKey
  if (hostKey !== null) {
    return (
      <VerifyHostKeyDialog
        name={node.hostname}
        hostKey={hostKey}
        onClose={() => form.setFailure(null)}
        onTrusted={() => form.submit(save)}
      />
    )
  }
  return (
    <Modal
      opened
      onClose={onClose}
      title={`Custom route to ${node.hostname}`}
      size={560}
      withCloseButton={false}
    >
      <DialogForm
        form={form}
        onSubmit={save}
        onCancel={onClose}
        submitLabel="Test and save"
        intro="Swarmdeck tests these settings and saves them only if it can connect to this node. Nothing is changed on the node."
        errorTitle="The route was not saved."
        note={form.hasSecret && describeSecretStorage(app.data?.secrets ?? null)}
      >
        <SegmentedControl aria-label="Connection type" {...form.field('kind')} data={ENDPOINT_KINDS} />
        <EndpointFields {...form.endpointProps} autoFocus />
        {form.isPending && <NodeAuthPrompt connectionId={connectionId} link={link} />}
      </DialogForm>
    </Modal>
  )
}

/**
 * Fills the form with the node's custom connection settings. If the node has none, the form gets the cluster's
 * SSH settings and the node's address.
 */
function initialForm(
  { own, savedSecrets }: NodeConnectionInfo,
  connection: Connection | null,
  node: SwarmNode,
): ConnectionForm {
  const base = { name: node.hostname, readOnly: false }
  if (own !== null) return toConnectionForm({ ...base, endpoint: own, savedSecrets })
  const form =
    connection?.endpoint.kind === 'ssh'
      ? toConnectionForm({ ...base, endpoint: connection.endpoint })
      : emptyForm()
  const host = node.address === '0.0.0.0' ? '' : node.address
  return { ...form, kind: 'ssh', target: { ...form.target, host, hostKey: undefined } }
}
