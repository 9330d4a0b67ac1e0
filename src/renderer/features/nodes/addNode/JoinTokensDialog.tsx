import { Modal } from '@mantine/core'
import { JoinWithCommand } from './JoinWithCommand.tsx'

export function JoinTokensDialog({ onClose }: { readonly onClose: () => void }) {
  return (
    <Modal opened onClose={onClose} title="Join tokens" size={780} withCloseButton={false}>
      <JoinWithCommand listsTokens onClose={onClose} />
    </Modal>
  )
}
