// Shows the commands to run on a new server, and reports when the server has joined.
import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState, type ReactNode } from 'react'
import type { ActionInput } from '../../../../shared/actions/index.ts'
import { type JoinRole, DEFAULT_DATA_PATH_PORT } from '../../../../shared/model/swarm/swarm.ts'
import { useClient } from '../../../api/ApiProvider.tsx'
import { useClusterSelect, useConnectionId } from '../../../api/clusterHooks.ts'
import { errorData } from '../../../api/keepStreamOpen.ts'
import { useSwarmDetails } from '../../../api/useSwarmDetails.ts'
import { CommandLine } from '../../../ui/CommandLine.tsx'
import { Details } from '../../../ui/dialog/Details.tsx'
import { ErrorNotice } from '../../../ui/notice/ErrorNotice.tsx'
import { formatList } from '../../../ui/format.ts'
import { LoadingRows } from '../../../ui/page/LoadingRows.tsx'
import { StatusLabel } from '../../../ui/status/StatusLabel.tsx'
import { useActionDialog } from '../../actions/useActionDialog.tsx'
import { PinOffer } from '../../dataPins/PinOffer.tsx'
import { ConnectMissingNodesButton } from '../../nodeConnections/ConnectNodesButton.tsx'
import { GoneAddressWarning } from './JoinAddressWarnings.tsx'
import { JoinCommand } from './JoinCommand.tsx'
import dialog from '../../../ui/form/DialogForm.module.css'
import classes from './AddNode.module.css'

interface JoinInstructionsProps {
  readonly role: JoinRole
  /** The address that was just allowed, if any. */
  readonly allowedAddress: string | null
  readonly onBack: (() => void) | null
  readonly onClose: () => void
  /** Shown above the commands. */
  readonly children: ReactNode
}

export function JoinInstructions({ role, allowedAddress, onBack, onClose, children }: JoinInstructionsProps) {
  const client = useClient()
  const connectionId = useConnectionId()
  const act = useActionDialog()
  const switchTo = (action: ActionInput) => {
    onClose()
    act(action)
  }
  const { details, error, retry } = useSwarmDetails(connectionId)
  const nodes = useClusterSelect((state) => state.nodes)
  const [earlierIds] = useState(() => new Set(nodes.map(({ id }) => id)))
  const joined = nodes.filter(({ id, state }) => state === 'ready' && !earlierIds.has(id))
  const ufw = useQuery({
    queryKey: ['ufwCommand', connectionId, nodes.length],
    queryFn: ({ signal }) => client.nodes.ufwCommand({ connectionId }, { signal }),
    placeholderData: (previous) => previous,
  })
  return (
    <div className={dialog.form}>
      {children}
      <PinOffer />
      {error !== null && (
        <ErrorNotice error={error} title="The join token could not be read." onRetry={retry} />
      )}
      {details === null && error === null && <LoadingRows label="Loading the join token" rows={2} />}
      <GoneAddressWarning details={details} />
      {details !== null && !details.goneAddress && (
        <ol className={classes.steps}>
          <li>
            <p>If the new server uses ufw, allow the other nodes there:</p>
            {ufw.error !== null && <ErrorNotice error={errorData(ufw.error)} />}
            <CommandLine commands={ufw.data ?? []} label="Firewall command" />
          </li>
          <li>
            <p>Run this command on the new server, as root or with sudo:</p>
            <JoinCommand
              // Remount when the token changes, so that a revealed token is hidden again.
              key={details.maskedTokens[role]}
              connectionId={connectionId}
              role={role}
              masked={details.maskedTokens[role]}
              joinAddress={details.joinAddress}
            />
          </li>
        </ol>
      )}
      <Details>
        <p className={dialog.intro}>
          Any other firewall on the server or at your provider must allow 2377/tcp, 7946/tcp, 7946/udp and{' '}
          {details?.dataPathPort ?? DEFAULT_DATA_PATH_PORT}/udp between the nodes. Anyone who has the token
          and can reach a manager can join.
        </p>
        <div>
          <Button size="xs" variant="default" onClick={() => switchTo({ kind: 'swarm.rotateToken', role })}>
            Rotate the {role} token…
          </Button>
        </div>
      </Details>
      <div className={dialog.foot}>
        <div className={classes.status} role="status">
          {joined.length === 0 ? (
            <StatusLabel status="busy">Waiting for {allowedAddress ?? 'the server'} to join</StatusLabel>
          ) : (
            <StatusLabel status="ok" strong wrap>
              {formatList(joined.map(({ hostname }) => hostname))} joined the swarm
            </StatusLabel>
          )}
        </div>
        {joined.length > 0 && <ConnectMissingNodesButton connectionId={connectionId} size="md" />}
        {joined.length === 0 && allowedAddress !== null && (
          <Button
            variant="subtle"
            size="md"
            onClick={() => switchTo({ kind: 'cluster.revokeAddress', address: allowedAddress })}
          >
            Remove address…
          </Button>
        )}
        {joined.length === 0 && onBack !== null && (
          <Button variant="default" size="md" onClick={onBack}>
            Back
          </Button>
        )}
        <Button variant={joined.length === 0 ? 'default' : 'filled'} size="md" onClick={onClose}>
          {joined.length === 0 ? 'Close' : 'Done'}
        </Button>
      </div>
    </div>
  )
}
