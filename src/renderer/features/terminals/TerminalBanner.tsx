// Shows a banner below a terminal's output if the shell has exited or failed, or its node is not responding.
import { Button } from '@mantine/core'
import { IconRefresh, IconTerminal2 } from '@tabler/icons-react'
import type { Terminal } from '#shared/model/containers/terminal.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { formatClock } from '#ui/format.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { notifyError } from '#ui/notice/notifyError.ts'
import { changeDock } from './dockState.ts'
import { startBufferingKeys, takeBufferedKeys } from './keyBuffer.ts'
import { terminalStatus } from './terminalStatus.ts'
import { useOpenTerminal } from './useTerminals.ts'
import classes from './Terminals.module.css'
import { ConnectNodeLink } from '../nodeConnections/ConnectNodeLink.tsx'

export function TerminalBanner({ terminal }: { readonly terminal: Terminal }) {
  const client = useClient()
  const open = useOpenTerminal()
  const { id, connectionId, state, node, nodeId, target } = terminal
  if (state.state === 'running' && state.silentSince !== undefined)
    return (
      <div className={classes.end} role="status">
        <StatusGlyph status={terminalStatus(terminal)} size={14} />
        <span className={classes.why}>
          <b>
            {node} has not responded since {formatClock(state.silentSince)}.
          </b>{' '}
          Your commands keep running, and your input will be sent if this connection recovers.
        </span>
        {/* A restart would stop the commands of this shell. */}
        <Button
          size="xs"
          variant="default"
          leftSection={<IconTerminal2 size={14} stroke={1.6} aria-hidden />}
          onClick={() => open(connectionId, target)}
        >
          Open a new shell
        </Button>
      </div>
    )
  if (state.state === 'running' || state.state === 'starting') return null
  const isLost = state.state === 'failed' && state.error.code === 'link.lost'
  const isShellMissing = state.state === 'failed' && state.error.code === 'terminal.noShell'
  const restart = () => {
    startBufferingKeys()
    client.terminals
      .restart({ id })
      .then(() => changeDock({ focus: id }))
      .catch((error: unknown) => {
        takeBufferedKeys()
        notifyError(error)
      })
  }
  return (
    <div className={classes.end} role="status">
      <StatusGlyph status={terminalStatus(terminal)} size={14} />
      <span className={classes.why}>
        {state.state === 'failed' ? (
          <>
            <b>{state.error.message}</b> {state.error.hint}
          </>
        ) : (
          <b>{state.code === null ? 'The shell exited.' : `The shell exited with code ${state.code}.`}</b>
        )}
      </span>
      {state.state === 'failed' && (
        <ConnectNodeLink
          connectionId={connectionId}
          node={{ id: nodeId, hostname: node }}
          error={state.error}
        />
      )}
      {isShellMissing && target.kind === 'task' && target.debug !== true ? (
        <Button
          size="xs"
          variant="default"
          leftSection={<IconTerminal2 size={14} stroke={1.6} aria-hidden />}
          onClick={() => open(connectionId, { ...target, debug: true })}
        >
          Open a debug shell
        </Button>
      ) : (
        <Button
          size="xs"
          variant="default"
          leftSection={<IconRefresh size={14} stroke={1.6} aria-hidden />}
          onClick={restart}
        >
          {isLost ? 'Open a new shell' : 'Start again'}
        </Button>
      )}
    </div>
  )
}
