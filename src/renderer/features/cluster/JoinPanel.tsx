// Shows the `docker swarm join` commands for workers and managers with masked tokens, and links to the setup
// wizard.
import { ActionIcon, Button } from '@mantine/core'
import { IconEye, IconEyeOff, IconRotateClockwise2 } from '@tabler/icons-react'
import { useEffect, useRef, useState } from 'react'
import type { JoinRole, SwarmDetails } from '../../../shared/model/swarm.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { useClusterSelect } from '../../api/clusterHooks.ts'
import { DisabledReason } from '../../ui/DisabledReason.tsx'
import { LoadingRows } from '../../ui/LoadingRows.tsx'
import { Panel } from '../../ui/Panel.tsx'
import typography from '../../ui/typography.module.css'
import { ActionButton } from '../actions/ActionButton.tsx'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { notifyError } from '../../ui/notifyError.ts'
import { AddMachinesButton } from '../setup/AddMachinesButton.tsx'
import classes from './Cluster.module.css'

export interface JoinPanelProps {
  readonly connectionId: string
  readonly details: SwarmDetails | null
}

export function JoinPanel({ connectionId, details }: JoinPanelProps) {
  const managers = useClusterSelect(({ nodes }) => nodes.filter((node) => node.manager !== null).length)
  const port = details?.joinAddress.split(':').at(-1) ?? '2377'
  const advice = describeExtraManager(managers)
  return (
    <Panel
      title="Join this swarm"
      count={`Anyone who has a token and can reach port ${port} can join`}
      flush
      action={
        <AddMachinesButton connectionId={connectionId} size="xs">
          Add servers…
        </AddMachinesButton>
      }
    >
      {details === null ? (
        <LoadingRows label="Loading join tokens" rows={2} />
      ) : details.goneAddress ? (
        <p className={classes.blocked}>
          Nodes cannot join through the old address {details.goneAddress.old}. Update the address of{' '}
          {details.goneAddress.name} first.
        </p>
      ) : (
        <>
          <JoinCommand
            // Remount when the token changes, so that a revealed token is hidden again.
            key={`worker ${details.maskedTokens.worker}`}
            connectionId={connectionId}
            role="worker"
            description="runs tasks and receives only the secrets that those tasks use"
            masked={details.maskedTokens.worker}
            joinAddress={details.joinAddress}
          />
          <JoinCommand
            key={`manager ${details.maskedTokens.manager}`}
            connectionId={connectionId}
            role="manager"
            description={
              details.oldAddress === null
                ? `can read and change everything${advice === '' ? '' : `; ${advice}`}`
                : `do not use yet: a new manager would be unable to reach ${details.oldAddress.name}, and quorum would be lost`
            }
            masked={details.maskedTokens.manager}
            joinAddress={details.joinAddress}
          />
          <div className={classes.join}>
            <div className={classes.joinHead}>
              <span className={classes.joinDescription}>
                If the swarm ports are restricted, allow the new server’s address through the firewall before
                you run a join command. “Add servers” does this for you.
              </span>
              <ActionButton size="xs" action={{ kind: 'cluster.restrictPorts' }}>
                Restrict swarm ports…
              </ActionButton>
              <ActionButton size="xs" action={{ kind: 'cluster.unrestrictPorts' }}>
                Remove restriction…
              </ActionButton>
            </div>
          </div>
        </>
      )}
    </Panel>
  )
}

export const toleratedFailures = (managers: number): number => Math.floor((managers - 1) / 2)

/** Formats a number as an English ordinal, such as `1st`, `2nd` or `11th`. */
export function formatOrdinal(count: number): string {
  const tens = count % 100
  const suffix =
    tens >= 11 && tens <= 13
      ? 'th'
      : count % 10 === 1
        ? 'st'
        : count % 10 === 2
          ? 'nd'
          : count % 10 === 3
            ? 'rd'
            : 'th'
  return `${count}${suffix}`
}

/** Describes how adding a manager affects fault tolerance. Returns an empty string until managers have loaded. */
export function describeExtraManager(managers: number): string {
  if (managers < 1) return ''
  const next = managers + 1
  if (next > 7) return 'more than 7 managers add little fault tolerance and slow down every change'
  if (toleratedFailures(next) === toleratedFailures(managers))
    return `a ${formatOrdinal(next)} manager adds no fault tolerance, so aim for ${next + 1}`
  const tolerated = toleratedFailures(next)
  return `with a ${formatOrdinal(next)} manager, the swarm can tolerate ${tolerated} manager ${tolerated === 1 ? 'failure' : 'failures'}`
}

// The full token is fetched only to show or copy it, and is never cached.

interface JoinCommandProps {
  readonly connectionId: string
  readonly role: JoinRole
  readonly description: string
  /** The join token with its middle removed, such as `SWMTKN-1-3p9k…x7q2`. */
  readonly masked: string
  readonly joinAddress: string
}

const roleLabels: Readonly<Record<JoinRole, string>> = { worker: 'Worker', manager: 'Manager' }
const COPIED_FEEDBACK_MS = 1500

function JoinCommand({
  connectionId,
  role,
  description,
  masked: maskedToken,
  joinAddress,
}: JoinCommandProps) {
  const client = useClient()
  const act = useActionDialog()
  const blocked = useDisabledReason('admin')
  const [revealedCommand, setRevealedCommand] = useState<string | null>(null)
  const [copied, setCopied] = useState(false)
  const unmount = useRef<AbortController | null>(null)
  useEffect(() => {
    const stop = new AbortController()
    unmount.current = stop
    return () => stop.abort()
  }, [])
  useEffect(() => {
    if (!copied) return undefined
    const timer = setTimeout(() => setCopied(false), COPIED_FEEDBACK_MS)
    return () => clearTimeout(timer)
  }, [copied])

  /** Fetches the join command with the full token. Calls `handle` only if the component is still mounted. */
  const withCommand = async (handle: (line: string) => Promise<void> | void) => {
    const signal = unmount.current?.signal
    try {
      const { command } = await client.swarm.joinToken(
        { connectionId, role },
        signal === undefined ? {} : { signal },
      )
      if (signal?.aborted !== true) await handle(command)
    } catch (error) {
      if (signal?.aborted !== true) notifyError(error)
    }
  }
  const reveal = () =>
    revealedCommand === null ? void withCommand(setRevealedCommand) : setRevealedCommand(null)
  const copy = () =>
    void withCommand(async (line) => {
      await navigator.clipboard.writeText(line)
      setCopied(true)
    })
  const name = roleLabels[role]
  const toggleLabel = revealedCommand === null ? `Show the ${role} token` : `Hide the ${role} token`
  return (
    <div className={classes.join} role="group" aria-label={`${name} join command`}>
      <div className={classes.joinHead}>
        <b>{name}</b>
        <span className={classes.joinDescription}>{description}</span>
        <DisabledReason reason={blocked}>
          <Button
            variant="subtle"
            color="gray"
            size="xs"
            aria-label={`Rotate the ${role} token…`}
            leftSection={<IconRotateClockwise2 size={14} stroke={1.6} aria-hidden />}
            onClick={() => act({ kind: 'swarm.rotateToken', role })}
          >
            Rotate…
          </Button>
        </DisabledReason>
      </div>
      <div className={classes.joinLine}>
        <pre
          tabIndex={0}
          className={classes.joinText}
          data-whole={revealedCommand !== null || undefined}
          aria-label={`${name} join command`}
        >
          {revealedCommand ?? <MaskedCommand masked={maskedToken} joinAddress={joinAddress} />}
        </pre>
        <DisabledReason reason={blocked}>
          <ActionIcon
            size="xs"
            aria-label={toggleLabel}
            aria-pressed={revealedCommand !== null}
            title={toggleLabel}
            onClick={reveal}
          >
            {revealedCommand === null ? (
              <IconEye size={15} stroke={1.6} aria-hidden />
            ) : (
              <IconEyeOff size={15} stroke={1.6} aria-hidden />
            )}
          </ActionIcon>
        </DisabledReason>
        <DisabledReason reason={blocked}>
          <Button
            size="xs"
            variant="default"
            className={classes.joinCopy ?? ''}
            aria-label={`${copied ? 'Copied' : 'Copy'} for ${role}s`}
            onClick={copy}
          >
            {copied ? 'Copied' : 'Copy'}
          </Button>
        </DisabledReason>
      </div>
    </div>
  )
}

function MaskedCommand({
  masked: maskedToken,
  joinAddress,
}: Pick<JoinCommandProps, 'masked' | 'joinAddress'>) {
  const [before = '', after = ''] = maskedToken.split('…', 2)
  return (
    <>
      docker swarm join --token {before}
      <span className={typography.faint} aria-label="masked" role="img">
        {'•'.repeat(16)}
      </span>
      {after} {joinAddress}
    </>
  )
}
