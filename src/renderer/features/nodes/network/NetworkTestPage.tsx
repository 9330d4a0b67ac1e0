// Shows which nodes can reach each other, why connections fail, which services are affected, and earlier tests.
import { Button, Select } from '@mantine/core'
import { IconRefresh } from '@tabler/icons-react'
import { useCallback, useMemo, useState } from 'react'
import {
  type NetworkRun,
  type NetworkState,
  type NetworkTest,
  type OverlayTest as Latest,
  networkIntervals,
} from '#shared/model/setup/networkTest.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useClusterSelect, useConnectionId } from '#api/clusterHooks.ts'
import { useLatestStreamItem } from '#api/useLatestStreamItem.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { formatCount, formatPlural, formatSeconds } from '#ui/format.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import typography from '#ui/typography.module.css'
import { ActionButton } from '../../actions/ActionButton.tsx'
import { HealthProblemNotice } from '../../actions/HealthProblemNotice.tsx'
import { useTestBlock } from '../../actions/useDisabledReason.ts'
import { notifyError } from '#ui/notice/notifyError.ts'
import { AffectedServices } from './AffectedServices.tsx'
import { cellsOf, describeRun, pairOf, ports, selectVisibleNodes, summarizeTest } from './networkMatrix.ts'
import { summarizeOverlayTest } from './summarizeOverlayTest.ts'
import { NodesTabs } from './NodesTabs.tsx'
import { NodePairDetails } from './NodePairDetails.tsx'
import { ConnectivityGrid, Square } from './ConnectivityGrid.tsx'
import classes from './NetworkTest.module.css'

export function NetworkTestPage() {
  const client = useClient()
  const connectionId = useConnectionId()
  const { value: state, error } = useLatestStreamItem(
    useCallback(
      (signal: AbortSignal) => client.nodes.watchNetwork({ connectionId }, { signal }),
      [client, connectionId],
    ),
  )
  return (
    <div className={classes.page}>
      <header className={classes.head}>
        <h1>Nodes</h1>
        {state !== null && <Controls state={state} />}
        <NodesTabs />
      </header>
      <div className={classes.notice}>
        <HealthProblemNotice kind="meshMissing" id={null} />
      </div>
      {error !== null && <ErrorNotice error={error} title="The network test results could not be loaded." />}
      {state === null && error === null && <LoadingRows label="Loading the network test results" rows={6} />}
      {state?.latest === null && (
        <EmptyState title={state.running ? 'Testing the network' : 'Not tested yet'}>
          {state.running
            ? 'Each node is sending test packets to the other nodes.'
            : 'A firewall that drops packets between two nodes can break services without any error message. This test finds such problems.'}
        </EmptyState>
      )}
      {state !== null && state.latest !== null && <Result state={state} test={state.latest} />}
    </div>
  )
}

function Controls({ state: { everyMinutes, latest, running } }: { readonly state: NetworkState }) {
  const client = useClient()
  const connectionId = useConnectionId()
  const blocked = useTestBlock()
  const [isRequested, setRequested] = useState(false)
  const test = () => {
    setRequested(true)
    client.nodes
      .testNetwork({ connectionId })
      .catch(notifyError)
      .finally(() => setRequested(false))
  }
  const choices = [...new Set([...networkIntervals, everyMinutes])].map((minutes) => ({
    value: String(minutes),
    label: formatInterval(minutes),
  }))
  return (
    <div className={classes.controls}>
      {latest !== null && (
        <span className={typography.note}>
          Tested <RelativeTime at={latest.at} suffix="ago" />
        </span>
      )}
      <Select
        aria-label="How often the network is tested"
        w={136}
        data={choices}
        value={String(everyMinutes)}
        allowDeselect={false}
        onChange={(value) => {
          if (value === null) return
          client.nodes.setNetworkInterval({ connectionId, minutes: Number(value) }).catch(notifyError)
        }}
      />
      <DisabledReason reason={blocked}>
        <Button
          variant="default"
          loading={isRequested || running}
          leftSection={<IconRefresh size={15} stroke={1.6} aria-hidden />}
          onClick={test}
        >
          Test again
        </Button>
      </DisabledReason>
    </div>
  )
}

function formatInterval(minutes: number): string {
  if (minutes === 0) return 'Manually'
  return minutes === 60 ? 'Every hour' : `Every ${minutes} min`
}

interface ResultProps {
  readonly state: NetworkState
  readonly test: NetworkTest
}

const MAX_HISTORY_ROWS = 10

/** Network test history, newest first. Consecutive tests with the same result share a row. */
function NetworkTestHistory({ runs }: { readonly runs: readonly NetworkRun[] }) {
  const total = runs.reduce((sum, { tests }) => sum + tests, 0)
  const failed = runs.reduce((sum, { tests, broken }) => sum + (broken.length > 0 ? tests : 0), 0)
  return (
    <Panel
      title="Earlier tests"
      count={`${formatCount(total)} in the last 30 days, ${failed === 0 ? 'none' : formatCount(failed)} with problems`}
      flush
    >
      <ul className={classes.list}>
        {runs.slice(0, MAX_HISTORY_ROWS).map((run) => (
          <li key={run.since}>
            <StatusGlyph
              status={run.broken.length > 0 ? 'bad' : run.directions === 0 ? 'idle' : 'done'}
              size={14}
            />
            <span>{describeRun(run)}</span>
            <span className={typography.note}>
              {run.tests > 1 && `${formatPlural(run.tests, 'test')}, `}
              <RelativeTime at={run.until} suffix="ago" />
            </span>
          </li>
        ))}
      </ul>
    </Panel>
  )
}

function Result({ state, test }: ResultProps) {
  const cells = useMemo(() => cellsOf(test), [test])
  const ids = useMemo(() => selectVisibleNodes(test), [test])
  const firstBrokenPair = test.broken[0] === undefined ? null : pairOf(test.broken[0])
  // Undefined until the user clicks a cell. Null if the user cleared the selection.
  const [chosen, setChosen] = useState<string | null>()
  const selected = chosen === undefined ? firstBrokenPair : chosen
  const cell = selected === null ? undefined : cells.get(selected)
  const names = useMemo(() => new Map(test.nodes.map(({ id, name }) => [id, name])), [test])
  const notes = useMemo(
    () => new Map(test.nodes.map(({ id, address }) => [id, /\.\d+$/.exec(address)?.[0] ?? ''])),
    [test],
  )
  const testedPorts = ports.filter(({ port }) => test.ways[port] !== undefined)
  const dataPort = test.broken.find(({ port }) => port === 'data')?.label.replace('/', ' ')
  const summary = useMemo(() => summarizeTest(test), [test])
  return (
    <>
      <h2 className={classes.sentence}>
        <b>{summary.lead}</b>
        {summary.broken.map((route, index) => (
          <span key={pairOf(route)}>
            {index > 0 && ', '}
            <StatusGlyph status="bad" size={15} />{' '}
            <button type="button" onClick={() => setChosen(pairOf(route))}>
              {names.get(route.from) ?? route.from} to {names.get(route.to) ?? route.to}
            </button>
          </span>
        ))}
        {summary.rest}
      </h2>
      <div className={classes.columns} data-aside={cell !== undefined || undefined}>
        <Panel
          title="Connectivity"
          count={`${formatPlural(test.nodes.length, 'node')}, ${formatCount(test.probes)} probes in ${formatSeconds(test.tookMs / 1000)}`}
          action={<OverlayTestButton />}
        >
          <ConnectivityGrid
            label="Connectivity"
            ids={ids}
            names={names}
            notes={notes}
            cells={cells}
            selected={selected}
            onSelect={(pair) => setChosen(pair === selected ? null : pair)}
          />
          <p className={classes.legend}>
            {testedPorts.length > 1 &&
              (test.nodes.length > 12 ? 'Each cell combines these ports:' : 'Ports in each cell:')}
            {testedPorts.map(({ port, label, purpose }) => (
              <span key={port}>
                <Square state="open" /> {port === 'data' ? (dataPort ?? label) : label} {purpose}
              </span>
            ))}
            {ids.length < test.nodes.length && (
              <span>
                Showing {ids.length} of {formatCount(test.nodes.length)} nodes. Nodes with problems take
                priority.
              </span>
            )}
            {test.ways.gossipUdp === undefined && <span>Select “Test again” to test all ports.</span>}
          </p>
          <UntestedNodes test={test} />
          {state.overlay !== null && <OverlayResult latest={state.overlay} names={names} />}
        </Panel>
        {cell !== undefined && <NodePairDetails key={selected} cell={cell} test={test} names={names} />}
      </div>
      <div className={classes.columns} data-aside={test.broken.length > 0 || undefined}>
        {test.broken.length > 0 && <AffectedServices broken={test.broken} names={names} />}
        <NetworkTestHistory runs={state.earlier} />
      </div>
    </>
  )
}

function UntestedNodes({ test }: { readonly test: NetworkTest }) {
  const skipped = test.nodes.filter(({ untested }) => untested !== '')
  if (skipped.length === 0) return null
  return (
    <ul className={classes.untested} aria-label="Not tested">
      {skipped.slice(0, 5).map(({ id, name, untested }) => (
        <li key={id}>
          <b>{name}</b> was not tested: {untested}
        </li>
      ))}
      {skipped.length > 5 && <li>Other untested nodes: {formatCount(skipped.length - 5)}</li>}
    </ul>
  )
}

function OverlayResult({
  latest,
  names,
}: {
  readonly latest: Latest
  readonly names: ReadonlyMap<string, string>
}) {
  const { status, text } = summarizeOverlayTest(latest, names)
  return (
    <p className={classes.overlay}>
      <StatusGlyph status={status} size={13} /> {text}{' '}
      <span className={typography.note}>
        Tested <RelativeTime at={latest.at} suffix="ago" />
      </span>
    </p>
  )
}

function OverlayTestButton() {
  const isDemo = useClusterSelect((state) => state.connection.demo)
  return (
    <ActionButton
      size="xs"
      action={{ kind: 'cluster.testOverlay' }}
      disabledReason={isDemo ? 'Not available in the demo, because its containers are simulated' : null}
    >
      Test overlay…
    </ActionButton>
  )
}
