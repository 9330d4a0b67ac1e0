// Shows an unknown host key's fingerprint. The user must verify it before trusting it.
import { Checkbox, Modal, SegmentedControl, TextInput } from '@mantine/core'
import { IconKey } from '@tabler/icons-react'
import { useQueryClient } from '@tanstack/react-query'
import { useClient } from '#api/ApiProvider.tsx'
import { keys } from '#api/queries.ts'
import { CommandLine } from '#ui/CommandLine.tsx'
import { CopyButton } from '#ui/CopyButton.tsx'
import { DialogForm } from '#ui/form/DialogForm.tsx'
import { monoText } from '#ui/form/inputProps.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import {
  compareFingerprint,
  fingerprintGroups,
  getHostKeyPath,
  formatKeyType,
  type Comparison,
} from './hostKey.ts'
import type { HostKeyDetails } from './sshErrorDetails.ts'
import dialog from './Dialog.module.css'
import classes from './HostKey.module.css'

export interface VerifyHostKeyDialogProps {
  /** The display name of the connection or node. */
  readonly name: string
  readonly hostKey: HostKeyDetails
  readonly onClose: () => void
  /**
   * Called after the host key is saved. Not needed for a saved connection, which reconnects automatically.
   */
  readonly onTrusted?: () => void
}

export function VerifyHostKeyDialog({ name, hostKey, onClose, onTrusted }: VerifyHostKeyDialogProps) {
  const client = useClient()
  const queryClient = useQueryClient()
  const form = useFormState<{ pasted: string; isCompared: boolean; remember: 'app' | 'user' }>({
    initial: { pasted: '', isCompared: false, remember: 'app' },
  })
  const { pasted, isCompared, remember } = form.values
  const { host, port, gate, fingerprint, key, keyType } = hostKey
  const comparison = compareFingerprint(fingerprint, keyType, pasted)
  const canTrust = comparison.outcome === 'agrees' || (isCompared && comparison.outcome !== 'differs')

  const trust = async () => {
    if (!canTrust) return
    await client.connections.trustHostKey({ host, port, gate, key, remember })
    void queryClient.invalidateQueries({ queryKey: keys.audits })
    onTrusted?.()
    onClose()
  }
  return (
    <Modal
      opened
      onClose={onClose}
      title={`Verify the host key of ${name}`}
      size={560}
      withCloseButton={false}
      // This dialog can open on top of another dialog.
      zIndex={300}
    >
      <DialogForm
        form={form}
        onSubmit={trust}
        onCancel={onClose}
        submitLabel="Trust this key"
        disabled={!canTrust}
        errorTitle="The key was not saved."
        note={
          <SegmentedControl
            aria-label="Where to save the key"
            {...form.field('remember')}
            data={[
              { value: 'app', label: 'Swarmdeck only' },
              { value: 'user', label: '~/.ssh/known_hosts' },
            ]}
          />
        }
      >
        <p className={`${dialog.intro} ${classes.intro}`}>
          This computer has not connected to{' '}
          <b>
            {host}:{port}
          </b>{' '}
          {gate === undefined ? '' : `(through ${gate}) `}before. Compare the host key with a source that you
          trust. Once you trust this key, Swarmdeck will reject any other key from this server.
        </p>
        <div className={classes.key}>
          <div className={classes.keyHead}>
            <IconKey size={14} stroke={1.6} aria-hidden />
            {formatKeyType(keyType)}
            <span>SHA256</span>
            <CopyButton text={fingerprint} label="Copy fingerprint" />
          </div>
          <div className={classes.groups} role="img" aria-label={`Fingerprint ${fingerprint}`}>
            {fingerprintGroups(fingerprint).map((group, index) => (
              <span key={index}>{group}</span>
            ))}
          </div>
        </div>
        <div className={classes.how}>
          <h3>How to check the fingerprint</h3>
          <p className={dialog.intro}>
            Run this on the server&apos;s console, or use the fingerprint that your provider showed when the
            server was created:
          </p>
          <CommandLine commands={`ssh-keygen -lf ${getHostKeyPath(keyType)}`} label="Fingerprint command" />
        </div>
        <TextInput label="Paste the output" {...form.text('pasted')} {...monoText} data-autofocus />
        <div className={classes.verdict} role="status">
          <ComparisonResult comparison={comparison} />
          {(comparison.outcome === 'empty' ||
            comparison.outcome === 'unreadable' ||
            comparison.outcome === 'otherKind') && (
            <Checkbox label="I compared the fingerprints" {...form.checkbox('isCompared')} />
          )}
        </div>
      </DialogForm>
    </Modal>
  )
}

function ComparisonResult({ comparison }: { readonly comparison: Comparison }) {
  switch (comparison.outcome) {
    case 'empty':
      return null
    case 'agrees':
      return (
        <StatusLabel status="ok" strong>
          The fingerprints match
        </StatusLabel>
      )
    case 'differs':
      return (
        <StatusLabel status="bad" strong>
          The fingerprints do not match. Do not trust this key: someone may be intercepting the connection.
        </StatusLabel>
      )
    case 'otherKind':
      return (
        <StatusLabel status="warn">
          You pasted the server’s {comparison.kind} fingerprint. Paste the one for the key type shown above.
        </StatusLabel>
      )
    case 'unreadable':
      return (
        <StatusLabel status="warn">
          The pasted text does not include a complete SHA256 fingerprint.
        </StatusLabel>
      )
  }
  return null
}
