// Warns that a server's SSH host key has changed. There is deliberately no button to accept the new key, so
// the user must remove the old key with the command shown.
import { Button } from '@mantine/core'
import type { AppErrorData } from '#shared/errors.ts'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { Fixes } from '#ui/notice/Fixes.tsx'
import type { Connection } from '#shared/model/connection.ts'
import { CommandLine } from '#ui/CommandLine.tsx'
import { CopyButton } from '#ui/CopyButton.tsx'
import { errorReport } from '#ui/notice/ErrorNotice.tsx'
import { DescriptionList } from '#ui/DescriptionList.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import type { HostKeyDetails } from './sshErrorDetails.ts'
import { getHostKeyPath, formatKeyType } from './hostKey.ts'
import classes from './HostKey.module.css'

export interface HostKeyChangedProps {
  readonly connection: Connection
  readonly error: AppErrorData
  readonly hostKey: HostKeyDetails
  readonly onRetry: () => void
}

export function HostKeyChanged(props: HostKeyChangedProps) {
  return (
    <div role="alert" data-code={props.error.code}>
      <Panel
        title={
          <span className={classes.blocked}>
            <StatusGlyph status="bad" size={16} /> {formatTitle(props)}
          </span>
        }
      >
        <HostKeyAdvice {...props} />
      </Panel>
    </div>
  )
}

export function openHostKeyChanged(props: HostKeyChangedProps): void {
  const retry = (close: () => void) => {
    close()
    props.onRetry()
  }
  openDialog(
    formatTitle(props),
    ({ close }) => <HostKeyAdvice {...props} onRetry={() => retry(close)} onClose={close} />,
    640,
  )
}

const formatTitle = ({ connection }: HostKeyChangedProps) => `The host key of ${connection.name} changed`

function HostKeyAdvice({
  error,
  hostKey,
  onRetry,
  onClose,
}: HostKeyChangedProps & { readonly onClose?: () => void }) {
  const { host, port, fingerprint, keyType, places } = hostKey
  return (
    <div className={classes.stack}>
      <p>{error.message}</p>
      <DescriptionList
        facts={[
          { label: 'Host', value: <code>{`${host}:${port}`}</code> },
          { label: `New key (${formatKeyType(keyType)})`, value: <code>{fingerprint}</code> },
          {
            label: 'Location of old key',
            value: places.length === 0 ? 'the settings of this connection' : <code>{places.join(', ')}</code>,
          },
        ]}
      />
      <p>
        Swarmdeck will not connect until this is resolved. Ask the server’s administrator whether the server
        was reinstalled, and check the key on the server’s console:
      </p>
      <CommandLine commands={`ssh-keygen -lf ${getHostKeyPath(keyType)}`} label="Fingerprint command" />
      <p>{error.hint}</p>
      <Fixes fixes={error.fixes} />
      <div className={classes.actions}>
        <Button size="xs" variant="default" onClick={onRetry}>
          Try again
        </Button>
        <CopyButton text={errorReport(error)} label="Copy details" variant="text" />
        {onClose && (
          <Button size="xs" variant="default" ml="auto" onClick={onClose}>
            Close
          </Button>
        )}
      </div>
    </div>
  )
}
