// The steps of a join with the Docker CLI: allow the server's address if a firewall would block it, then show the
// commands and wait for the node.
import { Button, Group, SegmentedControl, TextInput } from '@mantine/core'
import { useTimeout } from '@mantine/hooks'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import type { JoinRole } from '#shared/model/swarm/swarm.ts'
import type { ExposureReview } from '#shared/state/exposure.ts'
import type { Operation } from '#shared/state/operation.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useClusterSelect, useConnectionId, useOperations } from '#api/clusterHooks.ts'
import { exposureQuery } from '#api/queries.ts'
import { useSwarmDetails } from '#api/useSwarmDetails.ts'
import { AttentionNotice } from '#ui/notice/AttentionNotice.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { DialogForm } from '#ui/form/DialogForm.tsx'
import { monoText } from '#ui/form/inputProps.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import { formatList } from '#ui/format.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { useDisabledReason } from '../../actions/useDisabledReason.ts'
import { validateAction } from '../../actions/validateAction.ts'
import { withoutAdvice } from '../../operations/repeatedErrors.ts'
import { ConnectNodesButton } from '../../nodeConnections/ConnectNodesButton.tsx'
import { OldAddressWarning } from './JoinAddressWarnings.tsx'
import { JoinInstructions } from './JoinInstructions.tsx'
import { describeExtraManager } from './managerAdvice.ts'
import dialog from '#ui/form/DialogForm.module.css'

type SwarmPorts = ExposureReview['swarmPorts']
type Step =
  | { readonly kind: 'address'; readonly ports: SwarmPorts }
  | { readonly kind: 'opening'; readonly ports: SwarmPorts; readonly operation: Operation }
  /** `ports` is null if the user skipped to the command before the firewalls were read. */
  | { readonly kind: 'command'; readonly ports: SwarmPorts | null }

const formatNames = (nodes: SwarmPorts['open']): string => formatList(nodes.map(({ name }) => name))

/** An unreachable node holds up the check for much longer. */
const MAX_CHECK_WAIT_MS = 3000

/** Checks all nodes. Once the commands are shown, a late result only adds its warning to them. */
function useFirstStep(enabled: boolean): { readonly step: Step | null; readonly isFinal: boolean } {
  const [showsCommand, setShowsCommand] = useState(false)
  useTimeout(() => setShowsCommand(true), MAX_CHECK_WAIT_MS, { autoInvoke: true })
  const client = useClient()
  const connectionId = useConnectionId()
  const serviceCount = useClusterSelect(({ services }) => services.length)
  const review = useQuery({ ...exposureQuery(client, connectionId, serviceCount), enabled })
  const check = useQuery({
    queryKey: ['joinFirewallCheck', connectionId],
    queryFn: ({ signal }) => client.exposure.check({ connectionId }, { signal }),
    enabled,
    gcTime: 0,
    retry: false,
  })
  const ports = (check.data ?? review.data)?.swarmPorts ?? null
  if (!showsCommand && ports !== null && ports.restricted.length > 0)
    return { step: { kind: 'address', ports }, isFinal: true }
  const isFinal = !check.isPending
  if (!showsCommand && ports?.open.length) setShowsCommand(true)
  return {
    step: showsCommand || isFinal ? { kind: 'command', ports: check.data?.swarmPorts ?? null } : null,
    isFinal,
  }
}

interface JoinWithCommandProps {
  /** Shows the commands of both roles, instead of asking for a role. */
  readonly listsTokens?: boolean
  readonly onClose: () => void
}

export function JoinWithCommand({ listsTokens = false, onClose }: JoinWithCommandProps) {
  const client = useClient()
  const connectionId = useConnectionId()
  const blocked = useDisabledReason('admin')
  const operations = useOperations()
  const [role, setRole] = useState<JoinRole>('worker')
  // The step is stored, because each firewall change and each new node resets the results of the check.
  const [storedStep, setStep] = useState<Step | null>(null)
  const first = useFirstStep(storedStep === null)
  if (storedStep === null && first.isFinal) setStep(first.step)
  const step = storedStep ?? first.step
  const form = useFormState({
    initial: { address: '' },
    showErrors: 'afterSubmit',
    validate: ({ address }) => validateAction({ kind: 'cluster.allowAddress', address: address.trim() }),
  })
  // The operation leaves the list when the user clears it, so its last state is stored in the step.
  const latest = operations.find(({ id }) => step?.kind === 'opening' && id === step.operation.id)
  if (step?.kind === 'opening' && latest !== undefined && latest !== step.operation)
    setStep({ ...step, operation: latest })
  const operation = step?.kind === 'opening' ? step.operation : null
  const roleField = !listsTokens && <RoleField role={role} onChange={setRole} />

  if (step?.kind === 'command' || (step?.kind === 'opening' && operation?.state === 'converged')) {
    const { ports } = step
    return (
      <JoinInstructions
        role={listsTokens ? null : role}
        allowedAddress={operation?.action.kind === 'cluster.allowAddress' ? operation.action.address : null}
        onBack={ports?.restricted.length ? () => setStep({ kind: 'address', ports }) : null}
        onClose={onClose}
      >
        {roleField}
        {operation === null ? (
          <UnchangedFirewalls ports={ports} isChecking={storedStep === null} />
        ) : (
          <OpenedFirewalls operation={operation} />
        )}
        {operation?.advice?.map(({ text }) => (
          <StatusLabel key={text} status="warn" wrap>
            {text}
          </StatusLabel>
        ))}
      </JoinInstructions>
    )
  }
  const isOpening = operation?.state === 'running'
  return (
    <DialogForm
      form={{ ...form, isPending: form.isPending || isOpening }}
      onSubmit={async (action) => {
        if (step === null || isOpening) return
        const started = await client.actions.run({ connectionId, action })
        setStep({ kind: 'opening', ports: step.ports, operation: started })
      }}
      onCancel={onClose}
      cancelLabel={isOpening ? 'Close' : 'Cancel'}
      submitLabel="Allow address"
      disabled={step === null || blocked !== null}
      note={blocked}
      errorTitle="The address was not allowed."
      extraButton={
        !isOpening && (
          <Button
            variant="subtle"
            size="md"
            onClick={() => setStep({ kind: 'command', ports: step?.ports ?? null })}
          >
            {listsTokens ? 'Show the tokens' : 'Skip to the command'}
          </Button>
        )
      }
    >
      {roleField}
      {step === null ? (
        <FirewallCheck />
      ) : (
        <TextInput
          label="Address of the new server"
          description="The swarm ports are restricted. Enter the IP address from which the server will reach the nodes."
          {...form.text('address')}
          {...monoText}
          disabled={isOpening}
          autoFocus
        />
      )}
      {operation !== null && (
        <div role="status">
          <StatusLabel status={isOpening ? 'busy' : 'hold'} wrap>
            {isOpening ? operation.title : 'The address may be allowed on some nodes only.'}
          </StatusLabel>
        </div>
      )}
      {operation?.error && <ErrorNotice error={operation.error} />}
    </DialogForm>
  )
}

function RoleField({
  role,
  onChange,
}: {
  readonly role: JoinRole
  readonly onChange: (role: JoinRole) => void
}) {
  const managers = useClusterSelect(({ nodes }) => nodes.filter(({ manager }) => manager !== null).length)
  const { details } = useSwarmDetails(useConnectionId())
  return (
    <>
      <Group gap="sm" wrap="nowrap">
        <SegmentedControl
          aria-label="Role"
          flex="none"
          data={[
            { value: 'worker', label: 'Worker' },
            { value: 'manager', label: 'Manager' },
          ]}
          value={role}
          onChange={(value) => onChange(value === 'manager' ? 'manager' : 'worker')}
        />
        <span className={dialog.intro}>
          {role === 'worker' ? 'Runs tasks.' : `Also controls the swarm. ${describeExtraManager(managers)}`}
        </span>
      </Group>
      {role === 'manager' && <OldAddressWarning details={details} />}
    </>
  )
}

function OpenedFirewalls({ operation }: { readonly operation: Operation }) {
  const connectionId = useConnectionId()
  const detail = withoutAdvice(operation.detail, operation)
  if (operation.steps.every(({ state }) => state === 'done'))
    return (
      <StatusLabel status="ok" wrap>
        {detail}
      </StatusLabel>
    )
  return (
    <AttentionNotice
      tone="warn"
      title="Some nodes may still block the server"
      actions={<ConnectNodesButton connectionId={connectionId} size="xs" />}
    >
      {detail}. Once those nodes are connected, go back and allow the address again.
    </AttentionNotice>
  )
}

const FirewallCheck = () => <StatusLabel status="busy">Checking the nodes’ firewalls</StatusLabel>

function UnchangedFirewalls({
  ports,
  isChecking,
}: {
  readonly ports: SwarmPorts | null
  readonly isChecking: boolean
}) {
  if (isChecking) return <FirewallCheck />
  if (ports === null) return <p className={dialog.intro}>The nodes’ firewalls were not checked.</p>
  if (ports.restricted.length > 0)
    return (
      <StatusLabel status="warn" wrap>
        {ports.extraAddresses.length === 0
          ? 'The swarm ports are restricted, so a server can join only from an allowed address.'
          : `The swarm ports are restricted. Allowed to join: ${formatList(ports.extraAddresses)}.`}
      </StatusLabel>
    )
  return (
    <p className={dialog.intro}>
      {ports.unknown.length === 0
        ? 'No node’s firewall blocks the swarm ports.'
        : `Swarmdeck cannot read the firewall on ${formatNames(ports.unknown)}, which must accept the new server.`}
    </p>
  )
}
