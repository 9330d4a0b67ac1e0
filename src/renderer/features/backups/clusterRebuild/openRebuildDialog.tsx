import { lazy, Suspense } from 'react'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import type { RebuildPreset } from './RebuildDialog.tsx'

// Load the dialog lazily. The Overview page imports this module, and would otherwise load the backup
// destination form at startup.
const RebuildDialog = lazy(async () => ({ default: (await import('./RebuildDialog.tsx')).RebuildDialog }))

export function openRebuildDialog(connectionId: string, preset: RebuildPreset = {}): void {
  const title = preset.stack === undefined ? 'Restore a cluster' : `Restore stack ${preset.stack}`
  openDialog(
    title,
    ({ close }) => (
      <Suspense fallback={<LoadingRows label="Loading" rows={3} />}>
        <RebuildDialog connectionId={connectionId} {...preset} onClose={close} />
      </Suspense>
    ),
    680,
  )
}
