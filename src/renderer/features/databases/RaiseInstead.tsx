// Where a change of image is refused for a database's major version: the button that leads to the action for it.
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
  /** Before the other dialog opens. */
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
        Raise version…
      </Button>
    </div>
  )
}
