// How a share fares on each node: a line a node, the reason in words with the engine's own text beneath.
import type { MountOutcome, ShareTest, ShareTestLine } from '../../../shared/model/share.ts'
import { Dash } from '../../ui/Dash.tsx'
import { ErrorNotice } from '../../ui/ErrorNotice.tsx'
import { formatBytes } from '../../ui/format.ts'
import type { StatusAndWord } from '../../ui/status.ts'
import { StatusWord } from '../../ui/StatusWord.tsx'
import classes from './Storage.module.css'

export interface ShareTestTableProps {
  readonly test: ShareTest
  readonly stopped: boolean
}

const words: Readonly<Record<MountOutcome, StatusAndWord>> = {
  ok: { status: 'ok', word: 'Works' },
  'read-only': { status: 'warn', word: 'Read only' },
  denied: { status: 'bad', word: 'Denied' },
  'no-such-export': { status: 'bad', word: 'Not found' },
  'no-such-server': { status: 'bad', word: 'Unknown server' },
  refused: { status: 'bad', word: 'Refused' },
  unreachable: { status: 'bad', word: 'No route' },
  silent: { status: 'bad', word: 'No answer' },
  'wrong-version': { status: 'bad', word: 'Wrong version' },
  'wrong-options': { status: 'bad', word: 'Wrong option' },
  'no-client': { status: 'bad', word: 'Cannot mount' },
  'no-space': { status: 'bad', word: 'Full' },
  'not-writable': { status: 'warn', word: 'Not writable' },
  'not-readable': { status: 'warn', word: 'Not readable' },
  damaged: { status: 'bad', word: 'Damaged' },
  'no-image': { status: 'bad', word: 'No image' },
  'not-tried': { status: 'idle', word: 'Not tried' },
  failed: { status: 'bad', word: 'Failed' },
}

export function ShareTestTable({ test, stopped }: ShareTestTableProps) {
  return (
    <>
      <div className={classes.wide} tabIndex={0} role="region" aria-label="The test on each node">
        <table className={classes.table} aria-label="Test on each node">
          <thead>
            <tr>
              <th scope="col">Node</th>
              <th scope="col">Result</th>
              <th scope="col">What happened</th>
              <th scope="col" data-right>
                Writes
              </th>
              <th scope="col" data-right>
                Latency
              </th>
            </tr>
          </thead>
          <tbody>
            {test.lines.map((line) => (
              <tr key={line.nodeId}>
                <td>{line.hostname}</td>
                <td>
                  <Result line={line} stopped={stopped} />
                </td>
                <td>
                  {line.plain || (stopped ? '' : 'Waiting')}
                  {line.engine !== null && <span className={classes.engine}>{line.engine}</span>}
                </td>
                <td data-right>
                  {line.writeBytesPerSecond === null ? (
                    <Dash label="not measured" />
                  ) : (
                    `${formatBytes(line.writeBytesPerSecond)}/s`
                  )}
                </td>
                <td data-right>
                  {line.latencyMs === null ? <Dash label="not measured" /> : `${line.latencyMs} ms`}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {test.error !== null && <ErrorNotice error={test.error} title="The test could not be done." />}
      {test.leftBehind.map((each) => (
        <p key={each} className={classes.words} style={{ padding: '4px 12px' }}>
          <StatusWord status="warn">{each}.</StatusWord>
        </p>
      ))}
    </>
  )
}

function Result({ line, stopped }: { readonly line: ShareTestLine; readonly stopped: boolean }) {
  if (line.outcome !== null) {
    const { status, word } = words[line.outcome]
    return <StatusWord status={line.rootSquash === true ? 'warn' : status}>{word}</StatusWord>
  }
  if (stopped) return <StatusWord status="idle">Stopped</StatusWord>
  return (
    <StatusWord status={line.state === 'running' ? 'busy' : 'idle'}>
      {line.state === 'running' ? 'Testing' : 'Waiting'}
    </StatusWord>
  )
}
