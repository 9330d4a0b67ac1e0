// Shows the result of testing a network share on each node. Failures are shown with an explanation and
// Docker's original error.
import type { MountOutcome, ShareTest, ShareTestLine } from '#shared/model/data/networkShare.ts'
import { Dash } from '#ui/Dash.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { formatBytes } from '#ui/format.ts'
import { SimpleTable } from '#ui/table/SimpleTable.tsx'
import type { LabeledStatus } from '#ui/status/status.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import classes from './Storage.module.css'

export interface ShareTestTableProps {
  readonly test: ShareTest
  readonly stopped: boolean
}

const outcomeLabels: Readonly<Record<MountOutcome, LabeledStatus>> = {
  ok: { status: 'ok', word: 'Works' },
  'read-only': { status: 'warn', word: 'Read only' },
  denied: { status: 'bad', word: 'Denied' },
  'no-such-export': { status: 'bad', word: 'Not found' },
  'no-such-server': { status: 'bad', word: 'Unknown server' },
  refused: { status: 'bad', word: 'Refused' },
  unreachable: { status: 'bad', word: 'No route' },
  silent: { status: 'bad', word: 'No response' },
  'wrong-version': { status: 'bad', word: 'Wrong version' },
  'wrong-options': { status: 'bad', word: 'Wrong option' },
  'no-client': { status: 'bad', word: 'Cannot mount' },
  'no-space': { status: 'bad', word: 'Full' },
  'not-writable': { status: 'warn', word: 'Not writable' },
  'not-readable': { status: 'warn', word: 'Not readable' },
  damaged: { status: 'bad', word: 'Damaged' },
  'no-image': { status: 'bad', word: 'No image' },
  'not-tried': { status: 'idle', word: 'Not tested' },
  failed: { status: 'bad', word: 'Failed' },
}

export function ShareTestTable({ test, stopped }: ShareTestTableProps) {
  return (
    <>
      <SimpleTable
        scrollLabel="Test results by node"
        label="Test on each node"
        rows={test.lines}
        rowId={(line) => line.nodeId}
        alignTop
        columns={[
          { label: 'Node', render: (line) => line.hostname },
          { label: 'Result', render: (line) => <Result line={line} stopped={stopped} /> },
          {
            label: 'What happened',
            render: (line) => (
              <>
                {line.plain || (stopped ? '' : 'Waiting')}
                {line.engine !== null && <span className={classes.engine}>{line.engine}</span>}
              </>
            ),
          },
          {
            label: 'Writes',
            align: 'right',
            render: (line) =>
              line.writeBytesPerSecond === null ? (
                <Dash label="not measured" />
              ) : (
                `${formatBytes(line.writeBytesPerSecond)}/s`
              ),
          },
          {
            label: 'Latency',
            align: 'right',
            render: (line) =>
              line.latencyMs === null ? <Dash label="not measured" /> : `${line.latencyMs} ms`,
          },
        ]}
      />

      {test.error !== null && <ErrorNotice error={test.error} title="The test could not be completed." />}
      {test.leftBehind.map((each) => (
        <p key={each} className={classes.description} style={{ padding: '4px 12px' }}>
          <StatusLabel status="warn">{each}.</StatusLabel>
        </p>
      ))}
    </>
  )
}

function Result({ line, stopped }: { readonly line: ShareTestLine; readonly stopped: boolean }) {
  if (line.outcome !== null) {
    const { status, word } = outcomeLabels[line.outcome]
    return <StatusLabel status={status}>{word}</StatusLabel>
  }
  if (stopped) return <StatusLabel status="idle">Stopped</StatusLabel>
  return (
    <StatusLabel status={line.state === 'running' ? 'busy' : 'idle'}>
      {line.state === 'running' ? 'Testing' : 'Waiting'}
    </StatusLabel>
  )
}
