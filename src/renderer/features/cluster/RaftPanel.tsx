// Shows the swarm's Raft and scheduling settings, including those that cannot change after `docker swarm init`.
import { Button } from '@mantine/core'
import { type SwarmDetails, DEFAULT_DATA_PATH_PORT } from '#shared/model/swarm/swarm.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { DescriptionList } from '#ui/DescriptionList.tsx'
import { formatCount, formatPlural } from '#ui/format.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { SettingsDialog } from './SettingsDialog.tsx'
import classes from './Cluster.module.css'

export interface RaftPanelProps {
  readonly connectionId: string
  readonly details: SwarmDetails | null
}

export function RaftPanel({ connectionId, details }: RaftPanelProps) {
  const blocked = useDisabledReason('admin')
  const edit = (from: SwarmDetails) =>
    openDialog('Change swarm settings', (control) => (
      <SettingsDialog connectionId={connectionId} from={from.settings} control={control} />
    ))
  return (
    <Panel
      title="Raft and scheduling"
      action={
        details !== null && (
          <DisabledReason reason={blocked}>
            <Button size="xs" variant="default" aria-label="Edit the settings…" onClick={() => edit(details)}>
              Edit…
            </Button>
          </DisabledReason>
        )
      }
    >
      {details === null ? <LoadingRows label="Loading settings" rows={8} /> : <Facts details={details} />}
    </Panel>
  )
}

function Facts({ details }: { readonly details: SwarmDetails }) {
  const { settings, heartbeatTicks, electionTicks, defaultAddressPool, subnetSize, dataPathPort } = details
  const { externalCas } = settings
  const fixed = <span className={classes.faint}>set at swarm init</span>
  return (
    <DescriptionList
      facts={[
        { label: 'Snapshot interval', value: formatPlural(settings.snapshotInterval, 'entry', 'entries') },
        { label: 'Old snapshots to keep', value: formatCount(settings.keepOldSnapshots) },
        { label: 'Heartbeat', value: formatPlural(heartbeatTicks, 'tick') },
        { label: 'Election', value: formatPlural(electionTicks, 'tick') },
        { label: 'Stopped tasks to keep', value: formatTaskHistory(settings.taskHistory) },
        { label: 'Dispatcher heartbeat', value: `${formatCount(settings.heartbeatSeconds)} s` },
        {
          label: 'Address pool',
          value: (
            <>
              {defaultAddressPool.length === 0 ? '10.0.0.0/8' : defaultAddressPool.join(', ')}, /{subnetSize}{' '}
              each {fixed}
            </>
          ),
        },
        {
          label: 'Data path',
          value: (
            <>
              {dataPathPort === 0 ? DEFAULT_DATA_PATH_PORT : dataPathPort}/udp {fixed}
            </>
          ),
        },
        ...(externalCas.length === 0
          ? []
          : [
              {
                label: externalCas.length === 1 ? 'External CA' : 'External CAs',
                value: externalCas.map(({ url }) => <div key={url}>{url}</div>),
              },
            ]),
      ]}
    />
  )
}

/** Docker treats any negative value as unlimited. */
const formatTaskHistory = (limit: number): string => (limit < 0 ? 'all' : `${formatCount(limit)} per slot`)
