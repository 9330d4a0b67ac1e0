// Column definitions for the service tables on the Services page and the stack detail page.
import type { Service } from '#shared/model/swarm/service.ts'
import { address } from '#api/pageUrls.ts'
import type { ThrottledMetrics } from '#api/useMetrics.ts'
import { Dash } from '#ui/Dash.tsx'
import { ImageName, imageLength } from '#ui/ImageName.tsx'
import { Logo } from '#ui/logo/Logo.tsx'
import { findMainImage } from '#ui/logo/logos.ts'
import { ObjectName } from '#ui/ObjectName.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { serviceStatus } from '#ui/status/status.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import type { Column, RowReason } from '#ui/table/column.ts'
import { RowLink } from '#ui/table/RowLink.tsx'
import { servicesLoadColumns } from '../metrics/metricColumns.tsx'
import { RestartCount } from './RestartCount.tsx'
import { ServiceReplicas } from './ServiceReplicas.tsx'
import { formatMode, formatPortList, getScaleDisabledReason } from './serviceHelpers.ts'
import classes from './ServicesPage.module.css'
import { createStackColumn } from '#ui/table/stackColumn.tsx'

/** The order of statuses in filters and when sorting. Statuses that need attention come first. */
export const statusOrder = [
  'Down',
  'Crash looping',
  'Failed',
  'Degraded',
  'Paused',
  'Starting',
  'Updating',
  'Rolling back',
  'Running',
  'Waiting',
  'Complete',
  'Stopped',
] as const

const toServiceList = (service: Service): readonly Service[] => [service]

/**
 * @param withStack Whether to include the Stack column.
 * @param sortMetrics The metrics used to sort rows by CPU or memory usage.
 * @param onScale Called when the user clicks a replica count. If omitted, the count is not clickable.
 */
export function serviceColumns(
  connectionId: string,
  withStack: boolean,
  sortMetrics: ThrottledMetrics,
  onScale?: (service: Service) => void,
): readonly Column<Service>[] {
  const columns: readonly Column<Service>[] = [
    {
      id: 'status',
      label: 'Status',
      width: 124,
      hideable: false,
      sortBy: (service) => statusRank(serviceStatus(service).word),
      text: (service) => serviceStatus(service).word,
      cell: (service) => {
        const { status, word } = serviceStatus(service)
        return <StatusLabel status={status}>{word}</StatusLabel>
      },
    },
    {
      id: 'name',
      label: 'Name',
      width: 190,
      characters: (service) => service.name.length + 3,
      hideable: false,
      sortBy: (service) => service.name,
      text: ({ labels, constraints, data }) =>
        [...Object.entries(labels).map((label) => label.join('=')), ...constraints, ...data.written].join(
          ' ',
        ),
      cell: (service) => (
        <RowLink to={address.service(connectionId, service.name)} title={service.name}>
          <Logo image={findMainImage([service])} />
          <ObjectName name={service.name} stack={withStack ? service.stack : null} />
        </RowLink>
      ),
    },
    {
      id: 'replicas',
      label: 'Replicas',
      width: 130,
      sortBy: (service) => service.desired,
      cell: (service) =>
        onScale === undefined || getScaleDisabledReason(service) !== null ? (
          <ServiceReplicas service={service} />
        ) : (
          <button
            type="button"
            className={classes.scale}
            aria-label={`Scale ${service.name}, ${service.running}/${service.desired} running`}
            data-tip="Scale"
            tabIndex={-1}
            onClick={() => onScale(service)}
          >
            <ServiceReplicas service={service} />
          </button>
        ),
    },
    ...servicesLoadColumns(toServiceList, sortMetrics),
    {
      id: 'restarts',
      label: 'Restarts',
      width: 72,
      priority: 2,
      align: 'right',
      sortBy: (service) => service.restarts,
      text: (service) => String(service.restarts),
      cell: (service) => <RestartCount count={service.restarts} isAtLeast={service.restartsAtLeast} />,
    },
    {
      id: 'image',
      label: 'Image',
      width: 190,
      priority: 1,
      characters: (service) => imageLength(service.image),
      sortBy: (service) => service.image,
      text: (service) => service.image,
      cell: (service) => <ImageName image={service.image} isShort />,
    },
    {
      id: 'mode',
      label: 'Mode',
      width: 70,
      priority: 4,
      sortBy: (service) => formatMode(service.mode),
      text: (service) => formatMode(service.mode),
      cell: (service) => formatMode(service.mode),
    },
    {
      id: 'ports',
      label: 'Ports',
      width: 80,
      characters: (service) => formatPortList(service.ports).length,
      priority: 3,
      sortBy: (service) => service.ports[0]?.published ?? null,
      text: (service) => formatPortList(service.ports),
      cell: (service) => formatPortList(service.ports) || <Dash label="no ports" />,
    },
    createStackColumn(connectionId, (service) => service.stack, { width: 90, priority: 5 }),
    {
      id: 'updated',
      label: 'Updated',
      width: 74,
      priority: 2,
      align: 'right',
      sortBy: (service) => -Date.parse(service.updatedAt),
      cell: (service) => <RelativeTime at={service.updatedAt} />,
    },
  ]
  return withStack ? columns : columns.filter((column) => column.id !== 'stack')
}

/** The explanation shown below the row of an unhealthy service. */
export function serviceReason(connectionId: string, service: Service): RowReason | null {
  const { status } = serviceStatus(service)
  if (service.reason === null || (status !== 'warn' && status !== 'bad' && status !== 'hold')) return null
  return {
    status,
    text: service.reason.plain,
    link: <RowLink to={address.service(connectionId, service.name)}>Why?</RowLink>,
  }
}

const statusRank = (word: string): number => statusOrder.findIndex((each) => each === word)
