// Renders the dialogs that `openDialog` opens. It must be inside the router, because dialogs contain links.
import { ModalsProvider } from '@mantine/modals'
import type { ReactNode } from 'react'
import { ActionDialogContext } from '../actions/useActionDialog.tsx'
import { SelectedActionDialog } from './SelectedActionDialog.tsx'

export function DialogProvider({ children }: { readonly children: ReactNode }) {
  return (
    <ActionDialogContext value={SelectedActionDialog}>
      <ModalsProvider>{children}</ModalsProvider>
    </ActionDialogContext>
  )
}
