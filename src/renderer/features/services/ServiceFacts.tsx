import { Link } from 'react-router'
import { isJob, type Service } from '#shared/model/swarm/service.ts'
import { describeConstraints } from '#shared/swarm/imageConstraint.ts'
import { address } from '#api/pageUrls.ts'
import { SummaryBar } from '#ui/page/SummaryBar.tsx'
import { formatPlural } from '#ui/format.ts'
import { ImageName, RevisionsContext } from '#ui/ImageName.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { PortLinks } from './PortLinks.tsx'
import { RestartCount } from './RestartCount.tsx'
import { ServiceReplicas } from './ServiceReplicas.tsx'
import { describeMode } from './serviceHelpers.ts'
import { useReleases } from './useReleases.ts'
import { siteFacts } from '../siteChecks/SiteList.tsx'
import { useSites } from '../siteChecks/useSites.ts'

export interface ServiceFactsProps {
  readonly service: Service
  readonly connectionId: string
}

export function ServiceFacts({ service, connectionId }: ServiceFactsProps) {
  const { stack, ports, constraints } = service
  const isRolledBack = service.update.state === 'rollback_completed'
  const sites = useSites([service])
  const releases = useReleases(connectionId, service)
  return (
    <SummaryBar
      facts={[
        { label: isJob(service) ? 'Job' : 'Replicas', value: <ServiceReplicas service={service} /> },
        ...(service.restarts === 0
          ? []
          : [
              {
                label: 'Restarts',
                value: <RestartCount count={service.restarts} isAtLeast={service.restartsAtLeast} />,
              },
            ]),
        {
          label: 'Image',
          value: (
            <RevisionsContext value={releases}>
              <ImageName image={service.image} />
            </RevisionsContext>
          ),
        },
        ...(stack === null
          ? []
          : [{ label: 'Stack', value: <Link to={address.stack(connectionId, stack)}>{stack}</Link> }]),
        { label: 'Mode', value: describeMode(service.mode) },
        ...(constraints.length === 0
          ? []
          : [
              {
                label: 'Placement',
                value: (
                  <span title={constraints.join('\n')}>
                    {constraints.length === 1
                      ? describeConstraints(constraints)[0]
                      : formatPlural(constraints.length, 'constraint')}
                  </span>
                ),
              },
            ]),
        ...siteFacts(sites),
        ...(ports.length === 0 ? [] : [{ label: 'Ports', value: <PortLinks services={[service]} /> }]),
        {
          label: isRolledBack ? 'Rolled back' : 'Updated',
          value: <RelativeTime at={service.updatedAt} suffix="ago" />,
        },
      ]}
    />
  )
}
