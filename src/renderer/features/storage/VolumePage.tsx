// A volume's details: its nodes and options, the services that use it, failed mounts and its files.
import { Button } from '@mantine/core'
import { useState } from 'react'
import { Link, useParams } from 'react-router'
import type { Volume } from '#shared/model/data/volume.ts'
import { address } from '#api/pageUrls.ts'
import { useClusterSelect, useConnectionId } from '#api/clusterHooks.ts'
import { Dash } from '#ui/Dash.tsx'
import { DetailHeader } from '#ui/page/DetailHeader.tsx'
import { DetailPage, DetailTabs } from '#ui/page/DetailPage.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { SummaryBar } from '#ui/page/SummaryBar.tsx'
import { Page } from '#ui/page/Page.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { Pill } from '#ui/status/Pill.tsx'
import { SimpleTable } from '#ui/table/SimpleTable.tsx'
import type { PaneProps } from '#ui/table/DataTable.tsx'
import { DetailsPaneLayout } from '#ui/table/DetailsPaneLayout.tsx'
import { formatPlural } from '#ui/format.ts'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { NotFound } from '#ui/page/NotFound.tsx'
import typography from '#ui/typography.module.css'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { FailedMounts } from './FailedMounts.tsx'
import { MountDialog } from './MountDialog.tsx'
import { UnreachableNodesNotice } from '../nodeConnections/UnreachableNodesNotice.tsx'
import { formatReadProgress } from '../nodeConnections/nodeHelpers.ts'
import classes from './Storage.module.css'
import { VolumeFiles } from './VolumeFiles.tsx'
import { VolumeOnNodes, type VolumeOnNodesProps } from './VolumeOnNodes.tsx'
import { useVolumes } from './useVolumes.ts'
import {
  formatVolumeKind,
  getScanState,
  getVolumeSource,
  volumeStatus,
  type ScanState,
} from './volumeLabels.ts'
import { HeaderActions } from '#ui/page/ObjectActions.tsx'
import { useVolumeActions } from './useVolumeActions.tsx'

export function VolumePage() {
  const { volume: name = '', tab } = useParams()
  const connectionId = useConnectionId()
  const [measureSizes, setMeasureSizes] = useState(false)
  const { reading, isReading, error, refresh } = useVolumes(connectionId, measureSizes)
  const volume = reading?.volumes.find((each) => each.name === name)
  if (volume === undefined && reading?.ended === true) {
    return (
      <Page scrolls>
        <NotFound
          kind="volume"
          reference={name}
          list={{ to: address.storage(connectionId), name: 'volumes' }}
        >
          No reachable node has this volume, and no service mounts it. It may have been removed.
        </NotFound>
        <UnreachableNodesNotice
          connectionId={connectionId}
          nodes={reading.nodes}
          subject="volumes"
          onRetry={refresh}
        />
      </Page>
    )
  }
  if (volume === undefined) {
    return (
      <DetailPage
        scrolls
        head={<DetailHeader crumb={{ label: 'Storage', to: address.storage(connectionId) }} title={name} />}
        loading={formatReadProgress(reading?.nodes ?? [])}
        error={reading === null ? error : null}
        errorTitle="The volumes could not be read."
        onRetry={refresh}
      >
        {reading !== null && (
          <UnreachableNodesNotice
            connectionId={connectionId}
            nodes={reading.nodes}
            subject="volumes"
            onRetry={refresh}
          />
        )}
      </DetailPage>
    )
  }
  return (
    <DetailPage
      head={<VolumeHeader connectionId={connectionId} volume={volume} scan={getScanState(reading)} />}
    >
      {reading !== null && (
        <UnreachableNodesNotice
          connectionId={connectionId}
          nodes={reading.nodes}
          subject="volumes"
          onRetry={refresh}
        />
      )}
      <Facts volume={volume} scan={getScanState(reading)} />
      <DetailTabs
        current={tab === 'files' ? tab : 'details'}
        href={(id) => (id === 'files' ? address.volumeFiles : address.volume)(connectionId, name)}
        tabs={[
          {
            id: 'details',
            label: 'Details',
            content: (
              <div className={classes.details}>
                <VolumeDetails
                  connectionId={connectionId}
                  volume={volume}
                  isComplete={reading?.ended ?? false}
                  isMeasuring={measureSizes && isReading}
                  onMeasure={() => (measureSizes ? refresh() : setMeasureSizes(true))}
                />
              </div>
            ),
          },
          {
            id: 'files',
            label: 'Files',
            content: <VolumeFiles volume={volume} isComplete={reading?.ended ?? false} />,
          },
        ]}
      />
    </DetailPage>
  )
}

/** Shows a volume's details in the side pane of the volume list. */
export function VolumePane({ row, isBeside, onClose }: PaneProps<Volume>) {
  const connectionId = useConnectionId()
  const [measureSizes, setMeasureSizes] = useState(false)
  const { reading, isReading, refresh } = useVolumes(connectionId, measureSizes)
  const volume = reading?.volumes.find(({ name }) => name === row.name) ?? row
  return (
    <DetailsPaneLayout
      label={`Details of ${volume.name}`}
      status={volumeStatus(volume, getScanState(reading))}
      name={volume.name}
      to={address.volume(connectionId, volume.name)}
      isBeside={isBeside}
      onClose={onClose}
    >
      <Facts volume={volume} scan={getScanState(reading)} />
      <VolumeDetails
        connectionId={connectionId}
        volume={volume}
        isComplete={reading?.ended ?? false}
        isMeasuring={measureSizes && isReading}
        onMeasure={() => (measureSizes ? refresh() : setMeasureSizes(true))}
      />
    </DetailsPaneLayout>
  )
}

function VolumeDetails(props: VolumeOnNodesProps) {
  const { connectionId, volume } = props
  return (
    <div className={classes.panels}>
      <FailedMounts connectionId={connectionId} failures={volume.failures} />
      <VolumeOnNodes {...props} />
      <VolumeServices connectionId={connectionId} volume={volume} />
    </div>
  )
}

interface VolumeHeaderProps {
  readonly connectionId: string
  readonly volume: Volume
  readonly scan: ScanState
}

function VolumeHeader({ connectionId, volume, scan }: VolumeHeaderProps) {
  const actions = useVolumeActions(volume, scan !== 'loading')
  const { status, word } = volumeStatus(volume, scan)
  const { name } = volume
  return (
    <DetailHeader
      crumb={{ label: 'Storage', to: address.storage(connectionId) }}
      title={name}
      pill={<Pill status={status}>{word}</Pill>}
      actions={<HeaderActions name={name} actions={actions} />}
    />
  )
}

function Facts({ volume, scan }: Pick<VolumeHeaderProps, 'volume' | 'scan'>) {
  const nodes = volume.on.length === 0 ? 'no reachable node' : formatPlural(volume.on.length, 'node')
  const source = getVolumeSource(volume)
  return (
    <SummaryBar
      facts={[
        { label: 'Kind', value: formatVolumeKind(volume.kind) },
        {
          label: 'Source',
          value: source === null ? 'local disk' : <code className={typography.mono}>{source}</code>,
        },
        { label: 'On', value: scan === 'loading' ? 'checking…' : nodes },
        {
          label: 'Mounted by',
          value:
            volume.services.length === 0
              ? 'no service'
              : formatPlural(new Set(volume.services.map(({ id }) => id)).size, 'service'),
        },
        ...(volume.stack === null ? [] : [{ label: 'Stack', value: volume.stack }]),
      ]}
    />
  )
}

interface VolumeServicesProps {
  readonly connectionId: string
  readonly volume: Volume
}

function VolumeServices({ connectionId, volume: { name, services } }: VolumeServicesProps) {
  const openActionDialog = useActionDialog()
  const blocked = useDisabledReason()
  const mountDisabledReason = useDisabledReason('cluster')
  const names = useClusterSelect((state) => state.services).map((service) => service.name)
  const mount = () =>
    openDialog(`Mount ${name} in a service`, (control) => (
      <MountDialog
        connectionId={connectionId}
        volume={{ name, options: {} }}
        services={names}
        control={control}
      />
    ))
  return (
    <Panel
      title="Services that mount this volume"
      count={services.length}
      flush
      action={
        <DisabledReason reason={mountDisabledReason}>
          <Button size="xs" variant="default" onClick={mount}>
            Mount in a service…
          </Button>
        </DisabledReason>
      }
    >
      <SimpleTable
        scrollLabel="How each service mounts this volume"
        rows={services}
        rowId={(service) => `${service.id} ${service.target}`}
        empty="No service mounts this volume. Standalone containers may still use it."
        columns={[
          {
            label: 'Service',
            render: (service) => (
              <Link to={address.service(connectionId, service.name)} className="quiet">
                {service.name}
              </Link>
            ),
          },
          { label: 'Path', render: (service) => <code>{service.target}</code> },
          { label: 'Access', render: (service) => (service.readOnly ? 'read only' : 'read and write') },
          {
            label: 'Options',
            render: (service) =>
              Object.keys(service.options).length === 0 ? (
                <Dash label="no options" />
              ) : (
                <code className={typography.mono}>
                  {Object.entries(service.options)
                    .map(([key, value]) => `${key}=${value}`)
                    .join(' ')}
                </code>
              ),
          },
          {
            label: 'Actions',
            hideLabel: true,
            align: 'right',
            render: (service) => (
              <DisabledReason reason={blocked}>
                <Button
                  size="xs"
                  variant="default"
                  aria-label={`Unmount… from ${service.name}`}
                  onClick={() =>
                    openActionDialog({
                      kind: 'volume.unmount',
                      service: service.name,
                      target: service.target,
                    })
                  }
                >
                  Unmount…
                </Button>
              </DisabledReason>
            ),
          },
        ]}
      />
    </Panel>
  )
}
