// Adds a node over SSH with the setup wizard, or with a join command that the user runs on the server.
import { Button, Modal, UnstyledButton } from '@mantine/core'
import { IconServer, IconTerminal2 } from '@tabler/icons-react'
import { DEMO_IS_OFFLINE } from '#shared/swarm/demoNode.ts'
import { useClusterSelect, useConnectionId } from '#api/clusterHooks.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { useDisabledReason, useGlobalRoleBlock } from '../../actions/useDisabledReason.ts'
import { useStartSetup } from '../../setup/useStartSetup.ts'
import { JoinWithCommand } from './JoinWithCommand.tsx'
import dialog from '#ui/form/DialogForm.module.css'
import classes from './AddNode.module.css'

interface AddNodeDialogProps {
  readonly usesCommand: boolean
  readonly onUseCommand: () => void
  readonly onClose: () => void
}

export function AddNodeDialog({ usesCommand, onUseCommand, onClose }: AddNodeDialogProps) {
  const connectionId = useConnectionId()
  const setup = useStartSetup()
  const blocked = useDisabledReason('admin')
  const demoBlock = useClusterSelect(({ connection }) => (connection.demo ? DEMO_IS_OFFLINE : null))
  const setupBlocked = useGlobalRoleBlock() ?? blocked ?? demoBlock
  return (
    <Modal opened onClose={onClose} title="Add a node" size={usesCommand ? 780 : 520} withCloseButton={false}>
      {usesCommand ? (
        <JoinWithCommand onClose={onClose} />
      ) : (
        <div className={dialog.form}>
          <DisabledReason reason={setupBlocked}>
            <UnstyledButton
              className={classes.choice}
              disabled={setup.busy}
              onClick={() => void setup.start(connectionId)}
              data-autofocus
            >
              <IconServer size={20} stroke={1.6} aria-hidden />
              <b>Over SSH</b>{' '}
              <span>Swarmdeck installs Docker, opens the firewalls and joins the server.</span>
            </UnstyledButton>
          </DisabledReason>
          <DisabledReason reason={blocked}>
            <UnstyledButton className={classes.choice} onClick={onUseCommand}>
              <IconTerminal2 size={20} stroke={1.6} aria-hidden />
              <b>With a join command</b> <span>You run a command on a server that has Docker.</span>
            </UnstyledButton>
          </DisabledReason>
          <div className={dialog.foot}>
            <span className={dialog.note} />
            <Button variant="default" size="md" onClick={onClose}>
              Cancel
            </Button>
          </div>
        </div>
      )}
    </Modal>
  )
}
