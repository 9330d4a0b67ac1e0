import { type Service } from '#shared/model/swarm/service.ts'
import { address } from '#api/pageUrls.ts'
import { DetailHeader } from '#ui/page/DetailHeader.tsx'
import { Pill } from '#ui/status/Pill.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { serviceStatus } from '#ui/status/status.ts'
import { usePageShortcuts } from '#ui/navigation/usePageShortcuts.ts'
import { ServiceTerminalButton } from '../terminals/TerminalButton.tsx'
import { useServiceShortcuts } from './useServiceShortcuts.ts'
import { HeaderActions } from '#ui/page/ObjectActions.tsx'
import { useIsMoving, useServiceActions } from './useServiceActions.ts'

export interface ServiceHeaderProps {
  readonly service: Service
  readonly connectionId: string
}

export function ServiceHeader({ service, connectionId }: ServiceHeaderProps) {
  const isMoving = useIsMoving(service)
  const actions = useServiceActions(service)
  const handleKey = useServiceShortcuts()
  usePageShortcuts(isMoving ? ['l', 't'] : ['l', 's', 't', 'r', 'e'], (key) => handleKey(key, service))
  const { status, word } = isMoving ? ({ status: 'busy', word: 'Moving' } as const) : serviceStatus(service)
  // The time at which the crash loop or the update started, if known.
  const since = service.crashLoop?.since ?? (status === 'busy' ? service.update.startedAt : null)
  return (
    <DetailHeader
      crumb={{ label: 'Services', to: address.services(connectionId) }}
      title={service.name}
      pill={<Pill status={status}>{word}</Pill>}
      note={since === null || isMoving ? undefined : <RelativeTime at={since} prefix="for" />}
      actions={
        <HeaderActions name={service.name} actions={actions}>
          <ServiceTerminalButton serviceId={service.id} />
        </HeaderActions>
      }
    />
  )
}
