// A standalone confirmation dialog. To confirm a cluster action, use `useActionDialog` instead.
import { Modal } from '@mantine/core'
import { ConfirmForm, type ConfirmFormProps } from './ConfirmForm.tsx'

export interface ConfirmDialogProps extends ConfirmFormProps {
  readonly opened: boolean
  /** A question or a statement, as in `Demote node3 to worker?` */
  readonly title: string
  readonly size?: number
}

export function ConfirmDialog({ opened, title, size = 520, ...form }: ConfirmDialogProps) {
  return (
    <Modal opened={opened} onClose={form.onClose} title={title} size={size} withCloseButton={false}>
      <ConfirmForm {...form} />
    </Modal>
  )
}
