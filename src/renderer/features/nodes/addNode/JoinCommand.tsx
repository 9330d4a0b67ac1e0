// Shows a `docker swarm join` command with a masked token. The full token is fetched only to show or copy it, and
// is never cached.
import { ActionIcon, Button } from '@mantine/core'
import { IconEye, IconEyeOff } from '@tabler/icons-react'
import { useEffect, useRef, useState } from 'react'
import type { JoinRole } from '#shared/model/swarm/swarm.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { notifyError } from '#ui/notice/notifyError.ts'
import typography from '#ui/typography.module.css'
import { useDisabledReason } from '../../actions/useDisabledReason.ts'
import classes from './AddNode.module.css'

interface JoinCommandProps {
  readonly connectionId: string
  readonly role: JoinRole
  /** The join token with its middle removed, such as `SWMTKN-1-3p9k…x7q2`. */
  readonly masked: string
  readonly joinAddress: string
}

const COPIED_FEEDBACK_MS = 1500

export function JoinCommand({ connectionId, role, masked: maskedToken, joinAddress }: JoinCommandProps) {
  const client = useClient()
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
  const toggleLabel = revealedCommand === null ? 'Show the token' : 'Hide the token'
  return (
    <div className={classes.joinLine} role="group" aria-label="Join command">
      <pre className={classes.joinText}>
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
        <Button variant="default" size="xs" flex="none" onClick={copy}>
          {copied ? 'Copied' : 'Copy'}
        </Button>
      </DisabledReason>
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
