// Offers the upgrade dialog when an image change is rejected because it would change a database's major version.
import { Button } from '@mantine/core'
import { z } from 'zod'
import { databaseIn } from '../../../shared/databases/databaseRecord.ts'
import type { AppErrorData } from '../../../shared/errors.ts'
import { serviceOf, useLiveCluster } from '../../api/cluster.ts'
import { openRaise } from './RaiseDialog.tsx'

const raise = z.object({ service: z.string(), image: z.string() })

interface RaiseInsteadProps {
  readonly connectionId: string
  readonly refusal: AppErrorData
  /** Called before the upgrade dialog opens. */
  readonly onLeave?: () => void
}

export function RaiseInstead({ connectionId, refusal, onLeave }: RaiseInsteadProps) {
  const picture = useLiveCluster(connectionId)?.get()
  const wanted = raise.safeParse(refusal.details?.['raise']).data
  const service = wanted === undefined || picture === undefined ? null : serviceOf(picture, wanted.service)
  const record = service === null ? null : databaseIn(service.labels)
  if (service === null || record === null) return null
  return (
    <div>
      <Button
        variant="default"
        size="xs"
        onClick={() => {
          onLeave?.()
          openRaise(connectionId, { ...record, service }, wanted?.image)
        }}
      >
        Upgrade…
      </Button>
    </div>
  )
}
