// Shows the commands to run on a new server, and reports when the server has joined.
import { Button, Group, Stack } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState, type ReactNode } from 'react'
import type { ActionInput } from '#shared/actions/index.ts'
import { type JoinRole, DEFAULT_DATA_PATH_PORT } from '#shared/model/swarm/swarm.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useClusterSelect, useConnectionId } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { useSwarmDetails } from '#api/useSwarmDetails.ts'
import { CommandLine } from '#ui/CommandLine.tsx'
import { Details } from '#ui/dialog/Details.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { formatList } from '#ui/format.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { useActionDialog } from '../../actions/useActionDialog.tsx'
import { PinOffer } from '../../dataPins/PinOffer.tsx'
import { ConnectMissingNodesButton } from '../../nodeConnections/ConnectNodesButton.tsx'
import { GoneAddressWarning, OldAddressWarning } from './JoinAddressWarnings.tsx'
import { JoinCommand } from './JoinCommand.tsx'
import dialog from '#ui/form/DialogForm.module.css'
import classes from './AddNode.module.css'
import { ExportReminder } from '../../storage/ExportReminder.tsx'

interface JoinInstructionsProps {
  /** Null lists the commands of both roles. */
  readonly role: JoinRole | null
  /** The address that was just allowed, if any. */
  readonly allowedAddress: string | null
  /** Returns to the address. Null if the swarm ports are not restricted. */
  readonly onBack: (() => void) | null
  readonly onClose: () => void
  /** Shown above the commands. */
  readonly children: ReactNode
}

const ROLES = [
  { role: 'worker', label: 'Worker' },
  { role: 'manager', label: 'Manager' },
] as const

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
  // A manager is listed before it joins Raft, which fails if its own firewall blocks the other managers.
  const joined = nodes.filter(
    (node) =>
      node.state === 'ready' && !earlierIds.has(node.id) && (node.role === 'worker' || node.manager !== null),
  )
  const ufw = useQuery({
    queryKey: ['ufwCommand', connectionId, nodes.length],
    queryFn: ({ signal }) => client.nodes.ufwCommand({ connectionId }, { signal }),
    placeholderData: (previous) => previous,
  })
  const canJoin = details !== null && !details.goneAddress
  // The user may only want to copy or rotate a token.
  const isBrief = role === null && (onBack === null || !canJoin)
  const ufwStep = (
    <>
      <p>If the new server uses ufw, allow the other nodes there:</p>
      {ufw.error !== null && <ErrorNotice error={errorData(ufw.error)} />}
      <CommandLine commands={ufw.data ?? []} label="Firewall command" />
    </>
  )
  const renderCommand = (each: JoinRole) =>
    details !== null && (
      <JoinCommand
        // Remount when the token changes, so that a revealed token is hidden again.
        key={details.maskedTokens[each]}
        connectionId={connectionId}
        role={each}
        masked={details.maskedTokens[each]}
        joinAddress={details.joinAddress}
      />
    )
  const commands =
    role === null ? (
      <Stack gap="xs">
        {ROLES.map((each) => (
          <Stack key={each.role} component="section" aria-label={each.label} gap={4}>
            <Group justify="space-between">
              <b>{each.label}</b>
              <Button
                size="xs"
                variant="subtle"
                onClick={() => switchTo({ kind: 'swarm.rotateToken', role: each.role })}
              >
                Rotate…
              </Button>
            </Group>
            {renderCommand(each.role)}
          </Stack>
        ))}
        <OldAddressWarning details={details} />
      </Stack>
    ) : (
      renderCommand(role)
    )
  return (
    <div className={dialog.form}>
      {children}
      <PinOffer />
      <ExportReminder />
      {error !== null && (
        <ErrorNotice error={error} title="The join token could not be read." onRetry={retry} />
      )}
      {details === null && error === null && <LoadingRows label="Loading the join token" rows={2} />}
      <GoneAddressWarning details={details} />
      {details !== null && isBrief && commands}
      {canJoin && !isBrief && (
        <ol className={classes.steps}>
          <li>{ufwStep}</li>
          <li>
            <p>
              Run {role === null ? 'one of these commands' : 'this command'} on the new server, as root or
              with sudo:
            </p>
            {commands}
          </li>
        </ol>
      )}
      {/* Only a server that is in no swarm can time out. Without --force, a manager refuses to leave. */}
      {canJoin && joined.length === 0 && (
        <p className={dialog.intro}>
          If the join times out and the node does not appear, run <code>docker swarm leave</code> on the new
          server, because it keeps trying. Then check the firewalls, and try again.
        </p>
      )}
      <Details>
        {isBrief && <Stack gap={4}>{ufwStep}</Stack>}
        <p className={dialog.intro}>
          Any other firewall on the server or at your provider must allow 2377/tcp, 7946/tcp, 7946/udp and{' '}
          {details?.dataPathPort ?? DEFAULT_DATA_PATH_PORT}/udp between the nodes. Anyone who has the token
          and can reach a manager can join.
        </p>
        {role !== null && (
          <div>
            <Button size="xs" variant="default" onClick={() => switchTo({ kind: 'swarm.rotateToken', role })}>
              Rotate the {role} token…
            </Button>
          </div>
        )}
      </Details>
      <div className={dialog.foot}>
        <div className={classes.status} role="status">
          {joined.length === 0 && (role !== null || allowedAddress !== null) && (
            <StatusLabel status="busy">Waiting for {allowedAddress ?? 'the server'} to join</StatusLabel>
          )}
          {joined.length > 0 && (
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
            {allowedAddress === null ? 'Allow an address' : 'Back'}
          </Button>
        )}
        <Button variant={joined.length === 0 ? 'default' : 'filled'} size="md" onClick={onClose} autoFocus>
          {joined.length === 0 ? 'Close' : 'Done'}
        </Button>
      </div>
    </div>
  )
}
