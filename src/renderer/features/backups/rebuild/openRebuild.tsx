import { lazy, Suspense } from 'react'
import { LoadingRows } from '../../../ui/LoadingRows.tsx'
import { openDialog } from '../../../ui/openDialog.tsx'
import type { RebuildPreset } from './RebuildDialog.tsx'

// The overview offers this dialog, and must not load the destination form at startup.
const RebuildDialog = lazy(async () => ({ default: (await import('./RebuildDialog.tsx')).RebuildDialog }))

export function openRebuild(connectionId: string, preset: RebuildPreset = {}): void {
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
