// A button that opens the database upgrade dialog. It appears next to the error when Swarmdeck rejects an
// image update that would change a database's major version.
import { Button } from '@mantine/core'
import { z } from 'zod'
import { readDatabaseRecord } from '#shared/databases/databaseStateLabels.ts'
import type { AppErrorData } from '#shared/errors.ts'
import { serviceOf, useLiveCluster } from '#api/clusterHooks.ts'
import { openUpgrade } from './UpgradeDialog.tsx'

const upgradeDetails = z.object({ service: z.string(), image: z.string() })

interface UpgradeButtonProps {
  readonly connectionId: string
  readonly error: AppErrorData
  /** Called before the upgrade dialog opens. */
  readonly onLeave?: () => void
}

export function UpgradeButton({ connectionId, error, onLeave }: UpgradeButtonProps) {
  const state = useLiveCluster(connectionId)?.get()
  const requested = upgradeDetails.safeParse(error.details?.['raise']).data
  const service = requested === undefined || state === undefined ? null : serviceOf(state, requested.service)
  const record = service === null ? null : readDatabaseRecord(service.labels)
  if (service === null || record === null) return null
  return (
    <div>
      <Button
        variant="default"
        size="xs"
        onClick={() => {
          onLeave?.()
          openUpgrade(connectionId, { ...record, service }, requested?.image)
        }}
      >
        Upgrade…
      </Button>
    </div>
  )
}
