import { Button, Group, Modal, Stack } from '@mantine/core'
import { Link } from 'react-router'
import { useConnectionId } from '../../../api/clusterHooks.ts'
import { address } from '../../../api/pageUrls.ts'
import { useSwarmDetails } from '../../../api/useSwarmDetails.ts'
import { ErrorNotice } from '../../../ui/notice/ErrorNotice.tsx'
import { LoadingRows } from '../../../ui/page/LoadingRows.tsx'
import { useActionDialog } from '../../actions/useActionDialog.tsx'
import { GoneAddressWarning, OldAddressWarning } from './JoinAddressWarnings.tsx'
import { JoinCommand } from './JoinCommand.tsx'
import dialog from '../../../ui/form/DialogForm.module.css'

const roles = [
  { role: 'worker', label: 'Worker' },
  { role: 'manager', label: 'Manager' },
] as const

export function JoinTokensDialog({ onClose }: { readonly onClose: () => void }) {
  const connectionId = useConnectionId()
  const act = useActionDialog()
  const { details, error, retry } = useSwarmDetails(connectionId)
  return (
    <Modal opened onClose={onClose} title="Join tokens" size={780} withCloseButton={false}>
      <div className={dialog.form}>
        {error !== null && (
          <ErrorNotice error={error} title="The join tokens could not be read." onRetry={retry} />
        )}
        {details === null && error === null && <LoadingRows label="Loading the join tokens" rows={4} />}
        <GoneAddressWarning details={details} />
        {details !== null &&
          roles.map(({ role, label }) => (
            <Stack key={role} component="section" aria-label={label} gap="xs">
              <Group justify="space-between">
                <b>{label}</b>
                <Button
                  size="xs"
                  variant="subtle"
                  onClick={() => {
                    onClose()
                    act({ kind: 'swarm.rotateToken', role })
                  }}
                >
                  Rotate…
                </Button>
              </Group>
              <JoinCommand
                key={details.maskedTokens[role]}
                connectionId={connectionId}
                role={role}
                masked={details.maskedTokens[role]}
                joinAddress={details.joinAddress}
              />
            </Stack>
          ))}
        <OldAddressWarning details={details} />
        <div className={dialog.foot}>
          <span className={dialog.note}>
            If the swarm ports are restricted,{' '}
            <Link to={address.addNode(connectionId, 'command')} onClick={onClose}>
              allow the new server
            </Link>{' '}
            first.
          </span>
          <Button variant="default" size="md" onClick={onClose} data-autofocus>
            Close
          </Button>
        </div>
      </div>
    </Modal>
  )
}
